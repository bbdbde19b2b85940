import { canMeet, FEATURES, type Feature } from './plan.ts'

/** For each topic of one run, the features that were seen to have an effect on it. */
export type Effects = Map<string, Set<Feature>>

const PAIRS = FEATURES.flatMap((one, index) =>
  FEATURES.slice(0, index)
    .map((other) => [one, other] as const)
    .filter(canMeet),
)

/** Counts the runs in which two features had an effect on the same topic. */
export class Meetings {
  readonly #runs: Set<Feature>[][] = []

  add(effects: Effects): void {
    this.#runs.push([...effects.values()])
  }

  count(...features: readonly Feature[]): number {
    return this.#runs.filter((topics) => topics.some((seen) => features.every((each) => seen.has(each))))
      .length
  }

  get missing(): string[] {
    return PAIRS.filter((pair) => this.count(...pair) === 0).map((pair) => pair.join(' + '))
  }

  /** A triangle of counts. Its diagonal counts the runs in which the feature had an effect at all. */
  toString(): string {
    const line = (head: string, cells: readonly unknown[]) =>
      head.padEnd(22) + cells.map((cell) => String(cell).padStart(4)).join('')
    const rows = FEATURES.map((one, index) =>
      line(
        `${String(index + 1).padStart(2)} ${one}`,
        FEATURES.slice(0, index + 1).map((other) => this.count(one, other) || '.'),
      ),
    )
    const met = PAIRS.length - this.missing.length
    return [
      ...rows,
      line(
        '',
        FEATURES.map((_, index) => index + 1),
      ),
      `${met} of ${PAIRS.length} possible pairs of features have met in ${this.#runs.length} runs.`,
    ].join('\n')
  }
}
