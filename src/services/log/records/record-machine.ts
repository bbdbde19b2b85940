import { fromBytes, toBytes, u64 } from '../../../base/codec/layout.ts'
import { NO_SLOT, type Slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { ENTRY_KIND, type Entry } from '../../../consensus/paxos/state.ts'
import { decodeTrim } from '../../../consensus/paxos/trim/trim-body.ts'
import type { BatchLocation, Row } from '../../../replication/storage/log-store.ts'
import {
  batchOf,
  decideAppend,
  type DuplicateView,
  type OfferedBatch,
  type DuplicateVerdict,
} from './duplicates.ts'
import { fingerprintText, KeyTable, type DedupWindow, type KeyState } from './idempotency-keys.ts'
import { afterAppend, isNewClaim, PRODUCERS_MAX, ProducerTable, type ProducerState } from './producers.ts'
import type { AppliedPoint, StateMachine } from '../../../replication/replica/state-machine.ts'
import { decodeStep, isCompactionStep } from './compaction-steps.ts'
import { Rounds } from './rounds.ts'
import { nextAppendTime, TimeSteps } from './time-steps.ts'

/** The result of applying an entry. Only 'appended' adds records. 'control' is any entry without a valid batch. */
export type AppliedBatch =
  | ({ readonly kind: 'appended' } & BatchLocation)
  | Exclude<DuplicateVerdict, { readonly kind: 'append' }>
  | { readonly kind: 'control' }

const CONTROL: AppliedBatch = { kind: 'control' }
const NO_ROWS: readonly Row[] = []
/** The key of the row for `shownFrom`. It is stored on disk: do not change it. */
const SHOWN_ROW_KEY = Buffer.of(3)

/**
 * The state machine of one partition. It assigns consecutive offsets and detects duplicates (docs/protocol-leaders.md#deduplication).
 * Its state depends only on the log. The records themselves stay in the log.
 */
export class RecordMachine implements StateMachine<AppliedBatch>, DuplicateView {
  readonly timeSteps = new TimeSteps()
  readonly rounds = new Rounds()
  readonly #producers = new ProducerTable()
  readonly #keys: KeyTable
  #appliedSlot: Slot = NO_SLOT
  #nextOffset = 0
  #lastAppendedAtMs = 0
  #shownFrom = 0
  #isShownFromChanged = false
  #location: BatchLocation | undefined
  #hasChanges = false

  /** The window must be the same on every replica and for the whole life of the group. */
  constructor(window: DedupWindow) {
    this.#keys = new KeyTable(window, this.timeSteps)
  }

  get appliedSlot(): Slot {
    return this.#appliedSlot
  }

  /** The high watermark: the offset after the last applied record. */
  get nextOffset(): number {
    return this.#nextOffset
  }

  /** The append time of the last applied batch, including duplicates. It decreases only at one of `timeSteps`. */
  get lastAppendedAtMs(): number {
    return this.#lastAppendedAtMs
  }

  /** The offsets of the last applied entry, or undefined if it added no records. */
  get location(): BatchLocation | undefined {
    return this.#location
  }

  /** Records below this offset are trimmed. Readers do not see them, even if they are still on disk. */
  get shownFrom(): number {
    return this.#shownFrom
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
    const appendedAtMs = nextAppendTime(this.#lastAppendedAtMs, batch.appendedAtMs)
    if (appendedAtMs < this.#lastAppendedAtMs) {
      this.timeSteps.add({ offset: this.#nextOffset, fromMs: this.#lastAppendedAtMs, toMs: appendedAtMs })
      this.#hasChanges = true
    }
    this.#lastAppendedAtMs = appendedAtMs
    if (this.#keys.size > 0) {
      this.#keys.forgetAged(appendedAtMs)
      this.#hasChanges = true
    }
    const verdict = decideAppend(this, batch, appendedAtMs)
    const { slot } = entry
    if (verdict.kind === 'duplicate') this.#rememberRepeatedWork(batch, slot, verdict.appendedAtMs)
    if (verdict.kind !== 'append') return verdict
    const baseOffset = this.#nextOffset
    const { recordCount } = batch
    this.#remember(batch, { slot, baseOffset, appendedAtMs })
    this.#nextOffset = baseOffset + recordCount
    this.#location = { slot, baseOffset, recordCount, appendedAtMs }
    return { kind: 'appended', slot, baseOffset, recordCount, appendedAtMs }
  }

  #applyStep({ slot, body }: Entry): AppliedBatch {
    this.rounds.apply(decodeStep(body), {
      slot,
      below: this.#nextOffset,
      lastAppendedAtMs: this.#lastAppendedAtMs,
    })
    this.#hasChanges = true
    return CONTROL
  }

  #remember(
    { idempotency, recordCount, checksum }: OfferedBatch,
    position: Omit<BatchLocation, 'recordCount'>,
  ): void {
    if (idempotency === undefined) return
    this.#hasChanges = true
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

  /** A new owner that repeats work stores nothing, but it must still fence the former owner. */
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
    this.#hasChanges = true
  }

  #hide(entry: Entry): void {
    const before = Math.min(decodeTrim(entry.body)?.beforeOffset ?? 0, this.#nextOffset)
    if (before <= this.#shownFrom) return
    this.#shownFrom = before
    this.#isShownFromChanged = true
    this.#hasChanges = true
  }

  takeRows(): readonly Row[] {
    if (!this.#hasChanges) return NO_ROWS
    this.#hasChanges = false
    const rows = [
      ...this.#producers.takeRows(),
      ...this.#keys.takeRows(),
      ...this.timeSteps.takeRows(),
      ...this.rounds.takeRows(),
    ]
    if (this.#isShownFromChanged) rows.push(this.#shownRow())
    this.#isShownFromChanged = false
    return rows
  }

  allRows(): Iterable<Row> {
    const shown = this.#shownFrom > 0 ? [this.#shownRow()] : []
    return each(
      this.#producers.allRows(),
      this.#keys.allRows(),
      shown,
      this.timeSteps.allRows(),
      ...this.rounds.allRows(),
    )
  }

  #shownRow(): Row {
    return { key: SHOWN_ROW_KEY, value: toBytes(u64, this.#shownFrom) }
  }

  restore(rows: readonly Row[], applied: AppliedPoint): void {
    this.#producers.restore(rows)
    invariant(this.#producers.size <= PRODUCERS_MAX, 'The stored producer table is within its bound.')
    this.#keys.restore(rows)
    this.timeSteps.restore(rows)
    this.rounds.restore(rows)
    const shown = rows.find((row) => row.key[0] === SHOWN_ROW_KEY[0])?.value
    this.#shownFrom = shown === undefined ? 0 : fromBytes(u64, shown)
    this.#isShownFromChanged = false
    this.#appliedSlot = applied.slot
    this.#nextOffset = applied.nextOffset
    this.#lastAppendedAtMs = applied.lastAppendedAtMs
    this.#location = undefined
    this.#hasChanges = false
  }
}

function* each<T>(...many: readonly Iterable<T>[]): Generator<T> {
  for (const one of many) yield* one
}
