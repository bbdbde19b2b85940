import MiniSearch from 'minisearch'
import { stemmer } from 'stemmer'
import { addToSum, groupBy } from '../../src/base/collections.ts'
import { STOP_WORDS, synonymsIn } from './search-words.ts'

const EXCERPT_BEFORE = 30
const EXCERPT_LENGTH = 110
/** People who ask in their own words want an explanation more often than an operation or an error code. */
const KIND_WEIGHTS = { Manual: 1, API: 0.75, Error: 0.55 }
/** What a match counts, beside 1 for a word with the same stem in the text of a section. `page` is for the other sections of its page. */
const WEIGHTS = { title: 4, context: 2, exact: 0.1, synonym: 0.7, prefix: 0.5, page: 0.8 }
const BM25 = { k: 2.5, b: 0.5, d: 0 }
/** Each further section of a page counts this much of the one before, so that one page cannot fill the list. */
const REPEAT_WEIGHT = 0.55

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
  readonly #sections = newIndex()
  readonly #pages = newIndex()

  constructor(entries: readonly SearchEntry[]) {
    this.#entries = entries
    // Titles are repeated, instead of being a field of their own, in which a common word would count as a rare one.
    const textOf = ({ title, context, text }: SearchEntry): string =>
      `${title} `.repeat(WEIGHTS.title) + `${context} `.repeat(WEIGHTS.context) + text
    this.#sections.addAll(entries.map((entry, id) => ({ id, text: textOf(entry) })))
    for (const [id, sections] of groupBy(entries, pageOf))
      this.#pages.add({ id, text: sections.map(textOf).join(' ') })
  }

  /** The best `limit` entries, best first. */
  search(query: string, limit: number): Ranked[] {
    const [words, synonyms] = [[...new Set(wordsOf(query))], wordsOf(synonymsIn(query))]
    const ofPages = scoresIn(this.#pages, words, synonyms)
    const scores = new Map<SearchEntry, number>()
    for (const [id, score] of scoresIn(this.#sections, words, synonyms)) {
      const entry = this.#entries[id as number]!
      scores.set(entry, (score + WEIGHTS.page * (ofPages.get(pageOf(entry)) ?? 0)) * KIND_WEIGHTS[entry.kind])
    }
    const named = namedBy(this.#entries, query.trim().toLowerCase())
    return [...new Set([...named, ...bestFirst(scores)])]
      .slice(0, limit)
      .map((entry) => ({ entry, excerpt: excerptOf(entry.text, [...words, ...synonyms]) }))
  }
}

/** The entries whose title is the query, or begins with a query of several words. */
function namedBy(entries: readonly SearchEntry[], query: string): SearchEntry[] {
  const fits = (name = ''): boolean =>
    name.toLowerCase() === query || (query.includes(' ') && name.toLowerCase().startsWith(`${query} `))
  // An error code or a whole page comes before a section of the same name.
  return entries
    .filter(({ title, alias }) => fits(title) || fits(alias))
    .sort((a, b) => Number(a.href.includes('#')) - Number(b.href.includes('#')))
}

function pageOf({ href }: SearchEntry): string {
  return href.split('#')[0]!
}

function newIndex(): MiniSearch {
  const terms = new Map<string, string[]>()
  return new MiniSearch({
    fields: ['text'],
    tokenize: wordsOf,
    processTerm: (word) => terms.get(word) ?? terms.set(word, [exact(word), stemmer(word)]).get(word),
    searchOptions: { tokenize: (term) => [term], processTerm: (term) => term },
  })
}

/** The scores by id. */
function scoresIn(
  index: MiniSearch,
  words: readonly string[],
  synonyms: readonly string[],
): Map<unknown, number> {
  const scores = new Map<unknown, number>()
  // Each term is searched alone. Given several, MiniSearch multiplies by the number that match, which favours long sections.
  const add = (term: string, weight: number, prefix = false): boolean => {
    const found = index.search(term, { prefix, bm25: BM25 })
    for (const { id, score } of found) addToSum(scores, id, score * weight)
    return found.length > 0
  }
  for (const word of words) {
    add(stemmer(word), 1)
    // The user may still be typing the last word.
    if (!add(exact(word), WEIGHTS.exact) && word === words.at(-1)) add(exact(word), WEIGHTS.prefix, true)
  }
  for (const word of new Set(synonyms)) if (!words.includes(word)) add(stemmer(word), WEIGHTS.synonym)
  return scores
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
      const page = pageOf(entry)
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
