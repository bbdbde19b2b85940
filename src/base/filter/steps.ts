/** The work limit per record: a few tenths of a second. Ordinary JSON takes about 5 steps per byte for each term that names a field. */
export const RECORD_STEPS_MAX = 2 ** 25
/** Native string functions copy or search this many characters in the time of one step, the filter's unit of work. */
const NATIVE_CHARACTERS_PER_STEP = 8

export class TooManySteps extends Error {}

/**
 * Counts the work for one record. A step is about one turn of a loop over characters. Unlike a clock, the count is the
 * same at every broker, so they all give up on the same records.
 */
export class FilterSteps {
  count = 0
  readonly #max: number

  constructor(max = Infinity) {
    this.#max = max
  }

  take(steps: number): void {
    this.count += steps
    if (this.count > this.#max) throw new TooManySteps()
  }

  takeNative(characters: number): void {
    this.take(4 + Math.floor(characters / NATIVE_CHARACTERS_PER_STEP))
  }
}
