// Combines the state of a group with the logs that it consumes.
import { mapConcurrently } from '../../../../base/collections.ts'
import { hasCode, ignoreExpected, messageWithHint } from '../../../../base/errors.ts'
import { yieldTurn } from '../../../../base/time/clock.ts'
import type { FailedRead } from '../../../log/archive/failed-reads.ts'
import type { GroupPartitionStatus, GroupStatus, GroupSummary, UnfinishedRecord } from '../../port/status.ts'
import { HELD_BACK_MS, type Topic } from '../../../../base/topic.ts'
import { heldForMs } from '../../machine/policy.ts'
import { heldByKey, isUndecided, memberPartitions, partitionView } from '../../machine/queries.ts'
import { visitRecords } from '../../machine/record-views.ts'
import type { ConsumerGroup, GroupPartition } from '../../machine/state.ts'
import type { GroupPartitionView } from '../../machine/views.ts'
import type { Coordinator } from '../coordinator.ts'
import { deadLetterBlocker } from '../dead-letters.ts'
import { classicMemberStatuses, kafkaUseOf } from '../kafka/status.ts'
import type { GroupKey, ShardLeadership } from '../leadership.ts'
import { CALL_SCAN_BYTES } from '../lookahead.ts'
import { momentOf } from './job-status.ts'
import { awaitedFailure } from './unreadable.ts'
import { verdictOf } from './verdict.ts'
import { CONCURRENT_CALLS_MAX } from '../../consumed/log-ends.ts'

/** A report yields to the event loop after this many groups, so that heartbeats get through. */
const GROUPS_PER_TURN = 200
/** The bytes that a report on many groups reads ahead for each group. */
const GLANCE_BYTES = 256 * 1024
/** An ordered partition counts as stuck after this many failures of one record, or if its retry is over `STUCK_DELAY_MS` away. */
const STUCK_FAILURES = 3
const STUCK_DELAY_MS = 60_000
/** How the reason begins with which a webhook fails a record before it pauses its own group. */
const GONE_REASON = 'Status 410'

/** Caches when each partition's oldest unfinished record was appended, so that metrics scrapes do not reread it for idle groups. */
const oldestRecords: AppendTimes = new WeakMap()
const unreadRecords: AppendTimes = new WeakMap()
type AppendTimes = WeakMap<GroupPartition, { readonly offset: number; readonly atMs: number }>

export async function describeGroup(coordinator: Coordinator, key: GroupKey): Promise<GroupStatus> {
  const { leadership } = coordinator
  await leadership.confirm()
  const { group, topic } = await leadership.view(key)
  await leadership.host.ends.of(topic.id).refresh()
  await coordinator.removals.awaited(group)
  await lookAhead(coordinator, group, CALL_SCAN_BYTES)
  const { id, selection, config, revision, open, lost } = group
  const members = memberPartitions(group).map((member) => ({
    ...member,
    running: coordinator.members.leases.leasedCount(id, member.member),
    heardMs: coordinator.members.leases.heardMs(id, member.member),
  }))
  const { summary, partitions } = await measure(coordinator, group, topic)
  for (const member of classicMemberStatuses(coordinator, group, topic.name)) {
    members.push(member)
    for (const index of member.partitions)
      if (partitions[index] !== undefined) partitions[index] = { ...partitions[index], owner: member.member }
  }
  const { self } = leadership.host
  return { ...summary, id, selection, config, revision, open, lost, members, partitions, coordinator: self }
}

/** Skips the groups that were deleted meanwhile. */
export async function summarizeGroups(
  coordinator: Coordinator,
  ids: readonly number[],
): Promise<GroupSummary[]> {
  const { machine, host, clock } = coordinator.leadership
  const groups = ids.flatMap((id) => machine.group(id) ?? [])
  await mapConcurrently(new Set(groups.map(({ topicId }) => topicId)), CONCURRENT_CALLS_MAX, (id) =>
    host.ends.of(id).refresh(),
  )
  const summaries: GroupSummary[] = []
  let turn: Promise<void> | undefined
  await mapConcurrently(groups, CONCURRENT_CALLS_MAX, async (group) => {
    await turn
    const topic = host.topics.byId(group.topicId)
    if (topic !== undefined) summaries.push((await measure(coordinator, group, topic)).summary)
    if (summaries.length % GROUPS_PER_TURN === 0) await (turn = yieldTurn(clock))
  })
  return summaries
}

/** Computes a group's summary and the status of its partitions, from the log ends that this broker already knows. */
export async function measure(coordinator: Coordinator, group: ConsumerGroup, topic: Topic) {
  const { leadership, fetches, lagSamples } = coordinator
  await lookAhead(coordinator, group, GLANCE_BYTES)
  const { name, mode, paused, parked, usedAtMs } = group
  const views = partitionViews(coordinator, group, topic)
  const { partitions, failedReads } = await readOldest(leadership, group, topic, views)
  const oldestAtMs = Math.min(...partitions.map((partition) => partition.oldestAtMs ?? Infinity))
  const lagMs = Math.max(0, Math.round(leadership.host.wallMs() - oldestAtMs))
  const { work, overdueMs } = surveyWork(leadership, group)
  const unreadMs = await unreadAgeMs(coordinator, group, topic, views, partitions)
  if (topic.config.archive) failedReads.push(...(await leadership.host.failedReadsOf(topic)))
  const idleFetches = fetches.waitingIn(group)
  const kafka = kafkaUseOf(leadership, group)
  const heldMs = heldForMs(group, leadership.time.atMs())
  const measured = {
    name,
    topic: topic.name,
    mode,
    paused,
    members: leadership.machine.memberCount(group),
    lag: totalLag(views),
    lagMs,
    running: work.running,
    delayed: work.delayed,
    parked,
    longestRunning: work.longestRunning,
    unknownPartitions: views.filter(({ lag }) => lag === undefined).length,
    stuckPartitions: views.filter(({ stuck }) => stuck !== undefined).length,
    fetches: idleFetches + group.deliveries.size,
    blockedBy: leadership.machine.blockedBy(group),
    heldUntilMs: heldMs && Math.round(leadership.host.wallMs() + heldMs),
    rates: lagSamples.rates(group),
    usedAtMs,
    kafka: kafka?.use,
  }
  const sinceDue = (ageMs: number) => Math.max(0, ageMs - (kafka?.commitDelayMs ?? 0))
  const heldBack = heldPartitions(leadership, topic)
  const verdict = verdictOf({
    ...measured,
    ...work,
    kafka: kafka && { ...kafka, uncommittedMs: lagMs },
    lagMs: sinceDue(lagMs),
    undecidedPartitions: group.partitions.filter(
      (each) => isUndecided(each) && (views[each.index]?.highWatermark ?? 0) > each.next,
    ).length,
    config: group.config,
    hasSelection: group.selection !== undefined,
    heldMs,
    waitsForRate: group.rateAt > leadership.time.atMs(),
    lost: group.lost,
    isLosing: group.isLosing,
    failedInARow: group.failedInARow,
    failures: group.recentAttempts.trend(leadership.time.atMs()),
    isRewritten: views.some(({ partition }) => leadership.host.ends.of(topic.id).compactionOf(partition)),
    deadLetterBlocker: deadLetterBlocker(leadership.host, group, topic),
    partitionCount: views.length,
    backlogMs:
      (overdueMs ?? unreadMs) === undefined ? undefined : Math.max(overdueMs ?? 0, sinceDue(unreadMs ?? 0)),
    idleFetches,
    heldBack,
    unreadable: awaitedFailure(leadership, group, views, failedReads),
    ...transactionFacts(leadership, group),
    lately: lagSamples.lately(group),
  })
  return withHeldBack({ ...measured, verdict }, partitions, heldBack, leadership.host.wallMs())
}

/** Adds the time of each partition's oldest unfinished record to its view, and lists those of these records that are damaged. */
async function readOldest(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  topic: Topic,
  views: readonly GroupPartitionView[],
) {
  const partitions: GroupPartitionStatus[] = []
  const failedReads: FailedRead[] = []
  await mapConcurrently(views, CONCURRENT_CALLS_MAX, async ({ oldestOffset: offset, ...view }) => {
    const { partition } = view
    const own = group.partitions[partition]
    let oldestAtMs: number | undefined
    if (own !== undefined && offset !== undefined && view.highWatermark !== undefined)
      oldestAtMs = await appendedAtMs(leadership, topic, own, offset).catch((error: unknown) => {
        // Other errors pass soon, or have their own health state.
        if (hasCode(error, 'replica-damaged'))
          failedReads.push({ partition, offset, reason: messageWithHint(error) })
        return ignoreExpected(error)
      })
    partitions[partition] = { ...view, oldestAtMs }
  })
  return { partitions, failedReads }
}

function transactionFacts({ machine, host }: ShardLeadership, group: ConsumerGroup) {
  const transaction = machine.transactionIn(group)
  return { transaction, hasHeldOffsets: host.wallMs() - (transaction?.sinceMs ?? Infinity) >= HELD_BACK_MS }
}

function lookAhead({ lookahead }: Coordinator, group: ConsumerGroup, bytesMax: number) {
  return lookahead.isNeeded(group) ? lookahead.look(group, bytesMax) : undefined
}

/** Adds records hidden by an open transaction to the reported lag. The health rules leave them out, as no worker could take them. */
function withHeldBack(
  summary: GroupSummary,
  partitions: GroupPartitionStatus[],
  heldBack: ReturnType<typeof heldPartitions>,
  nowMs: number,
) {
  for (const { partition, count, sinceMs } of heldBack) {
    const { lag = 0, oldestAtMs = sinceMs } = partitions[partition]!
    partitions[partition] = { ...partitions[partition]!, lag: lag + count, oldestAtMs }
    summary = {
      ...summary,
      lag: summary.lag + count,
      lagMs: Math.max(summary.lagMs, Math.round(nowMs - sinceMs)),
    }
  }
  return { summary, partitions }
}

/** The partitions that a transaction has held back for more than a moment, oldest first. */
function heldPartitions({ host }: ShardLeadership, topic: Topic) {
  const ranges = host.ends.of(topic.id)
  const held = topic.partitions.flatMap(({ partition }) => {
    const found = ranges.heldBack(partition)
    return found !== undefined && host.wallMs() - found.sinceMs >= HELD_BACK_MS ? { ...found, partition } : []
  })
  return held.sort((a, b) => a.sinceMs - b.sinceMs)
}

/** Counts the records that run or wait. `overdueMs` is how long a retry has been due without getting a worker. */
function surveyWork(leadership: ShardLeadership, group: ConsumerGroup) {
  const moment = momentOf(leadership, group)
  const counts = { running: 0, delayed: 0, retrying: 0, rerunning: 0, notDue: 0, heldByKey: 0 }
  for (const partition of group.partitions) counts.heldByKey += heldByKey(partition)
  const stuck = { running: [] as UnfinishedRecord[], delayed: [] as UnfinishedRecord[] }
  let longestRunning: GroupSummary['longestRunning']
  let isReceiverGone = false
  let [overdueMs, nextDueInMs] = [undefined, undefined] as (number | undefined)[]
  const countLeased = (record: UnfinishedRecord) => {
    const { partition, offset, holder, attempts, leasedAtMs } = record
    counts.running++
    if (attempts > 1) counts.rerunning++
    if (group.mode === 'ordered' && attempts > STUCK_FAILURES) stuck.running.push(record)
    const runningMs = leasedAtMs === undefined ? -1 : Math.max(0, Math.round(moment.wallMs - leasedAtMs))
    if (runningMs > (longestRunning?.runningMs ?? -1))
      longestRunning = { partition, offset, holder, runningMs }
  }
  const countWaiting = (record: UnfinishedRecord) => {
    const { attempts, dueAtMs } = record
    counts.delayed++
    if (attempts > 0) counts.retrying++
    isReceiverGone ||= record.reason?.startsWith(GONE_REASON) === true
    if (dueAtMs === undefined) return
    const inMs = dueAtMs - Math.round(moment.wallMs)
    if (inMs <= 0) overdueMs = Math.max(overdueMs ?? 0, -inMs)
    else counts.notDue++
    if (attempts > 0) nextDueInMs = Math.min(nextDueInMs ?? Infinity, inMs)
    if (group.mode === 'ordered' && (attempts >= STUCK_FAILURES || (attempts > 0 && inMs > STUCK_DELAY_MS)))
      stuck.delayed.push(record)
  }
  visitRecords(group, ['running', 'delayed'], moment, (record) =>
    record.state === 'running' ? countLeased(record) : countWaiting(record),
  )
  const work = {
    ...counts,
    stuck: [...stuck.running, ...stuck.delayed],
    longestRunning,
    nextDueInMs,
    isReceiverGone,
  }
  return { work, overdueMs }
}

/** The age of the oldest new record that only waits for a worker. Undefined if there is none, and Infinity if it cannot be read. */
async function unreadAgeMs(
  { leadership, lookahead }: Coordinator,
  group: ConsumerGroup,
  topic: Topic,
  views: readonly GroupPartitionView[],
  statuses: readonly GroupPartitionStatus[],
): Promise<number | undefined> {
  const ranges = leadership.host.ends.of(topic.id)
  let ageMs: number | undefined
  await mapConcurrently(
    views,
    CONCURRENT_CALLS_MAX,
    async ({ partition, oldestOffset, nextOffset, highWatermark = 0, running, owner }) => {
      const own = group.partitions[partition]
      if (oldestOffset === undefined || own?.retryAt !== undefined) return
      const held = group.mode === 'queue' ? 0 : Math.max(running, Number(owner !== undefined))
      const ahead = lookahead.of(group, ranges.of(partition))
      const offset = ahead ? (ahead.offsets[held] ?? ahead.to) : Math.max(oldestOffset, nextOffset + held)
      if (offset >= highWatermark) return
      const atMs =
        offset === oldestOffset
          ? statuses[partition]!.oldestAtMs
          : own && (await appendedAtMs(leadership, topic, own, offset, unreadRecords).catch(ignoreExpected))
      ageMs = Math.max(ageMs ?? 0, leadership.host.wallMs() - (atMs ?? -Infinity))
    },
  )
  return ageMs
}

export function partitionViews(
  { leadership, lookahead }: Coordinator,
  group: ConsumerGroup,
  topic: Topic,
): GroupPartitionView[] {
  const { host, time } = leadership
  const ranges = host.ends.of(topic.id)
  const at = time.atMs()
  return topic.partitions.map(({ partition }) => {
    const log = ranges.of(partition)
    return partitionView(group, partition, log, at, lookahead.of(group, log))
  })
}

export function totalLag(views: readonly GroupPartitionView[]): number {
  return views.reduce((sum, { lag = 0 }) => sum + lag, 0)
}

async function appendedAtMs(
  { host }: ShardLeadership,
  topic: Topic,
  partition: GroupPartition,
  offset: number,
  cache = oldestRecords,
) {
  const known = cache.get(partition)
  if (known?.offset === offset) return known.atMs
  const atMs = await host.log.appendedAtMs(topic, partition.index, offset)
  if (atMs !== undefined) cache.set(partition, { offset, atMs })
  return atMs
}
