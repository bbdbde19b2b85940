import MiniSearch from 'minisearch'
import { stemmer } from 'stemmer'
import { STOP_WORDS, synonymsIn } from './search-words.ts'

const EXCERPT_BEFORE = 30
const EXCERPT_LENGTH = 110
const FIELD_WEIGHTS = { title: 2.5, context: 1.5, text: 1 }
/** People who ask in their own words want an explanation more often than an operation or an error code. */
const KIND_WEIGHTS = { Manual: 1, API: 0.75, Error: 0.55 }
/** What a match counts, beside 1 for a word with the same stem. */
const WEIGHTS = { exact: 0.25, synonym: 0.7, prefix: 0.5 }
/** Each further section of a page counts this much of the one before, so that one page cannot fill the list. */
const REPEAT_WEIGHT = 0.7

/** One place in the documentation that a search can find. /docs/search.json lists them all. */
export interface SearchEntry {
  readonly kind: keyof typeof KIND_WEIGHTS
  readonly title: string
  /** The operationId. Typing it counts like typing the title. */
  readonly alias?: string
  /** Where the entry belongs: its page, its method and path, or its status. */
  readonly context: string
  readonly href: string
  /** Plain text. */
  readonly text: string
}

export interface Ranked {
  readonly entry: SearchEntry
  /** The text around the first word that was found. */
  readonly excerpt: string
}

/** Ranks the documentation with BM25. An entry need not have every word, because a question has many that its answer lacks. */
export class DocsIndex {
  readonly #entries: readonly SearchEntry[]
  readonly #index = new MiniSearch({
    fields: Object.keys(FIELD_WEIGHTS),
    tokenize: wordsOf,
    processTerm: (word) => [exact(word), stemmer(word)],
    searchOptions: { boost: FIELD_WEIGHTS, tokenize: (term) => [term], processTerm: (term) => term },
  })

  constructor(entries: readonly SearchEntry[]) {
    this.#entries = entries
    this.#index.addAll(entries.map((entry, id) => ({ ...entry, id })))
  }

  /** The best `limit` entries, best first. */
  search(query: string, limit: number): Ranked[] {
    const [words, synonyms] = [[...new Set(wordsOf(query))], wordsOf(synonymsIn(query))]
    const scores = new Map<SearchEntry, number>()
    // Each term is searched alone. Given several, MiniSearch multiplies by the number that match, which favours long sections.
    const add = (term: string, weight: number, prefix = false): boolean => {
      const found = this.#index.search(term, { prefix })
      for (const { id, score } of found) {
        const entry = this.#entries[id as number]!
        scores.set(entry, (scores.get(entry) ?? 0) + score * weight * KIND_WEIGHTS[entry.kind])
      }
      return found.length > 0
    }
    for (const word of words) {
      add(stemmer(word), 1)
      // The user may still be typing the last word.
      if (!add(exact(word), WEIGHTS.exact) && word === words.at(-1)) add(exact(word), WEIGHTS.prefix, true)
    }
    for (const word of new Set(synonyms)) if (!words.includes(word)) add(stemmer(word), WEIGHTS.synonym)
    const name = query.trim().toLowerCase()
    const named = this.#entries.filter(({ title, alias }) =>
      [title, alias].some((each) => each?.toLowerCase() === name),
    )
    // An error code or a whole page comes before a section of the same name.
    named.sort((a, b) => Number(a.href.includes('#')) - Number(b.href.includes('#')))
    return [...new Set([...named, ...bestFirst(scores)])]
      .slice(0, limit)
      .map((entry) => ({ entry, excerpt: excerptOf(entry.text, [...words, ...synonyms]) }))
  }
}

/** The index holds each word twice: as its stem, and as it was written. */
function exact(word: string): string {
  return `=${word}`
}

/** A name such as `maxAttempts` counts as itself and as its parts. */
function wordsOf(text: string): string[] {
  return (text.match(/[\p{L}\d]+/gu) ?? [])
    .flatMap((word) => (/^[a-z]+[A-Z]/.test(word) ? [...word.split(/(?<=[a-z])(?=[A-Z])/), word] : word))
    .map((word) => word.toLowerCase())
    .filter((word) => !STOP_WORDS.has(word))
}

function bestFirst(scores: ReadonlyMap<SearchEntry, number>): SearchEntry[] {
  const weights = new Map<string, number>()
  return [...scores]
    .sort((a, b) => b[1] - a[1])
    .map(([entry, score]) => {
      const page = entry.href.split('#')[0]!
      const weight = weights.get(page) ?? 1
      weights.set(page, weight * REPEAT_WEIGHT)
      return { entry, score: score * weight }
    })
    .sort((a, b) => b.score - a.score)
    .map(({ entry }) => entry)
}

function excerptOf(text: string, words: readonly string[]): string {
  const found = text.search(new RegExp(`\\b(?:${words.join('|')})`, 'i'))
  const start =
    found < EXCERPT_LENGTH - 2 * EXCERPT_BEFORE ? 0 : text.lastIndexOf(' ', found - EXCERPT_BEFORE) + 1
  const rest = text.slice(start)
  const excerpt = rest.length <= EXCERPT_LENGTH ? rest : rest.slice(0, EXCERPT_LENGTH).replace(/ \S*$/, ' …')
  return start === 0 ? excerpt : `… ${excerpt}`
}
