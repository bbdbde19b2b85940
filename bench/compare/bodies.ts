import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { sizedRecords } from '../support/json-records.ts'
import type { Work } from './system.ts'

/** Files for the load generators, which send their lines in turn. All systems get the same records. */
export class Bodies {
  readonly #folder: string
  readonly #made = new Map<string, Promise<string>>()

  constructor(folder: string) {
    this.#folder = folder
  }

  /** The path of a file with one record per line. */
  records({ bytes }: Pick<Work, 'bytes'>): Promise<string> {
    return this.requests('plain', { bytes, records: 1 }, ([record]) => record!)
  }

  /** The path of a file with one request body per line, in a system's own `format`. */
  requests(
    format: string,
    { records, bytes }: Pick<Work, 'records' | 'bytes'>,
    bodyOf: (records: readonly string[]) => string,
  ): Promise<string> {
    const path = join(this.#folder, `${format}-${records}-${bytes}`)
    if (!this.#made.has(path)) {
      const all = sizedRecords(bytes)
      const lines = Array.from({ length: all.length / records }, (_, index) =>
        bodyOf(all.slice(index * records, (index + 1) * records)),
      )
      this.#made.set(
        path,
        writeFile(path, lines.join('\n')).then(() => path),
      )
    }
    return this.#made.get(path)!
  }
}
