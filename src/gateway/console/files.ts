import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** The bundle has the folder next to it. A broker that runs from compiled modules uses the bundle's. */
const FOLDERS = ['console/', '../../../synod/console/'].map((path) => new URL(path, import.meta.url))
const SUFFIX = '.gz'

let files: ReadonlyMap<string, Buffer> | undefined
const contents = new WeakMap<Buffer, Buffer>()

/**
 * The gzipped content of a file that console/bundle.mjs has built. The first call reads them all, so that an upgrade
 * on disk cannot mix two versions.
 */
export function builtFile(name: string): Buffer | undefined {
  return (files ??= readFiles()).get(name)
}

/** Anyone may ask for these files, so all responses share one copy. */
export function unzipped(gzipped: Buffer): Buffer {
  if (!contents.has(gzipped)) contents.set(gzipped, gunzipSync(gzipped))
  return contents.get(gzipped)!
}

function readFiles(): Map<string, Buffer> {
  const folder = FOLDERS.find((url) => existsSync(new URL(`index.html${SUFFIX}`, url)))
  if (folder === undefined) return new Map()
  return new Map(
    readdirSync(folder).map((name) => [name.slice(0, -SUFFIX.length), readFileSync(new URL(name, folder))]),
  )
}
