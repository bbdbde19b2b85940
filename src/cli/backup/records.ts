// Copies the records of one partition from its blocks into a cluster.
import { COPY_SEGMENTS_MAX, COPY_TYPE, type Segment } from '../../services/log/port/copy.ts'
import { segmentsWithout } from '../../services/log/records/segments.ts'
import { dataOf, given } from '../client/cluster-client.ts'
import type { PartitionBounds } from './bounds.ts'
import { readRecordBlock, readSpans } from './checks.ts'
import { countFrom } from './format.ts'
import type { BackupJob } from './job.ts'
import type { CutPartition } from './until.ts'

export interface PartitionName {
  readonly topic: string
  readonly partition: number
}

export const COPY = '/v1/topics/{topic}/partitions/{partition}/copy'
/** The size at which a restore splits its requests, because proxies often limit the size of a request. */
const REQUEST_BYTES = 1024 * 1024

/** A partition of the cluster, with the bounds that it had before this run. */
export interface Destination extends Pick<PartitionBounds, 'logStart' | 'end'> {
  readonly path: PartitionName
  readonly topicId: string
}

/**
 * Restores a partition's records from before `until`, skipping those that an interrupted restore has already stored. Returns the number of
 * records in the partition afterwards. Throws DamagedBackupError for a damaged file, before sending any of its records.
 */
export async function restorePartition(
  { cluster, store, codec, reporter }: BackupJob,
  { path, topicId, logStart, end }: Destination,
  { start, blocks, isLeftOut }: CutPartition,
  until: string | undefined,
): Promise<number> {
  const post = (bytes: Uint8Array) => {
    const query = given({ topicId, start, before: until })
    const body = { body: '', bodySerializer: () => bytes, headers: { 'content-type': COPY_TYPE } }
    return dataOf(cluster.api.POST(COPY, { params: { path, query }, ...body }))
  }
  if (logStart < start) await post(new Uint8Array())
  let storedCount = 0
  for (const block of blocks) {
    if (block.next <= end) {
      storedCount += countFrom(block, start)
      reporter.advance(block.plainBytes, block.count)
      continue
    }
    const gaps = until === undefined ? [] : (await readSpans(store, block)).filter(isLeftOut!)
    for (const bytes of requestsOf(segmentsWithout(await readRecordBlock({ store, codec }, block), gaps))) {
      const { recordCount, isCut } = await post(bytes)
      storedCount += recordCount
      reporter.advance(bytes.length, recordCount)
      if (isCut) return storedCount
    }
  }
  return storedCount
}

/** Splits a block into request bodies, at segment boundaries. */
function* requestsOf(segments: readonly Segment[]): Generator<Buffer> {
  const parts: Buffer[] = []
  let size = 0
  for (const { bytes } of segments) {
    if (parts.length === COPY_SEGMENTS_MAX || (size > 0 && size + bytes.length > REQUEST_BYTES)) {
      yield Buffer.concat(parts.splice(0))
      size = 0
    }
    parts.push(bytes)
    size += bytes.length
  }
  yield Buffer.concat(parts)
}
