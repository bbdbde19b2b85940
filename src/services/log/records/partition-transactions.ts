import { struct, u64 } from '../../../base/codec/layout.ts'
import { firstIndex } from '../../../base/collections.ts'
import { invariant } from '../../../base/invariant.ts'
import { Cell, type StoredState } from '../../../replication/replica/row-machine.ts'
import { tableByNumber, type Table } from '../../../replication/replica/table.ts'
import { Participation, type OpenTransaction, type WriteRefusal } from '../port/participation.ts'
import { transactionName, type HeldBack, type Marker, type TransactionRef } from '../port/transaction.ts'

/** Limits of aborted transactions. At `round`, the leader rewrites the log without them. At `max`, no new transaction can begin. */
export const ABORTED_COUNT = { round: 100_000, max: 200_000 } as const

/** The offsets from a transaction's first record to just after its last. Other producers' records may lie in between. */
interface Span {
  readonly first: number
  readonly end: number
}

interface Held extends Span {
  /** The append time of the first record. */
  readonly sinceMs: number
}

interface Aborted extends Span {
  readonly producerId: number
}

// Tags and layouts are stored on disk: do not change them.
const TAGS = { open: 8, ended: 9, aborted: 10, gaps: 11 }
const HELD = struct<Held>({ first: u64, end: u64, sinceMs: u64 })
const ABORTED = struct<Aborted>({ producerId: u64, first: u64, end: u64 })

/** The part of a partition's state machine that knows which records are undecided or aborted (../DESIGN.md#transactions). */
export class PartitionTransactions {
  readonly #participation: Participation<Held>
  readonly #aborted: Table<number, Aborted>
  /** The aborted spans, by producer. Those of one producer do not overlap, and are in order. */
  readonly #abortedByProducer = new Map<number, Aborted[]>()
  readonly #gapsBelow: Cell<number>
  /** The first offset of the oldest open transaction, or Infinity. Only this class changes it. Every read and append looks at it. */
  firstOpenOffset = Infinity
  #firstOpen: OpenTransaction<Held> | undefined

  constructor(stored: StoredState) {
    this.#participation = new Participation(stored, {
      tags: TAGS,
      held: HELD,
      finish: (transaction, isCommit) => this.finish(transaction, isCommit),
    })
    this.#aborted = tableByNumber(stored, TAGS.aborted, ABORTED, ({ first }) => first)
    this.#gapsBelow = new Cell(stored, TAGS.gaps, u64, 0)
    stored.onRestore(() => {
      this.#abortedByProducer.clear()
      for (const aborted of this.#aborted.values()) this.#index(aborted)
      this.#findFirstOpen()
    })
  }

  /** From this offset on, the log has no markers, aborted records or gaps from a restore. */
  get gapsBelow(): number {
    return this.#gapsBelow.value
  }

  /** Records that a restore has left gaps below `offset`. Readers skip them in the same way as transaction markers. */
  addGapsBelow(offset: number): void {
    this.#gapsBelow.raise(offset)
  }

  get markedCount(): number {
    return this.#participation.markedCount
  }

  get abortedCount(): number {
    return this.#aborted.size
  }

  open(): Iterable<TransactionRef> {
    return Array.from(this.#participation.open(), ({ producerId, serial }) => ({ producerId, serial }))
  }

  heldBack(logEnd: number): HeldBack | undefined {
    if (this.#firstOpen === undefined) return undefined
    const { first: offset, sinceMs } = this.#firstOpen.held
    return { transaction: transactionName(this.#firstOpen), offset, sinceMs, count: logEnd - offset }
  }

  /** Where the producer's open transaction begins. */
  firstOffsetOf(producerId: number): number | undefined {
    return this.#participation.openOf(producerId)?.held.first
  }

  /** Whether this producer's transactional batch at `offset` was aborted. Not valid for offsets that were trimmed or compacted. */
  isAborted(producerId: number, offset: number): boolean {
    const spans = this.#abortedByProducer.get(producerId) ?? []
    return (spans[firstIndex(spans.length, (at) => spans[at]!.end > offset)]?.first ?? Infinity) <= offset
  }

  /** Undefined if the batch may be stored. */
  refusal(transaction: TransactionRef): WriteRefusal | undefined {
    const isNew = this.#participation.openOf(transaction.producerId)?.serial !== transaction.serial
    const isFull = isNew && this.#aborted.size >= ABORTED_COUNT.max
    return this.#participation.refusal(transaction) ?? (isFull ? 'too-many-transactions' : undefined)
  }

  /** A batch of the transaction has got the offsets from `first` up to `end`. */
  write(transaction: TransactionRef, first: number, end: number, appendedAtMs: number): void {
    this.#participation.write(transaction, (held) => ({
      first: held?.first ?? first,
      end,
      sinceMs: held?.sinceMs ?? appendedAtMs,
    }))
    if (this.#firstOpen === undefined) this.#findFirstOpen()
  }

  /** Applies a transaction marker at the log's end, `offset`. Returns whether the marker uses up that offset. */
  mark(marker: Marker, offset: number): boolean {
    const takesOffset = this.#participation.mark(marker) && marker.takesOffset
    if (takesOffset) this.#gapsBelow.raise(offset + 1)
    return takesOffset
  }

  /** Ends a transaction, and remembers its offsets if it was aborted. Only `Participation` calls this. */
  finish({ producerId, held }: OpenTransaction<Span>, isCommit: boolean): void {
    if (held.first === this.firstOpenOffset) {
      this.#findFirstOpen()
      invariant(
        this.firstOpenOffset > held.first,
        'The high watermark rises when the oldest transaction ends.',
      )
    }
    if (isCommit) return
    const aborted = { producerId, first: held.first, end: held.end }
    this.#aborted.set(aborted.first, aborted)
    this.#index(aborted)
    this.#gapsBelow.raise(held.end)
  }

  /** Forgets the aborted transactions below this offset, once a trim or compaction has removed their batches. */
  forgetBelow(offset: number): void {
    for (const [producerId, spans] of this.#abortedByProducer) {
      const goneCount = firstIndex(spans.length, (at) => spans[at]!.end > offset)
      for (const { first } of spans.splice(0, goneCount)) this.#aborted.delete(first)
      if (spans.length === 0) this.#abortedByProducer.delete(producerId)
    }
  }

  #index(aborted: Aborted): void {
    const spans = this.#abortedByProducer.get(aborted.producerId)
    invariant(aborted.first >= (spans?.at(-1)?.end ?? 0), "A producer's aborted spans do not overlap.")
    if (spans === undefined) this.#abortedByProducer.set(aborted.producerId, [aborted])
    else spans.push(aborted)
  }

  #findFirstOpen(): void {
    let first: OpenTransaction<Held> | undefined
    for (const open of this.#participation.open())
      if (open.held.first < (first?.held.first ?? Infinity)) first = open
    this.#firstOpen = first
    this.firstOpenOffset = first?.held.first ?? Infinity
  }
}
