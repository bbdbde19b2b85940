/** Definitions shared by the build of the console and documentation, the broker that serves them, and the scripts. */
import type { ProviderLogin } from '../../../services/access/issuers.ts'

/** Cluster information that a broker embeds in the web pages it serves, which need it before any API request or login. */
export interface Served {
  readonly cluster: string
  readonly clusterName: string
  readonly broker: string
  readonly mode: 'on' | 'read-only' | 'off'
  /** All brokers, by ascending id. The page fails over to one of them if its own broker fails. Empty if the console is 'off'. */
  readonly brokers: readonly { readonly id: string; readonly url: string }[]
  /** The identity providers through which console users can log in. Empty if the console is turned off. */
  readonly providers: readonly Provider[]
}

export interface Provider extends ProviderLogin {
  readonly name: string
  readonly authorizationUrl: string
  readonly tokenUrl: string
}

/** The placeholder for the broker's address in documentation pages. It may also appear with `ws` instead of `http`. */
export const BASE_URL = 'http://{broker}'

/** The content types of a documentation page. The first is the default for clients that accept anything, such as curl. */
export const PAGE_TYPES = ['text/markdown', 'text/html', 'application/json'] as const

/** Alternative versions of a documentation page: for clusters that require API keys, and for those that do not auto-create topics. */
export type Variant = 'keys' | 'explicit-topics'

/** The name of a page in the built archive. */
export function pageFile(type: (typeof PAGE_TYPES)[number], path: string, variant?: Variant): string {
  return `${variant ?? 'any'} ${type} ${path}`
}

export const SEARCH_FILE = '/docs/search.json'

/** The page that a browser gets for a wrong address. No route leads to this name. */
export const MISSING_PAGE = 'missing'
