import type { GroupId } from '../../../base/ids.ts'
import { groupLogOf } from '../index/group-log.ts'
import type { LogIndex } from '../index/log-index.ts'
import { checkMachineRows } from '../index/machine-rows.ts'
import { readFloor, type DeletedRow, type Floor } from '../index/rows.ts'
import { decodeRecord } from '../journal/journal-record.ts'
import type { KeyValue } from '../key-value.ts'
import { FLOOR_KEY, INDEX_TAG, JOURNAL_TAG, numberOf, tagRange } from '../keys.ts'
import type { RecoveredGroup } from '../log-store.ts'
import { DamagedIndexError, DamagedStoreError, indexDamageOf } from '../storage-errors.ts'
import { recoverGroup } from './recovered-group.ts'
import { Replay } from './replay.ts'
import { restoreApplied } from './restore-applied.ts'
import { clearIndex, readIndex } from './stored-index.ts'

export interface Recovered {
  readonly groups: readonly RecoveredGroup[]
  /** The highest LSN in the journal. */
  readonly lastLsn: number
  /** The highest LSN, excluding startup records. */
  readonly lastGroupLsn: number
  readonly floor: Floor
  /** Groups that have a deletion record. */
  readonly deleted: ReadonlyMap<GroupId, DeletedRow>
}

export interface StoreRecoveryOptions {
  readonly unappliedBytesMax: number
  /** Must replace the damaged index with an empty one. */
  setIndexAside(reason: string): Promise<void>
}

/**
 * Recovers the store. If the index is damaged, retries with an empty one. The readable part of a damaged index is first
 * used to check that the journal has not lost its tail (rule J2 in ../DESIGN.md).
 */
export async function recoverStore(
  journal: KeyValue,
  index: LogIndex,
  { unappliedBytesMax, setIndexAside }: StoreRecoveryOptions,
): Promise<Recovered> {
  try {
    return await recoverOnce(journal, index, unappliedBytesMax)
  } catch (error) {
    const damage = indexDamageOf(error)
    if (damage === undefined) throw error
    await setIndexAside(damage)
  }
  try {
    index.startOver()
    return await recoverOnce(journal, index, unappliedBytesMax)
  } catch (error) {
    const damage = indexDamageOf(error)
    throw damage === undefined ? error : new DamagedStoreError(damage, { cause: error })
  }
}

/**
 * Brings the index up to date with the journal, or throws if that is not safely possible. The journal is replayed from the first missing
 * index batch. An index that lags behind the journal's garbage collection is rebuilt from the whole journal. Only the last batch records
 * the progress, so a crash restarts the same recovery.
 */
async function recoverOnce(
  journal: KeyValue,
  index: LogIndex,
  unappliedBytesMax: number,
): Promise<Recovered> {
  const floor = await findFloor(journal)
  const lastLsn = await findLastLsn(journal)
  if (floor.lsn > 0 && lastLsn <= floor.lsn) {
    throw new DamagedStoreError(`The journal ends at record ${lastLsn}, at or below its floor ${floor.lsn}.`)
  }
  if (lastLsn < floor.atLsn) {
    throw new DamagedStoreError(
      `The journal ends at record ${lastLsn}, but it had ${floor.atLsn} when its floor was written.`,
    )
  }
  const found = await readIndex(index.base, floor.lsn)
  if (found.highestLsn > lastLsn) {
    throw new DamagedStoreError(
      `The journal ends at record ${lastLsn}, but the index has seen ${found.highestLsn}.`,
    )
  }
  if (found.isDamaged) throw new DamagedIndexError('A row of the index cannot be read.')
  if (found.isRebuilt) await clearIndex(index.base, found)
  index.resume({ number: found.highestNumber, trusted: found.trusted })
  for (const [group, head] of found.heads) {
    const log = groupLogOf(group, head)
    log.isAhead = head.lastLsn > found.trusted.lsn
    log.repaired = found.repaired.get(group)
    index.groups.set(group, log)
    // Queue each trimmed group for cleanup, because the broker may have stopped before all its trimmed rows were freed.
    if (head.state.logStart.slot > 1) index.trimmed.add(group)
  }
  const replay = new Replay(index, floor, found)
  await replay.run(journal, lastLsn)
  await restoreApplied(journal, index, found, replay.deleted)
  const isUpToDate = found.batchKeys.length === 0 && !found.isRebuilt && index.pending.isEmpty
  if (!isUpToDate) await index.flushRecovered(found.batchKeys)
  checkGroupCount(index, floor, { deleted: replay.deleted, isRebuilt: found.isRebuilt })
  await checkUnknownTags(index.base)
  await checkMachineRows(index.base, index.groups)
  const groups: RecoveredGroup[] = []
  const budget = { bytes: unappliedBytesMax }
  for (const log of index.groups.values()) {
    log.isAhead = false
    const suspects = replay.suspects.get(log.group) ?? []
    groups.push(await recoverGroup({ journal, index, log }, { isRebuilt: found.isRebuilt, suspects, budget }))
  }
  const lastGroupLsn = Math.max(await findLastGroupLsn(journal), lastSeenOf(index, replay.deleted))
  return { groups, lastLsn, lastGroupLsn, floor, deleted: replay.deleted }
}

/** The highest LSN that the index has seen. A journal record missing up to there counts as damaged entries, not as a lost write. */
function lastSeenOf(index: LogIndex, deleted: ReadonlyMap<GroupId, DeletedRow>): number {
  let last = 0
  for (const { lastLsn } of index.groups.values()) last = Math.max(last, lastLsn)
  for (const { lsn } of deleted.values()) last = Math.max(last, lsn)
  return last
}

async function findFloor(journal: KeyValue): Promise<Floor> {
  const value = await journal.get(FLOOR_KEY)
  if (value === undefined) return { lsn: 0, groupCount: 0, atLsn: 0 }
  const floor = readFloor(FLOOR_KEY, value)
  if (floor === undefined) throw new DamagedStoreError('The floor of the journal is damaged.')
  return floor
}

/**
 * The journal's highest LSN, or 0 if it is empty. The newest record is never deleted (../gc/collector.ts). Throws DataFolderError if
 * another version wrote the journal, so call it before changing anything.
 */
async function findLastLsn(journal: KeyValue): Promise<number> {
  const range = tagRange(JOURNAL_TAG.RECORD, JOURNAL_TAG.RECORD + 1)
  const [newest] = await journal.scan({ ...range, reverse: true, countMax: 1 })
  if (newest === undefined) return 0
  decodeRecord(newest.key, newest.value)
  return numberOf(newest.key)
}

/** The highest LSN, not counting the records written at each startup, so that repeated restarts cannot hide lost writes. */
async function findLastGroupLsn(journal: KeyValue): Promise<number> {
  const { from } = tagRange(JOURNAL_TAG.RECORD, JOURNAL_TAG.RECORD + 1)
  let { below } = tagRange(JOURNAL_TAG.RECORD, JOURNAL_TAG.RECORD + 1)
  for (;;) {
    const [newest] = await journal.scan({ from, below, reverse: true, countMax: 1 })
    if (newest === undefined) return 0
    if (decodeRecord(newest.key, newest.value)?.kind !== 'start') return numberOf(newest.key)
    below = newest.key
  }
}

/** Checks that no group is missing, against the count that garbage collection last saved. A lost group means forgotten promises. */
function checkGroupCount(
  index: LogIndex,
  floor: Floor,
  { deleted, isRebuilt }: { readonly deleted: ReadonlyMap<GroupId, DeletedRow>; readonly isRebuilt: boolean },
): void {
  let count = 0
  for (const { lsn, firstLsn } of deleted.values())
    if (lsn > floor.atLsn && firstLsn !== 0 && firstLsn <= floor.atLsn) count++
  for (const log of index.groups.values()) if (log.firstLsn <= floor.atLsn) count++
  if (count === floor.groupCount) return
  const sentence = `has ${count} groups of the ${floor.groupCount} that it must have.`
  if (isRebuilt) throw new DamagedStoreError(`The journal ${sentence}`)
  throw new DamagedIndexError(`The index ${sentence}`)
}

/** Throws if an index key starts with an unknown tag byte. Such a key is a corrupted valid one, so a row is missing. */
async function checkUnknownTags(index: KeyValue): Promise<void> {
  for (const [first, below] of [
    [0, INDEX_TAG.BATCH],
    [INDEX_TAG.RUN + 1, INDEX_TAG.MACHINE],
    [INDEX_TAG.LOCATION + 1, 0xff],
  ] as const) {
    const strays = await index.scan({ ...tagRange(first, below), countMax: 1 })
    if (strays.length > 0) throw new DamagedIndexError('The index has a row of an unknown kind.')
  }
}
