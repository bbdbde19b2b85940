import { invariant } from '../../src/base/invariant.ts'

/**
 * A seeded random stream (mulberry32). Give each independent user its own stream with `fork`, so that an additional
 * draw in one does not change the others.
 */
export class Random {
  private state: number

  constructor(seed: number) {
    this.state = seed >>> 0
  }

  /** Uniform in [0, 1). */
  next(): number {
    this.state = (this.state + 0x6d2b79f5) >>> 0
    let mixed = this.state
    mixed = Math.imul(mixed ^ (mixed >>> 15), mixed | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4294967296
  }

  /** A whole number in [0, below). */
  integer(below: number): number {
    return Math.floor(this.next() * below)
  }

  /** Uniform in [low, high). */
  between(low: number, high: number): number {
    return low + this.next() * (high - low)
  }

  chance(probability: number): boolean {
    return this.next() < probability
  }

  pick<T>(choices: readonly T[]): T {
    invariant(choices.length > 0, 'There is something to pick from.')
    return choices[this.integer(choices.length)] as T
  }

  /** Exponentially distributed, like the intervals between independent events. */
  exponential(mean: number): number {
    return -Math.log(1 - this.next()) * mean
  }

  /** Derives a stream from the current state and the name. Renaming a stream changes the run of every recorded seed. */
  fork(name: string): Random {
    let hash = this.state ^ 0x811c9dc5
    for (let index = 0; index < name.length; index++)
      hash = Math.imul(hash ^ name.charCodeAt(index), 0x01000193)
    return new Random(Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d))
  }
}

/** A repeatable replacement for `Math.random`. */
export function seeded(seed: number): () => number {
  const random = new Random(seed)
  return () => random.next()
}
