import { unquoted } from '../../../src/base/filter/fields.ts'
import { textOf } from '../values/bytes.ts'
import { fieldsOf } from '../values/json.ts'
import { Misses } from '../values/misses.ts'
import { termsOf } from '../values/terms.ts'
import type { KnownField, Reasons, Received, TailQuery } from './messages.ts'
import { readPage, type Get } from './pages.ts'
import { searchable } from './received.ts'

const FIELDS_MAX = 300
const PATH_CHARACTERS_MAX = 200
const EXAMPLE_CHARACTERS_MAX = 60
/** Field names are collected from the first records of the list, and from some of the others. */
const LISTED = { first: 200, every: 100, bytesMax: 65_536 }
const UNFILTERED_RECORDS = 500

/** Samples records to find the JSON fields that can be columns, and to explain why a filter matches nothing. */
export class Sample {
  /** Why the filter matches nothing. Undefined until `explain` has read its sample. */
  reasons: Reasons | undefined
  readonly #examples = new Map<string, string>()
  #listedCount = 0
  #isAsked = false

  get fields(): KnownField[] {
    return Array.from(this.#examples, ([path, example]) => ({ path, example }))
  }

  addListed(record: Received): void {
    if (this.#listedCount++ < LISTED.first || this.#listedCount % LISTED.every === 0) this.#noteFields(record)
  }

  /** Finds out why the filter matches nothing, by reading one page without it. Runs once; a failure only means no explanation. */
  explain(get: Get, query: TailQuery): void {
    if (this.#isAsked) return
    this.#isAsked = true
    const order = query.from === undefined ? 'newest' : 'oldest'
    readPage(
      get,
      { ...query, filter: '' },
      { from: query.from ?? 'latest', order, limit: UNFILTERED_RECORDS },
    )
      .then(({ records }) => {
        const misses = new Misses(termsOf(query.filter))
        for (const record of records) {
          misses.add(searchable(record))
          this.#noteFields(record)
        }
        const binary = records.filter(({ form }) => form === 'bytes').length
        this.reasons = { count: records.length, binary, misses: misses.list([...this.#examples.keys()]) }
      })
      .catch(() => undefined)
  }

  #noteFields({ form, value }: Received): void {
    if (form === 'bytes' || value.length > LISTED.bytesMax) return
    const examples = this.#examples
    for (const { path, text } of fieldsOf(textOf(value))) {
      if (examples.size >= FIELDS_MAX) return
      if (path === '' || path.length > PATH_CHARACTERS_MAX || examples.has(path)) continue
      // Copy the strings, because a substring would keep the whole value in memory.
      examples.set(structuredClone(path), structuredClone(unquoted(text).slice(0, EXAMPLE_CHARACTERS_MAX)))
    }
  }
}
