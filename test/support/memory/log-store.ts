import type { IdentityFile } from '../../../src/replication/storage/identity.ts'
import { JournaledStore } from '../../../src/replication/storage/journaled-store.ts'
import type { DerivedDatabase } from '../../../src/replication/storage/key-value.ts'
import { MemoryKeyValue } from './key-value.ts'
import type { StoreIdentity } from '../../../src/replication/storage/log-store.ts'
import type { NoteName, Notes } from '../../../src/replication/storage/notes.ts'
import type { StoreFiles, StoreOptions } from '../../../src/replication/storage/options.ts'

export class MemoryIdentityFile implements IdentityFile {
  #identity: StoreIdentity | undefined

  async read(): Promise<StoreIdentity | undefined> {
    return this.#identity
  }

  async write(identity: StoreIdentity): Promise<void> {
    this.#identity = identity
  }

  copy(): MemoryIdentityFile {
    const copy = new MemoryIdentityFile()
    copy.#identity = this.#identity
    return copy
  }
}

export class MemoryNotes implements Notes {
  readonly #contents = new Map<NoteName, string>()

  async read(name: NoteName): Promise<unknown> {
    const text = this.#contents.get(name)
    return text === undefined ? undefined : JSON.parse(text)
  }

  async has(name: NoteName): Promise<boolean> {
    return this.#contents.has(name)
  }

  async write(name: NoteName, content: unknown): Promise<void> {
    this.#contents.set(name, JSON.stringify(content))
  }

  async remove(name: NoteName): Promise<void> {
    this.#contents.delete(name)
  }

  copy(): MemoryNotes {
    const copy = new MemoryNotes()
    for (const [name, text] of this.#contents) copy.#contents.set(name, text)
    return copy
  }
}

/** Its rows outlive `close`, so the same object serves the next start. */
export class MemoryDerivedDatabase implements DerivedDatabase {
  rows: MemoryKeyValue | undefined

  async exists(): Promise<boolean> {
    return this.rows !== undefined
  }

  async open(): Promise<MemoryKeyValue> {
    return (this.rows ??= new MemoryKeyValue())
  }

  async destroy(): Promise<void> {
    this.rows = undefined
  }

  async close(): Promise<void> {}

  copy(): MemoryDerivedDatabase {
    return Object.assign(new MemoryDerivedDatabase(), { rows: this.rows?.copy() })
  }
}

/** The persistent state of an in-memory store. Open it again to simulate a restart. */
export interface MemoryDisk extends StoreFiles {
  readonly journal: MemoryKeyValue
  readonly index: MemoryKeyValue
  readonly identity: MemoryIdentityFile
}

export function memoryDisk(): MemoryDisk {
  return {
    journal: new MemoryKeyValue(),
    index: new MemoryKeyValue(),
    identity: new MemoryIdentityFile(),
    notes: new MemoryNotes(),
  }
}

/** A LogStore without files, with the journal, index and recovery of the real one. */
export async function openMemoryStore(disk: StoreFiles, options: StoreOptions): Promise<JournaledStore> {
  return await JournaledStore.open(disk, options)
}
