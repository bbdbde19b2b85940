import { mapConcurrently } from '../../base/collections.ts'
import type { Metrics, Sample } from '../../base/observability/metrics.ts'
import { waitAtMost, yieldTurn } from '../../base/time/clock.ts'
import type { Topic } from '../../base/topic.ts'
import type { Coordinator } from './coordinator/coordinator.ts'
import { measure, partitionViews, totalLag } from './coordinator/reports/status.ts'
import { isShortLived } from './machine/kafka/expiry.ts'
import type { ConsumerGroup } from './machine/state.ts'
import { CONCURRENT_CALLS_MAX } from './consumed/log-ends.ts'

/** A broker reports only so many groups, because clients can create any number. */
const REPORTED_GROUPS_MAX = 1_000
/** The time that a scrape may spend reading record ages from disk. It omits the remaining ages, and the next scrape continues. */
const AGES_MS_MAX = 2_000
const OUTCOMES = ['done', 'failed', 'silent', 'released'] as const

interface Reported {
  readonly coordinator: Coordinator
  readonly group: ConsumerGroup
  readonly topic: Topic
  lag: number
  /** The age of the oldest record that counts as lag. Undefined if it is not known. */
  lagMs?: number
}

/** Each broker reports the groups that it coordinates. */
export function describeGroupMetrics(metrics: Metrics, coordinators: () => readonly Coordinator[]): void {
  let scrape: Promise<Reported[]> | undefined
  const samples = (read: (group: Reported) => Sample[]) => async () =>
    (await (scrape ??= report(coordinators()).finally(() => (scrape = undefined)))).flatMap(read)
  const perGroup = (name: string, help: string, read: (group: Reported) => number | undefined) =>
    metrics.labelled(
      `group_${name}`,
      help,
      ['topic', 'group'],
      samples((each) => {
        const value = read(each)
        return value === undefined ? [] : [[[each.topic.name, each.group.name], value]]
      }),
    )

  perGroup('lag_records', 'Retained records that are neither acknowledged nor parked.', ({ lag }) => lag)
  perGroup(
    'lag_seconds',
    'Age of the oldest record that counts as lag, or 0.',
    ({ lagMs }) => lagMs && lagMs / 1000,
  )
  perGroup('open_records', 'Records that count towards maxOpen.', ({ group }) => group.open)
  perGroup('parked_records', 'Records that have used up their attempts.', ({ group }) => group.parked)
  perGroup('members', 'Members of an ordered group.', ({ coordinator, group }) =>
    coordinator.leadership.machine.memberCount(group),
  )
  perGroup('lost_records_total', 'Records deleted before they were acknowledged.', ({ group }) => group.lost)
  perGroup('moves_total', 'Assignments of a partition to a member.', ({ group }) => group.counters.moves)
  metrics.labelled(
    'group_attempts_total',
    'Attempts to process a record, by how they ended.',
    ['topic', 'group', 'outcome'],
    samples(({ topic, group }) =>
      OUTCOMES.map((outcome) => [[topic.name, group.name, outcome], group.counters[outcome]]),
    ),
  )
  metrics.gauge('group_waiting_fetches', 'Fetches that wait for records at this coordinator.', () =>
    coordinators().reduce((sum, { fetches }) => sum + fetches.waitingCount, 0),
  )
}

async function report(coordinators: readonly Coordinator[]): Promise<Reported[]> {
  const ranked: Reported[] = []
  for (const coordinator of coordinators) {
    const { machine, host, clock } = coordinator.leadership
    await mapConcurrently(machine.topicIds(), CONCURRENT_CALLS_MAX, (id) => host.ends.of(id).refreshIfStale())
    for (const group of machine.groups()) {
      const topic = host.topics.byId(group.topicId)
      if (topic === undefined) continue
      ranked.push({ coordinator, group, topic, lag: totalLag(partitionViews(coordinator, group, topic)) })
    }
    // Lets heartbeats through between two large shards.
    await yieldTurn(clock)
  }
  const reported = mostImportant(ranked)
  await addAges(reported)
  return reported
}

/** Gives half the places to the groups with the most lag, and half to those in use. By lag alone, abandoned groups would take them all. */
function mostImportant(all: Reported[]): Reported[] {
  const isLeftover = ({ coordinator, group }: Reported) =>
    Number(isShortLived(group) && !hasMembers(coordinator, group))
  const usedAtMs = ({ coordinator, group }: Reported) =>
    hasMembers(coordinator, group) ? Number.MAX_SAFE_INTEGER : group.usedAtMs
  // Among groups without lag, those with parked records need attention first.
  all.sort((a, b) => isLeftover(a) - isLeftover(b) || b.lag - a.lag || b.group.parked - a.group.parked)
  const rest = all.splice(REPORTED_GROUPS_MAX / 2).sort((a, b) => usedAtMs(b) - usedAtMs(a))
  return all.concat(rest.slice(0, REPORTED_GROUPS_MAX / 2))
}

function hasMembers({ leadership }: Coordinator, group: ConsumerGroup): boolean {
  return leadership.machine.memberCount(group) > 0
}

async function addAges(reported: readonly Reported[]): Promise<void> {
  const clock = reported[0]?.coordinator.leadership.clock
  let isLate = false
  const reading = mapConcurrently(reported, CONCURRENT_CALLS_MAX, async (each) => {
    if (isLate) return
    const { summary, partitions } = await measure(each.coordinator, each.group, each.topic)
    each.lag = summary.lag
    const isUnread = partitions.some(({ lag, oldestAtMs }) => lag !== 0 && oldestAtMs === undefined)
    if (summary.lagMs > 0 || !isUnread) each.lagMs = summary.lagMs
  })
  if (clock !== undefined) await waitAtMost(clock, AGES_MS_MAX, reading)
  isLate = true
}
