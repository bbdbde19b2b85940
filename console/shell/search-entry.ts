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
