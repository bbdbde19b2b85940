const EXCERPT_BEFORE = 30
const EXCERPT_LENGTH = 110
/** Stop words, which the search ignores. People type them in questions, but they say nothing about the subject. */
const FILLERS = /^(?:a|an|and|are|can|do|does|how|i|in|is|my|of|the|to|what|when|why)$/

/** One place in the documentation that a search can find. /docs/search.json lists them all. */
export interface SearchEntry {
  readonly kind: 'Manual' | 'API' | 'Error'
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

/** The entries that contain every word, best first. A word counts most in a title, and least in the text. */
export function rankDocs(entries: readonly SearchEntry[], query: string): Ranked[] {
  const phrase = query.toLowerCase().trim()
  const words = phrase.split(/[^\p{L}\d]+/u).filter((word) => word !== '')
  const telling = words.filter((word) => !FILLERS.test(word))
  // Strip common word endings, so that "producing", "produces" and "produce" all find each other.
  const patterns = (telling.length > 0 ? telling : words).map(
    (word) => new RegExp(`(?<![a-z])${word.replace(/(?<=.{4})(?:ing|es|ed|e|s)$|(?<=.{3})s$/, '')}`, 'gi'),
  )
  if (patterns.length === 0) return []
  const scored = entries.flatMap((entry) => {
    const { title, alias, context, text } = entry
    if (alias?.toLowerCase() === words.join('')) return [{ entry, score: Infinity }]
    const scores = patterns.map((pattern) => {
      const count = (part: string) => part.match(pattern)?.length ?? 0
      return Math.min(1, count(title)) * 10 + Math.min(1, count(context)) * 4 + Math.log2(1 + count(text))
    })
    if (scores.includes(0)) return []
    const hasPhrase = (part: string) => Number(words.length > 1 && part.toLowerCase().includes(phrase))
    const bonus = Number(title.toLowerCase() === phrase) * 20 + hasPhrase(title) * 10 + hasPhrase(text) * 4
    return [{ entry, score: scores.reduce((sum, each) => sum + each, bonus) + weightOf(entry) }]
  })
  return scored
    .sort((a, b) => b.score - a.score)
    .map(({ entry }) => ({ entry, excerpt: excerptOf(entry.text, patterns[0]!) }))
}

/** Among equal matches, a whole page of the manual comes first, an error code last, and a short title before a long one. */
function weightOf({ kind, href, title }: SearchEntry): number {
  return (kind === 'Error' ? -4 : kind === 'Manual' && !href.includes('#') ? 6 : 0) - title.length / 20
}

function excerptOf(text: string, pattern: RegExp): string {
  const found = text.search(pattern)
  const start =
    found < EXCERPT_LENGTH - 2 * EXCERPT_BEFORE ? 0 : text.lastIndexOf(' ', found - EXCERPT_BEFORE) + 1
  const rest = text.slice(start)
  const excerpt = rest.length <= EXCERPT_LENGTH ? rest : rest.slice(0, EXCERPT_LENGTH).replace(/ \S*$/, ' …')
  return start === 0 ? excerpt : `… ${excerpt}`
}
