import { readFloor } from '../../../src/replication/storage/index/rows.ts'
import { decodeRecord } from '../../../src/replication/storage/journal/journal-record.ts'
import type { WriteOperation, Pair } from '../../../src/replication/storage/key-value.ts'
import { FLOOR_KEY, JOURNAL_TAG, numberOf, tagRange } from '../../../src/replication/storage/keys.ts'
import type { MemoryKeyValue } from '../../support/memory/key-value.ts'
import { readIndex } from '../../../src/replication/storage/recovery/stored-index.ts'
import type { Random } from '../../support/random.ts'

/** Corruption favors this many newest records, because they are probably not applied yet. */
const NEWEST_COUNT = 6

/** A corrupted journal value. Undefined means that the record is lost. */
export interface Corruption {
  readonly key: Uint8Array
  readonly value: Uint8Array | undefined
}

/** Corruption of a journal while its broker is down. */
export interface OfflineCorruption {
  readonly valuesMax: number
  /** Whether headers and whole records are affected too, and not only entry bodies. */
  readonly corruptsRecords: boolean
}

/** Flips a bit in the body of some entry. */
export async function corruptBody(journal: MemoryKeyValue, random: Random): Promise<Corruption | undefined> {
  const pair = pick(await records(journal), random)
  if (pair === undefined) return undefined
  const record = decodeRecord(pair.key, pair.value)
  const withBodies = record?.kind === 'persist' ? record.entries.filter((entry) => entry.bodyLength > 0) : []
  if (withBodies.length === 0) return undefined
  const { bodyAt, bodyLength } = random.pick(withBodies)
  return flipped(pair, bodyAt + random.integer(bodyLength), random)
}

/**
 * Corrupts a record's header or deletes the record. It picks only durably indexed records, because the index shows what
 * was lost. Any other record could have been a promise, and its loss would invalidate the whole store.
 */
export async function corruptRecord(
  { journal, index }: { readonly journal: MemoryKeyValue; readonly index: MemoryKeyValue },
  random: Random,
): Promise<Corruption | undefined> {
  const floorRow = await journal.get(FLOOR_KEY)
  const floor = floorRow === undefined ? undefined : readFloor(FLOOR_KEY, floorRow)
  const { trusted, isRebuilt, isDamaged } = await readIndex(index, floor?.lsn ?? 0)
  if (isRebuilt || isDamaged) return undefined
  const all = await records(journal)
  // Keep the newest record. Losing the end of the journal is a different fault.
  const known = all.slice(0, -1).filter(({ key }) => numberOf(key) <= trusted.lsn)
  const pair = pick(known, random)
  const record = pair === undefined ? undefined : decodeRecord(pair.key, pair.value)
  // Checkpoints are not repaired; later ones replace them.
  if (pair === undefined || record?.kind !== 'persist') return undefined
  if (random.chance(0.5)) return { key: pair.key, value: undefined }
  const headLength = record.entries[0]?.bodyAt ?? pair.value.length
  return flipped(pair, random.integer(headLength), random)
}

export function operationOf({ key, value }: Corruption): WriteOperation {
  return value === undefined ? { type: 'del', key } : { type: 'put', key, value }
}

async function records(journal: MemoryKeyValue): Promise<readonly Pair[]> {
  return await journal.scan({ ...tagRange(JOURNAL_TAG.RECORD, JOURNAL_TAG.RECORD + 1), countMax: 1e6 })
}

function pick(pairs: readonly Pair[], random: Random): Pair | undefined {
  if (pairs.length === 0) return undefined
  return random.pick(random.chance(0.5) ? pairs : pairs.slice(-NEWEST_COUNT))
}

/** Works on a copy, because entries in memory may be views of the stored value. */
function flipped({ key, value }: Pair, at: number, random: Random): Corruption {
  const copy = Buffer.from(value)
  copy[at] = (copy[at] ?? 0) ^ (1 << random.integer(8))
  return { key, value: copy }
}
