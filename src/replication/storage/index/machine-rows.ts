import type { GroupId } from '../../../base/ids.ts'
import type { GroupLog } from './group-log.ts'
import { scanPages, type KeyValue } from '../key-value.ts'
import { groupInKey, groupRange, INDEX_TAG, machinePartOf, tagOf, tagRange } from '../keys.ts'
import type { Row } from '../log-store.ts'
import { readMachineValue } from './rows.ts'
import { DamagedIndexError } from '../storage-errors.ts'

const PAGE_COUNT = 1_024

/**
 * Throws DamagedIndexError if a state machine row fails its checksum or belongs to a group that has applied nothing. In
 * the second case the applied row was lost, and replaying the log on top of the rows would produce a wrong state.
 */
export async function checkMachineRows(
  index: KeyValue,
  groups: ReadonlyMap<GroupId, GroupLog>,
): Promise<void> {
  // One flipped bit turns the tag of a state machine row into that of a checkpoint part, so those rows are verified too.
  const range = tagRange(INDEX_TAG.MACHINE, INDEX_TAG.CHECKPOINT + 1)
  for await (const page of scanPages(index, { ...range, countMax: PAGE_COUNT })) {
    for (const { key, value } of page) {
      plainValue(key, value)
      if (tagOf(key) !== INDEX_TAG.MACHINE) continue
      const log = groups.get(groupInKey(key) as GroupId)
      const { applied, state } = log ?? {}
      // Before the first applied entry, rows can come only from the checkpoint at the log start.
      const isBare = state !== undefined && state.logStart.partCount === 0
      if (isBare && applied !== undefined && applied.slot < state.logStart.slot)
        throw new DamagedIndexError(
          `Group ${groupInKey(key)} has state machine rows but has applied nothing.`,
        )
    }
  }
}

/** All rows of a group's state machine, in key order. */
export async function readMachineRows(index: KeyValue, group: GroupId): Promise<readonly Row[]> {
  const rows: Row[] = []
  for await (const page of scanPages(index, {
    ...groupRange(INDEX_TAG.MACHINE, group),
    countMax: PAGE_COUNT,
  })) {
    for (const { key, value } of page) {
      rows.push({ key: machinePartOf(key), value: plainValue(key, value) })
    }
  }
  return rows
}

function plainValue(key: Uint8Array, value: Uint8Array): Uint8Array {
  const plain = readMachineValue(key, value)
  if (plain === undefined)
    throw new DamagedIndexError(`A row of group ${groupInKey(key)}'s state machine is damaged.`)
  return plain
}
