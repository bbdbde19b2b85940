import { fromBytes, toBytes, u64 } from '../../../base/codec/layout.ts'
import type { Row } from '../../../replication/storage/log-store.ts'

/** An offset in a state machine that never falls. It has a row once it is above 0. */
export class RisingOffset {
  readonly #key: Buffer
  #value = 0
  #stored = 0

  /** The tag is stored on disk: do not change it. */
  constructor(tag: number) {
    this.#key = Buffer.of(tag)
  }

  get value(): number {
    return this.#value
  }

  raise(offset: number): void {
    this.#value = Math.max(this.#value, offset)
  }

  takeRows(): Row[] {
    if (this.#stored === this.#value) return []
    this.#stored = this.#value
    return this.allRows()
  }

  allRows(): Row[] {
    return this.#value === 0 ? [] : [{ key: this.#key, value: toBytes(u64, this.#value) }]
  }

  restore(rows: readonly Row[]): void {
    const value = rows.find(({ key }) => key[0] === this.#key[0])?.value
    this.#stored = this.#value = value === undefined ? 0 : fromBytes(u64, value)
  }
}
