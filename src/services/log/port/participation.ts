import { struct, u64, type Layout } from '../../../base/codec/layout.ts'
import { SynodError } from '../../../base/errors.ts'
import type { StoredState } from '../../../replication/replica/row-machine.ts'
import { tableByNumber, type Table } from '../../../replication/replica/table.ts'
import type { Marker, TransactionRef } from './transaction.ts'

/** The most open transactions per participant. A partition remembers more producers than this, so it always has one it can evict. */
export const OPEN_TRANSACTIONS_MAX = 5_000
/** How many ended transactions are remembered to reject their delayed writes. After that, such a write stays hidden until aborted. */
export const ENDED_TRANSACTIONS = { max: 10_000 }

export interface OpenTransaction<Held> extends TransactionRef {
  /** The transaction's pending writes here, such as an offset range or staged acks, kept until it commits or aborts. Immutable. */
  readonly held: Held
}

interface Ended extends TransactionRef {
  /** Numbers the transactions as they end, so that the oldest is still evicted first after the state is reloaded from disk. */
  readonly order: number
}

/** Why a participant rejects a write. `participationError` builds the error message. */
export type WriteRefusal = 'transaction-ended' | 'too-many-transactions'

interface ParticipationOptions<Held> {
  /** The first bytes of the rows' keys. */
  readonly tags: { readonly open: number; readonly ended: number }
  readonly held: Layout<Held>
  /** Makes the writes of a transaction take effect, or drops them. The transaction is no longer open by then. */
  readonly finish: (transaction: OpenTransaction<Held>, isCommit: boolean) => void
}

/**
 * The rules that partitions and group shards share, as a part of their state machines. For each producer it keeps the open
 * transaction and the last ended one, which makes late writes and late markers harmless.
 */
export class Participation<Held> {
  readonly #open: Table<number, OpenTransaction<Held>>
  readonly #ended: Table<number, Ended>
  readonly #finish: ParticipationOptions<Held>['finish']
  #order = 0

  constructor(stored: StoredState, { tags, held, finish }: ParticipationOptions<Held>) {
    const open = struct<OpenTransaction<Held>>({ producerId: u64, serial: u64, held })
    this.#open = tableByNumber(stored, tags.open, open, producerOf)
    this.#ended = tableByNumber<Ended>(stored, tags.ended, ENDED, producerOf, ({ order }) => order)
    stored.onRestore(() => (this.#order = [...this.#ended.values()].at(-1)?.order ?? 0))
    this.#finish = finish
  }

  /** How many transactions a marker has ended here. */
  get markedCount(): number {
    return this.#order
  }

  /** The open transactions. Their order differs between replicas. */
  open(): Iterable<OpenTransaction<Held>> {
    return this.#open.values()
  }

  openOf(producerId: number): OpenTransaction<Held> | undefined {
    return this.#open.get(producerId)
  }

  /** Undefined if the write may be applied. */
  refusal({ producerId, serial }: TransactionRef): WriteRefusal | undefined {
    const open = this.#open.get(producerId)
    if (serial < (open?.serial ?? 0) || serial <= this.#endedSerial(producerId)) return 'transaction-ended'
    return open === undefined && this.#open.size >= OPEN_TRANSACTIONS_MAX
      ? 'too-many-transactions'
      : undefined
  }

  /** Applies a write that has no `refusal`. `add` gets undefined for the first write of the transaction. */
  write({ producerId, serial }: TransactionRef, add: (held: Held | undefined) => Held): void {
    this.#abortBefore(producerId, serial)
    this.#open.set(producerId, { producerId, serial, held: add(this.#open.get(producerId)?.held) })
  }

  /** Ends only the transaction that the marker names. Returns false if an earlier marker has done so. */
  mark({ producerId, serial, isCommit }: Omit<Marker, 'takesOffset'>): boolean {
    if (serial <= this.#endedSerial(producerId)) return false
    this.#abortBefore(producerId, serial)
    this.#ended.delete(producerId)
    this.#ended.set(producerId, { producerId, serial, order: ++this.#order })
    if (this.#ended.size > ENDED_TRANSACTIONS.max) this.#ended.delete(this.#ended.oldestKey()!)
    const open = this.#open.get(producerId)
    if (open?.serial === serial) this.#close(open, isCommit)
    return true
  }

  #endedSerial(producerId: number): number {
    return this.#ended.get(producerId)?.serial ?? 0
  }

  /**
   * Aborts the producer's open transaction if it is older than `serial`. A producer begins a transaction only after all markers of its
   * previous one are applied, so the older one can only have been opened by a delayed write.
   */
  #abortBefore(producerId: number, serial: number): void {
    const open = this.#open.get(producerId)
    if (open !== undefined && open.serial < serial) this.#close(open, false)
  }

  #close(open: OpenTransaction<Held>, isCommit: boolean): void {
    this.#open.delete(open.producerId)
    this.#finish(open, isCommit)
  }
}

export function participationError(refusal: WriteRefusal): SynodError {
  const detail =
    refusal === 'transaction-ended'
      ? 'The transaction ended before this write arrived.'
      : `The partition or group shard already takes part in ${OPEN_TRANSACTIONS_MAX} open transactions, or must first remove the records of aborted ones.`
  return new SynodError(refusal, detail)
}

const ENDED = struct<Ended>({ producerId: u64, serial: u64, order: u64 })

function producerOf({ producerId }: TransactionRef): number {
  return producerId
}
