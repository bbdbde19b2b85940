import { defaultGroupConfig, GROUP_LIMITS, groupConfigProblem, groupSettings } from '../port/settings.ts'
import type { GroupPosition } from '../port/status.ts'
import type {
  AlterCommand,
  CreateCommand,
  DeleteCommand,
  LogRange,
  RecordRun,
  ShardRefusal,
  ResultOf,
} from './commands.ts'
import { decodeProgress, restoreProgress } from './progress.ts'
import type { OrderedPartitions } from './ordered-partitions.ts'
import { groupInfo } from './queries.ts'
import { rateAtWith } from './queue-leases.ts'
import type { QueueRecords } from './queue-records.ts'
import { openOffsetsIn } from './runs.ts'
import type { ShardState } from './shard-state.ts'
import {
  isCreatedByKafka,
  newGroup,
  REQUESTS_REMEMBERED,
  type ConsumerGroup,
  type GroupPartition,
} from './state.ts'

const TOMBSTONES_MAX = 100

interface Modes {
  readonly queue: QueueRecords
  readonly ordered: OrderedPartitions
}

/** Applies the changes that come from administrators and from the consumed topic. */
export class ConsumerGroupAdmin {
  readonly #state: ShardState
  readonly #modes: Modes

  constructor(state: ShardState, modes: Modes) {
    this.#state = state
    this.#modes = modes
  }

  create(command: CreateCommand): ResultOf<'create'> {
    const state = this.#state
    const { request, topicId, name, mode = 'ordered', partitions, starts, restored } = command
    const known = state.topics.get(topicId)?.get(name)
    if (known !== undefined) return { group: groupInfo(known), created: known.createRequest === request }
    if (state.tombstones.includes(request))
      return { error: 'group-not-found', detail: `Group '${name}' was deleted.` }
    const config = groupSettings.merge(defaultGroupConfig(mode), command.config)
    const refusal =
      checkConfig(mode, config) ?? checkPositions(starts, partitions) ?? this.#checkLimits(command)
    if (refusal !== undefined) return refusal
    const progress = restored?.progress === undefined ? undefined : decodeProgress(state, restored.progress)
    if (progress !== undefined && 'error' in progress) return progress

    if (restored !== undefined) state.passLostSerials()
    const id = ++state.serial
    const group = newGroup({
      id,
      topicId,
      name,
      mode,
      selection: command.selection,
      config,
      createRequest: request,
      hasPriorities: (mode === 'queue' && command.hasPriorities) || undefined,
      usedAtMs: state.wallMs,
    })
    // A copy does not say how long its group was in use, so a restored group never counts as short-lived.
    if (isCreatedByKafka(group)) group.kafkaSinceMs = restored === undefined ? state.wallMs : 0
    setDeadLetterOwner(group, command)
    state.addGroup(group)
    state.addPartitions(group, partitions)
    for (const { partition, nextOffset } of starts) group.partitions[partition]!.next = nextOffset
    group.paused = restored?.paused ?? false
    if (progress !== undefined) restoreProgress(state, group, progress, restored?.ends)
    return { group: groupInfo(group), created: true }
  }

  alter(group: ConsumerGroup, command: AlterCommand): ResultOf<'alter'> {
    const refusal = group.alterRequests.includes(command.request) ? undefined : this.#change(group, command)
    return refusal ?? { group: groupInfo(group), withinMs: this.#modes.queue.seekWaitMs(group) }
  }

  delete(group: ConsumerGroup, { ifRevision }: DeleteCommand): ResultOf<'delete'> {
    const state = this.#state
    const refusal = checkRevision(group, ifRevision)
    if (refusal !== undefined) return refusal
    state.tombstones = [...state.tombstones, group.createRequest].slice(-TOMBSTONES_MAX)
    state.removeGroup(group)
    return {}
  }

  deleteTopic(topicId: string): void {
    for (const group of this.#state.topics.get(topicId)?.values() ?? []) this.#state.removeGroup(group)
  }

  /** Added partitions start at 0, because all their records are newer than the group. */
  grow(group: ConsumerGroup, count: number): ShardRefusal | undefined {
    const addedCount = count - group.partitions.length
    if (addedCount <= 0) return undefined
    const { grownPartitionsPerShard, partitionsOfSmallGroup } = GROUP_LIMITS
    if (
      count > partitionsOfSmallGroup &&
      this.#state.totals.partitions + addedCount > grownPartitionsPerShard
    )
      return {
        error: 'too-many-groups',
        detail: `Group '${group.name}' cannot follow its topic to ${count} partitions, because its shard holds at most ${grownPartitionsPerShard} positions.`,
        hint: 'Delete groups that are no longer used, above all those of topics with many partitions.',
      }
    this.#state.addPartitions(group, count)
    if (group.members.size > 0) this.#modes.ordered.unbalanced.add(group)
    return undefined
  }

  /** Adds the partitions that the group does not have yet, and counts trimmed records as lost. */
  followLogs(
    group: ConsumerGroup,
    logs: readonly Pick<LogRange, 'partition' | 'start'>[],
  ): ShardRefusal | undefined {
    let count = 0
    for (const { partition } of logs) count = Math.max(count, partition + 1)
    const refusal = this.grow(group, count)
    if (refusal !== undefined) return refusal
    for (const { partition, start } of logs) this.trim(group.partitions[partition]!, start)
    return undefined
  }

  trim(partition: GroupPartition, start: number): void {
    if (start <= partition.start) return
    const state = this.#state
    partition.start = start
    state.save(partition)
    // Drop the trimmed records, except leased ones, which their workers may still finish.
    const lost = state.closeRecords(
      partition,
      (offset, record) => offset < start && record.state !== 'running',
    )
    if (lost > 0) state.countLost(partition.group, lost)
    this.#modes[partition.group.mode].skipTrimmed(partition)
  }

  /** Finishes the records that have vanished, and moves the positions over the gaps. See `SkipCommand`. */
  skip(group: ConsumerGroup, gaps: readonly RecordRun[], lost: readonly RecordRun[] = []): void {
    const isGone = ({ records, next }: GroupPartition, offset: number) =>
      offset < next && !records?.get(offset)
    const unfinished = lost.flatMap(([index, first, count]) => {
      const partition = group.partitions[index]
      if (partition === undefined) return []
      const offsets = openOffsetsIn(partition, first, count)
      if (group.mode === 'ordered' && partition.next >= first && partition.next < first + count)
        offsets.push(partition.next)
      return offsets.map((offset) => [partition, offset] as const)
    })
    for (const [index, first, count] of gaps) {
      const partition = group.partitions[index]
      if (partition === undefined) continue
      for (const offset of openOffsetsIn(partition, first, count)) {
        if (partition.records!.get(offset)!.state === 'running') continue
        this.#state.setRecord(partition, offset, undefined)
        group.counters.skipped++
      }
      if (partition.next >= first && partition.next < first + count)
        this.#modes[group.mode].skipGap(partition, first + count)
    }
    const lostCount = unfinished.filter(([partition, offset]) => isGone(partition, offset)).length
    if (lostCount > 0) this.#state.countLost(group, lostCount)
  }

  #change(group: ConsumerGroup, command: AlterCommand): ShardRefusal | undefined {
    const state = this.#state
    const { request, ifRevision, paused = group.paused, seek = [] } = command
    const config = groupSettings.merge(group.config, command.config ?? {})
    const refusal =
      checkRevision(group, ifRevision) ??
      checkConfig(group.mode, config, group.config) ??
      checkPositions(seek, group.partitions.length)
    if (refusal !== undefined) return refusal

    if (config.leaseMs < group.config.leaseMs && group.members.size > 0)
      group.longLeaseEndsAt = Math.max(group.longLeaseEndsAt, state.now + group.config.leaseMs)
    const hasNewKeyLimit = config.concurrencyPerKey !== group.config.concurrencyPerKey
    group.rateAt = rateAtWith(group, config)
    group.config = config
    if (hasNewKeyLimit) state.applyKeyLimit(group)
    if (command.paused === false) group.holdEndsAt = undefined
    setDeadLetterOwner(group, command)
    group.paused = paused
    group.revision++
    group.alterRequests = [...group.alterRequests, request].slice(-REQUESTS_REMEMBERED)
    state.keep(group)
    state.reassigned.add(group)
    for (const { partition: index, nextOffset } of seek) {
      const partition = group.partitions[index]!
      if (group.mode === 'queue' && nextOffset === partition.next) this.#modes.queue.skipUntried(partition)
      this.#modes[group.mode].seek(partition, nextOffset)
    }
    return undefined
  }

  #checkLimits({ topicId, name, partitions }: CreateCommand): ShardRefusal | undefined {
    const { groups, topics, totals } = this.#state
    const { groupsPerTopic, groupsPerShard, partitionsPerShard, partitionsOfSmallGroup } = GROUP_LIMITS
    const refuse = (limit: string): ShardRefusal => ({
      error: 'too-many-groups',
      detail: `Group '${name}' cannot be created, because its shard holds at most ${limit}.`,
    })
    if ((topics.get(topicId)?.size ?? 0) >= groupsPerTopic)
      return refuse(`${groupsPerTopic} groups of one topic`)
    if (groups.size >= groupsPerShard) return refuse(`${groupsPerShard} groups`)
    if (partitions > partitionsOfSmallGroup && totals.partitions + partitions > partitionsPerShard)
      return refuse(`${partitionsPerShard} positions`)
    return undefined
  }
}

/** Makes the caller the principal whose rights the dead-letter copying uses, but only if the command sets `deadLetterTopic`. */
function setDeadLetterOwner(group: ConsumerGroup, command: CreateCommand | AlterCommand): void {
  const target = command.config?.deadLetterTopic
  if (target !== undefined) group.deadLetterOwner = target === null ? undefined : command.deadLetterOwner
}

function checkConfig(...change: Parameters<typeof groupConfigProblem>): ShardRefusal | undefined {
  const problem = groupConfigProblem(...change)
  return (
    problem && {
      error: 'invalid-config',
      detail: problem.detail,
      hint: problem.hint,
      facts: { field: problem.field },
    }
  )
}

function checkRevision({ name, revision }: ConsumerGroup, expected = revision): ShardRefusal | undefined {
  if (expected === revision) return undefined
  return { error: 'etag-mismatch', detail: `Group '${name}' is at revision ${revision}, not ${expected}.` }
}

function checkPositions(positions: readonly GroupPosition[], count: number): ShardRefusal | undefined {
  const beyond = positions.find(({ partition }) => partition >= count)
  return beyond && { error: 'invalid-field', detail: `The group has no partition ${beyond.partition}.` }
}
