import type { GroupId } from '../../../base/ids.ts'
import {
  emptyThrough,
  STATE_VALUE_BYTES,
  type GroupLog,
  type GroupChanges,
  type IndexLayer,
} from './group-log.ts'
import { scanPages, type KeyValue, type WriteOperation } from '../key-value.ts'
import {
  appliedKey,
  checkpointKey,
  deletedKey,
  garbageKey,
  groupNumberOf,
  groupRange,
  headKey,
  INDEX_TAG,
  machineKey,
  repairedKey,
  runKey,
} from '../keys.ts'
import { DamagedIndexError, DamagedStoreError } from '../storage-errors.ts'
import { locationPuts } from './location-rows.ts'
import {
  encodeApplied,
  encodeDeleted,
  encodeGarbage,
  encodeHead,
  encodeMachineValue,
  encodePartRow,
  readPartRow,
  readRun,
  runBytes,
  runEntry,
  type PartRow,
  type EntryRun,
} from './rows.ts'

const PAGE = 1_000

/** A copy of a group's state from the moment when an index flush began. The original keeps changing while the batch is built. */
export type FrozenLog = Readonly<GroupLog>

/**
 * Converts buffered index changes into the operations of one database batch, deletes first. The rows of truncated entries are found only
 * here, because that requires database reads. Until then, lookups skip them (../read/run-reader.ts).
 */
export async function resolveLayer(
  base: KeyValue,
  layer: IndexLayer,
  logs: ReadonlyMap<GroupId, FrozenLog>,
  number: number,
): Promise<WriteOperation[]> {
  const operations: WriteOperation[] = [...layer.operations]
  const puts: WriteOperation[] = []
  for (const [group, changes] of layer.groups) {
    if (changes.deleted !== undefined) {
      dropGroup(layer, group, changes, operations, puts)
      continue
    }
    const log = logs.get(group)
    if (log === undefined) continue
    if (changes.cutFrom !== Infinity || changes.supersededStates.length > 0) {
      await dropDead(base, { layer, group, changes, log, operations })
    }
    if (changes.isHeadChanged && log.state !== undefined) puts.push(await headPut(base, changes, log))
    await dropReplaced(base, { layer, group, changes, log, operations })
    putRows(group, changes, number, puts)
  }
  for (const [lsn, valueBytes] of layer.garbage) {
    const key = garbageKey(lsn)
    puts.push({ type: 'put', key, value: encodeGarbage(key, valueBytes) })
  }
  for (const put of puts) operations.push(put)
  return operations
}

function putRows(group: GroupId, changes: GroupChanges, number: number, puts: WriteOperation[]): void {
  for (const run of changes.runs) puts.push({ type: 'put', key: runKey(group, run.first), value: run.value })
  for (const [slot, run] of changes.repairs) {
    const key = repairedKey(group, slot)
    puts.push(run === undefined ? { type: 'del', key } : { type: 'put', key, value: run.value })
  }
  for (const put of locationPuts(group, changes.locations)) puts.push(put)
  if (changes.applied !== undefined) {
    const key = appliedKey(group)
    puts.push({ type: 'put', key, value: encodeApplied(key, { number, ...changes.applied }) })
  }
  for (const row of changes.machineRows.values()) {
    const key = machineKey(group, row.key)
    if (row.value === undefined) puts.push({ type: 'del', key })
    else puts.push({ type: 'put', key, value: encodeMachineValue(key, row.value) })
  }
  for (const part of changes.parts) {
    const key = checkpointKey(group, part.slot, part.part)
    puts.push({ type: 'put', key, value: encodePartRow(key, part) })
  }
}

/** Marks a group as deleted, and its buffered journal records as garbage. The `Sweeper` frees its remaining rows later. */
function dropGroup(
  layer: IndexLayer,
  group: GroupId,
  changes: GroupChanges,
  operations: WriteOperation[],
  puts: WriteOperation[],
): void {
  for (const run of [...changes.droppedRuns, ...changes.runs]) layer.addGarbage(run.lsn, runBytes(run))
  for (const run of changes.repairs.values()) if (run !== undefined) layer.addGarbage(run.lsn, runBytes(run))
  for (const state of changes.supersededStates) layer.addGarbage(state.lsn, STATE_VALUE_BYTES)
  for (const part of changes.parts) layer.addGarbage(part.lsn, part.byteLength)
  operations.push({ type: 'del', key: headKey(group) }, { type: 'del', key: appliedKey(group) })
  const key = deletedKey(group)
  if (changes.deleted !== undefined)
    puts.push({ type: 'put', key, value: encodeDeleted(key, changes.deleted) })
}

interface Dropping {
  readonly layer: IndexLayer
  readonly group: GroupId
  readonly changes: GroupChanges
  readonly log: FrozenLog
  readonly operations: WriteOperation[]
}

/**
 * Drops data that this batch replaces. A checkpoint part is written again if a crash interrupted the checkpoint, which makes the older copy
 * garbage. Restoring a checkpoint deletes the state machine's whole table in this batch, so that old and new rows never mix. That is rare,
 * and the table's size is bounded.
 */
async function dropReplaced(base: KeyValue, { layer, group, changes, operations }: Dropping): Promise<void> {
  const keys = changes.parts.map(({ slot, part }) => checkpointKey(group, slot, part))
  const values = keys.length === 0 ? [] : await base.getMany(keys)
  const newest = new Map<string, PartRow>()
  changes.parts.forEach((part, index) => {
    const key = keys[index]
    const value = values[index]
    const name = `${part.slot}.${part.part}`
    const known = newest.get(name) ?? (key && value ? readPartRow(key, value) : undefined)
    if (known !== undefined && known.lsn < part.lsn) layer.addGarbage(known.lsn, known.byteLength)
    newest.set(name, part)
  })
  if (!changes.isMachineReset) return
  for await (const page of scanPages(base, { ...groupRange(INDEX_TAG.MACHINE, group), countMax: PAGE })) {
    for (const { key } of page) operations.push({ type: 'del', key })
  }
}

/** Deletes truncated entries' rows. Marks journal records as garbage if they hold neither live entries nor the current Paxos state. */
async function dropDead(base: KeyValue, dropping: Dropping): Promise<void> {
  const { layer, group, changes, log, operations } = dropping
  const live = new Set(changes.runs.map((run) => run.lsn))
  const dropRun = (run: EntryRun): void => {
    if (!live.has(run.lsn) && run.lsn !== log.stateLsn) layer.addGarbage(run.lsn, runBytes(run))
  }
  changes.droppedRuns.forEach(dropRun)
  const isCut = (first: number, lsn: number): boolean => first >= changes.cutFrom && lsn < changes.cutLsn
  if (changes.cutFrom !== Infinity) {
    const range = {
      ...groupRange(INDEX_TAG.RUN, group),
      from: runKey(group, changes.cutFrom),
      countMax: PAGE,
    }
    for await (const page of scanPages(base, range)) {
      for (const { key, value } of page) {
        const run = readRun(key, groupNumberOf(key), value)
        if (run === undefined)
          throw new DamagedIndexError(
            `The index row of group ${group} at slot ${groupNumberOf(key)} is damaged.`,
          )
        if (!isCut(run.first, run.lsn)) continue
        operations.push({ type: 'del', key })
        dropRun(run)
      }
    }
  }
  const shared = changes.supersededStates.filter((state) => !live.has(state.lsn))
  const keys = shared.map((state) => runKey(group, state.runFirst))
  const values = keys.length === 0 ? [] : await base.getMany(keys)
  shared.forEach((state, index) => {
    const key = keys[index]
    const value = values[index]
    const run = key === undefined || value === undefined ? undefined : readRun(key, state.runFirst, value)
    if (run?.lsn !== state.lsn || isCut(run.first, run.lsn)) layer.addGarbage(state.lsn, STATE_VALUE_BYTES)
  })
}

async function headPut(base: KeyValue, changes: GroupChanges, log: FrozenLog): Promise<WriteOperation> {
  const { state } = log
  if (state === undefined) throw new DamagedStoreError(`Group ${log.group} has entries but no state record.`)
  const key = headKey(log.group)
  const chain = log.chain ?? (await chainAtEnd(base, changes, log))
  return { type: 'put', key, value: encodeHead(key, { ...log, state, chain }) }
}

/** The chain value at the last slot. 0 if the index lacks that slot yet, as happens while replaying a garbage-collected journal. */
async function chainAtEnd(base: KeyValue, changes: GroupChanges, log: FrozenLog): Promise<number> {
  const { state, lastSlot, group } = log
  if (state !== undefined && lastSlot === emptyThrough(state)) return state.logStart.chain
  const run = changes.runs.at(-1) ?? (await runAtOrBelow(base, group, lastSlot))
  return run !== undefined && run.last >= lastSlot && run.first <= lastSlot
    ? runEntry(run, lastSlot).chain
    : 0
}

/** Of the index rows that map the group's slots to journal records, the last one that starts at or below `slot`. */
export async function runAtOrBelow(
  base: KeyValue,
  group: GroupId,
  slot: number,
): Promise<EntryRun | undefined> {
  const below = runKey(group, slot + 1)
  const [pair] = await base.scan({ from: runKey(group, 0), below, reverse: true, countMax: 1 })
  return pair === undefined ? undefined : readRun(pair.key, groupNumberOf(pair.key), pair.value)
}
