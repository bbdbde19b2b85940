import type { GroupId } from '../../../base/ids.ts'
import type { GroupLog } from '../index/group-log.ts'
import { scanPages, type Pair } from '../key-value.ts'
import { groupRange, INDEX_TAG, locationKey } from '../keys.ts'
import type { BatchLocation } from '../log-store.ts'
import type { LogIndex } from '../index/log-index.ts'
import { locationsEnd, LOCATIONS_PER_ROW, readLocationRow } from '../index/location-rows.ts'
import { DamagedIndexError } from '../storage-errors.ts'

/**
 * A snapshot of a group's mapping from offsets to slots: database rows below offset `baseBelow`, then those still in memory. They never
 * change, because only chosen entries are applied. Rows beyond the applied position, left by a power failure, are hidden.
 */
interface Locations {
  readonly index: LogIndex
  readonly group: GroupId
  readonly inMemory: readonly BatchLocation[]
  readonly baseBelow: number
  /** Every offset in [firstOffset, endOffset) maps to a slot. */
  readonly firstOffset: number
  readonly endOffset: number
}

function locationsOf(index: LogIndex, log: GroupLog): Locations {
  const older = index.flushing?.groups.get(log.group)?.locations ?? []
  const newer = index.pending.groups.get(log.group)?.locations ?? []
  const inMemory = older.length === 0 ? [...newer] : [...older, ...newer]
  const { nextOffset } = log.applied
  return {
    index,
    group: log.group,
    inMemory,
    baseBelow: inMemory[0]?.baseOffset ?? nextOffset,
    firstOffset: log.state?.logStart.offset ?? 0,
    endOffset: nextOffset,
  }
}

/** Finds the first batch at or after a time, by binary search over offsets. `timeOf` must never decrease along the log. */
export async function findTime(
  index: LogIndex,
  log: GroupLog,
  timeMs: number,
  timeOf = (location: BatchLocation) => location.appendedAtMs,
): Promise<BatchLocation | undefined> {
  const locations = locationsOf(index, log)
  let low = log.state?.logStart.offset ?? 0
  let high = locations.baseBelow
  let found: BatchLocation | undefined
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    const [location] = await baseLocations(locations, middle, 1)
    if (location === undefined) high = middle
    else if (timeOf(location) >= timeMs) {
      found = location
      high = Math.min(middle, location.baseOffset)
    } else low = location.baseOffset + location.recordCount
  }
  return found ?? locations.inMemory.find((location) => timeOf(location) >= timeMs)
}

/** Locates up to `countMax` consecutive record batches, starting with the one that holds the offset `from`. */
export async function readLocations(
  index: LogIndex,
  log: GroupLog,
  from: number,
  countMax: number,
): Promise<readonly BatchLocation[]> {
  const locations = locationsOf(index, log)
  const offset = Math.max(from, locations.firstOffset)
  const found = await baseLocations(locations, offset, countMax)
  for (const location of locations.inMemory) {
    if (found.length >= countMax) break
    if (location.baseOffset + location.recordCount > offset) found.push(location)
  }
  checkDense(locations, { offset, countMax }, found)
  return found
}

/** Throws if the batches' offset ranges are not contiguous. Otherwise a lost index row would make readers skip records. */
function checkDense(
  { group, endOffset }: Locations,
  { offset, countMax }: { readonly offset: number; readonly countMax: number },
  found: readonly BatchLocation[],
): void {
  let next = offset
  for (const { baseOffset, recordCount } of found) {
    if (baseOffset > next) break
    next = baseOffset + recordCount
  }
  const last = found.at(-1)
  const end = found.length < countMax || last === undefined ? endOffset : last.baseOffset + last.recordCount
  if (next < end) throw new DamagedIndexError(`Group ${group} has no offset row for offset ${next}.`)
}

/**
 * Reads locations from the database, starting with the one that holds the offset. Applying entries again after a restart
 * can create overlapping rows with equal locations, so duplicates are skipped.
 */
async function baseLocations(
  locations: Locations,
  offset: number,
  countMax: number,
): Promise<BatchLocation[]> {
  const found: BatchLocation[] = []
  if (offset >= locations.baseBelow) return found
  for await (const row of rowsFrom(locations, offset, countMax)) {
    for (const location of verified(locations.group, row)) {
      if (location.baseOffset >= locations.baseBelow) return found
      if (location.baseOffset + location.recordCount <= Math.max(offset, locationsEnd(found))) continue
      found.push(location)
      if (found.length === countMax) return found
    }
  }
  return found
}

/** The row that holds the offset, and those after it. */
async function* rowsFrom(
  { index, group, baseBelow }: Locations,
  offset: number,
  countMax: number,
): AsyncGenerator<Pair> {
  const { base } = index
  const { from } = groupRange(INDEX_TAG.LOCATION, group)
  yield* await base.scan({ from, below: locationKey(group, offset + 1), reverse: true, countMax: 1 })
  const rows = { from: locationKey(group, offset + 1), below: locationKey(group, baseBelow) }
  for await (const page of scanPages(base, { ...rows, countMax: Math.ceil(countMax / LOCATIONS_PER_ROW) }))
    yield* page
}

function verified(group: GroupId, { key, value }: Pair): readonly BatchLocation[] {
  const locations = readLocationRow(key, value)
  if (locations === undefined) throw new DamagedIndexError(`A row of offsets of group ${group} is damaged.`)
  return locations
}
