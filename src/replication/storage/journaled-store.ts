import { asError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { GarbageCollector } from './gc/collector.ts'
import { Reclaimer } from './gc/reclaimer.ts'
import { PERMANENT, groupOfIncarnation } from './gc/group-incarnations.ts'
import { Purger } from './gc/purger.ts'
import { Scrub } from './gc/scrub.ts'
import { Sweeper } from './gc/sweeper.ts'
import { identityPut, openIdentity } from './identity.ts'
import { IndexFlusher } from './index/index-flusher.ts'
import { IndexGuard } from './index/index-guard.ts'
import { LogIndex } from './index/log-index.ts'
import { readMachineRows } from './index/machine-rows.ts'
import { indexedParts } from './index/rows.ts'
import { encodeDeletion, encodePersist, encodeStart, partsOf } from './journal/journal-record.ts'
import { JournalWriter } from './journal/journal-writer.ts'
import { recordKey } from './keys.ts'
import type {
  AppliedState,
  JournalWrite,
  LogStore,
  RecoveredGroup,
  Row,
  ScrubResult,
  StoreIdentity,
  StoreUsage,
} from './log-store.ts'
import type { DiskSpace } from './folder.ts'
import { readClean, readDoubt, writeClean, type Doubt, type Notes } from './notes.ts'
import { DEFAULT_STORE_TUNING, type StoreOptions, type StoreTuning, type StoreFiles } from './options.ts'
import { StoreReader } from './read/store-reader.ts'
import { recoverStore, type Recovered } from './recovery/recovery.ts'
import { DamagedStoreError, indexDamageOf, storeStopped } from './storage-errors.ts'

/** The only implementation of LogStore, over LevelDB or in-memory databases. Reads are in the base class. */
export class JournaledStore extends StoreReader implements LogStore {
  readonly notes: Notes
  readonly #files: StoreFiles
  readonly #options: StoreOptions
  readonly #tuning: StoreTuning
  readonly #writer: JournalWriter
  protected readonly guard: IndexGuard
  readonly #scrub: Scrub
  readonly #flusher: IndexFlusher
  #collector: GarbageCollector | undefined
  #purger: Purger | undefined
  #identity: StoreIdentity
  #assignedLsn = 0
  /** LSN of the last durable record that belongs to a group. */
  #lastGroupLsn = 0
  #recoveredLsn = 0
  #cleanLsn = 0
  #doubt: Doubt | undefined
  /** LSN of each existing group's first record, including records that are still queued. */
  readonly #firstLsns = new Map<GroupId, number>()
  #isClosed = false
  #failure: Error | undefined

  private constructor(files: StoreFiles, identity: StoreIdentity, options: StoreOptions) {
    const tuning = { ...DEFAULT_STORE_TUNING, ...options.tuning }
    super(
      files.journal,
      new LogIndex(files.index, { settleBytes: tuning.indexSettleBytes }),
      options.onDamaged,
    )
    this.#files = files
    this.notes = files.notes
    this.#identity = identity
    this.#options = options
    this.#tuning = tuning
    const fail = (error: unknown): void => this.#fail(error)
    this.guard = new IndexGuard(this.index, {
      setAside: files.setIndexAside,
      warn: (sentence) => options.onWarning?.(sentence),
      fail,
    })
    this.#flusher = new IndexFlusher(this.index, {
      tuning,
      schedule: options.schedule,
      onFlushed: () => this.#writer.wake(),
      fail,
    })
    this.#writer = new JournalWriter(files.journal, {
      ...options,
      tuning,
      mayWrite: () => this.index.pendingBytes <= this.#tuning.indexPendingBytesMax,
      fail,
    })
    this.#scrub = new Scrub({
      index: this.index,
      reader: this,
      incarnations: this.incarnations,
      oldestPendingMs: () => this.#writer.oldestPendingMs,
      schedule: options.schedule,
    })
  }

  /** Opens or formats a store. On DamagedStoreError or DataFolderError, the caller must close the databases. */
  static async open(files: StoreFiles, options: StoreOptions): Promise<JournaledStore> {
    const identity = await openIdentity(files, options)
    return new JournaledStore(files, identity, options)
  }

  get identity(): StoreIdentity {
    return this.#identity
  }

  get keyDatabase(): StoreFiles['keys'] {
    return this.#files.keys
  }

  get durableLsn(): number {
    return this.#lastGroupLsn
  }

  get recoveredLsn(): number {
    return this.#recoveredLsn
  }

  get hasLostWrites(): boolean {
    return this.#recoveredLsn < this.#cleanLsn
  }

  get doubt(): Doubt | undefined {
    return this.#doubt
  }

  /** Whether a write is queued or in flight. */
  get isSyncing(): boolean {
    return this.#writer.isBusy
  }

  async adoptCluster(clusterId: string): Promise<void> {
    invariant(clusterId.length > 0, 'A cluster id is not empty.')
    const { clusterId: present } = this.#identity
    if (present === clusterId) return
    invariant(present === '', 'A store must not change its cluster.', present)
    const identity = { ...this.#identity, clusterId }
    const put = identityPut(identity)
    await this.#writer.put(put.key, put.value)
    await this.#files.identity.write(identity)
    this.#identity = identity
  }

  async recover(): Promise<readonly RecoveredGroup[]> {
    invariant(!this.isRecovered, 'A store recovers once.')
    const { journal } = this.#files
    const recovered = await recoverStore(journal, this.index, {
      unappliedBytesMax: this.#tuning.unappliedBytesMax,
      setIndexAside: (reason) => this.guard.setAside(reason),
    })
    this.#lastGroupLsn = recovered.lastGroupLsn
    this.#recoveredLsn = recovered.lastGroupLsn
    this.#cleanLsn = await readClean(this.notes, this.#identity.storeId)
    this.#doubt = await readDoubt(this.notes)
    this.#assignedLsn = recovered.lastLsn
    for (const { group: number, firstLsn } of this.index.groups.values()) {
      this.#firstLsns.set(number, firstLsn)
      this.incarnations.found(number)
    }
    for (const [number, { minConfiguration }] of recovered.deleted) {
      this.incarnations.found(number)
      this.incarnations.end(number, minConfiguration)
    }
    this.#startCollecting(recovered)
    this.isRecovered = true
    return recovered.groups.map((found) => ({ ...found, group: groupOfIncarnation(found.group) }))
  }

  async begin(): Promise<void> {
    this.#checkOpen()
    // Remove the file that marks the last clean shutdown. Keep it as evidence if the journal now ends below the LSN saved in it.
    if (!this.hasLostWrites) await this.notes.remove('clean')
    await this.#writeRecord(encodeStart, (lsn) => this.index.recordStart(lsn))
  }

  async endDoubt(): Promise<void> {
    await new Promise<void>((resolve) => this.#writer.afterPending(resolve))
    await this.notes.remove('doubt')
    this.#doubt = undefined
  }

  async recoverRows(group: GroupId): Promise<readonly Row[]> {
    return await readMachineRows(this.#files.index, this.incarnations.numberOf(group))
  }

  append(write: JournalWrite): void {
    this.#checkOpen()
    const parts = partsOf(write.writes, write.known)
    invariant(
      (parts.state?.minConfiguration ?? Infinity) >= this.incarnations.minConfigurationOf(write.group),
      'A returning replica may vote only above the configuration that it retired with.',
      write.group,
    )
    const group = this.incarnations.begin(write.group)
    invariant(
      this.#firstLsns.has(group) || parts.state !== undefined,
      'A group begins with a state record.',
      group,
    )
    if (this.#failure !== undefined) return
    const lsn = ++this.#assignedLsn
    const firstLsn = this.#firstLsns.get(group) ?? lsn
    this.#firstLsns.set(group, firstLsn)
    const key = recordKey(lsn)
    const value = encodePersist(key, group, firstLsn, parts)
    this.#writer.push({
      operations: [{ type: 'put', key, value }],
      bytes: value.length,
      isIsolated: false,
      lsn,
      record: () => {
        this.#lastGroupLsn = lsn
        this.index.recordPersist(group, firstLsn, indexedParts(lsn, group, parts))
        this.#flusher.noticeChange()
        if (parts.state !== undefined && this.index.trimmed.has(group)) this.#purger?.notice('trim')
      },
      onDurable: write.onDurable,
      onFailed: ignore,
    })
  }

  indexApplied(update: AppliedState): void {
    this.#checkOpen()
    const group = this.incarnations.numberOf(update.group)
    this.#writer.afterPending(() => {
      this.index.recordApplied({ ...update, group })
      this.#flusher.noticeChange()
    })
  }

  async indexRelieved(): Promise<void> {
    const written = new Promise<void>((resolve) => this.#writer.afterPending(resolve))
    // Also wait for `drained`, which resolves even if the writer fails and drops its callbacks.
    await Promise.race([written, this.#writer.drained()])
    await this.#flusher.relieved()
  }

  async deleteGroup(group: GroupId): Promise<void> {
    this.#checkOpen()
    if (this.incarnations.isDeleted(group)) return
    if (this.incarnations.hasEnded(group)) this.incarnations.begin(group)
    await this.#end(this.incarnations.numberOf(group), PERMANENT)
  }

  async retireGroup(group: GroupId, minConfiguration: number): Promise<void> {
    this.#checkOpen()
    invariant(minConfiguration >= 1, 'A replica retires with a configuration.')
    if (!this.incarnations.hasEnded(group))
      await this.#end(this.incarnations.numberOf(group), minConfiguration)
  }

  async #end(number: GroupId, minConfiguration: number): Promise<void> {
    const firstLsn = this.#firstLsns.get(number) ?? 0
    this.#firstLsns.delete(number)
    this.incarnations.end(number, minConfiguration)
    const encode = (key: Buffer): Buffer => encodeDeletion(key, number, firstLsn, minConfiguration)
    await this.#writeRecord(encode, (lsn) => {
      const deleted = { lsn, firstLsn, isFreed: false, minConfiguration }
      this.#lastGroupLsn = lsn
      this.index.recordDeletion(number, deleted)
      this.#flusher.addDeleted(number, deleted)
      this.#purger?.notice('deletion')
    })
  }

  async scrub(bytesPerSecondMax: number): Promise<ScrubResult> {
    this.#checkOpen()
    return await this.#scrub.run(bytesPerSecondMax)
  }

  async purge(): Promise<void> {
    if (this.#purger === undefined || this.#isClosed) throw storeStopped()
    await this.#purger.purge()
    await this.#files.clearSetAside?.()
  }

  usage(): StoreUsage {
    const { journalBytes, syncCount, syncedWriteCount, oldestPendingMs, pendingBytes } = this.#writer
    return { journalBytes, syncCount, syncedWriteCount, oldestPendingMs, pendingBytes }
  }

  async space(): Promise<DiskSpace> {
    const space = (await this.#options.space?.()) ?? { freeBytes: Number.MAX_SAFE_INTEGER, full: false }
    this.#collector?.noticeSpace(space)
    return space
  }

  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    await this.#scrub.stop()
    await this.#purger?.stop()
    await this.#flusher.stop(() => this.#writer.drained())
    await this.#files.journal.close()
    await this.#files.index.close()
    await this.#files.keys?.close()
    if (this.isRecovered && this.#failure === undefined && !this.hasLostWrites)
      await this.#recordCleanShutdown()
  }

  /** Saves the last LSN in a file that marks a clean shutdown. If that fails, the next startup treats the shutdown as a crash. */
  async #recordCleanShutdown(): Promise<void> {
    try {
      await writeClean(this.notes, this.#identity.storeId, this.durableLsn)
    } catch (error) {
      this.#options.onWarning?.(`The clean shutdown could not be recorded (${String(error)}).`)
    }
  }

  #startCollecting({ floor, deleted, lastLsn }: Recovered): void {
    const { index } = this
    const { journal } = this.#files
    const [writer, flusher, tuning] = [this.#writer, this.#flusher, this.#tuning]
    const reclaimer = new Reclaimer(journal, writer, this.#options)
    const onStopped = (error: unknown) => {
      if (indexDamageOf(error) === undefined) this.#fail(error)
      else this.guard.notice(error)
    }
    const collector = new GarbageCollector(index, floor, {
      tuning,
      reclaimer,
      countGroups: () => ({ groupCount: this.#firstLsns.size, lastLsn: this.#assignedLsn }),
      durableLsn: () => Math.max(lastLsn, writer.durableLsn),
      onChange: () => flusher.noticeChange(),
      onStopped,
    })
    this.#collector = collector
    const unfreed = new Map([...deleted].filter(([, row]) => !row.isFreed))
    const sweeper = new Sweeper(index, collector, { unfreed, stepCountMin: tuning.sweepCountMax })
    flusher.start(sweeper)
    this.#purger = new Purger({
      ...this.#options,
      journal,
      index,
      writer,
      flusher,
      sweeper,
      collector,
      reclaimer,
      delayMs: tuning.purgeDelayMs,
      onFailed: (error) => {
        // If the purge failed on a corrupt journal record, only warn, because that must not stop the broker.
        if (!(error instanceof DamagedStoreError)) onStopped(error)
        else this.#options.onWarning?.(`Deleted records may remain on the disk. ${error.message}`)
      },
    })
    if (deleted.size > 0 || index.trimmed.size > 0) this.#purger.notice('deletion')
  }

  #writeRecord(encode: (key: Buffer) => Buffer, record: (lsn: number) => void): Promise<void> {
    const lsn = ++this.#assignedLsn
    const key = recordKey(lsn)
    return this.#writer.put(key, encode(key), lsn, () => record(lsn))
  }

  #checkOpen(): void {
    invariant(this.isRecovered, 'A store recovers before it is written to.')
    invariant(!this.#isClosed, 'A closed store takes no more writes.')
  }

  #fail(reason: unknown): void {
    if (this.#failure !== undefined) return
    const error = asError(reason)
    this.#failure = error
    this.#writer.stop(error)
    this.#flusher.abandon()
    this.guard.notice(error)
    this.#options.onFailure(error)
  }
}

function ignore(): void {}
