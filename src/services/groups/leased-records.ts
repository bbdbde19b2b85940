import { SynodError } from '../../base/errors.ts'
import type { FetchRequest, LeasedRecord } from './port/groups.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'
import type { Topic } from '../../base/topic.ts'
import { recordsBetween } from '../log/records/committed-batch.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { FetchReply } from './coordinator/fetch-protocol.ts'
import type { Lease, RecordRun } from './machine/commands.ts'
import { outputSource } from './delivery-token.ts'

/** The runs of a lease, split by what became of them. */
export interface LeaseContent {
  readonly records: LeasedRecord[]
  readonly read: RecordRun[]
  /** They follow the last record that fits, or the last one of their run that could be read. */
  readonly cut: RecordRun[]
  readonly unreadable: RecordRun[]
  /** Why a record could not be read. */
  error: SynodError | undefined
  /** False if the client's share has ended the reading. */
  hasRoom: boolean
}

interface Origin {
  readonly topic: Topic
  readonly shard: GroupId
  readonly group: FetchReply['group']
  readonly holder: Holder | undefined
}

/** Reads up to `limit` records of a lease and `bytesMax` of keys and values, and the first one whatever its size. */
export async function readLease(
  log: Pick<PartitionLog, 'batchAt'>,
  { topic, shard, group, holder }: Origin,
  lease: Lease,
  { limit, bytesMax, reserve }: Pick<FetchRequest, 'limit' | 'bytesMax' | 'reserve'>,
): Promise<LeaseContent> {
  const content: LeaseContent = {
    records: [],
    read: [],
    cut: [],
    unreadable: [],
    error: undefined,
    hasRoom: true,
  }
  const { records } = content
  const fence = group.mode === 'ordered' ? lease.delivery : undefined
  const failedPartitions = new Set<number>()
  let bytes = 0
  let runStart = 0
  for (const [index, [partition, first, count]] of lease.runs.entries()) {
    const source = outputSource(shard, group.id, partition, lease.seekFences[index]!)
    // A repeated fetch gets its earlier lease, even if it now asks for fewer records.
    const wanted = Math.min(count, limit - records.length)
    let taken = 0
    try {
      while (taken < wanted && bytes <= bytesMax && content.hasRoom && !failedPartitions.has(partition)) {
        const batch = await log.batchAt(topic, partition, first + taken, holder)
        const bytesBefore = bytes
        for (const record of recordsBetween(batch, first + taken, first + wanted)) {
          bytes += record.value.length + Buffer.byteLength(record.key ?? '')
          if (bytes > bytesMax && records.length > 0) break
          records.push({
            partition,
            batch,
            record,
            attempt: lease.attempts[runStart + taken++]!,
            source,
            fence,
          })
        }
        content.hasRoom = reserve?.(bytes - bytesBefore) ?? true
      }
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      content.error = error
      failedPartitions.add(partition)
    }
    const rest = taken === 0 && failedPartitions.has(partition) ? content.unreadable : content.cut
    if (taken > 0) content.read.push([partition, first, taken])
    if (taken < count) rest.push([partition, first + taken, count - taken])
    runStart += count
  }
  return content
}
