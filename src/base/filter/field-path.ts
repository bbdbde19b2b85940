import { folded } from './fold.ts'
import type { FilterSteps } from './steps.ts'

/** The most segments of a field path that are matched, since each takes one bit of a mask. A longer path keeps its last segments. */
const NAMES_MAX = 30
const NAME_STEPS = 8

/** How far the field names above a JSON value match a filter's path. This state has a fixed size, however deep the value is. */
export interface PathProgress {
  /** Set once the filter's path has matched: `exact` if it starts at the root of the JSON, `deeper` if it starts further down. */
  readonly found: 'exact' | 'deeper' | undefined
  readonly depth: number
  /** A bit mask of partial matches: bit n is set if the last n + 1 enclosing field names are the first n + 1 of the filter's path. */
  readonly ends: number
}

export const PATH_START: PathProgress = { found: undefined, depth: 0, ends: 0 }

/** The field path of a filter term, such as `customer.name`. A dot inside a record's field name also counts as nesting. */
export class FieldPath {
  readonly #length: number
  /** For each name, a bit for each of its positions in the path. */
  readonly #positions = new Map<string, number>()

  constructor(foldedPath: string) {
    const names = foldedPath.split('.').slice(-NAMES_MAX)
    this.#length = names.length
    for (const [index, name] of names.entries())
      this.#positions.set(name, (this.#positions.get(name) ?? 0) | (1 << index))
  }

  enter(parent: PathProgress, name: string, steps: FilterSteps): PathProgress {
    if (parent.found !== undefined) return parent
    const text = folded(name, false, steps)
    let { depth, ends } = parent
    for (let start = 0, end; start <= text.length; start = end + 1) {
      steps.take(NAME_STEPS)
      end = text.indexOf('.', start)
      if (end < 0) end = text.length
      depth++
      ends = ((ends << 1) | 1) & (this.#positions.get(text.slice(start, end)) ?? 0)
      if (ends >> (this.#length - 1) !== 0)
        return { found: depth === this.#length ? 'exact' : 'deeper', depth, ends }
    }
    return { found: undefined, depth, ends }
  }
}
