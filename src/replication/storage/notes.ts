import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { removeDurably, writeFileDurably } from '../../base/files.ts'
import { jsonFieldsOf } from '../../base/json.ts'
import { exists, readText } from './folder.ts'

/**
 * Small files next to the journal (docs/explanation/protocol-disks.md#lost-writes):
 * - `clean`: the last LSN at a clean shutdown.
 * - `seen`: the positions that peers reported for their stores.
 * - `starts`: the positions recovered by the latest startups.
 * - `fenced`: this store lost writes and must never vote again.
 * - `doubt`: the last write of the journal was unreadable, and the peers have yet to show what it held.
 * - `diverged`: the groups whose logs differ from those of a majority.
 * - `salvaged`: the addresses of the former peers of a salvaged store, until an unsafe recovery has given them up.
 * - `replaces`: this store replaces a fenced one, so it already belongs to a cluster.
 * - `folder`: what tells this data folder from its copies.
 * - `short-runs`: the number of consecutive early crashes.
 */
export type NoteName =
  | 'clean'
  | 'seen'
  | 'starts'
  | 'fenced'
  | 'doubt'
  | 'diverged'
  | 'salvaged'
  | 'replaces'
  | 'folder'
  | 'short-runs'

/** The file that marks a store as fenced. Do not rename it: a broker that missed an existing one would let a fenced store vote. */
export const FENCED_FILE = 'outsider.json'

export interface Notes {
  /** Returns undefined if the note is missing or corrupt. A note that forbids something still does so if it is corrupt: see `has`. */
  read(name: NoteName): Promise<unknown>
  /** Whether the note exists, even if it is corrupt. */
  has(name: NoteName): Promise<boolean>
  /** Atomic, and durable when it returns. */
  write(name: NoteName, content: unknown): Promise<void>
  /** Durable when it returns. */
  remove(name: NoteName): Promise<void>
}

/** Stores each note as a JSON file in the data folder. */
export class NotesOnDisk implements Notes {
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
  }

  async read(name: NoteName): Promise<unknown> {
    return decodeNote(await readText(this.#path(name)))
  }

  has(name: NoteName): Promise<boolean> {
    return exists(this.#path(name))
  }

  async write(name: NoteName, content: unknown): Promise<void> {
    await writeFileDurably(this.#path(name), encodeNote(content), {
      createsFolder: !(await exists(this.#folder)),
    })
  }

  async remove(name: NoteName): Promise<void> {
    const path = this.#path(name)
    if (await exists(path)) await removeDurably(path)
  }

  #path(name: NoteName): string {
    return join(this.#folder, name === 'fenced' ? FENCED_FILE : `${name}.json`)
  }
}

function encodeNote(content: unknown): string {
  const text = JSON.stringify(content)
  return `{"crc32":${crc32(text)},"content":${text}}\n`
}

function decodeNote(text: string | undefined): unknown {
  if (text === undefined) return undefined
  const { crc32: sum, content } = jsonFieldsOf(text)
  return content !== undefined && crc32(JSON.stringify(content)) === sum ? content : undefined
}

/** Records the last LSN at a clean shutdown. The field is called `walSeq` because existing data folders use that name. */
export function writeClean(notes: Notes, storeId: string, lsn: number): Promise<void> {
  return notes.write('clean', { storeId, walSeq: lsn })
}

/** The last LSN at a clean shutdown of this store, or 0 after an unclean one. */
export async function readClean(notes: Notes, store: string): Promise<number> {
  const { storeId, walSeq } = ((await notes.read('clean')) ?? {}) as Record<string, unknown>
  return storeId === store && typeof walSeq === 'number' ? walSeq : 0
}

/**
 * Why a store cannot tell whether it has lost its last confirmed write. `torn`: the journal breaks off inside a write, as it does after
 * a crash. `damaged`: it ends with bytes that no ordinary crash leaves.
 */
export type Doubt = 'torn' | 'damaged'

/** Records that the journal's last write is unreadable. After a clean shutdown, the LSN in `clean` already tells whether it matters. */
export async function raiseDoubt(notes: Notes, doubt: Doubt): Promise<void> {
  if ((await notes.read('clean')) !== undefined || (await readDoubt(notes)) === 'damaged') return
  await notes.write('doubt', doubt)
}

export async function readDoubt(notes: Notes): Promise<Doubt | undefined> {
  if (!(await notes.has('doubt'))) return undefined
  return (await notes.read('doubt')) === 'torn' ? 'torn' : 'damaged'
}
