import { asBuffer } from '../../codec/bytes.ts'
import { SynodError } from '../../errors.ts'
import { unknownFeature } from '../../types/feature-level.ts'
import { NO_SLOT, type Slot } from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import { ENTRY_KIND, type Entry } from '../../paxos/state.ts'
import { decodeTrim } from '../../paxos/trim/trim-body.ts'
import type { OffsetMark, Row } from '../../storage/log-store.ts'
import { decideKey, fingerprintText, KeyTable, type DedupWindow, type KeyState } from './idempotency-keys.ts'
import {
  afterAppend,
  APPEND,
  decideProducer,
  PRODUCERS_MAX,
  ProducerTable,
  type Decision,
  type ProducerState,
} from './producers.ts'
import type { AppliedPoint, StateMachine } from '../replica/state-machine.ts'
import { checkBatch, contentChecksum, hasUnknownFlag, type BatchHeader } from './record-batch.ts'
import { MalformedBatchError, readUint53, writeInt53 } from './record-codec.ts'
import { nextAppendTime, TimeSteps } from './time-steps.ts'

/** The result of applying an entry. Only 'appended' adds records. 'control' is any entry without a valid batch. */
export type AppliedBatch =
  | ({ readonly kind: 'appended' } & OffsetMark)
  | Exclude<Verdict, { readonly kind: 'append' }>
  | { readonly kind: 'control' }

const CONTROL: AppliedBatch = { kind: 'control' }
const NO_ROWS: readonly Row[] = []
/** The key of the row for `shownFrom`. It is stored on disk: do not change it. */
const SHOWN_ROW_KEY = Buffer.of(3)

/**
 * The state machine of one partition. It assigns dense offsets and detects duplicates (docs/protocol.md#deduplication).
 * Its state depends only on the log. The records themselves stay in the log.
 */
export class RecordMachine implements StateMachine<AppliedBatch>, DuplicateView {
  readonly timeSteps = new TimeSteps()
  readonly #producers = new ProducerTable()
  readonly #keys: KeyTable
  #appliedSlot: Slot = NO_SLOT
  #nextOffset = 0
  #lastAppendedAtMs = 0
  #shownFrom = 0
  #isShownFromChanged = false
  #mark: OffsetMark | undefined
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
  get mark(): OffsetMark | undefined {
    return this.#mark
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
    return this.#keys.get(key, atMs)
  }

  apply(entry: Entry): AppliedBatch {
    invariant(entry.slot === this.#appliedSlot + 1, 'Slots are applied one after the other.', entry.slot)
    this.#appliedSlot = entry.slot
    this.#mark = undefined
    if (entry.kind === ENTRY_KIND.DATA) return this.#applyBatch(entry)
    if (entry.kind === ENTRY_KIND.TRIM) this.#hide(entry)
    return CONTROL
  }

  #applyBatch(entry: Entry): AppliedBatch {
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
    if (verdict.kind !== 'append') return verdict
    const { slot } = entry
    const baseOffset = this.#nextOffset
    const { recordCount } = batch
    this.#remember(batch, { slot, baseOffset, appendedAtMs })
    this.#nextOffset = baseOffset + recordCount
    this.#mark = { slot, baseOffset, recordCount, appendedAtMs }
    return { kind: 'appended', slot, baseOffset, recordCount, appendedAtMs }
  }

  #remember(
    { idempotency, recordCount, checksum }: OfferedBatch,
    position: Omit<OffsetMark, 'recordCount'>,
  ): void {
    if (idempotency === undefined) return
    this.#hasChanges = true
    if (idempotency.kind === 'producer') {
      const { id, epoch, seq } = idempotency
      this.#producers.set(id, afterAppend(this.producer(id), { epoch, seq, recordCount, checksum }, position))
    } else {
      const fingerprint = fingerprintText(idempotency.fingerprint)
      this.#keys.set(idempotency.key, { ...position, fingerprint, checksum, recordCount })
    }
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
    const rows = [...this.#producers.takeRows(), ...this.#keys.takeRows(), ...this.timeSteps.takeRows()]
    if (this.#isShownFromChanged) rows.push(this.#shownRow())
    this.#isShownFromChanged = false
    return rows
  }

  allRows(): Iterable<Row> {
    const shown = this.#shownFrom > 0 ? [this.#shownRow()] : []
    return each(this.#producers.allRows(), this.#keys.allRows(), shown, this.timeSteps.allRows())
  }

  #shownRow(): Row {
    const value = Buffer.allocUnsafe(8)
    writeInt53(value, this.#shownFrom, 0)
    return { key: SHOWN_ROW_KEY, value }
  }

  restore(rows: readonly Row[], applied: AppliedPoint): void {
    this.#producers.restore(rows)
    invariant(this.#producers.size <= PRODUCERS_MAX, 'The stored producer table is within its bound.')
    this.#keys.restore(rows)
    this.timeSteps.restore(rows)
    const shown = rows.find((row) => row.key[0] === SHOWN_ROW_KEY[0])?.value
    this.#shownFrom = shown === undefined ? 0 : readUint53(asBuffer(shown), 0)
    this.#isShownFromChanged = false
    this.#appliedSlot = applied.slot
    this.#nextOffset = applied.nextOffset
    this.#lastAppendedAtMs = applied.lastAppendedAtMs
    this.#mark = undefined
    this.#hasChanges = false
  }
}

function* each<T>(...many: readonly Iterable<T>[]): Generator<T> {
  for (const one of many) yield* one
}

/** The parts of a batch that deduplication needs. */
export interface OfferedBatch extends BatchHeader {
  /** `contentChecksum`, or 0 for a batch without idempotency fields. */
  readonly checksum: number
}

/** Throws `MalformedBatchError` if any part of the body cannot be decoded. */
export function readOffered(body: Uint8Array): OfferedBatch {
  const header = checkBatch(body)
  const { appendedAtMs, recordCount, idempotency, expectedOffset, contentStart } = header
  const checksum = idempotency === undefined ? 0 : contentChecksum(body, header)
  return { appendedAtMs, recordCount, idempotency, expectedOffset, contentStart, checksum }
}

/** The batch of a DATA entry. A malformed batch yields undefined, identically on every replica. */
export function batchOf(entry: Entry): OfferedBatch | undefined {
  if (entry.kind !== ENTRY_KIND.DATA) return undefined
  // Newer brokers give such a batch offsets. Skipping it here would shift all later ones.
  if (hasUnknownFlag(entry.body)) throw unknownFeature(`batch flags ${entry.body[1]}`)
  try {
    const batch = readOffered(entry.body)
    return batch.recordCount === entry.recordCount ? batch : undefined
  } catch (error) {
    if (error instanceof MalformedBatchError) return undefined
    throw error
  }
}

/** The applied state before the batch. */
export interface DuplicateView {
  producer(id: string): ProducerState | undefined
  /** As seen by a batch appended at `atMs`. */
  key(key: string, atMs: number): KeyState | undefined
  /** The offset that the next record gets. */
  readonly nextOffset: number
}

export type Verdict = Decision | { readonly kind: 'offset-mismatch'; readonly highWatermark: number }

/** Decides whether the batch is already stored (docs/protocol.md#deduplication). A pure function. */
export function decide(view: DuplicateView, batch: OfferedBatch, atMs: number): Decision {
  const { idempotency, recordCount, checksum } = batch
  if (idempotency === undefined) return APPEND
  if (idempotency.kind === 'producer') {
    const { epoch, seq } = idempotency
    return decideProducer(view.producer(idempotency.id), { epoch, seq, recordCount, checksum })
  }
  return decideKey(view.key(idempotency.key, atMs), {
    fingerprint: idempotency.fingerprint,
    recordCount,
    checksum,
  })
}

/** Checks for a duplicate before the expected offset, so that retrying a successful conditional append succeeds. */
export function decideAppend(view: DuplicateView, batch: OfferedBatch, atMs: number): Verdict {
  const decision = decide(view, batch, atMs)
  if (decision.kind !== 'append' || batch.expectedOffset === undefined) return decision
  return batch.expectedOffset === view.nextOffset
    ? decision
    : { kind: 'offset-mismatch', highWatermark: view.nextOffset }
}

/** `baseOffset` is undefined for a duplicate whose offset is no longer remembered. */
export interface AppendOutcome {
  readonly baseOffset: number | undefined
  readonly recordCount: number
  readonly appendedAtMs: number
  readonly duplicate: boolean
}

/** Converts the state machine's result to a receipt, or throws the corresponding error. */
export function outcomeOf(result: AppliedBatch): AppendOutcome {
  switch (result.kind) {
    case 'appended':
    case 'duplicate': {
      const { baseOffset, recordCount, appendedAtMs } = result
      return { baseOffset, recordCount, appendedAtMs, duplicate: result.kind === 'duplicate' }
    }
    case 'fenced':
      throw new SynodError(
        'producer-fenced',
        `A producer with epoch ${result.currentEpoch} has taken over.`,
        {
          hint: 'Stop this producer, or restart it with a higher Producer-Epoch.',
          facts: { currentEpoch: result.currentEpoch },
        },
      )
    case 'out-of-order':
      throw new SynodError(
        'sequence-gap',
        `The next Producer-Seq of this producer in this partition is ${result.expectedSeq}.`,
        {
          hint: `Send the missing records first, from Producer-Seq ${result.expectedSeq}.`,
          facts: { expectedSeq: result.expectedSeq },
        },
      )
    case 'key-reused':
      throw new SynodError(
        'idempotency-key-reused',
        'This Idempotency-Key was already used for a different request.',
        {
          hint: 'Use a new key for each new request. Reuse a key only to retry the same request.',
        },
      )
    case 'offset-mismatch':
      throw new SynodError('offset-mismatch', `The next offset is ${result.highWatermark}.`, {
        hint: `Read up to ${result.highWatermark}, then send again with Expected-Offset: ${result.highWatermark}.`,
        facts: { highWatermark: result.highWatermark },
      })
    case 'control':
      throw new SynodError('internal', 'The batch could not be read back.')
  }
}
