import { SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Freshness } from './log.ts'
import type { CommittedBatch, TextOrBytes } from './record.ts'
import type { Selection } from './selection.ts'

/** Reads the latest values of keys, at any broker. Errors: 'key-index-required', 'key-index-behind', 'key-misplaced'. */
export interface LatestValues {
  /** A batch of one record. Undefined if the key has no record, or if its latest one is a tombstone. */
  get(request: ValueRequest): Promise<CommittedBatch | undefined>
  /** Reads a bounded part of a partition, and returns the records that were the value of their key at `untilOffset`. */
  scan(request: TableRequest): Promise<TablePart>
  /**
   * The partitions of an indexed topic that may hold keys of other partitions, from before the index. Undefined if that is unknown for
   * now, because a partition has no leader or is still building its index.
   */
  partitionsWithMisplacedKeys(topic: Topic): Promise<readonly number[] | undefined>
}

interface KeyRead {
  readonly topic: Topic
  readonly partition: number
  readonly freshness: Freshness | undefined
  readonly holder?: Holder | undefined
}

export interface ValueRequest extends KeyRead {
  readonly key: TextOrBytes
}

export interface TableBounds {
  /** If this offset is trimmed, the scan starts at the first retained record. */
  readonly fromOffset: number
  readonly untilOffset: number
  readonly selection: Selection | undefined
  /** At most 1,000. */
  readonly recordsMax: number
  readonly bytesMax: number
}

export type TableRequest = KeyRead & TableBounds

export interface TablePart {
  readonly batch: CommittedBatch | undefined
  readonly nextOffset: number
  readonly scannedBytes: number
}

/** The offset of a key that has no record, or whose latest record is a tombstone. */
export const NO_VALUE = -1
/** As a condition: the key has no record at all. Unlike `NO_VALUE`, it fails after a tombstone. */
export const UNWRITTEN = -2
/** The most key conditions in one append. Each costs the leader a seek in the key index. */
export const CONDITIONS_PER_BATCH_MAX = 100

export function keyIndexRequired({ name }: Pick<Topic, 'name'>): SynodError {
  return new SynodError('key-index-required', `Topic '${name}' has no key index.`, {
    hint: `Turn it on with PATCH /v1/topics/${name} {"config":{"keyIndex":true}}.`,
  })
}

export function wrongPartition(given: number, chosen: number): SynodError {
  return new SynodError(
    'key-misplaced',
    `The key of a record belongs in partition ${chosen}, not in partition ${given}.`,
    {
      hint: 'A topic with `keyIndex` or compaction keeps each key in the partition that its `partitioner` chooses. Leave `partition` out.',
    },
  )
}
