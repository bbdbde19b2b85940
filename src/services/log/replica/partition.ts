import type { BrokerId, GroupId } from '../../../base/ids.ts'
import {
  readableEnd,
  type AppendReceipt,
  type KafkaProducer,
  type ReadBounds,
  type ReadResult,
} from '../port/log.ts'
import type { CommittedBatch } from '../port/record.ts'
import type { HeldBack, Marker, Participant, TransactionRef } from '../port/transaction.ts'
import type { TopicConfig } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { DEFAULT_TUNING, type PaxosTuning } from '../../../consensus/paxos/options.ts'
import { ENTRY_KIND, type Entry } from '../../../consensus/paxos/state.ts'
import type { BatchLocation } from '../../../replication/storage/log-store.ts'
import type { GroupKind, GroupStart, HostedGroup } from '../../../replication/hosting/group-kind.ts'
import type { Archiver } from '../archive/archiver.ts'
import type { ArchiveTarget } from '../archive/target.ts'
import type { ArchiveStatus } from '../port/archive.ts'
import type { ArchivedBlocks } from '../records/archived-blocks.ts'
import { LogBounds } from '../records/log-bounds.ts'
import type { RecordTime } from '../retention/checkpoint-ages.ts'
import { Cleanup, type CleanupResources } from './cleanup.ts'
import { AllInSyncAcks, proposalsDecided, RunningAppends } from './pending-appends.ts'
import { coalesceBatches } from '../records/coalesce.ts'
import type { PartitionKeys } from './partition-keys.ts'
import { decide, earlierAttempt, readOffered } from '../records/duplicates.ts'
import { SerialQueue } from '../../../base/time/serial-queue.ts'
import { OwnLag } from './own-lag.ts'
import { isMarkerBatch, encodeMarker, recordCountOf, setAppendedAt } from '../records/record-batch.ts'
import { outcomeOf } from './append-outcome.ts'
import { RecordMachine, type AppliedBatch } from '../records/record-machine.ts'
import { RateHistory } from './rate-history.ts'
import type { BatchSource, ReplicaBatches } from '../batches/batch-source.ts'
import { Replica } from '../../../replication/replica/replica.ts'
import { nextAppendTime } from '../records/time-steps.ts'
import type { Erased, Erasure } from '../compaction/round.ts'
import { encodeStep, isCompactionStep } from '../records/compaction-steps.ts'
import { CommittedRecords } from './committed-records.ts'
import { Sealing } from './sealing.ts'
import { WaitingReaders } from './waiting-readers.ts'

/** Shared by all partitions of a broker. */
interface RecordResources extends CleanupResources {
  readonly batches: BatchSource
  readonly target: ArchiveTarget
  readonly time: RecordTime
  readonly topicOf: (group: GroupId) => Topic | undefined
  /** Called when a replica opens, and when the settings of its topic change. */
  readonly configureKeys?: ((partition: Partition, config: TopicConfig) => void) | undefined
}

type PartitionOptions = GroupStart & RecordResources & { readonly config: TopicConfig }

/** Defines how to open and replay the Paxos groups that hold users' records. */
export function recordsKind(resources: Omit<RecordResources, 'replays' | 'rounds'>): GroupKind<Partition> {
  const turns = { replays: new SerialQueue(), rounds: new SerialQueue() }
  return {
    open: (start, config) => new Partition({ ...start, ...resources, ...turns, config }),
    replayMachine: (config) => new RecordMachine(config),
  }
}

/** This broker's replica of one partition: appends records and reads committed batches. */
export class Partition implements HostedGroup, Participant {
  readonly group: GroupId
  readonly replica: Replica<AppliedBatch>
  readonly bounds: LogBounds
  readonly appends = new RunningAppends()
  keys: PartitionKeys | undefined
  /** The size of the batches applied since the start. Unlike `replica.logBytes`, it leaves out the copies of compaction. */
  appendedBytes = 0
  readonly #self: BrokerId
  readonly #machine: RecordMachine
  /** The constructor options that are needed later. Keeping all options would hold the recovered entries and rows in memory. */
  readonly #shared: Pick<PartitionOptions, 'host' | 'time' | 'topicOf' | 'configureKeys'>
  readonly #records: CommittedRecords
  readonly #batches: ReplicaBatches
  readonly #readers: WaitingReaders
  #uncommittedReaders: WaitingReaders | undefined
  readonly #allInSyncAcks: AllInSyncAcks
  readonly #cleanup: Cleanup
  readonly #ownLag: OwnLag
  #config: TopicConfig
  #rates: RateHistory
  #stampedMs: number
  #stopError: SynodError | undefined

  constructor(options: PartitionOptions) {
    this.group = options.group
    this.#self = options.self.broker
    const { host, batches, time, config, applied } = options
    this.#shared = { host, time, topicOf: options.topicOf, configureKeys: options.configureKeys }
    this.#config = config
    const machine = (this.#machine = new RecordMachine(config))
    this.bounds = new LogBounds(machine, this)
    const parts = { machine, bounds: this.bounds, host, time, target: options.target }
    this.#records = new CommittedRecords(this.group, batches, { ...parts, replica: () => this.replica })
    this.#batches = this.#records.batches
    this.#machine.restore(options.rows, applied)
    this.#rates = new RateHistory(applied.lastAppendedAtMs)
    this.#stampedMs = applied.lastAppendedAtMs
    this.#readers = new WaitingReaders(machine.stableOffset)
    const { clock } = host.loop
    this.#allInSyncAcks = new AllInSyncAcks(clock)
    this.replica = new Replica<AppliedBatch>({
      ...options,
      logBytes: applied.logBytes,
      machine: this.#machine,
      tuning: tuningOf(config),
      listener: {
        join: (queue) => coalesceBatches(this.keys?.admit(queue) ?? queue),
        stamp: (body) => this.#stamp(body),
        applied: (entry, result) => this.#applied(entry, result),
        turnEnded: () => this.#turnEnded(),
        roleChanged: options.onLeaderChange,
        wasReset: () => {
          this.#batches.clear()
          this.#ownLag.wasReset()
          this.keys?.wasReset()
          this.#rates = new RateHistory(this.#machine.lastAppendedAtMs)
        },
        hasWaitingReaders: () => this.#readers.count + (this.#uncommittedReaders?.count ?? 0) > 0,
        dueMs: () => this.#cleanup.dueMs,
      },
    })
    this.#ownLag = new OwnLag(this.replica.paxos, clock, tuningOf(config))
    this.#cleanup = new Cleanup({ ...parts, replica: this.replica, records: this.#records }, config, options)
    options.configureKeys?.(this, config)
  }

  /** The stable offset. Readers get the records below it. */
  get highWatermark(): number {
    return this.#machine.stableOffset
  }

  /** The offset that the next record gets. */
  get logEnd(): number {
    return this.#machine.nextOffset
  }

  /** Describes the records that an open transaction hides from readers. Undefined if no transaction is open. */
  get heldBack(): HeldBack | undefined {
    return this.#machine.transactions.heldBack(this.logEnd)
  }

  /** From this offset on, transactions and restores have left no gaps in the offsets. Compaction and erasure still may have. */
  get gapsBelow(): number {
    return this.#machine.transactions.gapsBelow
  }

  get config(): TopicConfig {
    return this.#config
  }

  get isRestoring(): boolean {
    return this.#config.origin !== null && this.#machine.takesCopies
  }

  get markedCount(): number {
    return this.#machine.transactions.markedCount
  }

  /** Reads the entry of an applied slot. Undefined if it is trimmed or damaged. */
  entryAt(at: number): Promise<Entry | undefined> {
    return this.#records.entryAt(at)
  }

  /** The first readable offset. Older records may still be on disk. */
  get logStart(): number {
    return this.#machine.logStart
  }

  /** The first offset that is read from the disk. Any readable records below it are in the archive. */
  get localStart(): number {
    return this.bounds.localStart
  }

  get archivedBlocks(): ArchivedBlocks {
    return this.#machine.archive
  }

  /** Undefined if the partition has never had an archive. It works, and knows its status, only at the leader. */
  get archiver(): Archiver | undefined {
    return this.#cleanup.archiver
  }

  /** Undefined unless this replica leads, and the partition has an archive or still has files. */
  get archiveStatus(): ArchiveStatus | undefined {
    return this.replica.isLeader ? this.#cleanup.archiveStatus : undefined
  }

  /** A slot that changes whenever a round of compaction, or a new block in the archive, may have removed records. 0 if there was none. */
  get compactionSlot(): number {
    const { rounds, archive } = this.#machine
    return Math.max(rounds.state.active.slot, archive.progress.value.removedAt)
  }

  /** If false, this replica may hold only the beginning of the log, and `highWatermark` is only a lower bound. */
  get isCurrent(): boolean {
    return this.#ownLag.isCurrent
  }

  /** Why this replica's retention, compaction or erasure is failing, if it is. */
  get problem(): string | undefined {
    return this.#cleanup.problem
  }

  get rates(): RateHistory {
    return this.#rates
  }

  /** Created for each use, because few partitions are ever sealed. */
  get sealing(): Sealing {
    return new Sealing(this.#machine, this.replica, this.#shared.topicOf(this.group))
  }

  configure(config: TopicConfig): void {
    this.replica.paxos.configure(tuningOf(config))
    this.#ownLag.configure(tuningOf(config))
    this.#config = config
    this.#cleanup.configure(config)
    this.#shared.configureKeys?.(this, config)
    this.replica.wake()
  }

  /**
   * Stores a well-formed batch in one slot, possibly coalesced with concurrent batches. With `acks: 'all'`, also
   * waits until it is durable on all in-sync replicas. Errors: 'topic-full'.
   */
  async append(
    body: Uint8Array,
    options: { readonly acks: 'majority' | 'all'; readonly timeoutMs: number },
  ): Promise<AppendReceipt> {
    this.#cleanup.trimming.checkCapacity(body)
    this.keys?.checkPlacement(body)
    const { acks, timeoutMs } = options
    const proposal = { kind: ENTRY_KIND.DATA, recordCount: recordCountOf(body), body, timeoutMs }
    this.appends.enter()
    try {
      if (this.#machine.sealedAt !== undefined) this.sealing.unsealIfReopened(timeoutMs)
      if (acks === 'majority') return this.#receiptOf((await this.replica.propose(proposal)).result)
      return await this.#onAllInSync(() => this.replica.propose(proposal), timeoutMs)
    } finally {
      this.appends.leave()
    }
  }

  /**
   * Leader only. The receipt of an earlier attempt to append this batch (see `earlierAttempt`). It writes
   * nothing, so it also works in a full partition. Errors: 'sequence-gap'; 'outcome-unknown' with `acks: 'all'`.
   */
  async findReceipt(
    body: Uint8Array,
    { acks, timeoutMs }: Parameters<Partition['append']>[1],
  ): Promise<AppendReceipt | 'other-records' | undefined> {
    await proposalsDecided(this.replica, this.#shared.host.loop.clock, timeoutMs)
    const result = earlierAttempt(this.#machine, readOffered(body), this.#machine.lastAppendedAtMs)
    if (result === undefined || result === 'other-records') return result
    if (acks === 'majority') return this.#receiptOf(result)
    return this.#onAllInSync(() => Promise.resolve({ result, slot: this.replica.appliedSlot }), timeoutMs)
  }

  /** Waits until the entry that `store` has applied is durable on all in-sync replicas. */
  async #onAllInSync(
    store: () => Promise<{ readonly result: AppliedBatch; readonly slot: number }>,
    timeoutMs: number,
  ): Promise<AppendReceipt> {
    const { clock } = this.#shared.host.loop
    const deadlineMs = clock.nowMs() + timeoutMs
    this.#allInSyncAcks.reserve()
    try {
      const { result, slot } = await store()
      const receipt = this.#receiptOf(result)
      const isOnAll = this.#allInSyncAcks.wait(slot, deadlineMs - clock.nowMs())
      this.#checkAllAcks()
      await isOnAll
      return receipt
    } finally {
      this.#allInSyncAcks.release()
    }
  }

  #receiptOf(result: AppliedBatch): AppendReceipt {
    if (result.kind === 'sealed') this.sealing.checkRefusal()
    const receipt = outcomeOf(result, this.#self)
    return (receipt.baseOffset ?? 0) < this.#machine.transactions.firstOpenOffset
      ? receipt
      : { ...receipt, isHeldBack: true }
  }

  /** Appends a transaction marker. It takes no offset if the topic refuses transactions, so that such a topic gets no gaps. */
  async applyMarker(marker: Marker, timeoutMs: number): Promise<void> {
    const takesOffset = marker.takesOffset && this.#config.transactions && !this.isRestoring
    const body = encodeMarker({ ...marker, takesOffset })
    await this.replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 1, body, timeoutMs })
  }

  openTransactions(): Iterable<TransactionRef> {
    return this.#machine.transactions.open()
  }

  kafkaProducers(): readonly KafkaProducer[] {
    return this.#machine.kafkaProducers()
  }

  /** Leader only. Forgets the Kafka producers that have been idle since this time. Returns a promise only if there are any. */
  forgetProducers(beforeMs: number, timeoutMs: number): Promise<unknown> | undefined {
    if (this.#machine.idleProducers(beforeMs).next().done === true) return undefined
    const body = encodeStep({ kind: 'forget', beforeMs })
    return this.replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs })
  }

  /** Whether duplicate detection would now drop or reject this batch, based on its idempotency key or producer sequence number. */
  isRepeated(body: Uint8Array): boolean {
    return decide(this.#machine, readOffered(body), this.#machine.lastAppendedAtMs).kind !== 'append'
  }

  /**
   * Reads committed batches from the one with the first record at or after `fromOffset`. At the high watermark,
   * it waits up to `waitMs`. It leaves out markers and aborted records, so no code above it needs to know of
   * transactions. Errors: 'offset-trimmed', 'replica-behind', and the one with which the partition stopped.
   */
  async read(bounds: ReadBounds): Promise<ReadResult> {
    const from = bounds.fromOffset
    this.#records.check(from)
    this.#batches.expectReads()
    const { isUncommitted } = bounds
    if (from >= readableEnd(this, isUncommitted) && bounds.waitMs > 0) {
      const readers =
        isUncommitted === true ? (this.#uncommittedReaders ??= new WaitingReaders(-1)) : this.#readers
      await readers.wait(bounds, this.#shared.host.loop.clock)
    }
    if (this.#stopError !== undefined) throw this.#stopError
    // Try the cache synchronously first, so that a reader at the end of the log gets the newest batch without another `await`.
    const { batches, nextOffset } =
      from >= readableEnd(this, isUncommitted)
        ? { batches: [], nextOffset: from }
        : (this.#records.shownInMemory(from, bounds) ?? (await this.#records.findShown(from, bounds)))
    const { logStart, highWatermark, logEnd } = this
    const read: ReadResult =
      logEnd === highWatermark
        ? { batches, nextOffset, logStart, highWatermark }
        : { batches, nextOffset, logStart, highWatermark, logEnd }
    return this.isCurrent ? read : { ...read, isPartial: true }
  }

  /** Throws the error with which the partition stopped, if it has, or 'offset-trimmed' if the offset is below the log's start. */
  checkReadable(offset: number): void {
    this.#records.check(offset)
  }

  /** The offset of the first record that was appended at or after the time. It may lie beyond the high watermark. */
  offsetAt(timeMs: number, holder?: Holder): Promise<number> {
    return this.#records.recordAt(timeMs, holder)
  }

  /** Whether readers are sure to get this batch, although an earlier open transaction may hide it for now. */
  isCertain(batch: CommittedBatch): boolean {
    return this.#records.isCertain(batch)
  }

  /** The offset ranges and append times of up to `countMax` batches, starting with the batch that covers a committed offset. */
  locations(offset: number, countMax: number): Promise<readonly BatchLocation[]> {
    return this.#records.locations(offset, countMax)
  }

  /** Leader only. Starts an erasure, or polls it. Returns undefined until it is done. */
  erase(erasure: Erasure): Erased | undefined {
    return this.#cleanup.erase(erasure)
  }

  /**
   * Leader only. Hides records below `beforeOffset`, and returns the new log start. Their space is freed in the
   * background. Errors: 'offset-out-of-range'.
   */
  trim(beforeOffset: number, timeoutMs: number): Promise<number> {
    return this.#cleanup.trim(beforeOffset, timeoutMs)
  }

  stop(error: SynodError): void {
    this.#stopError = error
    this.replica.stop(error)
    this.#cleanup.stop()
    this.keys?.stop()
    this.#readers.reached(Infinity)
    this.#uncommittedReaders?.reached(Infinity)
    this.#allInSyncAcks.giveUp()
    this.#records.stop(error)
  }

  /**
   * Writes the append time into the batch: the leader's clock, but no earlier than the previous append time, unless that is far in the
   * future. A new leader knows the previous time, because it accepts proposals only after its predecessor's entries are chosen.
   */
  #stamp(body: Uint8Array): void {
    if (isCompactionStep(body)) return
    // During a restore, give a transaction marker the last append time instead of the present, because the records yet to be restored keep
    // their old times. Ordinary batches need no such rule, because they are sent only after the restore has ended.
    if (this.isRestoring && isMarkerBatch(body)) return setAppendedAt(body, this.#machine.lastAppendedAtMs)
    const nowMs = this.#shared.time.nowMs()
    this.#stampedMs = Math.max(
      nextAppendTime(this.#stampedMs, nowMs),
      nextAppendTime(this.#machine.lastAppendedAtMs, nowMs),
    )
    setAppendedAt(body, this.#stampedMs)
  }

  #applied(entry: Entry, result: AppliedBatch): void {
    this.keys?.applied(entry, result)
    if (result.kind === 'restored') this.#batches.add(entry, result.baseOffset, true)
    if (result.kind === 'marked' && result.baseOffset !== undefined)
      this.#batches.add(entry, result.baseOffset)
    if (result.kind !== 'appended') return this.#cleanup.mayHaveRemoved()
    this.appendedBytes += entry.body.length
    this.#rates.add(entry.origin.broker, result.appendedAtMs, result.recordCount)
    this.#batches.add(entry, result.baseOffset)
  }

  #turnEnded(): void {
    if (this.#allInSyncAcks.count > 0) this.#checkAllAcks()
    this.#batches.turnEnded()
    this.#ownLag.observe()
    this.#cleanup.turnEnded()
    this.#readers.reached(this.#machine.stableOffset)
    this.#uncommittedReaders?.reached(this.logEnd)
  }

  /** Resolves the `acks=all` appends that all in-sync replicas have. A voter that has left the in-sync set is not waited for. */
  #checkAllAcks(): void {
    if (!this.replica.isLeader || this.#stopError !== undefined) return this.#allInSyncAcks.giveUp()
    const moment = this.#shared.host.loop.clock.moment()
    const inSync = this.replica.paxos.progress(moment).filter((voter) => voter.inSync)
    this.#allInSyncAcks.reached(Math.min(...inSync.map((voter) => voter.acceptedSlot)))
  }
}

function tuningOf(config: TopicConfig): PaxosTuning {
  return {
    ...DEFAULT_TUNING,
    maxLagMs: config.maxLagMs,
    maxLagSlots: config.maxLagSlots,
    minInSync: config.minInSync ?? undefined,
  }
}
