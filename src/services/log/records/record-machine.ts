import { u64 } from '../../../base/codec/layout.ts'
import { NO_SLOT, type Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { ENTRY_KIND, type Entry } from '../../../consensus/paxos/state.ts'
import { decodeTrim } from '../../../consensus/paxos/trim/trim-body.ts'
import type { BatchLocation, Row } from '../../../replication/storage/log-store.ts'
import { ArchivedBlocks } from './archived-blocks.ts'
import {
  batchOf,
  decideAppend,
  type DuplicateView,
  type OfferedBatch,
  type DuplicateVerdict,
} from './duplicates.ts'
import { fingerprintText, KeyTable, type DedupWindow, type KeyState } from './idempotency-keys.ts'
import { afterAppend, isNewClaim, ProducerTable, type ProducerState } from './producers.ts'
import { Cell, RowMachine } from '../../../replication/replica/row-machine.ts'
import type { AppliedPoint } from '../../../replication/replica/state-machine.ts'
import { decodeStep, isCompactionStep } from './compaction-steps.ts'
import type { KafkaProducer } from '../port/log.ts'
import type { WriteRefusal } from '../port/participation.ts'
import { kafkaProducerIdOf } from '../port/record.ts'
import type { Marker } from '../port/transaction.ts'
import { PartitionTransactions } from './partition-transactions.ts'
import { isMarker } from './record-batch.ts'
import { Rounds } from './rounds.ts'
import { offeredSegment } from './segments.ts'
import { TimestampIndex } from './timestamp-index.ts'
import { nextAppendTime, TimeSteps } from './time-steps.ts'

/** The result of applying an entry. Only 'appended' and 'restored' add records. 'control' is any entry without a valid batch. */
export type AppliedBatch =
  | ({ readonly kind: 'appended' } & BatchLocation)
  | Exclude<DuplicateVerdict, { readonly kind: 'append' }>
  | { readonly kind: WriteRefusal | 'sealed' }
  /** A marker. `baseOffset` is the offset that it took, if any. */
  | { readonly kind: 'marked'; readonly baseOffset: number | undefined }
  | { readonly kind: 'restored'; readonly baseOffset: number }
  | { readonly kind: 'control' }

const CONTROL: AppliedBatch = { kind: 'control' }

/**
 * The state machine of one partition. It assigns consecutive offsets and detects duplicates
 * (docs/explanation/protocol-leaders.md#deduplication). Its state depends only on the log. The records
 * themselves stay in the log.
 * - `logStart <= stableOffset <= nextOffset`, and none of them falls.
 * - `restoredBelow <= stableOffset`. `LogBounds.assertOrder` checks the order of all bounds.
 */
export class RecordMachine extends RowMachine<AppliedBatch> implements DuplicateView {
  readonly timeSteps = new TimeSteps(this.stored)
  readonly rounds = new Rounds(this.stored)
  readonly transactions = new PartitionTransactions(this.stored)
  readonly timestampIndex = new TimestampIndex(this.stored)
  readonly archive = new ArchivedBlocks(this.stored)
  readonly #producers = new ProducerTable(this.stored, (id) => this.hasOpenTransaction(id))
  readonly #keys: KeyTable
  #appliedSlot: Slot = NO_SLOT
  #nextOffset = 0
  #lastAppendedAtMs = 0
  readonly #shownFrom = new Cell(this.stored, 3, u64, 0)
  readonly #hiddenBelow = new Cell(this.stored, 7, u64, 0)
  readonly #restoredBelow = new Cell(this.stored, 13, u64, 0)
  readonly #sealedAt = new Cell(this.stored, 14, u64, 0)
  readonly #unsealedAt = new Cell(this.stored, 15, u64, 0)
  #location: BatchLocation | undefined

  /** `window` limits how long idempotency keys are remembered. It must be the same on every replica, and must never change. */
  constructor(window: DedupWindow) {
    super()
    this.#keys = new KeyTable(this.stored, window, this.timeSteps)
  }

  get appliedSlot(): Slot {
    return this.#appliedSlot
  }

  /** The end of the log: the offset after the last applied record. */
  get nextOffset(): number {
    return this.#nextOffset
  }

  /** The high watermark: no record below it is in an open transaction. It never falls, and lies between two batches. */
  get stableOffset(): number {
    return Math.min(this.#nextOffset, this.transactions.firstOpenOffset)
  }

  /** The append time of the last applied batch, including duplicates. It decreases only when a clock has stepped far back. */
  get lastAppendedAtMs(): number {
    return this.#lastAppendedAtMs
  }

  /** The offsets of the last applied entry, or undefined if it added no records. */
  get location(): BatchLocation | undefined {
    return this.#location
  }

  /** Records below this offset are trimmed: readers do not see them, and their entries may be deleted from disk. */
  get shownFrom(): number {
    return this.#shownFrom.value
  }

  /** Records below this offset are hidden by a trim in the middle of a batch. They stay on disk as long as the rest of that batch. */
  get hiddenBelow(): number {
    return this.#hiddenBelow.value
  }

  /** The first readable offset. Older records may still be on disk. */
  get logStart(): number {
    return Math.max(this.#shownFrom.value, this.#hiddenBelow.value)
  }

  /** The records below this offset were restored from a backup, so those of one entry may have different append times. */
  get restoredBelow(): number {
    return this.#restoredBelow.value
  }

  /**
   * Whether records from a backup may still be appended: only while the log holds nothing else. A leader with stale metadata, or a delayed
   * restore request, could otherwise append old records after newly produced ones.
   */
  get takesCopies(): boolean {
    return this.#nextOffset === this.#restoredBelow.value && this.sealedAt === undefined
  }

  /** The revision of the topic at which the partition was sealed. Undefined while it takes records. */
  get sealedAt(): number | undefined {
    const revision = this.#sealedAt.value
    return revision > 0 && revision > this.#unsealedAt.value ? revision : undefined
  }

  get producerCount(): number {
    return this.#producers.size
  }

  get keyCount(): number {
    return this.#keys.size
  }

  producer(id: string): ProducerState | undefined {
    return this.#producers.get(id)
  }

  /** A producer with an open transaction must not be evicted, or the transaction could store a retried batch twice. */
  hasOpenTransaction(id: string): boolean {
    if (this.transactions.firstOpenOffset === Infinity) return false
    return this.transactions.firstOffsetOf(kafkaProducerIdOf(id) ?? 0) !== undefined
  }

  kafkaProducers(): KafkaProducer[] {
    return [...this.#producers.all()].flatMap(([id, { epoch, lastSeq, batches }]) => {
      const producerId = kafkaProducerIdOf(id)
      if (producerId === undefined) return []
      const { appendedAtMs } = batches.at(-1)!
      return {
        producerId,
        epoch,
        lastSeq,
        appendedAtMs,
        openFrom: this.transactions.firstOffsetOf(producerId),
      }
    })
  }

  /** The Kafka producers without an open transaction that have appended nothing since this time, longest idle first. */
  *idleProducers(beforeMs: number): Generator<string> {
    for (const [id, { batches }] of this.#producers.all()) {
      if (kafkaProducerIdOf(id) === undefined) continue
      if (batches.at(-1)!.appendedAtMs >= beforeMs) return
      if (!this.hasOpenTransaction(id)) yield id
    }
  }

  key(key: string, atMs: number): KeyState | undefined {
    return this.#keys.find(key, atMs)
  }

  apply(entry: Entry): AppliedBatch {
    invariant(entry.slot === this.#appliedSlot + 1, 'Slots are applied one after the other.', entry.slot)
    this.#appliedSlot = entry.slot
    this.#location = undefined
    if (entry.kind === ENTRY_KIND.DATA) return this.#applyBatch(entry)
    if (entry.kind === ENTRY_KIND.TRIM) this.#hide(entry)
    return CONTROL
  }

  #applyBatch(entry: Entry): AppliedBatch {
    if (isCompactionStep(entry.body)) return this.#applyStep(entry)
    const batch = batchOf(entry)
    if (batch === undefined) return CONTROL
    const beforeMs = this.#lastAppendedAtMs
    const appendedAtMs = nextAppendTime(beforeMs, batch.appendedAtMs)
    if (appendedAtMs < beforeMs) this.#stepBack(appendedAtMs)
    this.#lastAppendedAtMs = appendedAtMs
    if (this.#keys.size > 0) this.#keys.forgetAged(appendedAtMs)
    const { slot } = entry
    const { transaction, recordCount, highestMs } = batch
    if (transaction !== undefined && isMarker(transaction)) return this.#applyMarker(transaction, slot)
    const verdict = decideAppend(this, batch, appendedAtMs)
    if (verdict.kind === 'duplicate') this.#rememberRepeatedWork(batch, slot, verdict.appendedAtMs)
    else if (this.sealedAt !== undefined) return { kind: 'sealed' }
    if (verdict.kind !== 'append') return verdict
    const refusal = transaction && this.transactions.refusal(transaction)
    if (refusal !== undefined) return { kind: refusal }
    const baseOffset = this.#nextOffset
    this.#remember(batch, { slot, baseOffset, appendedAtMs })
    this.#nextOffset = baseOffset + recordCount
    this.#location = { slot, baseOffset, recordCount, appendedAtMs }
    if (transaction !== undefined)
      this.transactions.write(transaction, baseOffset, this.#nextOffset, appendedAtMs)
    if (highestMs !== undefined) {
      const topMs = batch.hasUntimed ? Math.max(highestMs, appendedAtMs) : highestMs
      const times = { highestMs: topMs, leadMs: topMs - appendedAtMs }
      this.timestampIndex.add(
        { from: baseOffset, end: this.#nextOffset, bytes: batch.openedBytes, ...times },
        beforeMs,
      )
    }
    return { kind: 'appended', slot, baseOffset, recordCount, appendedAtMs }
  }

  #stepBack(toMs: number): void {
    this.timeSteps.add({ offset: this.#nextOffset, fromMs: this.#lastAppendedAtMs, toMs })
  }

  /** Appends a segment of a backup. Its location in the index covers its whole offset range, and has the time of its latest record. */
  #applySegment(stored: Uint8Array, slot: Slot): AppliedBatch {
    const segment = offeredSegment(stored)
    if (segment === undefined) return CONTROL
    const { from, next, stamps } = segment
    if (from !== this.#nextOffset || !this.takesCopies)
      return { kind: 'offset-mismatch', highWatermark: this.#nextOffset }
    invariant(this.stableOffset === from, 'A log that takes copies has no open transaction.')
    const beforeMs = this.#lastAppendedAtMs
    const appendedAtMs = nextAppendTime(beforeMs, segment.lastMs ?? beforeMs)
    if (appendedAtMs < beforeMs) this.#stepBack(appendedAtMs)
    this.#lastAppendedAtMs = appendedAtMs
    this.#nextOffset = next
    this.#location = { slot, baseOffset: from, recordCount: next - from, appendedAtMs }
    this.#restoredBelow.raise(next)
    if (segment.recordCount < next - from) this.transactions.addGapsBelow(next)
    if (stamps !== undefined)
      this.timestampIndex.add({ from, end: next, bytes: stored.length, ...stamps }, beforeMs)
    else if (segment.recordCount === 0) this.timestampIndex.passOver(from, next)
    return { kind: 'restored', baseOffset: from }
  }

  #applyMarker(marker: Marker, slot: Slot): AppliedBatch {
    const baseOffset = this.#nextOffset
    if (!this.transactions.mark(marker, baseOffset)) return { kind: 'marked', baseOffset: undefined }
    this.timestampIndex.passOver(baseOffset)
    this.#nextOffset++
    this.#location = { slot, baseOffset, recordCount: 1, appendedAtMs: this.#lastAppendedAtMs }
    return { kind: 'marked', baseOffset }
  }

  #applyStep({ slot, chain, body }: Entry): AppliedBatch {
    const step = decodeStep(body)
    switch (step.kind) {
      case 'restore':
        return this.#applySegment(step.segment, slot)
      case 'hide':
        this.#hiddenBelow.raise(Math.min(step.beforeOffset, this.stableOffset))
        this.archive.trim(this.logStart)
        break
      case 'seal':
        this.#sealedAt.raise(step.revision)
        break
      case 'unseal':
        this.#unsealedAt.raise(step.revision)
        break
      case 'forget':
        for (const id of this.idleProducers(step.beforeMs)) this.#producers.delete(id)
        break
      case 'plan':
      case 'endPlan':
      case 'release':
      case 'deleted': {
        const { logStart, stableOffset } = this
        this.archive.apply(step, { slot, chain, logStart, stableOffset })
        if (step.kind === 'release') this.transactions.forgetBelow(this.archive.progress.value.localFrom)
        break
      }
      default:
        this.rounds.apply(step, { slot, below: this.#nextOffset, lastAppendedAtMs: this.#lastAppendedAtMs })
        if (step.kind !== 'activate') break
        this.transactions.forgetBelow(this.rounds.state.active.below)
        this.archive.noteRewrite(slot)
    }
    return CONTROL
  }

  #remember(
    { idempotency, recordCount, checksum }: OfferedBatch,
    position: Omit<BatchLocation, 'recordCount'>,
  ): void {
    if (idempotency === undefined) return
    if (idempotency.kind === 'producer') {
      const { id, epoch, seq, gaps, isKafka } = idempotency
      this.#producers.set(
        id,
        afterAppend(this.producer(id), { epoch, seq, gaps, isKafka, recordCount, checksum }, position),
      )
    } else {
      const fingerprint = fingerprintText(idempotency.fingerprint)
      this.#keys.set(idempotency.key, { ...position, fingerprint, checksum, recordCount })
    }
  }

  /**
   * A producer with `gaps` may resend, in a new epoch, sequence numbers that its old epoch already stored. Such a batch is dropped as a
   * duplicate, but this still records its epoch and sequence number, so that the old epoch is fenced.
   */
  #rememberRepeatedWork(
    { idempotency, recordCount, checksum }: OfferedBatch,
    slot: Slot,
    appendedAtMs: number,
  ): void {
    if (idempotency?.kind !== 'producer' || idempotency.gaps !== true) return
    const state = this.producer(idempotency.id)!
    const claim = { ...idempotency, recordCount, checksum }
    if (!isNewClaim(state, claim)) return
    this.#producers.set(
      idempotency.id,
      afterAppend(state, claim, { slot, baseOffset: undefined, appendedAtMs }),
    )
  }

  #hide(entry: Entry): void {
    const before = Math.min(decodeTrim(entry.body)?.beforeOffset ?? 0, this.stableOffset)
    if (before <= this.#shownFrom.value) return
    this.#shownFrom.raise(before)
    this.transactions.forgetBelow(before)
    this.timestampIndex.forgetBelow(before)
    this.archive.trim(this.logStart)
  }

  /** The state of a partition that reads all of this one's archived records from the archive, and takes a copy of the others from `offset` on. */
  withoutLocalRecords(): { readonly rows: readonly Row[]; readonly offset: number } {
    const offset = Math.max(this.logStart, this.archive.archivedBelow(this.logStart))
    const blank = new RecordMachine({ dedupWindowMs: 1, dedupWindowCount: 1 })
    blank.#shownFrom.raise(this.logStart)
    blank.#restoredBelow.raise(offset)
    blank.archive.progress.set({
      ...this.archive.progress.value,
      ...(offset > this.logStart && { localFrom: offset }),
    })
    return { rows: [...blank.allRows(), ...this.archive.fileRows()], offset }
  }

  override restore(rows: readonly Row[], applied: AppliedPoint): void {
    super.restore(rows)
    this.#appliedSlot = applied.slot
    this.#nextOffset = applied.nextOffset
    this.#lastAppendedAtMs = applied.lastAppendedAtMs
    this.#location = undefined
  }
}
