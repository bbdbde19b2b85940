import { Random } from '../../support/random.ts'

/** The ends of the ranges that fields of commands have, and the values next to them. */
const EXTREMES = [
  0,
  1,
  2,
  31,
  32,
  1_000,
  2 ** 16 - 1,
  2 ** 31 - 1,
  2 ** 32 - 1,
  2 ** 32,
  2 ** 40,
  2 ** 45,
  2 ** 47,
].concat(Number.MAX_SAFE_INTEGER - 1, Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)

/** Brokers build these, and no caller can change their length. */
const TUPLES = new Set(['account'])

/** Random values for one run. Some runs are tame, so that they reach deep states, and others are full of extreme values. */
export class Draw extends Random {
  readonly #wildness = this.pick([0, 0.03, 0.1, 0.3])

  /** Whether to do something that no orderly caller does. */
  isWild(): boolean {
    return this.chance(this.#wildness)
  }

  extreme(max = Number.MAX_SAFE_INTEGER): number {
    return Math.min(max, this.pick(EXTREMES))
  }

  /** The usual value, or now and then an extreme one. */
  near(usual: number, max?: number): number {
    return this.isWild() ? this.extreme(max) : usual
  }

  maybe<Value>(value: Value, probability = 0.5): Value | undefined {
    return this.chance(probability) ? value : undefined
  }

  /** One of the values, if there is any. */
  among<Value>(values: Iterable<Value> = []): Value | undefined {
    const all = [...values]
    return all[this.integer(all.length)]
  }

  some<Value>(values: Iterable<Value>, probability = 0.5): Value[] {
    return [...values].filter(() => this.chance(probability))
  }

  list<Value>(countMax: number, make: (index: number) => Value): Value[] {
    return Array.from({ length: this.integer(countMax + 1) }, (_, index) => make(index))
  }

  /** A copy of a JSON command. Now and then, one of its numbers is extreme, or one of its lists is empty or repeats itself. */
  distorted<Command>(command: Command): Command {
    const copy = JSON.parse(JSON.stringify(command)) as Command
    const place = this.isWild()
      ? this.among(
          placesIn(copy).filter(
            ({ name, value }) => typeof value === 'number' || (Array.isArray(value) && !TUPLES.has(name)),
          ),
        )
      : undefined
    place?.set(
      Array.isArray(place.value)
        ? this.pick([[], [...place.value, ...place.value], place.value.toReversed()])
        : this.extreme(),
    )
    return copy
  }
}

interface Place {
  readonly name: string
  readonly value: unknown
  set(value: unknown): void
}

/** All fields and items in a JSON value, at any depth. */
export function placesIn(owner: unknown): Place[] {
  if (typeof owner !== 'object' || owner === null) return []
  return Object.entries(owner).flatMap(([name, value]: [string, unknown]) => [
    { name, value, set: (next: unknown) => Reflect.set(owner, name, next) },
    ...placesIn(value),
  ])
}
