/** Identifies the transaction that a write belongs to. It is plain JSON. */
export interface TransactionRef {
  /** Above 0 and below 2^53. It determines the coordinator's shard, so a participant needs nothing else to ask for the outcome. */
  readonly producerId: number
  /** Each transaction of a producer has a higher serial than those before it. The first is above 0. */
  readonly serial: number
}

export const TRANSACTION_NAME = /^[\da-z]{1,11}-\d{1,16}$/

/** A human-readable name, which a participant can derive without asking the transaction's coordinator. */
export function transactionName({ producerId, serial }: TransactionRef): string {
  return `${producerId.toString(36)}-${serial}`
}

/** `name` must match `TRANSACTION_NAME`. */
export function parseTransactionName(name: string): TransactionRef {
  const [producer, serial] = name.split('-')
  return { producerId: Number.parseInt(producer!, 36), serial: Number(serial) }
}

/** The end of a partition's log that readers do not get yet. It is plain JSON. */
export interface HeldBack {
  /** The name of the oldest open transaction. */
  readonly transaction: string
  /** The offset of that transaction's first record. This is the high watermark. */
  readonly offset: number
  /** When that record was appended, in epoch milliseconds. */
  readonly sinceMs: number
  /** The number of offsets from the high watermark to the end of the log. */
  readonly count: number
}

/** Describes the open transaction that blocks readers. The text is stable, so a status that contains it does not keep changing. */
export function heldBackText({ transaction, offset, sinceMs }: HeldBack): string {
  const since = new Date(sinceMs).toISOString().replace(/\.\d+/, '')
  return `Transaction ${transaction} has been open since ${since}, and holds back all records from offset ${offset} on.`
}

/** Tells a participant how a transaction has ended. It may arrive late, more than once, or without any write before it. */
export interface Marker extends TransactionRef {
  readonly isCommit: boolean
  /** Whether the marker uses up one offset in a partition, as Kafka's clients expect. A repeated marker never does. */
  readonly takesOffset: boolean
}

/**
 * A replica that takes part in transactions: a partition, or a shard of consumer groups. Transactions name it by its Paxos
 * group. The coordinator finds its leader, and calls these methods on the `HostedGroup` there.
 */
export interface Participant {
  /**
   * Resolves when this leader has applied the marker. Until then the transaction blocks readers, so a closed or
   * full topic must not refuse it.
   */
  applyMarker(marker: Marker, timeoutMs: number): Promise<void>
  /** The transactions that are open in this replica's applied state. */
  openTransactions(): Iterable<TransactionRef>
}
