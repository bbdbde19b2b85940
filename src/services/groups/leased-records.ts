import { SynodError } from '../../base/errors.ts'
import type { FetchRequest, LeasedRecord } from './port/groups.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Topic } from '../../base/topic.ts'
import { otherTermAt } from '../../base/terms.ts'
import { recordsBetween } from '../log/records/committed-batch.ts'
import type { FetchReply } from './coordinator/fetch-protocol.ts'
import type { Lease, RecordRun } from './machine/commands.ts'
import { appendToRuns, type GrowingRun } from './machine/runs.ts'
import { GROUP_LIMITS } from './port/settings.ts'
import { outputSource } from './delivery-token.ts'
import type { TimedReads } from './consumed/timed-reads.ts'

/** The result of reading a lease: its records, and its offset ranges split into delivered, left out and unreadable ones. */
export interface LeaseContent {
  readonly records: LeasedRecord[]
  readonly read: GrowingRun[]
  /** Leased offsets that are not delivered: the records are gone, exceed the limits, or follow the last readable one of their range. */
  readonly cut: RecordRun[]
  readonly unreadable: RecordRun[]
  /** The offset ranges found to hold no record. They can extend beyond the lease; the parts inside it are also listed in `cut`. */
  readonly gaps: RecordRun[]
  /** Why a record could not be read. */
  error: SynodError | undefined
  /** False if reading stopped because the client had left, or had used up its share of the broker's memory (`FetchRequest.reserve` refused). */
  hasSpace: boolean
}

interface Origin {
  readonly topic: Topic
  readonly shard: GroupId
  readonly group: FetchReply['group']
  readonly holder: Holder | undefined
}

/** Reads up to `limit` records of a lease and `bytesMax` of keys and values, and the first one whatever its size. */
export async function readLease(
  log: Pick<TimedReads, 'batchAt'>,
  { topic, shard, group, holder }: Origin,
  lease: Lease,
  { limit, bytesMax, reserve, signal }: Pick<FetchRequest, 'limit' | 'bytesMax' | 'reserve' | 'signal'>,
): Promise<LeaseContent> {
  const content: LeaseContent = {
    records: [],
    read: [],
    cut: [],
    unreadable: [],
    gaps: [],
    error: undefined,
    hasSpace: true,
  }
  const { records } = content
  const fence = group.mode === 'ordered' ? lease.delivery : undefined
  const failedPartitions = new Set<number>()
  let bytes = 0
  let runStart = 0
  let isFull = false
  /** Notes a gap and returns its end. In ordered mode reading stops, since releasing the gap's offsets releases the rest of the lease. */
  const passGap = (partition: number, from: number, to: number, runEnd: number): number => {
    const end = Math.min(to, runEnd)
    content.gaps.push([partition, from, to - from])
    content.cut.push([partition, from, end - from])
    isFull ||= group.mode === 'ordered'
    return end
  }
  for (const [index, [partition, first, count]] of lease.runs.entries()) {
    const source = outputSource(topic.id, shard, group.id, partition, lease.seekFences[index]!)
    const end = first + count
    let offset = first
    try {
      // Enforce `limit` here too, because a repeated fetch gets its earlier lease even if it now asks for fewer records.
      while (offset < end && records.length < limit && !isFull && !failedPartitions.has(partition)) {
        const batch = await log.batchAt(topic, partition, offset, holder)
        const found = typeof batch === 'number' ? batch : batch.offsetOf(batch.indexAt(offset))
        if (found > offset) offset = passGap(partition, offset, found, end)
        if (typeof batch === 'number') continue
        const bytesBefore = bytes
        for (const record of recordsBetween(batch, offset, Math.min(end, offset + limit - records.length))) {
          if (record.offset > offset && !isFull) offset = passGap(partition, offset, record.offset, end)
          bytes += record.value.length + Buffer.byteLength(record.key ?? '')
          isFull ||= bytes > bytesMax && records.length > 0
          isFull ||= !appendToRuns(content.read, partition, offset, GROUP_LIMITS.runsPerDelivery)
          if (isFull) break
          const attempt = lease.attempts[runStart + offset++ - first]!
          const term = otherTermAt(topic, partition, record.offset)
          records.push({ partition, batch, record, attempt, source, fence, term })
        }
        // An aborted fetch has returned already, so its caller would never release what is reserved now.
        content.hasSpace = signal?.aborted !== true && (reserve?.(bytes - bytesBefore) ?? true)
        isFull ||= bytes > bytesMax || !content.hasSpace
      }
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      content.error = error
      failedPartitions.add(partition)
    }
    const rest = offset === first && failedPartitions.has(partition) ? content.unreadable : content.cut
    if (offset < end) rest.push([partition, offset, end - offset])
    runStart += count
  }
  return content
}
