import { SynodError } from '../../../base/errors.ts'
import { HELD_BACK_HINT } from '../../../base/topic.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import { encodeTrim, type Trim } from '../../../consensus/paxos/trim/trim-body.ts'
import type { BackgroundTask, TaskSpec } from '../../../base/time/background-task.ts'
import type { Clock } from '../../../base/time/clock.ts'
import { isCompacted, type TopicConfig } from '../../../base/topic-settings.ts'
import type { LogBounds } from '../records/log-bounds.ts'
import { CheckpointAges, trustedInMs, type RecordTime } from './checkpoint-ages.ts'
import { encodeStep } from '../records/compaction-steps.ts'
import { onlyDeletes } from '../records/packing.ts'
import type { AppliedBatch, RecordMachine } from '../records/record-machine.ts'
import type { Replica } from '../../../replication/replica/replica.ts'
import { heldBackText } from '../port/transaction.ts'
import {
  ageLimit,
  bytesBelowLimit,
  isSameRetention,
  nextRetentionStep,
  surplusBytes,
  surplusSurvivorBytes,
  type RetainedExtent,
} from './retention.ts'
import { offsetAtTimestamp } from './timestamp-ages.ts'

const PROPOSE_TIMEOUT_MS = 5_000
const RETRY_MS = 1_000
const TIMESTAMP_CHECK_MS = 5 * 60_000
/** A full partition takes tombstones up to this share of its limit. */
const DELETIONS_SHARE = 1 / 4
/** The appends that filled a partition may have taken it this far beyond its limit. */
const OVERSHOOT_BYTES = 16 * 1024 * 1024
/** Estimated row sizes. They affect only the distance between checkpoints. */
const PRODUCER_BYTES = 200
const KEY_BYTES = 120
const ABORTED_BYTES = 40
const FILE_BYTES = 120

/** Creates a background task of a partition; `work` names it ('retention'). Poll it after each turn. Each run wakes the replica. */
export type AddTask = (
  work: string,
  run: TaskSpec['run'],
  pauseMs: NonNullable<TaskSpec['pauseMs']>,
) => BackgroundTask

/** Finds the offset to trim the log to, by append time or by the number of bytes to remove. */
interface Search {
  offsetAt(timeMs: number): Promise<number>
  /** The first offset of the batch that contains this one. */
  appendStartOf(offset: number): Promise<number>
  offsetAfter(bytes: number): Promise<number>
}

/**
 * Enforces retention at the leader of one partition. After each turn it proposes a TRIM entry if one is due, one at a
 * time. An idle group has a deadline only while it holds records that will expire. With an archive, it applies the local limits
 * (`localRetentionOf`), and releases the archived records that it would otherwise trim.
 */
export class Trimming {
  readonly #replica: Replica<AppliedBatch>
  readonly #machine: RecordMachine
  readonly #bounds: LogBounds
  readonly #clock: Clock
  readonly #time: RecordTime
  readonly #ages: CheckpointAges
  readonly #search: Search
  readonly #releasableBelow: () => number
  #config: TopicConfig
  readonly #task: BackgroundTask
  /** The bytes of the tombstones that this replica has accepted since the partition became full. */
  #deletionBytes = 0
  /** Set when the retention settings change: the next trim by size or by age then applies the limit exactly, without tolerance. */
  #isExact = { bytes: false, age: false }
  /** The earliest monotonic times for the next trims between checkpoints, by size and by age. */
  #cutAtMs = { bytes: 0, age: 0 }
  /** The log's size when a trim by size last removed nothing, because the cut would have fallen inside one large batch. */
  #searchedBytes = 0
  /** The monotonic time of the next time-based check. */
  #dueMs = Infinity

  constructor(options: {
    readonly replica: Replica<AppliedBatch>
    readonly machine: RecordMachine
    readonly bounds: LogBounds
    readonly config: TopicConfig
    readonly clock: Clock
    readonly time: RecordTime
    readonly search: Search
    readonly addTask: AddTask
    /** With an archive: the offset below which it has all records. */
    readonly releasableBelow: () => number
  }) {
    this.#releasableBelow = options.releasableBelow
    this.#task = options.addTask('retention', () => this.#nextStep(), { min: RETRY_MS, max: 4 * RETRY_MS })
    this.#search = options.search
    this.#replica = options.replica
    this.#machine = options.machine
    this.#bounds = options.bounds
    this.#config = options.config
    this.#clock = options.clock
    this.#time = options.time
    this.#ages = new CheckpointAges(options.clock, options.machine.timeSteps)
  }

  configure(config: TopicConfig): void {
    if (!isSameRetention(config, this.#config)) {
      this.#isExact = { bytes: true, age: true }
      this.#cutAtMs = { bytes: 0, age: 0 }
    }
    this.#config = config
  }

  get dueMs(): number {
    return this.#dueMs
  }

  /** How far the partition is from rejecting records. Infinity if it never does, and negative beyond its limit. */
  get freeBytes(): number {
    if (this.#config.onFull === 'trim') return Infinity
    const { logStart, end, copiedBytes = 0 } = this.#extent()
    const { state, survivorBytes } = this.#machine.rounds
    // Compaction's copies count only once the records that they replace are freed, so that compacting cannot fill the partition.
    const countedBytes = logStart.slot > state.active.slot ? survivorBytes : 0
    const logBytes = end.logBytes - Math.max(0, copiedBytes - countedBytes)
    return bytesBelowLimit(this.#config, { logStart, end: { ...end, logBytes } })
  }

  /** Throws 'topic-full' if the partition is full. A compacted one still takes some tombstones, because deleting keys frees space. */
  checkCapacity(batch: Uint8Array): void {
    const { freeBytes } = this
    if (freeBytes > 0) {
      this.#deletionBytes = 0
      return
    }
    const allowedBytes = this.#config.retentionBytes! * DELETIONS_SHARE
    const hasAllowance =
      this.#deletionBytes + batch.length <= allowedBytes && -freeBytes < allowedBytes + OVERSHOOT_BYTES
    if (isCompacted(this.#config) && hasAllowance && onlyDeletes(batch)) {
      this.#deletionBytes += batch.length
      return
    }
    const held = this.#machine.transactions.heldBack(this.#machine.nextOffset)
    const cause = held === undefined ? '' : ` ${heldBackText(held)} Until it ends, those cannot be removed.`
    throw new SynodError(
      'topic-full',
      `The partition holds ${this.#config.retentionBytes} bytes or more.${cause}`,
      {
        hint: 'Raise retentionBytes, set onFull to "trim", or trim records that you no longer need.',
      },
    )
  }

  /** Error: 'offset-out-of-range' if an open transaction keeps a trim from reaching this offset. */
  checkHeldBack(beforeOffset: number): void {
    const { transactions, nextOffset } = this.#machine
    const held = transactions.heldBack(nextOffset)
    if (held === undefined || beforeOffset <= held.offset || beforeOffset > nextOffset) return
    throw new SynodError(
      'offset-out-of-range',
      `These records cannot be trimmed yet. ${heldBackText(held)}`,
      {
        hint: HELD_BACK_HINT,
        facts: { highWatermark: held.offset },
      },
    )
  }

  /** Marks a checkpoint at the end of the log and hides records below `beforeOffset`. */
  async hide(beforeOffset: number, timeoutMs: number): Promise<void> {
    await this.#propose({ upTo: 0, beforeOffset }, timeoutMs)
  }

  /** Runs retention at the leader after each turn. A follower only notes new checkpoints, and clears any error from when it led. */
  turnEnded(isLeader: boolean): void {
    this.#dueMs = Infinity
    this.#ages.observe(this.#replica.paxos)
    if (isLeader) this.#task.poll()
    else this.#task.recovered()
  }

  #nextStep(): Promise<void> | undefined {
    const { retentionMs, retentionBytes } = this.#config
    const { unfreedCount } = this.#bounds
    const hasBound = retentionMs !== null || retentionBytes !== null || unfreedCount !== 0
    if (!hasBound || this.#replica.isMarking || this.#bounds.holdsReplaced) return undefined
    if (unfreedCount < 0 && this.#lacksRecords) return this.#trimLost()
    const wallMs = this.#time.nowMs()
    const { settlesInMs } = this.#time
    const extent = {
      ...this.#extent(),
      ...(this.#config.retentionFrom === 'append'
        ? this.#ages.dated(this.#replica.paxos, wallMs, settlesInMs === 0)
        : this.#ages.datedByTimestamps(
            this.#replica.paxos,
            wallMs,
            settlesInMs === 0,
            () => this.#bounds.timestampBlocks,
          )),
    }
    const step = nextRetentionStep(this.#config, extent, wallMs, () => this.#reached())
    if (step.kind === 'trim') return this.#trimAtCheckpoint(step.trim)
    // Trim between checkpoints only after the records of the last trim are freed, because sizes are measured from the log's start.
    const cutting =
      unfreedCount > 0
        ? undefined
        : (this.#cutSurvivors(extent) ?? this.#cutBySize(extent) ?? this.#cutByAge(extent, wallMs))
    if (cutting !== undefined || step.againAtMs === Infinity) return cutting
    const restMs = Math.min(step.againAtMs - wallMs, settlesInMs > 0 ? settlesInMs : Infinity)
    this.#dueMs = Math.min(this.#dueMs, this.#clock.nowMs() + Math.max(1, restMs))
    return undefined
  }

  /** Whether the log lacks records, and neither a round nor the archive will deal with that. */
  get #lacksRecords(): boolean {
    const { rounds, archive } = this.#machine
    return !rounds.hasBegun && archive.list.length === 0 && this.#bounds.lacksRecords
  }

  /** Trims away the records that this leader still lacks when it has applied its whole log. That happens only after an unsafe recovery. */
  async #trimLost(): Promise<void> {
    await this.#replica.readBarrier()
    if (this.#lacksRecords) await this.hide(this.#bounds.stored.offset, PROPOSE_TIMEOUT_MS)
  }

  async #trimAtCheckpoint({ upTo, beforeOffset }: Trim): Promise<void> {
    if (!this.#config.archive) return this.#propose({ upTo, beforeOffset }, PROPOSE_TIMEOUT_MS)
    await this.#release(beforeOffset)
    // A TRIM entry frees the log whatever the state machine says, so it may follow only a release that has taken effect.
    if (beforeOffset <= this.#bounds.keptFrom)
      await this.#propose({ upTo, beforeOffset: 0 }, PROPOSE_TIMEOUT_MS)
  }

  /** Makes replicas free the archived records below an offset, which must lie between two batches. */
  async #release(beforeOffset: number): Promise<void> {
    if (beforeOffset <= this.#bounds.keptFrom) return
    const body = encodeStep({ kind: 'release', beforeOffset })
    await this.#replica.propose({
      kind: ENTRY_KIND.DATA,
      recordCount: 0,
      body,
      timeoutMs: PROPOSE_TIMEOUT_MS,
    })
  }

  /** Whether the entries up to this slot may be freed. */
  mayDrop(slot: number): boolean {
    return !this.#replica.isLeader || slot <= this.#reached()
  }

  /** Trims the oldest survivors of a round if the log is too large. */
  #cutSurvivors(extent: RetainedExtent): Promise<void> | undefined {
    const [{ rounds }, { shownFrom }] = [this.#machine, extent]
    if (shownFrom >= rounds.state.active.below) return undefined
    const cutBytes = (survivorBytes: number) =>
      surplusSurvivorBytes(this.#config, extent, survivorBytes, this.#isExact.bytes)
    if (cutBytes(rounds.survivorBytes) === 0) return undefined
    const shown = rounds.survivors.slice(rounds.indexAt(shownFrom))
    let bytes = cutBytes(shown.reduce((sum, { byteLength }) => sum + byteLength, 0))
    const last = shown.filter(({ byteLength }) => (bytes -= byteLength) >= 0).at(-1)
    if (last === undefined || !this.#isDue(this.#cutAtMs.bytes)) return undefined
    return this.#cut('bytes', RETRY_MS, () => Promise.resolve(last.endOffset))
  }

  /** Trims between checkpoints if the log is too large. */
  #cutBySize(extent: RetainedExtent): Promise<void> | undefined {
    const bytes = surplusBytes(this.#config, extent, this.#isExact.bytes)
    if (bytes === 0) this.#isExact.bytes = false
    const isNew = this.#isExact.bytes || extent.end.logBytes > this.#searchedBytes
    if (bytes === 0 || !isNew || !this.#isDue(this.#cutAtMs.bytes)) return undefined
    return this.#cut('bytes', RETRY_MS, async () => {
      const offset = await this.#search.offsetAfter(bytes)
      if (offset <= extent.logStart.offset) this.#searchedBytes = extent.end.logBytes
      return offset
    })
  }

  /** Trims between checkpoints if the oldest record has outlived its retention by twice the time between checkpoints. */
  #cutByAge({ end }: RetainedExtent, wallMs: number): Promise<void> | undefined {
    const limit = ageLimit(this.#config)
    const first = this.#bounds.keptFrom
    if (limit === undefined || end.offset === first) return undefined
    const waitMs = trustedInMs(this.#time, limit.ms)
    if (!this.#isDue(Math.max(this.#cutAtMs.age, this.#clock.nowMs() + Math.ceil(waitMs)))) return undefined
    const allowanceMs = this.#isExact.age ? 0 : 2 * limit.segmentMs
    // By its timestamp, a record can be overdue as soon as it arrives.
    const pauseMs = Math.min(
      limit.segmentMs,
      this.#config.retentionFrom === 'append' ? Infinity : TIMESTAMP_CHECK_MS,
    )
    return this.#cut('age', pauseMs, async () => {
      const overdue = await this.#olderThan(wallMs - limit.ms - allowanceMs)
      return overdue > first ? this.#olderThan(wallMs - limit.ms) : 0
    })
  }

  /** An offset below which all records count as older than this time. */
  async #olderThan(timeMs: number): Promise<number> {
    const search = this.#search
    if (this.#config.retentionFrom === 'append') return search.offsetAt(timeMs)
    return search.appendStartOf(
      await offsetAtTimestamp(this.#bounds.timestampBlocks, timeMs, (atMs) => search.offsetAt(atMs)),
    )
  }

  /** Whether `atMs` has been reached. If not, schedules the replica to wake up then. */
  #isDue(atMs: number): boolean {
    if (atMs <= this.#clock.nowMs()) return true
    this.#dueMs = Math.min(this.#dueMs, atMs)
    return false
  }

  async #cut(kind: 'bytes' | 'age', pauseMs: number, find: () => Promise<number>): Promise<void> {
    const isExact = this.#isExact
    const cutAtMs = this.#cutAtMs
    const wanted = await find()
    const { archive } = this.#config
    const limit = archive
      ? await this.#search.appendStartOf(this.#releasableBelow())
      : this.#machine.stableOffset
    const beforeOffset = Math.min(wanted, limit)
    // Give up if the settings changed during the search, which replaces `#isExact`. The offset may not fit the new retention.
    if (isExact !== this.#isExact) return
    // A release needs the start of a batch, which `localStart` need not be.
    if (archive && beforeOffset > this.#bounds.localStart) await this.#release(beforeOffset)
    if (!archive && beforeOffset > this.#bounds.keptFrom) await this.hide(beforeOffset, PROPOSE_TIMEOUT_MS)
    const waitsForUploads = archive && wanted > limit
    isExact[kind] &&= waitsForUploads
    cutAtMs[kind] = this.#clock.nowMs() + (waitsForUploads ? RETRY_MS : pauseMs)
  }

  #extent(): RetainedExtent {
    const { paxos, logBytes } = this.#replica
    const { nextOffset, producerCount, keyCount, rounds, transactions, archive } = this.#machine
    const isArchived = this.#config.archive
    const shownFrom = isArchived ? this.#bounds.keptFrom : this.#machine.shownFrom
    return {
      logStart: paxos.logStart,
      checkpoints: paxos.checkpoints,
      end: { offset: nextOffset, logBytes },
      shownFrom,
      tableBytes:
        producerCount * PRODUCER_BYTES +
        keyCount * KEY_BYTES +
        transactions.abortedCount * ABORTED_BYTES +
        archive.list.length * FILE_BYTES,
      stableOffset: isArchived ? this.#releasableBelow() : this.#machine.stableOffset,
      copiedBytes: rounds.copiedBytes(shownFrom),
    }
  }

  /** The highest slot that is durable on all in-sync voters. They must never need a trimmed entry. */
  #reached(): number {
    const voters = this.#replica.paxos.progress(this.#clock.moment())
    return Math.min(...voters.filter(({ inSync }) => inSync).map(({ acceptedSlot }) => acceptedSlot))
  }

  async #propose(trim: Trim, timeoutMs: number): Promise<void> {
    await this.#replica.propose({ kind: ENTRY_KIND.TRIM, recordCount: 0, body: encodeTrim(trim), timeoutMs })
  }
}
