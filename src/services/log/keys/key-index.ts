import { SynodError } from '../../../base/errors.ts'
import { turnOf, type Holder } from '../../../base/pools/holder.ts'
import type { WorkQueue } from '../../../base/pools/work-queue.ts'
import type { Entry } from '../../../consensus/paxos/state.ts'
import type { Waiting } from '../../../replication/replica/proposals.ts'
import type { KeyHash } from '../port/key-hash.ts'
import { wrongPartition } from '../port/keys.ts'
import { hashPartition, type Partitioner } from '../port/partitioner.ts'
import { isPacked } from '../records/packed-batch.ts'
import type { AppliedBatch } from '../records/record-machine.ts'
import type { PartitionKeys } from '../replica/partition-keys.ts'
import type { Partition } from '../replica/partition.ts'
import type { ScanParts } from '../scan/scan.ts'
import { eachKey } from './batch-keys.ts'
import type { KeyDatabase } from './key-database.ts'
import { ConditionGuards } from './guards.ts'
import { rowsOfKey, type GenerationHead } from './rows.ts'

/** For throttling, looking at the key of one record counts as this many bytes. */
const RECORD_COST = 32

/** What the indexes of a broker share. */
export interface IndexHost {
  /** The database of all key indexes. Undefined until it is open, and no index is usable until then. */
  readonly database: KeyDatabase | undefined
  readonly diskReads: WorkQueue
  readonly pace: ScanParts['pace']
  hash(key: Buffer): KeyHash
  /** Notifies the indexer that this index has pending work. */
  wake(index: KeyIndex): void
  /** Deletes all stored data of the index. */
  forget(index: KeyIndex): void
  /** The database cannot be trusted, so all indexes are built again. */
  discard(database: KeyDatabase, reason: unknown): void
}

/** Which keys belong in a partition. It cannot change while the topic has an index. */
export interface KeyPlacement {
  readonly partition: number
  readonly partitionCount: number
  readonly partitioner: Partitioner
}

export interface Seek {
  readonly fromOffset: number
  readonly untilOffset: number
  readonly countMax: number
  readonly isOldestFirst?: boolean
  readonly holder?: Holder | undefined
}

/** The key index of one replica. The indexer fills it, and `lookups.ts` reads it. */
export class KeyIndex implements PartitionKeys {
  readonly partition: Partition
  readonly placement: KeyPlacement
  readonly guards: ConditionGuards
  /** The generation (one build of this index) that readers use. Undefined until the indexer has loaded or begun one. */
  serving: GenerationHead | undefined
  /** The generation being built, which replaces `serving` once it has caught up. */
  next: GenerationHead | undefined
  /** Counts how often the index's data was dropped. The indexer compares it after an `await` to detect that its work is obsolete. */
  epoch = 0
  isStopped = false
  readonly #host: IndexHost

  constructor(partition: Partition, placement: KeyPlacement, host: IndexHost) {
    // If the key index was turned off and on again, keep its `ConditionGuards`: conditional appends from before may still be queued.
    this.guards = partition.keys instanceof KeyIndex ? partition.keys.guards : new ConditionGuards()
    this.partition = partition
    this.placement = placement
    this.#host = host
  }

  partitionOf(key: Buffer): number {
    return hashPartition(this.placement.partitioner, key, this.placement.partitionCount)
  }

  /** Rejects keys that belong in another partition. The sender may not know yet that the topic has an index. */
  checkPlacement(body: Uint8Array): void {
    const { partition, partitionCount } = this.placement
    if (partitionCount === 1 || this.isStopped) return
    if (isPacked(body))
      throw new SynodError(
        'overloaded',
        'The key index of the topic has just been turned on or off; nothing was stored.',
        {
          retryAfterMs: 100,
        },
      )
    eachKey(body, (key) => {
      if (this.partitionOf(key) !== partition) throw wrongPartition(partition, this.partitionOf(key))
    })
  }

  admit(queue: readonly Waiting<AppliedBatch>[]): readonly Waiting<AppliedBatch>[] {
    return this.guards.admit(queue, () => this.partition.replica.paxos.undecided)
  }

  applied(entry: Entry, result: AppliedBatch): void {
    this.guards.applied(entry, result)
    this.#host.wake(this)
  }

  /** Rebuilds the index after the replica was reset. An unsafe recovery may have put other records at the same offsets. */
  wasReset(): void {
    this.guards.outdateAll()
    this.#host.forget(this)
    this.#host.wake(this)
  }

  stop(): void {
    if (this.isStopped) return
    this.isStopped = true
    this.#host.forget(this)
  }

  /**
   * Looks up the offsets of a key's records in one build (generation) of the index, newest first by default. Some of the records may have
   * been removed. Discard the result if the index has switched to another build meanwhile. Errors: 'overloaded', 'key-index-behind'.
   */
  async seek({ generation }: GenerationHead, key: Buffer, seek: Seek): Promise<readonly number[]> {
    const { fromOffset, untilOffset, countMax, isOldestFirst = false } = seek
    if (fromOffset >= untilOffset) return []
    const { database, diskReads } = this.#host
    if (database === undefined) throw this.behind()
    const { holder = this.#ownHolder } = seek
    const range = rowsOfKey(generation, this.#host.hash(key), fromOffset, untilOffset)
    return diskReads.run(holder, () =>
      database.offsets({ ...range, countMax, reverse: isOldestFirst }).catch((error: unknown) => {
        this.#host.discard(database, error)
        throw this.behind()
      }),
    )
  }

  /** Call it before looking at the keys of this many records, so that many lookups cannot block the event loop together. */
  pace(recordCount: number, holder = this.#ownHolder): Promise<void> | undefined {
    return this.#host.pace?.(recordCount * RECORD_COST, turnOf(holder))
  }

  /** The identity under which condition checks are queued and throttled. Each partition has its own, so all get a fair share. */
  get #ownHolder(): Holder {
    return { group: `partition:${this.partition.group}`, caller: '', isAdmin: false }
  }

  /** Discards the index database because a row contradicts the log. Returns the error for the reader. */
  distrust(reason: string): SynodError {
    const { database } = this.#host
    if (database !== undefined) this.#host.discard(database, reason)
    return this.behind()
  }

  behind(): SynodError {
    const { logStart, highWatermark } = this.partition
    const missing = highWatermark - Math.max(logStart, this.serving?.untilOffset ?? 0)
    return indexBehind(
      `The key index of partition ${this.placement.partition} lacks ${Math.max(0, missing)} records.`,
    )
  }
}

export function indexBehind(detail: string): SynodError {
  return new SynodError('key-index-behind', detail, { retryAfterMs: 500 })
}
