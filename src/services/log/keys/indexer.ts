import { messageOf, SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import type { WorkQueue } from '../../../base/pools/work-queue.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { yieldTurn } from '../../../base/time/clock.ts'
import { hasKeyIndex, type TopicConfig } from '../../../base/topic-settings.ts'
import type { Node } from '../../../replication/node.ts'
import type { DerivedDatabase, WriteOperation } from '../../../replication/storage/key-value.ts'
import { keyHash, type KeyHash } from '../port/key-hash.ts'
import type { Partition } from '../replica/partition.ts'
import { extend, fitsLog, isStale, newHead } from './generations.ts'
import { KeyDatabase } from './key-database.ts'
import { KeyIndex, type IndexHost } from './key-index.ts'
import { putHead, type GenerationHead } from './rows.ts'

/** How long the indexer waits before it indexes new records, so that one database write covers many. */
const DELAY_MS = 20
/** The retry delay after a failed read, on a full disk, and after the database was discarded. */
const RETRY_MS = { min: 1_000, max: 4_000 }
/** The target number of rows in one database write. The last read of the log may exceed it. */
const ROWS_MAX = 8_000
const READS_MAX = 16
const VERIFY_EVERY_MS = 6 * 3_600_000
const FLUSH_TIMEOUT_MS = 10_000

/** The new state of a key index, which takes effect once the database write has succeeded. */
interface Progress {
  readonly index: KeyIndex
  readonly epoch: number
  readonly serving: GenerationHead
  readonly next: GenerationHead | undefined
  /** This write does not index all the records that the log had when the step began. */
  readonly isBehind: boolean
}

type IndexerNode = Pick<Node, 'store' | 'clock' | 'logger' | 'metadata' | 'tasks'>

/** Keeps the key indexes of a broker up to date, in the background and one write at a time. It has no timer while idle. */
export class Indexer implements IndexHost {
  readonly diskReads: WorkQueue
  readonly pace: IndexHost['pace']
  database: KeyDatabase | undefined
  readonly #node: IndexerNode
  readonly #disk: { readonly refusesWrites: boolean }
  readonly #indexes = new Set<KeyIndex>()
  /** The indexes that have pending work, in the order in which they are served. */
  readonly #due = new Set<KeyIndex>()
  /** The indexes whose logs could not be read, with the error. A separate task retries them, so its backoff delays no other index. */
  readonly #unreadable = new Map<KeyIndex, Error>()
  #verification: { readonly steps: AsyncGenerator<void, void>; readonly database: KeyDatabase } | undefined
  #verifyAtMs: number
  readonly #writing: BackgroundTask
  readonly #rereading: BackgroundTask
  /** The database may hold index data that belongs to no replica on this broker. */
  #mayHaveOrphans = false
  #mustDestroy = false
  #isStopped = false

  constructor(
    node: IndexerNode,
    reads: Pick<IndexHost, 'diskReads' | 'pace'>,
    disk: { readonly refusesWrites: boolean },
  ) {
    this.#node = node
    this.diskReads = reads.diskReads
    this.pace = reads.pace
    this.#disk = disk
    const spec = { subject: () => 'The key index', pauseMs: RETRY_MS }
    this.#writing = node.tasks.add({ ...spec, run: () => this.#run() })
    this.#rereading = node.tasks.add({ ...spec, run: () => this.#reread() })
    this.#verifyAtMs = node.clock.nowMs() + VERIFY_EVERY_MS
  }

  /** Gives the partition an index, or takes it away, as the settings of its topic demand. */
  configure(partition: Partition, config: TopicConfig): void {
    if (!hasKeyIndex(config)) return partition.keys?.stop()
    if (partition.keys?.isStopped === false) return
    const found = this.#node.metadata.partition(partition.group)
    // The topic is already deleted in the metadata, although the event for that has not arrived yet.
    if (found === undefined) return
    const placement = {
      partition: found.placement.partition,
      partitionCount: found.topic.partitions.length,
      partitioner: config.partitioner,
    }
    const index = new KeyIndex(partition, placement, this)
    partition.keys = index
    this.#indexes.add(index)
    this.wake(index)
  }

  /** Removes the stored indexes of topics that were deleted or changed while the broker was down. Call it once all replicas are open. */
  async removeOrphans(): Promise<void> {
    this.#mayHaveOrphans = (await this.#node.store.keyDatabase?.exists().catch(() => false)) === true
    if (this.#mayHaveOrphans) this.#writing.wake(DELAY_MS)
  }

  /** Stops indexing. Call this before the replicas stop, or stopping them would delete their stored indexes. */
  stop(): void {
    this.#isStopped = true
    this.#writing.stop()
    this.#rereading.stop()
  }

  hash(key: Buffer): KeyHash {
    return keyHash(this.#node.store.identity.clusterId, key)
  }

  wake(index: KeyIndex): void {
    if (index.isStopped) return
    this.#due.add(index)
    this.#writing.wake(DELAY_MS)
  }

  forget(index: KeyIndex): void {
    const { database } = this
    for (const head of [index.serving, index.next, this.#takeStored(index)]) if (head) database?.drop(head)
    index.serving = index.next = undefined
    index.epoch++
    if (index.isStopped)
      for (const indexes of [this.#indexes, this.#due, this.#unreadable]) indexes.delete(index)
    this.#writing.wake(DELAY_MS)
  }

  discard(database: KeyDatabase | undefined, reason: unknown): void {
    if (this.#isStopped || database !== this.database) return
    const cause = messageOf(reason)
    this.#node.logger.warn({ cause }, 'The key index cannot be trusted. It is built again from the records.')
    this.database = undefined
    this.#mustDestroy = true
    for (const index of this.#indexes) {
      this.forget(index)
      this.wake(index)
    }
  }

  #takeStored({ partition: { group } }: KeyIndex): GenerationHead | undefined {
    const stored = this.database?.unclaimed.get(group)
    this.database?.unclaimed.delete(group)
    return stored
  }

  #reread(): undefined {
    for (const index of this.#unreadable.keys()) this.wake(index)
    const [error] = this.#unreadable.values()
    if (error !== undefined) throw error
  }

  async #run(): Promise<void> {
    const files = this.#node.store.keyDatabase
    invariant(files !== undefined, 'A store whose topics have a key index has a database for it.')
    if (this.#mustDestroy || (this.database === undefined && this.#indexes.size === 0)) {
      await files.destroy()
      this.#mustDestroy = this.#mayHaveOrphans = false
      if (this.#indexes.size === 0) return
    }
    // Do not write while the disk is nearly full, because LevelDB loses writes on a full disk.
    if (this.#disk.refusesWrites)
      throw new SynodError('disk-full', 'The disk is nearly full, so lookups read the log, which is slower.')
    const delayMs = await this.#step(files).catch((error: unknown) => {
      // Discard the database and rebuild it, because a step that failed halfway may have lost rows.
      this.discard(this.database, error)
      throw error
    })
    const hasWork = this.database?.hasGarbage === true || this.#verification !== undefined
    if (hasWork || this.#due.size > 0) this.#writing.wake(delayMs)
  }

  /** Returns the time until the next step. It throws only errors of the database. */
  async #step(files: DerivedDatabase): Promise<number> {
    const database = (this.database ??= await KeyDatabase.open(files))
    if (this.#mayHaveOrphans) this.#dropOrphans(database)
    const delayMs = await this.#index(database)
    if (database !== this.database) return DELAY_MS
    await database.sweep()
    await this.#verify(database)
    return database.hasGarbage ? 0 : delayMs
  }

  #dropOrphans(database: KeyDatabase): void {
    const groups = new Set<number>(Array.from(this.#indexes, ({ partition }) => partition.group))
    for (const [group, head] of database.unclaimed)
      if (!groups.has(group) && database.unclaimed.delete(group)) database.drop(head)
    this.#mayHaveOrphans = false
  }

  /** Indexes the next records of the partitions with pending work, in one write. Returns the delay until the next step. */
  async #index(database: KeyDatabase): Promise<number> {
    const rows: WriteOperation[] = []
    const written: Progress[] = []
    const isFull = () => rows.length >= ROWS_MAX || database !== this.database
    for (const index of [...this.#due].slice(0, ROWS_MAX)) {
      if (isFull()) break
      if (!this.#due.delete(index)) continue
      const [epoch, rowCount] = [index.epoch, rows.length]
      const progress = await this.#advance(index, database, rows).then(
        (advanced) => {
          this.#unreadable.delete(index)
          return advanced
        },
        (error: unknown) => {
          if (!index.isStopped) this.#unreadable.set(index, error as Error)
          this.#rereading.wake(DELAY_MS)
          return undefined
        },
      )
      if (progress === undefined || index.epoch !== epoch) rows.length = rowCount
      else written.push(progress)
    }
    const isBehind = written.some((progress) => progress.isBehind) || rows.length >= ROWS_MAX
    if (written.length > 0 && database === this.database) await database.write(rows)
    for (const progress of written) this.#adopt(progress, database)
    return isBehind ? 0 : DELAY_MS
  }

  /** Reads the next records of one partition, and adds the writes for their index rows and for the index's progress to `rows`. */
  async #advance(
    index: KeyIndex,
    database: KeyDatabase,
    rows: WriteOperation[],
  ): Promise<Progress | undefined> {
    const { clock, store } = this.#node
    const { epoch, partition } = index
    if (index.serving === undefined) {
      const stored = this.#takeStored(index)
      const isUsable = stored !== undefined && (await fitsLog(stored, index, store)) && index.epoch === epoch
      if (stored !== undefined && !isUsable) database.drop(stored)
      if (index.epoch !== epoch) return undefined
      index.serving = isUsable ? stored : newHead(index, database.newGeneration(), true)
    }
    if (isStale(index.serving, index)) index.next ??= newHead(index, database.newGeneration(), false)
    const heads = index.next === undefined ? [index.serving] : [index.serving, index.next]
    const { slot, chain } = partition.replica.position
    const untilOffset = partition.highWatermark
    // Flush the log first. The index stores the slot that it has reached, and must be rebuilt if a crash loses that entry.
    const error = () => index.behind()
    await partition.replica.flushed({ clock, ms: FLUSH_TIMEOUT_MS, error })
    const target = { untilOffset, rows, hash: (key: Buffer) => this.hash(key) }
    for (const [at, first] of heads.entries()) {
      let head = await extend(first, index, target)
      for (
        let count = 1;
        count < READS_MAX && head.untilOffset < untilOffset && rows.length < ROWS_MAX;
        count++
      ) {
        await yieldTurn(clock)
        head = await extend(head, index, target)
      }
      // Never move the stored slot back. After a restart, the index can be ahead of what the replica has applied.
      heads[at] = slot > head.slot ? { ...head, slot, chain } : head
    }
    const isBehind = heads.some((head) => head.untilOffset < untilOffset)
    const [serving, next] = heads as [GenerationHead, GenerationHead?]
    const isReplaced = next !== undefined && next.untilOffset >= serving.untilOffset
    const after = isReplaced ? { serving: { ...next, isServing: true }, next: undefined } : { serving, next }
    for (const head of [after.serving, after.next]) if (head) rows.push(putHead(head))
    return { index, epoch, isBehind, ...after }
  }

  #adopt({ index, epoch, serving, next, isBehind }: Progress, database: KeyDatabase): void {
    // The index was dropped during the write. The rows just written will be deleted along with its other rows.
    if (index.epoch !== epoch) return
    if (index.serving!.generation !== serving.generation) database.drop(index.serving!)
    index.serving = serving
    index.next = next
    if (isBehind || next !== undefined || isStale(serving, index)) this.wake(index)
  }

  /** Runs one step of the periodic check of all rows. It is needed because LevelDB does not notice a flipped bit in its files. */
  async #verify(database: KeyDatabase): Promise<void> {
    const nowMs = this.#node.clock.nowMs()
    if (nowMs >= this.#verifyAtMs) {
      this.#verifyAtMs = nowMs + VERIFY_EVERY_MS
      this.#verification ??= { database, steps: verifyAll([...this.#indexes], database) }
    }
    const running = this.#verification
    this.#verification = undefined
    if (running?.database === database && (await running.steps.next()).done !== true)
      this.#verification = running
  }
}

/** Verifies the rows of all indexes, one page per step. Steps run between database writes, so no row is deleted during a step. */
async function* verifyAll(indexes: readonly KeyIndex[], database: KeyDatabase): AsyncGenerator<void, void> {
  for (const index of indexes) {
    const head = index.serving
    if (head === undefined) continue
    for await (const _ of database.verify(head)) {
      yield
      if (index.serving?.generation !== head.generation) break
    }
  }
}
