import { existsSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

import type { SearchEntry } from '../../shell/search-entry.ts'

/** A Markdown file of the repository, as packaging/manual has rendered it. */
export interface ManualPage {
  /** The page is served at /docs/{name}. */
  readonly name: string
  readonly chapter: string
  /** The short name in the sidebar. */
  readonly label: string
  readonly title: string
  readonly headings: readonly Heading[]
  /** Everything below the title. */
  readonly html: string
  readonly markdown: string
}

export interface Heading {
  readonly level: number
  readonly id: string
  readonly text: string
}

export interface Manual {
  /** In reading order. */
  readonly pages: readonly ManualPage[]
  readonly sections: readonly SearchEntry[]
}

/** Beside the bundle, or where the modules that tsc has compiled find the bundle. */
const PLACES = ['manual.json.gz', '../../../../../synod/manual.json.gz']

let loaded: Manual | undefined

/** Reads the manual on first use. */
export function manual(): Manual {
  if (loaded !== undefined) return loaded
  const file = PLACES.map((place) => new URL(place, import.meta.url)).find((url) => existsSync(url))
  if (file === undefined) throw new Error('The manual is missing from this installation.')
  return (loaded = JSON.parse(gunzipSync(readFileSync(file)).toString()) as Manual)
}
