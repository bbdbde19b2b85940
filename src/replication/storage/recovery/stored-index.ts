import type { GroupId } from '../../../base/ids.ts'
import { scanPages, type KeyValue, type WriteOperation } from '../key-value.ts'
import {
  BASE_NUMBER,
  batchKey,
  GROUP_KEY_BYTES,
  groupNumberOf,
  groupInKey,
  INDEX_TAG,
  numberOf,
  repairedKey,
  tagOf,
  tagRange,
} from '../keys.ts'
import type { Trust } from '../index/log-index.ts'
import {
  DISTRUSTED,
  encodeBatchRow,
  readApplied,
  readBatchRow,
  readDeleted,
  readHead,
  readRun,
  type AppliedRow,
  type BatchRow,
  type DeletedRow,
  type Head,
  type EntryRun,
} from '../index/rows.ts'

const PAGE_COUNT = 4_096

/** The contents of the index at startup, before the journal is replayed. */
export interface FoundIndex {
  readonly trusted: Trust
  /** The highest number and LSN of any index batch found, including batches after a lost one. */
  readonly highestNumber: number
  readonly highestLsn: number
  /** Keys of the rows that track index batches, including damaged rows. The final batch of the recovery deletes them. */
  readonly batchKeys: readonly Uint8Array[]
  /** The index lags behind the journal's garbage collection, so it must be rebuilt: call `clearIndex`, then replay the whole journal. */
  readonly isRebuilt: boolean
  /** A row is damaged, or the index was marked as damaged earlier. None of it may be used. */
  readonly isDamaged: boolean
  readonly heads: ReadonlyMap<GroupId, Head>
  readonly applied: ReadonlyMap<GroupId, AppliedRow>
  readonly deleted: ReadonlyMap<GroupId, DeletedRow>
  /** Repaired entries by group and slot. */
  readonly repaired: ReadonlyMap<GroupId, Map<number, EntryRun>>
}

interface Collected {
  base: BatchRow | undefined
  readonly batches: BatchRow[]
  readonly batchKeys: Uint8Array[]
  readonly heads: Map<GroupId, Head>
  readonly applied: Map<GroupId, AppliedRow>
  readonly deleted: Map<GroupId, DeletedRow>
  readonly repaired: Map<GroupId, Map<number, EntryRun>>
  isDamaged: boolean
}

/**
 * Reads the index rows that recovery needs. If the index lags behind the journal's garbage collection, all rows derived from the journal
 * must be rebuilt. Intact state machine data is kept even then, because chosen entries never change.
 */
export async function readIndex(base: KeyValue, floorLsn: number): Promise<FoundIndex> {
  const collected = await collect(base)
  const trust = trustOf(collected)
  const highestNumber = Math.max(trust.number, ...collected.batches.map((batch) => batch.number))
  const highestLsn = Math.max(trust.lsn, ...collected.batches.map((batch) => batch.toLsn))
  const { base: _, batches: __, ...rows } = collected
  const found = { ...rows, trusted: trust, highestNumber, highestLsn, isRebuilt: false }
  if (trust.lsn >= floorLsn) return found
  const trusted = { number: trust.number, lsn: 0 }
  return { ...found, isRebuilt: true, trusted, heads: new Map(), deleted: new Map(), repaired: new Map() }
}

/**
 * Deletes the index rows that derive from the journal. First resets the index's recorded LSN, so that the rebuild restarts after a crash.
 * Every batch is synced, because recovery would trust the index if only a later batch survived.
 */
export async function clearIndex(base: KeyValue, found: FoundIndex): Promise<void> {
  const key = batchKey(BASE_NUMBER)
  const { number } = found.trusted
  const deletes = found.batchKeys.map((batch): WriteOperation => ({ type: 'del', key: batch }))
  const operations: WriteOperation[] =
    number === 0
      ? [...deletes, { type: 'del', key }]
      : [...deletes, { type: 'put', key, value: encodeBatchRow(key, { number, fromLsn: 0, toLsn: 0 }) }]
  await base.batch(operations, { sync: true })
  const { HEAD, DELETED, GARBAGE, RUN, CHECKPOINT, REPAIRED } = INDEX_TAG
  for (const tag of [HEAD, DELETED, GARBAGE, RUN, CHECKPOINT, REPAIRED])
    await emptyIndex(base, tagRange(tag, tag + 1))
}

/** Deletes the rows in the range. The default is all rows, including applied state. */
export async function emptyIndex(base: KeyValue, range = tagRange(0, 0xff)): Promise<void> {
  for await (const page of scanPages(base, { ...range, countMax: PAGE_COUNT })) {
    await base.batch(
      page.map(({ key }) => ({ type: 'del', key })),
      { sync: true },
    )
  }
}

async function collect(base: KeyValue): Promise<Collected> {
  const collected: Collected = {
    base: undefined,
    batches: [],
    batchKeys: [],
    heads: new Map(),
    applied: new Map(),
    deleted: new Map(),
    repaired: new Map(),
    isDamaged: false,
  }
  const range = tagRange(INDEX_TAG.BATCH, INDEX_TAG.DELETED + 1)
  for await (const page of scanPages(base, { ...range, countMax: PAGE_COUNT })) {
    for (const { key, value } of page) collectRow(collected, key, value)
  }
  const repairs = tagRange(INDEX_TAG.REPAIRED, INDEX_TAG.REPAIRED + 1)
  for await (const page of scanPages(base, { ...repairs, countMax: PAGE_COUNT })) {
    for (const { key, value } of page) collectRepair(collected, key, value)
  }
  return collected
}

function collectRepair(collected: Collected, key: Uint8Array, value: Uint8Array): void {
  const isKey = key.length === repairedKey(0, 0).length
  const run = isKey ? readRun(key, groupNumberOf(key), value) : undefined
  if (run === undefined) {
    collected.isDamaged = true
    return
  }
  const group = groupInKey(key) as GroupId
  const { first: slot } = run
  const runs = collected.repaired.get(group)
  if (runs === undefined) collected.repaired.set(group, new Map([[slot, run]]))
  else runs.set(slot, run)
}

function collectRow(collected: Collected, key: Uint8Array, value: Uint8Array): void {
  if (tagOf(key) === INDEX_TAG.BATCH) {
    const row = readBatchRow(key, value)
    if (row === undefined) collected.isDamaged = true
    else if (numberOf(key) === BASE_NUMBER) {
      collected.base = row
      if (row.fromLsn === DISTRUSTED) collected.isDamaged = true
    } else collected.batches.push(row)
    if (row === undefined || numberOf(key) !== BASE_NUMBER) collected.batchKeys.push(key)
    return
  }
  if (key.length !== GROUP_KEY_BYTES) return void (collected.isDamaged = true)
  const group = groupInKey(key) as GroupId
  const isKept =
    tagOf(key) === INDEX_TAG.APPLIED
      ? keep(collected.applied, group, readApplied(key, value))
      : tagOf(key) === INDEX_TAG.HEAD
        ? keep(collected.heads, group, readHead(key, value))
        : keep(collected.deleted, group, readDeleted(key, value))
  if (!isKept) collected.isDamaged = true
}

function keep<T>(rows: Map<GroupId, T>, group: GroupId, row: T | undefined): boolean {
  if (row === undefined) return false
  rows.set(group, row)
  return true
}

/** How far the index is complete: up to the first missing batch. LevelDB may lose unsynced batches and still keep later ones. */
function trustOf(collected: Collected): Trust {
  let number = collected.base?.number ?? 0
  let lsn = collected.base?.toLsn ?? 0
  for (const batch of collected.batches) {
    if (batch.number <= number) continue
    if (batch.number !== number + 1 || batch.fromLsn !== lsn) break
    number = batch.number
    lsn = batch.toLsn
  }
  return { number, lsn }
}
