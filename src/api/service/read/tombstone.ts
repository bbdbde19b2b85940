// The rules of `until=tombstone`, which ends the read of one key (../DESIGN.md#the-end-of-a-read).
import { invalidParameter } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { hashPartition } from '../../../services/log/port/partitioner.ts'
import { selectedKeys, type Selection } from '../../../services/log/port/selection.ts'
import type { Caller } from '../caller.ts'
import { ONE_BATCH } from '../log-reads.ts'
import { recordsOf, type Chunk } from './chunk.ts'

export const UNTIL_TOMBSTONE = 'tombstone'

/** Throws 'invalid-parameter' unless the read gets every record of exactly one key, oldest first. */
export function checkUntilTombstone(isBackward: boolean, selection: Selection = {}): void {
  if (selectedKeys(selection).length !== 1 || selection.keyPrefixes !== undefined)
    throw invalidParameter(
      'until=tombstone needs exactly one key.',
      'Name one `key` and no `keyPrefix`. Open a read for each key that you want to follow to its end.',
    )
  if (selection.filter !== undefined)
    throw invalidParameter(
      'until=tombstone cannot be combined with a filter, which could hide the tombstone.',
      'Leave out `filter`.',
    )
  if (isBackward)
    throw invalidParameter('until=tombstone cannot be combined with order=newest.', 'Leave out `order`.')
}

/**
 * Whether the key's last record before these positions is a tombstone, for an authorized caller. It costs one scan, which covers the whole
 * partition if the topic has a key index.
 */
export async function followsTombstone(
  { log, meter }: Caller,
  { topic, selection }: { readonly topic: Topic; readonly selection?: Selection | undefined },
  positions: ReadonlyMap<number, number>,
): Promise<boolean> {
  const [key] = selectedKeys(selection!)
  const partition =
    positions.size === 1
      ? [...positions.keys()][0]!
      : hashPartition(topic.config.partitioner, key!, topic.partitions.length)
  const fromOffset = positions.get(partition) ?? 0
  if (fromOffset === 0) return false
  const { batches } = await log.read({
    topic,
    partition,
    fromOffset,
    selection,
    isBackward: true,
    ...ONE_BATCH,
  })
  for (const { byteLength } of batches) meter.pay('readBytesPerSecond', byteLength)
  return batches.at(-1)?.records.at(-1)?.form === 'tombstone'
}

/** The part of the chunk before its first tombstone, which may be empty. Undefined if it has no tombstone. */
export function beforeTombstone(chunk: Chunk): Chunk | undefined {
  const nextOffset = recordsOf(chunk).find(({ form }) => form === 'tombstone')?.offset
  if (nextOffset === undefined) return undefined
  return { ...chunk, nextOffset, batches: chunk.batches.filter(({ baseOffset }) => baseOffset < nextOffset) }
}
