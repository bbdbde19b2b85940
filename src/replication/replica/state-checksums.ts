import { SUPPORTED_LEVELS } from '../../base/feature-level.ts'
import type { Slot } from '../../base/ids.ts'
import type { StateChecksum } from '../digest.ts'
import type { Row, StateMachine } from './state-machine.ts'

/** The pause after a checksum, per row. A row takes about 10 µs, so checksums use at most a thousandth of a group's time. */
const PAUSE_MS_PER_ROW = 10

/** Computes checksums of a state machine while a caller iterates over its rows. They do not depend on the order of the rows. */
export class StateChecksums {
  /** Undefined until the first checksum is complete. */
  latest: StateChecksum | undefined
  readonly #machine: Pick<StateMachine<unknown>, 'checksumOf'>
  readonly #nowMs: () => number
  #begunAt = 0
  #pausedUntilMs = 0

  constructor(machine: Pick<StateMachine<unknown>, 'checksumOf'>, nowMs: () => number) {
    this.#machine = machine
    this.#nowMs = nowMs
  }

  /** Whether to compute a checksum outside a checkpoint: this slot has none yet, and the pause after the last one is over. */
  isDue(slot: Slot): boolean {
    return slot > this.#begunAt && this.#nowMs() >= this.#pausedUntilMs
  }

  /** Returns the same rows. When the caller has read them all, `latest` is their checksum. */
  watch(slot: Slot, rows: Iterable<Row>): Iterable<Row> {
    this.#begunAt = slot
    return this.#sum(slot, rows)
  }

  *#sum(slot: Slot, rows: Iterable<Row>): Generator<Row> {
    let [sum, count] = [0, 0]
    for (const row of rows) {
      sum = (sum + this.#machine.checksumOf(row)) >>> 0
      count++
      yield row
    }
    this.latest = { slot, level: SUPPORTED_LEVELS.max, sum }
    this.#pausedUntilMs = this.#nowMs() + count * PAUSE_MS_PER_ROW
  }
}
