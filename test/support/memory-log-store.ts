import { MemoryIdentityFile } from '../../src/replication/storage/identity.ts'
import { JournaledStore } from '../../src/replication/storage/journaled-store.ts'
import { MemoryKeyValue } from './memory-key-value.ts'
import { MemoryNotes } from '../../src/replication/storage/notes.ts'
import type { StoreFiles, StoreOptions } from '../../src/replication/storage/options.ts'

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
