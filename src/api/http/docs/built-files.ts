/** Reads the archive of console and documentation files that console/bundle.mjs builds. It is loaded on first use. */
import { existsSync, readFileSync } from 'node:fs'
import { brotliDecompressSync, gunzipSync, gzipSync } from 'node:zlib'

import { SEARCH_FILE } from './served.ts'

/** The archive as stored on disk, with all binary data in base64. */
interface StoredArchive {
  /** The static files by name. Each is gzipped separately, because that is how it is sent to browsers. */
  readonly files: Readonly<Record<string, string>>
  /** The pages of the manual and its search index, in compressed blocks of many pages each. Similar pages compress better together. */
  readonly blocks: readonly {
    readonly brotli: string
    readonly pages: readonly (readonly [name: string, start: number, end: number])[]
  }[]
}

interface Page {
  readonly block: Buffer
  readonly start: number
  readonly end: number
}

interface Archive {
  readonly files: ReadonlyMap<string, Buffer>
  readonly pages: ReadonlyMap<string, Page>
}

/** Where to look for the archive: next to the bundled broker, or in the bundle's folder if the broker runs from compiled modules. */
const LOCATIONS = ['console.json', '../../../../synod/console.json'].map(
  (path) => new URL(path, import.meta.url),
)

/** The console and manual files, once loaded. All are read at once, so that an upgrade on disk cannot mix two versions. */
let archive: Archive | undefined
/** Caches decompressed files and pages. Anyone may request them, so each is decompressed once and shared by all responses. */
const contents = new WeakMap<Buffer | Page, Buffer>()

/** The gzipped content of a script, a style or the console's page. */
export function builtFile(name: string): Buffer | undefined {
  return (archive ??= readArchive()).files.get(name)
}

export function unzipped(gzipped: Buffer): Buffer {
  if (!contents.has(gzipped)) contents.set(gzipped, gunzipSync(gzipped))
  return contents.get(gzipped)!
}

/** The text of a page of the manual, by the name that `pageFile` gives it. */
export function builtPage(name: string): string | undefined {
  const page = (archive ??= readArchive()).pages.get(name)
  if (page === undefined) return undefined
  // A view would keep the whole block in memory, so the page is copied.
  if (!contents.has(page)) contents.set(page, Buffer.from(bytesOf(page)))
  return contents.get(page)!.toString()
}

let searchIndex: Buffer | undefined

/** The gzipped search index of the documentation. */
export function builtSearchIndex(): Buffer | undefined {
  const page = (archive ??= readArchive()).pages.get(SEARCH_FILE)
  return page === undefined ? undefined : (searchIndex ??= gzipSync(bytesOf(page)))
}

function bytesOf({ block, start, end }: Page): Buffer {
  return brotliDecompressSync(block).subarray(start, end)
}

export function hasBuiltPage(name: string): boolean {
  return (archive ??= readArchive()).pages.has(name)
}

export function builtPageNames(): string[] {
  return [...(archive ??= readArchive()).pages.keys()]
}

function readArchive(): Archive {
  const location = LOCATIONS.find((url) => existsSync(url))
  const { files, blocks }: StoredArchive =
    location === undefined
      ? { files: {}, blocks: [] }
      : (JSON.parse(readFileSync(location, 'utf8')) as StoredArchive)
  return {
    files: new Map(Object.entries(files).map(([name, text]) => [name, Buffer.from(text, 'base64')])),
    pages: new Map(
      blocks.flatMap(({ brotli, pages }) => {
        const block = Buffer.from(brotli, 'base64')
        return pages.map(([name, start, end]) => [name, { block, start, end }] as const)
      }),
    ),
  }
}
