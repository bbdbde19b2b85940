import type { RecordId } from '../../../services/groups/port/status.ts'
import type { WebSocketConnection } from '../../http/ws/socket/connection.ts'
import { creditBytesOf, granted, type Credit, type CreditGrant } from '../read/credit.ts'
import { frameSizedSlices } from '../../http/ws/socket/frame-size.ts'
import type { GroupOutput, GroupRecord, RecordLease } from '../../http/ws/groups/consumer.ts'
import type { Pings } from '../../http/ws/socket/group-socket.ts'

/** With automatic acks: records that were sent and whose ack is not yet durable. */
const UNACKED_RECORDS_MAX = 1_000

export interface OutboxOptions {
  readonly connection: WebSocketConnection
  readonly pings: Pings
  readonly output: GroupOutput
  readonly credit: Credit
  readonly isAutoAck: boolean
  /** While this is true, no records are sent. Call `wake` when it changes. */
  readonly isBlocked: () => boolean
  /** Acknowledges records that the client has received. Never rejects. */
  readonly autoAck: (records: readonly RecordId[], lease: RecordLease) => Promise<void>
}

/** Sends the records of a group subscription, limited by its credit, its socket and its outstanding acks. */
export class Outbox {
  readonly #options: OutboxOptions
  readonly #stopping = new AbortController()
  #credit: Credit
  #unackedCount = 0
  #wake: (() => void) | undefined

  constructor(options: OutboxOptions) {
    this.#options = options
    this.#credit = options.credit
  }

  get credit(): Credit {
    return this.#credit
  }

  /** Aborts when no more records may be sent. */
  get signal(): AbortSignal {
    return this.#stopping.signal
  }

  get isOpen(): boolean {
    return !this.signal.aborted && this.#options.connection.isOpen
  }

  grant(grant: CreditGrant): void {
    this.#credit = granted(this.#credit, grant)
    this.wake()
  }

  /**
   * Waits until records may be sent and `isReady` holds. Returns how much may be sent, or undefined after `stop`.
   * Calls must not overlap. Call `wake` when `isReady` changes.
   */
  async allowance(isReady: () => boolean = () => true): Promise<Credit | undefined> {
    const { connection, isBlocked } = this.#options
    while (this.isOpen) {
      const records = Math.min(this.#credit.records, UNACKED_RECORDS_MAX - this.#unackedCount)
      const { bytes } = this.#credit
      const room = connection.recordRoom()
      if (room !== undefined) await room
      else if (records > 0 && bytes > 0 && !isBlocked() && isReady()) return { records, bytes }
      else await new Promise<void>((resolve) => (this.#wake = resolve))
    }
    return undefined
  }

  /** The records belong to one partition and fit the latest allowance. */
  send(records: readonly GroupRecord[], lease: RecordLease): void {
    const { connection, output, isAutoAck } = this.#options
    const bytes = records.reduce((sum, { record }) => sum + creditBytesOf(record), 0)
    this.#credit = { records: this.#credit.records - records.length, bytes: this.#credit.bytes - bytes }
    // A client may acknowledge each record, and return its credit.
    connection.pace.expect(2 * records.length)
    for (const slice of frameSizedSlices(records, isAutoAck ? output.recordsPerPing : Infinity)) {
      connection.writeRecords(output.encode(slice, lease))
      if (isAutoAck) this.#ackOnReceipt(slice.map(idOf), lease)
    }
  }

  wake(): void {
    this.#wake?.()
    this.#wake = undefined
  }

  stop(): void {
    this.#stopping.abort()
    this.wake()
  }

  #ackOnReceipt(records: readonly RecordId[], lease: RecordLease): void {
    const { pings, autoAck } = this.#options
    this.#unackedCount += records.length
    pings.requestReceipt(this, () => {
      void autoAck(records, lease).then(() => {
        this.#unackedCount -= records.length
        this.wake()
      })
    })
  }
}

export function idOf({ partition, record }: GroupRecord): RecordId {
  return { partition, offset: record.offset }
}
