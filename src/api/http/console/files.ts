import { existsSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** The bundle has this file next to it. A broker that runs from compiled modules uses the bundle's. */
const PLACES = ['console.json', '../../../../synod/console.json'].map(
  (path) => new URL(path, import.meta.url),
)

let files: ReadonlyMap<string, Buffer> | undefined
const contents = new WeakMap<Buffer, Buffer>()

/**
 * The gzipped content of a file that console/bundle.mjs has built. The first call reads them all, so that an upgrade
 * on disk cannot mix two versions.
 */
export function builtFile(name: string): Buffer | undefined {
  return (files ??= readFiles()).get(name)
}

export function builtFileNames(): string[] {
  return [...(files ??= readFiles()).keys()]
}

/** Anyone may ask for these files, so all responses share one copy. */
export function unzipped(gzipped: Buffer): Buffer {
  if (!contents.has(gzipped)) contents.set(gzipped, gunzipSync(gzipped))
  return contents.get(gzipped)!
}

function readFiles(): Map<string, Buffer> {
  const place = PLACES.find((url) => existsSync(url))
  const encoded =
    place === undefined ? {} : (JSON.parse(readFileSync(place, 'utf8')) as Record<string, string>)
  return new Map(Object.entries(encoded).map(([name, text]) => [name, Buffer.from(text, 'base64')]))
}
