import { crc32 } from 'node:zlib'
import { codeOf } from '../../base/errors.ts'
import { slot, type GroupId } from '../../base/ids.ts'
import { sameBallot } from '../../consensus/paxos/ballot.ts'
import type { Effect } from '../../consensus/paxos/effects.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import type { LogStore } from '../storage/log-store.ts'
import { DamagedEntryError, DamagedIndexError, TrimmedSlotError } from '../storage/storage-errors.ts'

/** The size limit of the entries in one SyncChunk (docs/explanation/protocol.md#synchronize). */
export const SYNC_CHUNK_BYTES_MAX = 1024 * 1024

type Request = Extract<Effect, { kind: 'serve' | 'serveReset' | 'serveRepair' }>

interface ServingHost {
  readonly store: LogStore
  fatal(error: unknown): void
}

/**
 * Responds to a peer's request with data from the store. If the data was trimmed, deleted or damaged in the meantime,
 * there is no response: the peer retries and then gets a checkpoint, or asks another replica. The store itself reports
 * the damage.
 */
export async function serveFromStore(
  host: ServingHost,
  group: GroupId,
  request: Request,
  send: (response: Message) => void,
): Promise<void> {
  try {
    const response = await read(host.store, group, request)
    if (response !== undefined) send(response)
  } catch (error) {
    if (error instanceof TrimmedSlotError) return
    if (codeOf(error) === 'not-found') return
    if (!isDamagedHere(error)) host.fatal(error)
  }
}

async function read(store: LogStore, group: GroupId, request: Request): Promise<Message | undefined> {
  switch (request.kind) {
    case 'serve': {
      // These entries are chosen, so a late or repeated response is harmless.
      const { fromSlot, commit } = request
      const entries = await store.readEntries(group, slot(fromSlot), commit, SYNC_CHUNK_BYTES_MAX)
      return entries.length > 0 ? { kind: 'syncChunk', fromSlot, entries, commit } : undefined
    }
    case 'serveRepair': {
      const [entry] = await store.readEntries(group, request.slot, request.slot, 1)
      const isSameEntry = entry?.chain === request.chain && sameBallot(entry.origin, request.origin)
      return isSameEntry ? { kind: 'repairResponse', entry } : undefined
    }
    case 'serveReset': {
      const { checkpoint, part } = request
      const isEmpty = checkpoint.partCount === 0
      const rows = isEmpty ? new Uint8Array(0) : await store.readPart(group, checkpoint.slot, part)
      return rows && { kind: 'syncReset', checkpoint, part, rows, crc: crc32(rows) }
    }
  }
}

/** Whether the error reports corrupt entries or index rows on this broker. Other replicas may have intact copies. */
export function isDamagedHere(error: unknown): boolean {
  return error instanceof DamagedEntryError || error instanceof DamagedIndexError
}
