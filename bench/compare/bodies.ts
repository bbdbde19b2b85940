import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'

/** Files with request bodies for wrk. Each is written once. */
export class Bodies {
  readonly #folder: string
  readonly #made = new Map<string, Promise<string>>()

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Returns the path of a file with the result of `make`. */
  file(name: string, make: () => string): Promise<string> {
    const path = join(this.#folder, name)
    const made = this.#made.get(name) ?? writeFile(path, make()).then(() => path)
    this.#made.set(name, made)
    return made
  }
}
