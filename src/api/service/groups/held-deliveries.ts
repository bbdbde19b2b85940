import type { RecordId } from '../../../services/groups/port/status.ts'
import { recordIdText } from './deliveries.ts'

export interface HeldDelivery {
  readonly delivery: string
  /** The unacknowledged records, as `0@17`. */
  readonly records: Set<string>
  expiresAtMs: number
}

/** The queue records that one subscription has sent, and that its client has not yet acknowledged. */
export class HeldDeliveries {
  readonly #deliveries = new Map<string, HeldDelivery>()
  readonly #byRecord = new Map<string, HeldDelivery>()

  get recordCount(): number {
    return this.#byRecord.size
  }

  all(): HeldDelivery[] {
    return [...this.#deliveries.values()]
  }

  get(delivery: string): HeldDelivery | undefined {
    return this.#deliveries.get(delivery)
  }

  /** The newest delivery of the record. */
  deliveryOf(record: RecordId): string | undefined {
    return this.#byRecord.get(recordIdText(record))?.delivery
  }

  add(delivery: string, records: readonly RecordId[], expiresAtMs: number): void {
    const held = { delivery, records: new Set(records.map(recordIdText)), expiresAtMs }
    for (const record of held.records) {
      this.#remove(record)
      this.#byRecord.set(record, held)
    }
    this.#deliveries.set(delivery, held)
  }

  /** Returns whether the delivery held all of these records. */
  remove(delivery: string, records: readonly RecordId[]): boolean {
    const held = this.#deliveries.get(delivery)
    if (held === undefined) return false
    const known = records.map(recordIdText).filter((record) => held.records.has(record))
    for (const record of known) this.#remove(record)
    return known.length === records.length
  }

  removeExpired(beforeMs: number): void {
    for (const { records, expiresAtMs } of this.#deliveries.values())
      if (expiresAtMs < beforeMs) for (const record of records) this.#remove(record)
  }

  #remove(record: string): void {
    const held = this.#byRecord.get(record)
    this.#byRecord.delete(record)
    held?.records.delete(record)
    if (held?.records.size === 0) this.#deliveries.delete(held.delivery)
  }
}
