// Copies the records of one partition from its blocks into a cluster.
import type { Schemas } from 'synod-client/internal/tools-api'
import { COPY_SEGMENTS_MAX, COPY_TYPE, type Segment } from '../../services/log/port/copy.ts'
import { segmentsWithout } from '../../services/log/records/segments.ts'
import { dataOf, given, type ClusterClient } from '../client/cluster-client.ts'
import { readRecordBlock, readSpans } from './checks.ts'
import type { BackupJob } from './job.ts'
import type { CutPartition } from './until.ts'

export interface PartitionName {
  readonly topic: string
  readonly partition: number
}

export const COPY = '/v1/topics/{topic}/partitions/{partition}/copy'
/** The size at which a restore splits its requests, because proxies often limit the size of a request. */
const REQUEST_BYTES = 1024 * 1024

export function readBounds(
  { api }: ClusterClient,
  path: PartitionName,
  history?: string,
): Promise<Schemas['CopyBounds']> {
  return dataOf(api.GET(`${COPY}/bounds`, { params: { path, query: given({ history }) } }))
}

/**
 * Restores a partition's records from before `until`, skipping those that an interrupted restore has already stored. Returns the number of
 * records in the partition afterwards. Throws DamagedBackupError for a damaged file, before sending any of its records.
 */
export async function restorePartition(
  { cluster, store, codec, reporter }: BackupJob,
  path: PartitionName,
  { start, blocks, isLeftOut }: CutPartition,
  until: string | undefined,
): Promise<number> {
  const post = (bytes: Uint8Array, query: object) => {
    const body = { body: '', bodySerializer: () => bytes, headers: { 'content-type': COPY_TYPE } }
    return dataOf(cluster.api.POST(COPY, { params: { path, query }, ...body }))
  }
  let { end } = await readBounds(cluster, path)
  if (end < start) end = (await post(new Uint8Array(), { start })).nextOffset
  let storedCount = 0
  for (const block of blocks) {
    if (block.next <= end) {
      storedCount += block.count
      reporter.advance(block.plainBytes, block.count)
      continue
    }
    const gaps = until === undefined ? [] : (await readSpans(store, block)).filter(isLeftOut!)
    for (const bytes of requestsOf(segmentsWithout(await readRecordBlock({ store, codec }, block), gaps))) {
      const { recordCount, isCut } = await post(bytes, given({ before: until }))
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
