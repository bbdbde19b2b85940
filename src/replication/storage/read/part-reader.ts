import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import type { GroupId, Slot } from '../../../base/ids.ts'
import { decodeRows } from '../index/checkpoint-rows.ts'
import { readValue } from './entry-reader.ts'
import type { GroupLog } from '../index/group-log.ts'
import { decodeRecord } from '../journal/journal-record.ts'
import type { KeyValue } from '../key-value.ts'
import { checkpointKey, recordKey } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import type { Row } from '../log-store.ts'
import { readPartRow, type PartRow } from '../index/rows.ts'
import { DamagedEntryError, DamagedStoreError } from '../storage-errors.ts'

export interface PartId {
  readonly slot: number
  readonly part: number
}

/** Reads one part of a checkpoint from the journal. Returns undefined if the index does not list it. */
export async function readPart(
  journal: KeyValue,
  index: LogIndex,
  log: GroupLog,
  id: PartId,
): Promise<Uint8Array | undefined> {
  const row = await findPart(index, log.group, id)
  if (row === undefined) return undefined
  const key = recordKey(row.lsn)
  const value = await readValue(journal, key)
  const damaged = (reason: string, isIndexSuspect: boolean): DamagedEntryError =>
    new DamagedEntryError(log.group, id.slot as Slot, `a part of its checkpoint ${reason}`, isIndexSuspect)
  if (value === undefined) throw damaged(`is missing (journal record ${row.lsn})`, false)
  const record = decodeRecord(key, value)
  if (record === undefined) throw damaged(`fails its checksum (journal record ${row.lsn})`, false)
  const isOurs =
    record.kind === 'rows' && record.group === log.group && record.slot === id.slot && record.part === id.part
  if (!isOurs) throw damaged(`is not in journal record ${row.lsn}`, true)
  return record.bytes
}

/** Reads all rows of a checkpoint, for recovery without applied state. Throws DamagedStoreError if a part is missing or damaged. */
export async function readCheckpointRows(
  journal: KeyValue,
  index: LogIndex,
  log: GroupLog,
  { slot, partCount }: Checkpoint,
): Promise<readonly Row[]> {
  const parts: Uint8Array[] = []
  for (let part = 0; part < partCount; part++) {
    const bytes = await readPart(journal, index, log, { slot, part }).catch((error: unknown) => {
      if (!(error instanceof DamagedEntryError) || error.isIndexSuspect) throw error
      throw new DamagedStoreError(error.message, { cause: error })
    })
    if (bytes === undefined) throw partMissing(log.group, slot, part)
    parts.push(bytes)
  }
  return decodeRows(parts)
}

/** Throws DamagedStoreError unless the index has every part of the group's current checkpoints. */
export async function checkParts(index: LogIndex, log: GroupLog): Promise<void> {
  const { state } = log
  if (state === undefined) return
  for (const { slot, partCount } of [state.logStart, ...state.checkpoints]) {
    for (let part = 0; part < partCount; part++) {
      if ((await findPart(index, log.group, { slot, part })) === undefined)
        throw partMissing(log.group, slot, part)
    }
  }
}

function partMissing(group: GroupId, slot: number, part: number): DamagedStoreError {
  return new DamagedStoreError(`Group ${group} has lost part ${part} of its checkpoint at slot ${slot}.`)
}

async function findPart(index: LogIndex, group: GroupId, id: PartId): Promise<PartRow | undefined> {
  for (const layer of [index.pending, index.flushing]) {
    const found = layer?.groups
      .get(group)
      ?.parts.findLast(({ slot, part }) => slot === id.slot && part === id.part)
    if (found !== undefined) return found
  }
  const key = checkpointKey(group, id.slot, id.part)
  const value = await index.base.get(key)
  return value === undefined ? undefined : readPartRow(key, value)
}
