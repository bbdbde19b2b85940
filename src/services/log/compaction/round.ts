import { crc32 } from 'node:zlib'
import { isTransient, SynodError } from '../../../base/errors.ts'
import { slot } from '../../../base/ids.ts'
import { sleep } from '../../../base/time/clock.ts'
import { isCompacted, type TopicConfig } from '../../../base/topic-settings.ts'
import { sameBallot, type Ballot } from '../../../consensus/paxos/ballot.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import { REFUSALS } from '../../../replication/replica/proposals.ts'
import type { ReplicaHost } from '../../../replication/replica/replica-host.ts'
import type { Replica } from '../../../replication/replica/replica.ts'
import type { Found } from '../batches/opened-batches.ts'
import { keyHash, type KeyHash } from '../port/key-hash.ts'
import { encodedRecords, isKeysTombstone, type EncodedRecord } from '../records/committed-batch.ts'
import { encodeStep, type CompactionProgress, type CompactionStep } from '../records/compaction-steps.ts'
import { recordsOfEntries } from './entry-records.ts'
import type { LogBounds } from '../records/log-bounds.ts'
import { isTombstoneRecord, keyOfRecord } from '../records/record-codec.ts'
import type { AppliedBatch, RecordMachine } from '../records/record-machine.ts'
import { SPARSE_ROW_BYTES } from '../records/sparse-rows.ts'
import { nextAppendTime } from '../records/time-steps.ts'
import { trustedInMs, type RecordTime } from '../retention/checkpoint-ages.ts'
import { DroppedOffsets } from './dropped-offsets.ts'
import { LatestOffsets } from './latest-offsets.ts'
import type { RoundReservation } from './round-reservation.ts'
import { survivorBatches, type ScannedPage } from './survivor-batches.ts'

const STEP_TIMEOUT_MS = 10_000
const RETRY_MS = 200
const ATTEMPTS_MAX = 25
const PAGE = { recordsMax: 2_000, bytesMax: 256 * 1024 }
/** Limits the copy rate, to leave disk and CPU for produces. A record counts as at least `RECORD_BYTES_MIN`, for its hash. */
const COPIED_BYTES_PER_MS = 16_000
const READ_BYTES_PER_MS = 64_000
const RECORD_BYTES_MIN = 256
/** The extra bytes of each record that compaction copies: its offset, its append time and its length. */
const COPY_EXTRA_BYTES = SPARSE_ROW_BYTES + 4
/** The settings that decide which records survive. */
const RULES = ['cleanup', 'compactAfterMs', 'tombstoneMs'] as const

/** Removes the records of these keys below an offset. */
export interface Erasure {
  /** Repeated calls with one id report on the same work. */
  readonly id: string
  readonly keyHashes: readonly KeyHash[]
  readonly beforeOffset: number
  /** For a compacted topic: also compacts the log below `beforeOffset`, keeping only the last record of each key there. */
  readonly compacts?: boolean
}

/** The result of an erasure in one partition. */
export interface Erased {
  /** To remove the erased records from disk, each replica must drop its log entries up to and including this slot. */
  readonly slot: number
  /** The records that this leader has removed for this erasure. An earlier leader may have removed more. */
  readonly recordCount: number
  /** With an archive, each replica must also apply this slot. Until then it may serve replaced blocks from its cache. */
  readonly appliedSlot?: number
}

/** The replica that a round works on. */
export interface RoundParts {
  readonly replica: Replica<AppliedBatch>
  readonly machine: RecordMachine
  readonly host: ReplicaHost
  readonly time: RecordTime
  readonly reservation: RoundReservation
  /** Called each time the round has appended a batch of survivors. */
  readonly advanced: () => void
  readonly bounds: LogBounds
  readonly records: {
    find(from: number, limits: typeof PAGE): Promise<Found>
    findShown(from: number, limits: typeof PAGE): Promise<Found>
  }
  config(): TopicConfig
  /** Proposes a TRIM entry, which hides the records below `beforeOffset` from readers and creates a checkpoint. */
  hide(beforeOffset: number, timeoutMs: number): Promise<void>
}

/** One round of one leader (DESIGN.md). It fails when the ballot or the topic's settings change, and has then removed nothing yet. */
export class Round {
  readonly #parts: RoundParts
  readonly #erasures: readonly Erasure[]
  readonly #ballot: Ballot
  readonly #config: TopicConfig
  /** For each erased key, the offset from which its records stay. */
  readonly #erased = new Map<KeyHash, number>()
  readonly #tallies: readonly { id: string; keys: Set<KeyHash>; beforeOffset: number; count: number }[]
  readonly #latest = new LatestOffsets()
  /** The slot of this round's `begin` entry. Set only if the round has to wait for open transactions. */
  #waitingRound: number | undefined
  #continues = false
  #tombstonesExpiredBelow: number
  readonly #dropped = new DroppedOffsets()

  constructor(parts: RoundParts, erasures: readonly Erasure[]) {
    this.#parts = parts
    this.#erasures = erasures
    this.#ballot = parts.replica.paxos.ballot
    this.#config = parts.config()
    this.#tombstonesExpiredBelow = tombstonesExpiredBelow(parts)
    this.#tallies = erasures.map(({ id, keyHashes, beforeOffset }) => ({
      id,
      keys: new Set(keyHashes),
      beforeOffset,
      count: 0,
    }))
    for (const { keyHashes, beforeOffset } of erasures)
      for (const hash of keyHashes)
        this.#erased.set(hash, Math.max(beforeOffset, this.#erased.get(hash) ?? 0))
  }

  /**
   * Runs the compaction round. With `isOnlyErasing`, it skips the rewrite if the log has none of the keys to erase, as in most partitions.
   * If transactions are open, it only begins the round and sets `isWaiting`. Errors: 'disk-full'.
   */
  async run(isOnlyErasing: boolean): Promise<void> {
    const { replica, machine, bounds, hide, host } = this.#parts
    const startedAtMs = host.loop.clock.nowMs()
    await this.#retried(() => replica.readBarrier())
    if (await this.#mayContinue()) {
      this.#continues = true
      this.#erased.clear()
      this.#tombstonesExpiredBelow = 0
      this.#dropped.add(0, Math.min(this.#copiedBelow, machine.rounds.state.plan.dropsBelow))
      await this.#reserve(startedAtMs)
      return this.#rewrite(machine.rounds.state.unfinished.slot)
    }
    // Trim away the records that this leader lacks, since they are lost. That can happen only after an unsafe recovery. A trim would also
    // drop an archive, so there the round waits for the archiver instead.
    if (bounds.lacksRecords && machine.archive.list.length > 0) throw overtaken()
    if (bounds.lacksRecords) await hide(bounds.stored.offset, STEP_TIMEOUT_MS)
    const throughSlot = bounds.stored.slot - 1
    // Skip the rewrite if the log has none of the erased keys. The exception is a batch that was only partly trimmed: an erasure must also
    // remove trimmed records from disk, and only a rewrite can do that there.
    if (isOnlyErasing && !bounds.hasCutBatch && !(await this.#logHasErasedKey(throughSlot)))
      return void (await this.#propose({ kind: 'free', throughSlot }))
    await this.#reserve(startedAtMs)
    // Propose a TRIM entry only for its checkpoint. Without one, each replica would have to replay its log to free the old entries.
    await hide(machine.shownFrom, STEP_TIMEOUT_MS)
    const dropsBelow = Math.max(
      this.#tombstonesExpiredBelow,
      ...this.#erasures.map((each) => each.beforeOffset),
    )
    const round = await this.#propose({ kind: 'begin', rules: rulesOf(this.#config), dropsBelow })
    const { unfinished } = machine.rounds.state
    if (unfinished.slot !== round) throw overtaken()
    if (machine.stableOffset < unfinished.below) this.#waitingRound = round
    else await this.#rewrite(round)
  }

  /**
   * True if `run` has resumed an interrupted compaction round. It is unknown which records the interrupted part removed, so this round
   * completes no erasure, and its records are compacted again later.
   */
  get continues(): boolean {
    return this.#continues
  }

  /** Whether to resume an interrupted round. Its copied records stay on disk until a round ends, so starting over needs more space. */
  async #mayContinue(): Promise<boolean> {
    const { rounds } = this.#parts.machine
    if (rounds.state.unfinished.slot === 0 || this.#parts.bounds.lacksRecords) return false
    // Propose a no-op as a barrier. Once it is applied, so are all `copy` entries that a failed attempt left in flight.
    await this.#propose({ kind: 'free', throughSlot: 0 })
    return rounds.copies.length > 0 && rounds.state.plan.rules === rulesOf(this.#config)
  }

  #reserve(startedAtMs: number): Promise<void> {
    const { replica, machine, bounds, reservation } = this.#parts
    const { rounds, nextOffset } = machine
    const logBytes = replica.logBytes - bounds.stored.logBytes
    const unusedBytes = Math.max(0, rounds.copiedBytes(bounds.keptFrom) - rounds.survivorBytes)
    const copiedBytes = this.#continues ? rounds.copies.reduce((sum, each) => sum + each.byteLength, 0) : 0
    const appendedCount = nextOffset - bounds.appendedFrom
    const bytesMax = Math.max(1, logBytes - unusedBytes - copiedBytes + appendedCount * COPY_EXTRA_BYTES)
    // Measure with a separate `Round`, because measuring changes a round's key table and counters.
    const measure = () =>
      this.#continues
        ? new Round(this.#parts, []).#measure(this.#copiedBelow, rounds.state.unfinished.below)
        : new Round(this.#parts, this.#erasures).#measure(0, machine.stableOffset)
    return reservation.reserve({ bytesMax, logBytes, hasBegun: this.#continues, measure }, startedAtMs)
  }

  async #measure(from: number, below: number): Promise<number> {
    if (isCompacted(this.#config)) await this.#noteLatest(below)
    let bytes = 0
    for await (const { body } of this.#survivors(from, below)) bytes += body.length
    return bytes
  }

  #survivors(from: number, below: number) {
    return survivorBatches(this.#pages(from, below), (record) => this.#survives(record), this.#config)
  }

  get #copiedBelow(): number {
    return this.#parts.machine.rounds.copies.at(-1)?.endOffset ?? 0
  }

  /** True if `run` has only begun the round. Call `transactionsEnded`, and then `resume`. */
  get isWaiting(): boolean {
    return this.#waitingRound !== undefined
  }

  /** Waits for the open transactions below the round's start, because their records may still be aborted. */
  async transactionsEnded(): Promise<void> {
    const { machine } = this.#parts
    while (machine.stableOffset < machine.rounds.state.unfinished.below) await this.#pause(RETRY_MS)
  }

  async resume(): Promise<void> {
    await this.#reserve(this.#parts.host.loop.clock.nowMs())
    return this.#rewrite(this.#waitingRound!)
  }

  async #rewrite(round: number): Promise<void> {
    const { machine } = this.#parts
    const { unfinished } = machine.rounds.state
    if (unfinished.slot !== round) throw overtaken()
    await this.#propose({ kind: 'activate', round, ...(await this.#copySurvivors(round, unfinished.below)) })
    if (machine.rounds.state.active.slot !== round) throw overtaken()
  }

  /** How many records `run` has removed for one of its erasures. */
  erasedCount(id: string): number {
    return this.#tallies.find((each) => each.id === id)!.count
  }

  async #copySurvivors(round: number, below: number) {
    const { machine, time, reservation, advanced } = this.#parts
    const before = machine.rounds.state
    const compactedBelow = isCompacted(this.#config) ? await this.#noteLatest(below) : before.compactedBelow
    let firstTombstone = Infinity
    let batchCount = machine.rounds.copies.length
    for await (const { records, body, openedBytes } of this.#survivors(this.#copiedBelow, below)) {
      firstTombstone = Math.min(firstTombstone, records.find(isKeysTombstone)?.offset ?? Infinity)
      await this.#propose({ kind: 'copy', round, index: batchCount++, batch: body })
      await reservation.renew(body.length)
      advanced()
      await this.#pause(openedBytes / COPIED_BYTES_PER_MS)
    }
    const dropped = this.#dropped.joinedWith(before.dropped, this.#parts.bounds.logStart)
    if (this.#continues) return { ...progressOf(before), dropped, batchCount }
    // All tombstones below `tombstonesBelow` share one expiry timer. The timer restarts for newer tombstones only when those are gone, so
    // each tombstone stays for 1 to 2 times `tombstoneMs`.
    const { tombstonesBelow, tombstonesSinceMs } =
      firstTombstone < before.tombstonesBelow && !isInFuture(before.tombstonesSinceMs, time)
        ? before
        : {
            tombstonesBelow: firstTombstone < compactedBelow ? compactedBelow : 0,
            tombstonesSinceMs: time.nowMs(),
          }
    return { batchCount, compactedBelow, tombstonesBelow, tombstonesSinceMs, dropped }
  }

  /** Reads the uncompacted records and stores each key's last offset in `#latest`. Returns the offset at which it stopped. */
  async #noteLatest(below: number): Promise<number> {
    const { machine, time } = this.#parts
    const { compactAfterMs } = this.#config
    const { compactedBelow } = machine.rounds.state
    if (compactAfterMs > 0 && trustedInMs(time, compactAfterMs) > 0) return compactedBelow
    const nowMs = time.nowMs()
    for await (const page of this.#pages(compactedBelow, below))
      for (const { offset, appendedAtMs, bytes } of page.records) {
        const isYoung =
          compactAfterMs > 0 &&
          nowMs - machine.timeSteps.correctedMs(offset, appendedAtMs, nowMs) < compactAfterMs
        if (isYoung || this.#latest.isFull()) return offset
        const key = keyOfRecord(bytes)
        if (key !== undefined) this.#latest.set(this.#hashOf(key), offset)
      }
    return below
  }

  /** Whether to keep the record. Also counts erased records. A record without a key predates compaction, and is never superseded. */
  #survives({ offset, bytes }: EncodedRecord): boolean {
    const key = keyOfRecord(bytes)
    if (key === undefined) return true
    const hash = this.#hashOf(key)
    if (offset < (this.#erased.get(hash) ?? 0)) {
      for (const tally of this.#tallies)
        if (offset < tally.beforeOffset && tally.keys.has(hash)) tally.count++
    } else {
      if (offset < (this.#latest.get(hash) ?? 0)) return false
      if (offset >= this.#tombstonesExpiredBelow || !isTombstoneRecord(bytes)) return true
    }
    this.#dropped.add(offset)
    return false
  }

  /** The records from `from` up to `below` that are neither trimmed, released nor aborted. */
  async *#pages(from: number, below: number): AsyncGenerator<ScannedPage> {
    const { records, bounds } = this.#parts
    for (let next = from; ;) {
      let start = next
      const {
        batches,
        nextOffset,
        hasCompressed = false,
      } = await this.#retried(async (): Promise<Found> => {
        start = Math.max(next, bounds.localStart)
        return start < below ? records.findShown(start, PAGE) : { batches: [], nextOffset: below }
      })
      const page = batches.flatMap((batch) => encodedRecords(batch, start, below))
      yield { records: page, hasCompressed }
      if ((next = nextOffset) >= below) return
      // Pause even after an empty page, because its aborted records had to be read too.
      await (page.length > 0 ? this.#pauseAfter(page) : this.#pause(PAGE.bytesMax / READ_BYTES_PER_MS))
    }
  }

  /** Searches raw entries, not visible records, because rejected appends, trimmed records and unfinished rounds also contain keys. */
  async #logHasErasedKey(afterSlot: number): Promise<boolean> {
    const { replica, host } = this.#parts
    const last = replica.appliedSlot
    await replica.flushed({ clock: host.loop.clock, ms: STEP_TIMEOUT_MS, error: REFUSALS.full })
    for (let next = slot(afterSlot + 1); next <= last && this.#erased.size > 0;) {
      const entries = await host.store.readEntries(replica.group, next, last, PAGE.bytesMax)
      if (entries.length === 0) throw overtaken()
      for await (const records of recordsOfEntries(entries, PAGE)) {
        const keys = records.map(({ bytes }) => keyOfRecord(bytes))
        if (keys.some((key) => key !== undefined && this.#erased.has(this.#hashOf(key)))) return true
        await this.#pauseAfter(records)
      }
      next = slot(entries.at(-1)!.slot + 1)
    }
    return false
  }

  #hashOf(key: Uint8Array): KeyHash {
    return keyHash(this.#parts.host.store.identity.clusterId, key)
  }

  /** Proposes a compaction step with retries, and resolves with its slot. Every step is safe to repeat. */
  async #propose(step: CompactionStep): Promise<number> {
    const proposal = {
      kind: ENTRY_KIND.DATA,
      recordCount: 0,
      body: encodeStep(step),
      timeoutMs: STEP_TIMEOUT_MS,
    }
    return (await this.#retried(() => this.#parts.replica.propose(proposal))).slot
  }

  /** Retries a step, so that a short overload does not fail a long round. */
  async #retried<Result>(step: () => Promise<Result>): Promise<Result> {
    for (let attempt = 1; ; attempt++) {
      this.#check()
      try {
        return await step()
      } catch (error) {
        const isPassing =
          error instanceof SynodError && ['outcome-unknown', 'offset-trimmed'].includes(error.code)
        if (attempt === ATTEMPTS_MAX || !(isPassing || isTransient(error, 'append'))) throw error
        await sleep(this.#parts.host.loop.clock, RETRY_MS)
      }
    }
  }

  #pauseAfter(read: readonly EncodedRecord[]): Promise<void> {
    return this.#pause(
      read.reduce((sum, { bytes }) => sum + Math.max(RECORD_BYTES_MIN, bytes.length), 0) / READ_BYTES_PER_MS,
    )
  }

  async #pause(ms: number): Promise<void> {
    await sleep(this.#parts.host.loop.clock, ms)
    this.#check()
    await this.#parts.reservation.renew(0)
  }

  #check(): void {
    const { replica, config } = this.#parts
    const isSame = RULES.every((name) => config()[name] === this.#config[name])
    if (replica.isStopped || !replica.isLeader || !sameBallot(replica.paxos.ballot, this.#ballot) || !isSame)
      throw overtaken()
  }
}

function tombstonesExpiredBelow({ machine, time, config }: RoundParts): number {
  const { tombstoneMs } = config()
  const { tombstonesBelow, tombstonesSinceMs } = machine.rounds.state
  // A block that was stored just as the archive was turned off may hold the records that a tombstone deletes.
  const mayExpire =
    isCompacted(config()) && trustedInMs(time, tombstoneMs) <= 0 && machine.archive.list.length === 0
  return mayExpire && time.nowMs() - tombstonesSinceMs >= tombstoneMs ? tombstonesBelow : 0
}

function rulesOf(config: TopicConfig): number {
  return crc32(RULES.map((name) => config[name]).join())
}

function progressOf({ compactedBelow, tombstonesBelow, tombstonesSinceMs }: CompactionProgress) {
  return { compactedBelow, tombstonesBelow, tombstonesSinceMs }
}

/** Whether the time is in the future because a clock was wrong. Such a time would delay the expiry of tombstones. */
export function isInFuture(timeMs: number, time: RecordTime): boolean {
  return nextAppendTime(timeMs, time.nowMs()) < timeMs
}

function overtaken(): SynodError {
  return new SynodError('no-leader', 'The leader or the settings changed during a round of compaction.')
}
