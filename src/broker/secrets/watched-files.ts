import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'

export interface WatchedFilesOptions<T> {
  readonly files: readonly string[]
  /** Reads the files. Throws if they cannot be used. */
  load(): T
  onChange(value: T): void
  /** Called once for each unusable state of the files. The previous value stays in use. */
  onError(error: Error): void
}

/**
 * A value that follows the files it was loaded from. It compares their contents, because `fs.watch` and modification
 * times miss the symbolic links that Kubernetes swaps.
 */
export class WatchedFiles<T> {
  readonly #options: WatchedFilesOptions<T>
  #contents: string
  #current: T

  /** Throws if the first load fails. */
  constructor(options: WatchedFilesOptions<T>) {
    this.#options = options
    this.#contents = options.files.map(contentsNow).join('\0')
    this.#current = options.load()
  }

  get current(): T {
    return this.#current
  }

  /** Call it periodically. It blocks the event loop only after a change. */
  async check(): Promise<void> {
    const each = this.#options.files.map((file) => readFile(file, 'latin1').catch(() => UNREADABLE))
    const contents = (await Promise.all(each)).join('\0')
    if (contents === this.#contents) return
    this.#contents = contents
    try {
      this.#current = this.#options.load()
    } catch (error) {
      return this.#options.onError(error as Error)
    }
    this.#options.onChange(this.#current)
  }
}

/** `load` reports why a file is unreadable. */
const UNREADABLE = '(unreadable)'

function contentsNow(file: string): string {
  try {
    return readFileSync(file, 'latin1')
  } catch {
    return UNREADABLE
  }
}
