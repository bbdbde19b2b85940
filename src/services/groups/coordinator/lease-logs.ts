// Builds the `logs` of a lease command. Every replica stores and parses them, so they include only what the lease can use.
import { crc32 } from 'node:zlib'
import { ignoreExpected } from '../../../base/errors.ts'
import { GROUP_LIMITS, limitsKeys } from '../port/settings.ts'
import type { CommittedBatch } from '../../log/port/record.ts'
import { matcherOf } from '../../log/port/selection.ts'
import type { LogRange } from '../machine/commands.ts'
import { inTurn, positionIn, unreadCount } from '../machine/policy.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import { TimedReads } from '../consumed/timed-reads.ts'
import type { ShardLeadership } from './leadership.ts'

/** The most bytes of records that are read for one lease in order to hash their keys. */
const HASHED_BYTES_MAX = 4 * 1024 * 1024
/** The longest that those reads take, so that the fetch gets its reply before its call times out. */
const HASHING_MS_MAX = 2_000

const hashesByBatch = new WeakMap<CommittedBatch, readonly (number | null)[]>()

/** `leases`: how many lease commands are already in flight. `records`: how many records those and the new command request in total. */
interface Demand {
  readonly leases: number
  readonly records: number
}

/** Chooses the partitions that a lease command lists: those with new records, in round-robin order. */
export function usableLogs(
  { machine, time }: ShardLeadership,
  group: ConsumerGroup,
  known: readonly LogRange[],
  demand: Demand,
): readonly LogRange[] {
  const countMax = GROUP_LIMITS.runsPerDelivery + demand.leases
  let logs: readonly LogRange[] = known.filter(
    (log) => unreadCount(group, log) > 0 && group.partitions[log.partition]?.seekTo === undefined,
  )
  // Omit partitions that cannot be leased right now, but only if the list is too long. An ack that is applied just before this lease
  // command, in the same log entry, may still free one of them.
  if (group.mode === 'ordered' && logs.length > countMax) {
    const at = time.atMs()
    logs = logs.filter((log) => machine.availability(group, [log], at).records > 0)
  }
  logs = inTurn(group, logs)
  // Sort partitions at their limit of unfinished records last. Keep them, since an ack in the same entry may free capacity.
  const isFull = ({ partition }: LogRange) => Number(!machine.hasSpace(group, partition))
  if (group.mode === 'queue' && logs.length > 1 && logs.some(isFull))
    logs = logs.toSorted((a, b) => isFull(a) - isFull(b))
  logs = logs.slice(0, countMax)
  if (group.mode === 'ordered' || limitsKeys(group.config)) return logs
  let missing = demand.records
  const last = logs.findIndex((log) => (missing -= unreadCount(group, log)) <= 0)
  return last < 0 ? logs : logs.slice(0, last + 1)
}

/** Adds the key hashes of up to `count` new records. It omits partitions that are not needed or cannot be read. */
export async function withKeys(
  { host }: ShardLeadership,
  group: ConsumerGroup,
  logs: readonly LogRange[],
  count: number,
): Promise<LogRange[]> {
  const topic = host.topics.byId(group.topicId)
  const keyed: LogRange[] = []
  if (topic === undefined) return keyed
  count = Math.min(count, GROUP_LIMITS.recordsPerDelivery)
  const reads = new TimedReads(host, host.clock.nowMs() + HASHING_MS_MAX)
  let bytes = 0
  for (const log of logs) {
    if (log.sparse !== undefined) {
      if (count > 0) keyed.push(shortened(log, count))
      count -= log.sparse.offsets.length
      continue
    }
    const from = positionIn(group, log)
    const end = Math.min(log.end, from + count)
    const hashes: (number | null)[] = []
    for (let offset = from; offset < end && bytes < HASHED_BYTES_MAX;) {
      const batch = await Promise.resolve(reads.batchAt(topic, log.partition, offset)).catch(ignoreExpected)
      // Stop at a gap or a failed read. Once the coordinator knows that the log has gaps, `Lookahead` supplies the keys instead.
      if (typeof batch !== 'object' || !isDenseFrom(batch, offset)) break
      hashes.push(...keyHashes(batch).slice(batch.indexAt(offset), batch.indexAt(end)))
      offset = batch.endOffset
      bytes += batch.byteLength
    }
    count -= hashes.length
    if (hashes.length > 0) keyed.push({ ...log, keys: { from, hashes } })
  }
  return keyed
}

/**
 * The partitions that a lease of a queue with priorities may use. They end with the first one that has more new records than `logs`
 * lists, because the listed ones may all have to wait for their keys, and the next one is then still more urgent than the rest.
 */
export function urgentPartitions(
  { machine, host }: ShardLeadership,
  group: ConsumerGroup,
  logs: readonly LogRange[],
  only: readonly number[] | undefined,
): readonly number[] | undefined {
  const ranges = host.ends.of(group.topicId)
  const last = logs.find(({ partition, end, sparse, keys }) => {
    const listedEnd = sparse === undefined && keys !== undefined ? keys.from + keys.hashes.length : end
    return listedEnd < (ranges.of(partition)?.end ?? end) && machine.hasSpace(group, partition)
  })
  if (last === undefined) return only
  return (only ?? [...group.partitions.keys()]).filter((partition) => partition <= last.partition)
}

/** Shortens a log's list of leasable offsets to what the pending leases can take, given their limits on records and offset ranges. */
export function withinReach(log: LogRange, demand: Demand): LogRange {
  const offsets = log.sparse?.offsets
  if (offsets === undefined) return log
  let runs = GROUP_LIMITS.runsPerDelivery * (demand.leases + 1)
  const beyond = offsets.findIndex((offset, index) => offset - 1 !== offsets[index - 1] && runs-- === 0)
  return shortened(log, Math.min(demand.records, beyond < 0 ? Infinity : beyond))
}

function shortened(log: LogRange, count: number): LogRange {
  const { from, offsets } = log.sparse!
  return {
    ...log,
    end: offsets[count] ?? log.end,
    sparse: { from, offsets: offsets.slice(0, count) },
    keys: log.keys && { from, hashes: log.keys.hashes.slice(0, count) },
  }
}

export function isSelected({ selection }: ConsumerGroup, batch: CommittedBatch, index: number): boolean {
  return selection === undefined || matcherOf(selection).matches(batch.records[index]!)
}

function isDenseFrom(batch: CommittedBatch, offset: number): boolean {
  return batch.recordCount - batch.indexAt(offset) === batch.endOffset - offset
}

/** The hash of each record's key, or null without a key. Cached, because the same batches are searched once for each busy key. */
export function keyHashes(batch: CommittedBatch): readonly (number | null)[] {
  let hashes = hashesByBatch.get(batch)
  if (hashes === undefined)
    hashesByBatch.set(
      batch,
      (hashes = batch.records.map(({ key }) => (key === undefined ? null : crc32(key)))),
    )
  return hashes
}
