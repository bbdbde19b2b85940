import { join } from 'node:path'
import { removeDurably } from '../../../base/files.ts'
import { exists, makeDatabasePrivate } from '../folder.ts'
import type { DerivedDatabase, KeyValue } from '../key-value.ts'
import { openLevelIndex } from './level-index.ts'

/** A LevelDB folder beside the journal and the index. Its calls run one after the other, because a shutdown may come at any time. */
export class LevelDerivedDatabase implements DerivedDatabase {
  readonly #folder: string
  readonly #warn: (sentence: string) => void
  #database: KeyValue | undefined
  #last: Promise<unknown> = Promise.resolve()
  #isClosed = false

  constructor(folder: string, warn: (sentence: string) => void) {
    this.#folder = folder
    this.#warn = warn
  }

  exists(): Promise<boolean> {
    return exists(this.#folder)
  }

  open(): Promise<KeyValue> {
    return this.#inTurn(async () => {
      const folder = this.#folder
      const { database } = await openLevelIndex(folder, { mustExist: await exists(folder), warn: this.#warn })
      this.#database = database
      await removeDurably(`${folder}-damaged`, { recursive: true })
      await makeDatabasePrivate(folder)
      return database
    })
  }

  destroy(): Promise<void> {
    return this.#inTurn(async () => {
      await this.#closeDatabase()
      // Delete CURRENT first. If a crash interrupts the deletion, the next startup then discards the rest of the folder.
      await removeDurably(join(this.#folder, 'CURRENT'))
      await removeDurably(this.#folder, { recursive: true })
    })
  }

  async close(): Promise<void> {
    this.#isClosed = true
    await this.#last
    await this.#closeDatabase()
  }

  async #closeDatabase(): Promise<void> {
    const database = this.#database
    this.#database = undefined
    await database?.close()
  }

  #inTurn<Result>(run: () => Promise<Result>): Promise<Result> {
    if (this.#isClosed) return Promise.reject(new Error('The store is closed.'))
    const result = this.#last.then(run)
    this.#last = result.catch(() => {})
    return result
  }
}
