import { repeated, struct, u64 } from '../../../base/codec/layout.ts'
import { Cell, type StoredState } from '../../../replication/replica/row-machine.ts'

/** Append time steps back only if the clock is behind by more than this. All replicas must use the same value. */
const STEP_MS_MIN = 60_000
const STEPS_MAX = 32
/** Stored on disk: do not change it. */
const TAG = 4

interface Step {
  /** The first offset that was appended after the clock stepped back. */
  readonly offset: number
  readonly fromMs: number
  readonly toMs: number
}

const STEPS = repeated(struct<Step>({ offset: u64, fromMs: u64, toMs: u64 }))

/** The append time that follows `lastMs` when the clock shows `clockMs`. */
export function nextAppendTime(lastMs: number, clockMs: number): number {
  return lastMs - clockMs > STEP_MS_MIN ? clockMs : Math.max(lastMs, clockMs)
}

/** Whether the record at an offset, with its stored append time, counts as appended at or after a certain time. */
export type TimeTest = (offset: number, appendedAtMs: number) => boolean

/** The offsets at which append time stepped back because a clock was wrong. They depend only on the log. */
export class TimeSteps {
  readonly #steps: Cell<readonly Step[]>

  constructor(stored: StoredState) {
    this.#steps = new Cell(stored, TAG, STEPS, [])
  }

  add(step: Step): void {
    this.#steps.set([...this.#steps.value, step].slice(-STEPS_MAX))
  }

  laterThan(timeMs: number, nowMs: number): TimeTest {
    return (offset, appendedAtMs) => this.correctedMs(offset, appendedAtMs, nowMs) >= timeMs
  }

  /**
   * The record's append time, corrected for backward jumps of the clock so that it never falls as offsets rise. For a jump from time A back
   * to B: if A is still in the future, A was wrong, so records before the jump are dated B at the latest. Otherwise B may have been wrong,
   * so records after the jump are dated A at the earliest.
   */
  correctedMs(offset: number, appendedAtMs: number, nowMs: number): number {
    let timeMs = appendedAtMs
    for (const step of this.#steps.value) {
      const wasAhead = step.fromMs > nowMs
      if (wasAhead && offset < step.offset) timeMs = Math.min(timeMs, step.toMs)
      if (!wasAhead && offset >= step.offset) timeMs = Math.max(timeMs, step.fromMs)
    }
    return timeMs
  }
}
