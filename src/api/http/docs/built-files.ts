/** Reads the archive of console and documentation files that console/bundle.mjs builds. It is loaded on first use. */
import { existsSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** Where to look for the archive: next to the bundled broker, or in the bundle's folder if the broker runs from compiled modules. */
const LOCATIONS = ['console.json', '../../../../synod/console.json'].map(
  (path) => new URL(path, import.meta.url),
)

/** All files are read at once, so that an upgrade on disk cannot mix two versions. */
let archive: ReadonlyMap<string, Buffer> | undefined
/** Anyone may request a file, so each is decompressed once and shared by all responses. */
const contents = new WeakMap<Buffer, Buffer>()

/** The gzipped scripts, styles and pages by name. `pageFile` gives the name of a page of the manual. */
export function builtFiles(): ReadonlyMap<string, Buffer> {
  if (archive !== undefined) return archive
  const location = LOCATIONS.find((url) => existsSync(url))
  const stored = JSON.parse(location ? readFileSync(location, 'utf8') : '[]') as [string, string][]
  return (archive = new Map(stored.map(([name, base64]) => [name, Buffer.from(base64, 'base64')])))
}

export function unzipped(gzipped: Buffer): Buffer {
  if (!contents.has(gzipped)) contents.set(gzipped, gunzipSync(gzipped))
  return contents.get(gzipped)!
}
