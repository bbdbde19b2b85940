import { slot } from '../../../base/ids.ts'
import type { WriteOperation } from '../../../replication/storage/key-value.ts'
import type { LogStore } from '../../../replication/storage/log-store.ts'
import type { KeyHash } from '../port/key-hash.ts'
import { batchBody } from '../records/committed-batch.ts'
import { eachKey } from './batch-keys.ts'
import type { KeyIndex } from './key-index.ts'
import { putKey, recordRowKey, type GenerationHead } from './rows.ts'

/** One read of the log. Hashing its keys blocks the event loop for a few milliseconds. */
const READ = { recordsMax: 1_000, bytesMax: 1024 * 1024, waitMs: 0, signal: undefined }

/** Describes a new, empty generation (one build of a partition's key index), which begins at the start of the log. */
export function newHead(
  { partition, placement }: KeyIndex,
  generation: number,
  isServing: boolean,
): GenerationHead {
  const { group, logStart, compactionSlot } = partition
  const { partitionCount } = placement
  const empty = { fromOffset: logStart, untilOffset: logStart, rowCount: 0, hasStrays: false }
  return { generation, group, partitionCount, isServing, compactionSlot, ...empty, slot: 0, chain: 0 }
}

/**
 * Whether a stored generation was built from the log that the replica has now. The store may have been restored from a backup,
 * or the replica may have left and returned, or an unsafe recovery may have given its offsets to other records.
 */
export async function fitsLog(
  head: GenerationHead,
  index: KeyIndex,
  store: Pick<LogStore, 'readEntries'>,
): Promise<boolean> {
  if (head.partitionCount !== index.placement.partitionCount || head.slot === 0) return false
  const at = slot(head.slot)
  const [entry] = await store.readEntries(index.partition.group, at, at, 1).catch(() => [])
  return entry?.slot === at && entry.chain === head.chain
}

/**
 * Whether the key index should be rebuilt: the log was compacted since the build began, or half of the indexed offsets are trimmed. The log
 * has about doubled before either happens, so each record is indexed only a few times.
 */
export function isStale(
  head: GenerationHead,
  { partition: { logStart, compactionSlot } }: KeyIndex,
): boolean {
  const trimmed = logStart - head.fromOffset
  return head.compactionSlot < compactionSlot || (trimmed > 0 && trimmed >= head.untilOffset - logStart)
}

/** Indexes the next records below `untilOffset`: adds their database rows to `rows`, and returns `head` advanced past them. */
export async function extend(
  head: GenerationHead,
  index: KeyIndex,
  { untilOffset, rows, hash }: { untilOffset: number; rows: WriteOperation[]; hash(key: Buffer): KeyHash },
): Promise<GenerationHead> {
  const { partition, placement } = index
  const fromOffset = Math.max(head.untilOffset, partition.logStart)
  if (fromOffset >= untilOffset) return { ...head, untilOffset: fromOffset }
  const { batches, nextOffset } = await partition.read({ ...READ, fromOffset })
  let { rowCount, hasStrays } = head
  for (const batch of batches)
    eachKey(batchBody(batch), (key, at) => {
      const offset = batch.offsetOf(at)
      if (offset < fromOffset || offset >= untilOffset) return
      rows.push(putKey(recordRowKey(head.generation, hash(key), offset)))
      rowCount++
      hasStrays ||= index.partitionOf(key) !== placement.partition
    })
  return { ...head, untilOffset: Math.min(nextOffset, untilOffset), rowCount, hasStrays }
}
