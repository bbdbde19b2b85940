// Encodes a group's state beyond its positions for a backup, and restores it.
import { isUtf8 } from 'node:buffer'
import { asBuffer, MalformedBytesError } from '../../../base/codec/bytes.ts'
import {
  bool,
  checked,
  fromBytes,
  listOf,
  mapped,
  oneOf,
  optional,
  ranged,
  sizedBytes,
  struct,
  toBytes,
  u16,
  u32,
  u64,
  type Layout,
} from '../../../base/codec/layout.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../../base/topic.ts'
import { KAFKA_GROUP_LIMITS } from '../port/kafka.ts'
import { GROUP_LIMITS } from '../port/settings.ts'
import type { GroupPosition } from '../port/status.ts'
import { forgetPassed } from './cancellations.ts'
import type { ShardRefusal } from './commands.ts'
import { UNTRIED, type OpenRecord } from './open-records.ts'
import type { ShardState } from './shard-state.ts'
import type { Backlog, CancelledRecord, ConsumerGroup, GroupPartition } from './state.ts'

/** Limits the size of a backup. Beyond this many failure reasons, records are copied without theirs. */
const REASONS_MAX = 4_096
const DELAY_MS_MAX = 2 ** 40
/** The latest parking time that a restore accepts. Lists and dead letters show it in RFC 3339, which ends with the year 9999. */
const PARKED_AT_MS_MAX = Date.UTC(9999, 11, 31)

interface Failures {
  readonly attempts: number
  readonly expiries: number
  /** An index in `Progress.reasons`. */
  readonly reason: number | undefined
}

interface Unfinished extends Failures {
  readonly partition: number
  readonly offset: number
  readonly isParked: boolean
  /** Parked: since when, in epoch milliseconds. Otherwise the time until it is due. */
  readonly timeMs: number
  readonly key: number | undefined
}

interface Position extends Failures, Pick<GroupPartition, 'metadata' | 'leaderEpoch'> {
  readonly retryInMs: number
  readonly isUnset: boolean
}

export interface Progress {
  readonly version: 1
  readonly reasons: readonly string[]
  /** By partition. */
  readonly positions: readonly Position[]
  readonly records: readonly Unfinished[]
  readonly backlogs: readonly Pick<Backlog, 'partition' | 'key' | 'from' | 'last' | 'count'>[]
  readonly cancellations: readonly Pick<CancelledRecord, 'partition' | 'offset' | 'key'>[]
}

const upTo = <Item>(countMax: number, item: Layout<Item>) => listOf(ranged(u32, 0, countMax), item)
const text = (bytesMax: number) =>
  mapped<string, Uint8Array>(
    checked(sizedBytes(ranged(u16, 0, bytesMax)), isUtf8, 'A text is UTF-8.'),
    (value) => Buffer.from(value),
    (bytes) => asBuffer(bytes).toString(),
  )
const INT32 = mapped<number, number>(
  u32,
  (value) => value >>> 0,
  (raw) => raw | 0,
)
const FAILURES = { attempts: u32, expiries: u32, reason: optional(u16) }

/** Backups and the log store this layout. A change needs a new version, and must still read the old one. */
export const PROGRESS = struct<Progress>({
  version: oneOf([1]),
  reasons: upTo(REASONS_MAX, text(GROUP_LIMITS.reasonBytes)),
  positions: upTo(
    PARTITIONS_PER_TOPIC_MAX,
    struct<Position>({
      ...FAILURES,
      retryInMs: u64,
      isUnset: bool,
      metadata: optional(
        checked(
          text(3 * KAFKA_GROUP_LIMITS.offsetMetadataChars),
          ({ length }) => length <= KAFKA_GROUP_LIMITS.offsetMetadataChars,
          'The metadata of an offset is within its limit.',
        ),
      ),
      leaderEpoch: optional(INT32),
    }),
  ),
  records: upTo(
    GROUP_LIMITS.openPerShard,
    struct<Unfinished>({
      partition: u16,
      offset: u64,
      isParked: bool,
      timeMs: u64,
      key: optional(u32),
      ...FAILURES,
    }),
  ),
  backlogs: upTo(
    GROUP_LIMITS.backlogsPerGroup,
    struct({ partition: u16, key: u32, from: u64, last: u64, count: u64 }),
  ),
  cancellations: upTo(GROUP_LIMITS.openPerShard, struct({ partition: u16, offset: u64, key: optional(u32) })),
})

/** Encodes a group's unfinished records for a backup, with leased ones as if released. `at` is the current shard time. */
export function encodeProgress({ partitions }: ConsumerGroup, at: number): string {
  const reasons = new Map<string, number>()
  const failuresOf = ({ attempts, expiries, reason }: Pick<OpenRecord, keyof Failures>): Failures => {
    if (reason !== undefined && !reasons.has(reason) && reasons.size < REASONS_MAX)
      reasons.set(reason, reasons.size)
    const counts = { attempts: Math.min(attempts, 2 ** 32 - 1), expiries: Math.min(expiries, 2 ** 32 - 1) }
    return { ...counts, reason: reason === undefined ? undefined : reasons.get(reason) }
  }
  const untilMs = (dueAt: number) => Math.max(0, Math.ceil(dueAt - at))
  const records: Unfinished[] = []
  const backlogs: Backlog[] = []
  const positions = partitions.map((own): Position => {
    // Treat a pending forward seek as complete, and leave out the records that it will skip.
    const skips = (own.seekTo ?? 0) > own.next
    for (const [offset, record] of own.records?.byOffset ?? []) {
      const { state, time, key } = record
      if (skips && state !== 'parked') continue
      const timeMs = state === 'parked' ? Math.floor(time) : state === 'delayed' ? untilMs(time) : 0
      const failures = failuresOf(state === 'running' ? { ...record, attempts: record.attempts - 1 } : record)
      records.push({ partition: own.index, offset, isParked: state === 'parked', timeMs, key, ...failures })
    }
    if (!skips) backlogs.push(...(own.backlogs?.values() ?? []))
    const { retryAt = 0, isUnset = false, metadata, leaderEpoch } = own
    return { ...failuresOf(own), retryInMs: untilMs(retryAt), isUnset, metadata, leaderEpoch }
  })
  const cancellations = partitions.flatMap((own) => [...(own.cancellations?.values() ?? [])])
  const progress = {
    version: 1,
    reasons: [...reasons.keys()],
    positions,
    records,
    backlogs,
    cancellations,
  } as const
  return toBytes(PROGRESS, progress).toString('base64')
}

/** Decodes a backup of unfinished records. It is refused unless all fit in the shard, as an omitted one would count as finished. */
export function decodeProgress(state: ShardState, encoded: string): Progress | ShardRefusal {
  const { totals, kafka } = state
  try {
    const progress = fromBytes(PROGRESS, Buffer.from(encoded, 'base64'))
    const { records, backlogs, positions } = progress
    const metadataBytes = positions.reduce((sum, { metadata = '' }) => sum + metadata.length, 0)
    const hasSpace =
      records.length <= state.shareOf(0) &&
      totals.backlogs + backlogs.length <= GROUP_LIMITS.backlogsPerShard &&
      totals.cancellations + progress.cancellations.length <= GROUP_LIMITS.openPerShard &&
      kafka.hasSpace(0, metadataBytes, positions.length * KAFKA_GROUP_LIMITS.smallMetadataBytes)
    if (hasSpace) return progress
    return {
      error: 'too-many-groups',
      detail:
        'The shard of this group has no room for its unfinished records and the metadata of its offsets.',
      hint: 'Restore into a cluster with as many groupShards as the source had, or let other groups finish their records.',
    }
  } catch (error) {
    if (!(error instanceof MalformedBytesError)) throw error
    return { error: 'invalid-field', detail: `The field 'progress' is damaged. ${error.message}` }
  }
}

/** Loads a backup's unfinished records into a new group, except those that it will read as new. `ends` are those of the logs. */
export function restoreProgress(
  state: ShardState,
  group: ConsumerGroup,
  progress: Progress,
  ends: readonly GroupPosition[] = [],
): void {
  const { mode, partitions } = group
  // Any queue can have keys and backlogs, because they outlast the removal of `concurrencyPerKey`.
  const isByKey = mode === 'queue'
  const failuresOf = ({ attempts, expiries, reason }: Failures) => ({
    attempts,
    expiries,
    reason: reason === undefined ? undefined : progress.reasons[reason],
  })
  const dueAt = (inMs: number) => state.now + Math.min(inMs, DELAY_MS_MAX)
  for (const [index, position] of mode === 'ordered' ? progress.positions.entries() : []) {
    const own = partitions[index]
    if (own === undefined) break
    const { retryInMs, isUnset, metadata, leaderEpoch } = position
    Object.assign(own, failuresOf(position))
    own.retryAt = retryInMs > 0 ? dueAt(retryInMs) : undefined
    own.isUnset = isUnset || undefined
    state.annotate(own, metadata, leaderEpoch)
    state.save(own)
  }
  const endOf = new Map(ends.map(({ partition, nextOffset }) => [partition, nextOffset]))
  for (const { partition, offset, key } of mode === 'queue' ? progress.cancellations : []) {
    const own = partitions[partition]
    // Other records will get the offsets beyond the end of the restored log.
    if (own !== undefined && offset < (endOf.get(partition) ?? 0) && !own.cancellations?.has(offset))
      state.addCancellation({ kind: 'cancellation', group, partition, offset, key })
  }
  for (const record of progress.records.toSorted((one, other) => one.offset - other.offset)) {
    const { partition, offset, isParked, timeMs, key } = record
    const own = partitions[partition]
    if (own === undefined || own.records?.get(offset) !== undefined) continue
    if (own.cancellations?.has(offset) ? !isParked : offset >= own.next) continue
    if (mode === 'ordered' && !isParked) continue
    state.setRecord(own, offset, {
      ...UNTRIED,
      ...failuresOf(record),
      state: isParked ? 'parked' : 'delayed',
      time: isParked ? Math.min(timeMs, PARKED_AT_MS_MAX) : dueAt(timeMs),
      key: isByKey ? key : undefined,
    })
  }
  for (const { partition, key, from, last, count } of isByKey ? progress.backlogs : []) {
    const own = partitions[partition]
    if (own === undefined || from >= own.next || count === 0 || own.backlogs?.has(key) === true) continue
    const rest = { last: Math.min(last, own.next - 1), count: Math.min(count, own.next - from) }
    state.addBacklog({
      kind: 'backlog',
      group,
      partition,
      key,
      from,
      ...rest,
      wasCut: last >= own.next,
      wasTrimmed: false,
    })
  }
  for (const own of partitions) forgetPassed(state, own)
}
