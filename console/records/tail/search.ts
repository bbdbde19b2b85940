import type { Term } from '../../../src/base/filter/parse.ts'
import { termsOf } from '../values/terms.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'
import { matchesFilter } from '../../../src/base/filter/match.ts'
import { textOf } from '../values/bytes.ts'
import { fieldsOf } from '../values/json.ts'
import { Misses, type Miss } from '../values/misses.ts'
import { timeIn, type KnownField, type Received, type TailQuery } from './messages.ts'
import { searchable } from './received.ts'

const FIELDS_MAX = 300
const PATH_CHARACTERS_MAX = 200
const EXAMPLE_CHARACTERS_MAX = 60
/** Field names are collected from the first records, the first matches, and a sample of the others. */
const SAMPLE = { first: 200, every: 100, bytesMax: 65_536 }

/** Decides which records a query finds. The list and the export share it, so they cannot disagree. */
export class Search {
  readonly terms: readonly Term[]
  /** `outside` counts the records whose producer's time is not in the range. */
  readonly counts = { received: 0, matched: 0, binary: 0, outside: 0 }
  /** The positions at which the reader starts and ends. */
  readonly reading: TailQuery
  readonly #rangeMs: readonly [from: number, to: number] | undefined
  readonly #misses: Misses
  readonly #examples = new Map<string, string>()

  constructor(query: TailQuery) {
    this.terms = termsOf(query.filter)
    this.#misses = new Misses(this.terms)
    const [fromMs, toMs] = [timeIn(query.from), timeIn(query.to)]
    // Brokers have no index of the producers' times, so such a range has to look at every record.
    const isScan = query.clock === 'producer' && fromMs !== undefined
    this.#rangeMs = isScan ? [fromMs, toMs ?? Infinity] : undefined
    this.reading = isScan ? { ...query, from: 'earliest', to: query.to && 'latest' } : query
  }

  /** Call this once for each record. */
  finds(record: Received): boolean {
    const { counts, terms } = this
    counts.received++
    if (this.#isOutside(record)) {
      counts.outside++
      return false
    }
    if (record.form === 'bytes') counts.binary++
    const parts = terms.length === 0 ? undefined : searchable(record)
    const isMatch = parts === undefined || matchesFilter(terms, parts)
    if (isMatch) counts.matched++
    else if (counts.matched === 0) this.#misses.add(parts)
    const isSample =
      (isMatch ? counts.matched : counts.received - counts.outside) <= SAMPLE.first ||
      counts.received % SAMPLE.every === 0
    if (isSample && record.form !== 'bytes' && record.value.length <= SAMPLE.bytesMax)
      for (const { path, text } of fieldsOf(textOf(record.value))) this.#note(path, text)
    return isMatch
  }

  get fields(): KnownField[] {
    return Array.from(this.#examples, ([path, example]) => ({ path, example }))
  }

  /** Why nothing has matched. Empty if each term has a record, but no record has them all. */
  get misses(): Miss[] {
    return this.counts.matched > 0 ? [] : this.#misses.list([...this.#examples.keys()])
  }

  #isOutside({ timestamp }: Received): boolean {
    if (this.#rangeMs === undefined) return false
    const timeMs = Date.parse(timestamp)
    return timeMs < this.#rangeMs[0] || timeMs >= this.#rangeMs[1]
  }

  #note(path: string, text: string): void {
    const examples = this.#examples
    if (examples.size >= FIELDS_MAX || path === '' || path.length > PATH_CHARACTERS_MAX || examples.has(path))
      return
    // A slice would keep the whole value in memory.
    examples.set(structuredClone(path), structuredClone(unquoted(text).slice(0, EXAMPLE_CHARACTERS_MAX)))
  }
}
