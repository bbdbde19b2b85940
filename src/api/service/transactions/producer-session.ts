import type { GroupId } from '../../../base/ids.ts'
import type { TransactionRef } from '../../../services/log/port/transaction.ts'
import type {
  OffsetsTarget,
  ProducerEpoch,
  TransactionalProducer,
  Transactions,
} from '../../../services/transactions/port/transactions.ts'

/**
 * The version of Kafka's transaction protocol. Under protocol 1 a producer adds participants itself, and one epoch has many transactions.
 * Under protocol 2 (KIP-890) a write adds its participant, and each transaction has an epoch of its own.
 */
export type TransactionProtocol = 1 | 2

/** The most transactional ids whose latest transaction one connection remembers. A connection usually serves one producer. */
const SERIALS_MAX = 16

interface Enlisted {
  readonly producer: TransactionalProducer
  readonly transaction: TransactionRef
  readonly participants: Set<GroupId>
}

/** What one connection knows about the transactions of its producers. Its calls must not overlap. */
export class ProducerSession {
  /**
   * The serial number of the latest transaction seen on this connection, by transactional id. Before KIP-890, EndTxn does not say which
   * transaction it ends, so a delayed one could end the producer's next transaction. A client reconnects after a timeout, so the delayed
   * request arrives on the old connection, where the outdated serial number exposes it.
   */
  readonly #serials = new Map<string, number>()
  #enlisted: Enlisted | undefined

  /** Adds participants to the transaction at the producer's request, as Kafka's protocol before KIP-890 requires. */
  async add(
    port: Transactions,
    producer: TransactionalProducer,
    participants: readonly GroupId[],
  ): Promise<void> {
    this.#note(producer.id, (await port.enlist(producer, participants)).serial)
  }

  /** Returns the transaction reference that a write to these participants must carry. */
  async forWrite(
    port: Transactions,
    producer: TransactionalProducer,
    participants: readonly GroupId[],
    protocol: TransactionProtocol,
    groups: readonly OffsetsTarget[] = [],
  ): Promise<TransactionRef> {
    // Before KIP-890, always ask the coordinator. With a cached answer, a write could be acknowledged in a transaction that has ended.
    if (protocol === 1) return port.verify(producer, participants, groups)
    const known =
      this.#enlisted && isSameProducer(this.#enlisted.producer, producer) ? this.#enlisted : undefined
    if (
      known !== undefined &&
      groups.length === 0 &&
      participants.every((each) => known.participants.has(each))
    )
      return known.transaction
    const transaction = await port.enlist(producer, participants, groups)
    const enlisted =
      known?.transaction.serial === transaction.serial ? known.participants : new Set<GroupId>()
    for (const participant of participants) enlisted.add(participant)
    this.#enlisted = { producer, transaction, participants: enlisted }
    return transaction
  }

  /** Clears the cached transaction after a write got 'transaction-ended', so that a retry asks the coordinator and learns why. */
  forgetEnlisted(): void {
    this.#enlisted = undefined
  }

  /**
   * Commits or aborts the transaction. If this throws an error with `facts.isStale`, the connection must be closed. `ruleOutLate` is called
   * if the request may be meant for an earlier transaction, and throws unless its client still waits. A retry on this connection skips it.
   */
  async end(
    port: Transactions,
    producer: TransactionalProducer,
    isCommit: boolean,
    protocol: TransactionProtocol,
    ruleOutLate: () => Promise<void>,
  ): Promise<ProducerEpoch> {
    if (protocol === 2) return port.end(producer, { isCommit, serial: undefined })
    const { id, epoch, holder } = producer
    // End the transaction last seen on this connection. If there was none, ask the coordinator for the producer's current one.
    const current = this.#serials.has(id) ? undefined : await port.describe(id, holder)
    const serial = this.#serials.get(id) ?? current?.serial ?? 0
    this.#note(id, serial)
    const isOpen =
      current?.state === 'open' && current.producerId === producer.producerId && current.epoch === epoch
    if (isOpen && current.hasEndedInEpoch) await ruleOutLate()
    return port.end(producer, { isCommit, serial })
  }

  #note(id: string, serial: number): void {
    this.#serials.delete(id)
    if (this.#serials.size === SERIALS_MAX) this.#serials.delete(this.#serials.keys().next().value!)
    this.#serials.set(id, serial)
  }
}

function isSameProducer(one: TransactionalProducer, other: TransactionalProducer): boolean {
  return one.id === other.id && one.producerId === other.producerId && one.epoch === other.epoch
}
