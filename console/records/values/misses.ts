import { suggestName } from '../../../src/base/did-you-mean.ts'
import type { Term } from '../../../src/base/filter/parse.ts'
import { termsOf } from './terms.ts'
import { RECORD_STEPS_MAX } from '../../../src/base/filter/steps.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'
import { matchesFilter, someValue } from '../../../src/base/filter/match.ts'
import type { Searchable } from '../../../src/base/filter/searchable.ts'

const EXAMPLES_MAX = 4
const EXAMPLE_CHARACTERS_MAX = 40

/** A filter term that none of the sampled records matches. */
export interface Miss {
  readonly source: string
  readonly subject: Term['subject']
  readonly name: string
  readonly isNegated: boolean
  /** Sample values of the field that the term tests. Empty if no record has that field. */
  readonly examples: readonly string[]
  /** A term that the user may have meant. */
  readonly instead: string | undefined
}

/** Finds out why a filter matches nothing: which of its terms no record meets, and what records have instead. */
export class Misses {
  #open: { term: Term; examples: Set<string>; others: readonly Term[]; instead?: string | undefined }[]

  constructor(terms: readonly Term[]) {
    this.#open = terms.map((term) => ({ term, examples: new Set(), others: looserTerms(term) }))
  }

  add(record: Searchable): void {
    this.#open = this.#open.filter(({ term }) => !matchesFilter([term], record))
    for (const miss of this.#open) {
      // Stop analysing a huge record, because another pass could exceed the filter's limit on evaluation steps per record.
      if (record.steps.count > RECORD_STEPS_MAX / 10) return
      someValue(miss.term, record, (value) => {
        if (miss.examples.size < EXAMPLES_MAX)
          miss.examples.add(
            value.length > EXAMPLE_CHARACTERS_MAX ? `${value.slice(0, EXAMPLE_CHARACTERS_MAX)}…` : value,
          )
        return false
      })
      miss.instead ??= miss.others.find((other) => matchesFilter([other], record))?.source
    }
  }

  /** The filter terms that matched no record. `paths` lists the known fields, for suggesting the correction of a misspelled name. */
  list(paths: readonly string[]): Miss[] {
    return this.#open.map(({ term, examples, instead }) => {
      const { source, subject, isNegated, name, comparison, operand } = term
      const isUnknown = subject === 'field' && examples.size === 0
      const names = isUnknown ? paths.flatMap((path) => [path, ...path.split('.')]) : []
      const similar = suggestName(name, names)
      const corrected = similar && /^[\w.-]+$/.test(similar) ? `${similar}${comparison}${operand}` : undefined
      return { source, subject, name, isNegated, examples: [...examples], instead: corrected ?? instead }
    })
  }
}

/** Looser variants of a filter term, to suggest: its value under a simpler path, as a substring of the field, or anywhere. */
function looserTerms({ subject, name, comparison, operand, isNegated }: Term): readonly Term[] {
  if (subject === 'text' || isNegated) return []
  const last = subject === 'key' ? '"key"' : name.split('.').at(-1)
  const simple = (name || 'key').replaceAll(/^value\.|\[\d+\]|\.\d+(?=\.|$)/g, '')
  const moved = [simple, last].map((path) => `${path}${comparison}${operand}`)
  const isBare = /^[\w.@-]+$/.test(operand)
  const inner = JSON.stringify(unquoted(operand)).slice(1, -1)
  const quote = isBare ? '' : '"'
  const field = subject === 'key' ? 'key' : name
  const wider = comparison === ':' ? [`${field}:${quote}*${inner}*${quote}`, `${quote}${inner}${quote}`] : []
  return [...moved, ...wider].map(termsOf).flatMap((terms) => (terms.length === 1 ? terms : []))
}
