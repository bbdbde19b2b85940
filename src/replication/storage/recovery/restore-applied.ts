import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import type { GroupId, Slot } from '../../../base/ids.ts'
import type { GroupLog } from '../index/group-log.ts'
import type { FoundIndex } from './stored-index.ts'
import { scanPages, type KeyValue } from '../key-value.ts'
import { appliedKey, groupRange, INDEX_TAG, locationKey } from '../keys.ts'
import type { LogIndex } from '../index/log-index.ts'
import { readCheckpointRows } from '../read/part-reader.ts'
import type { AppliedRow, DeletedRow } from '../index/rows.ts'
import { DamagedIndexError, DamagedStoreError } from '../storage-errors.ts'

const PAGE_COUNT = 1_024
/** A long recovery writes the index in parts, so that memory stays bounded. */
export const REPLAY_FLUSH_BYTES = 4 * 1024 * 1024

/**
 * Restores each group's applied position. State written after a lost index batch may be mixed with older rows, so it is discarded
 * completely, and the state machine replays the log.
 */
export async function restoreApplied(
  journal: KeyValue,
  index: LogIndex,
  found: FoundIndex,
  deleted: ReadonlyMap<GroupId, DeletedRow>,
): Promise<void> {
  for (const log of index.groups.values()) {
    const { state } = log
    if (state === undefined)
      throw new DamagedStoreError(`Group ${log.group} has entries but no state record.`)
    const { slot, offset, lastAppendedAtMs, logBytes } = state.logStart
    log.applied = { slot: slot - 1, nextOffset: offset, lastAppendedAtMs, logBytes }
    const row = found.applied.get(log.group)
    const isTrusted = row !== undefined && row.number <= found.trusted.number
    if (isTrusted && row.slot >= log.applied.slot) log.applied = appliedOf(row)
    else if (row !== undefined || slot > 1) {
      await dropLocations(index, log)
      await startFromCheckpoint(journal, index, log, state.logStart)
    }
    if (index.pending.bytes > REPLAY_FLUSH_BYTES) await index.flushUntrusted()
  }
  for (const [group, row] of found.applied) {
    if (index.groups.has(group)) continue
    if (deleted.has(group)) await forgetApplied(index, group)
    else
      throw new DamagedIndexError(
        `Group ${group} has applied slot ${row.slot}, but the index has no head row for it.`,
      )
  }
}

function appliedOf({ slot, nextOffset, lastAppendedAtMs, logBytes }: AppliedRow): GroupLog['applied'] {
  return { slot, nextOffset, lastAppendedAtMs, logBytes }
}

/** Deletes the offset-to-slot rows above the applied offset. Reapplying the log writes them again, perhaps with other boundaries. */
async function dropLocations(index: LogIndex, { group, applied }: GroupLog): Promise<void> {
  const { below } = groupRange(INDEX_TAG.LOCATION, group)
  const range = { from: locationKey(group, applied.nextOffset), below, countMax: PAGE_COUNT }
  for await (const page of scanPages(index.base, range))
    index.pending.addOperations(page.map(({ key }) => ({ type: 'del', key })))
}

/** Resets the state machine's rows to the checkpoint at the log start. */
async function startFromCheckpoint(
  journal: KeyValue,
  index: LogIndex,
  log: GroupLog,
  checkpoint: Checkpoint,
): Promise<void> {
  if (checkpoint.slot === 1) return await forgetApplied(index, log.group)
  const rows = await readCheckpointRows(journal, index, log, checkpoint)
  const { slot, nextOffset, lastAppendedAtMs, logBytes } = log.applied
  const applied = { slot: slot as Slot, nextOffset, lastAppendedAtMs, logBytes }
  index.recordApplied({ group: log.group, ...applied, locations: [], rows, isReset: true })
}

async function forgetApplied(index: LogIndex, group: GroupId): Promise<void> {
  const deletes: { type: 'del'; key: Uint8Array }[] = [{ type: 'del', key: appliedKey(group) }]
  const range = groupRange(INDEX_TAG.MACHINE, group)
  for await (const page of scanPages(index.base, { ...range, countMax: PAGE_COUNT })) {
    for (const { key } of page) deletes.push({ type: 'del', key })
  }
  index.pending.addOperations(deletes)
}
