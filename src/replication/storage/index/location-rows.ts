import { repeated, struct, u64 } from '../../../base/codec/layout.ts'
import { SLOT } from '../../paxos-codec.ts'
import type { WriteOperation } from '../key-value.ts'
import { groupNumberOf, locationKey, sealed } from '../keys.ts'
import type { BatchLocation } from '../log-store.ts'

/** How many record batches one index row locates. A trade-off: each put has a high fixed cost, but a read decodes the whole row. */
export const LOCATIONS_PER_ROW = 32

const [encodeLocations, readLocations] = sealed(
  repeated(struct<Omit<BatchLocation, 'baseOffset'>>({ slot: SLOT, recordCount: u64, appendedAtMs: u64 })),
)

/** Packs contiguous locations into rows. The key holds the first offset, and the record counts give the others. */
export function locationPuts(group: number, locations: readonly BatchLocation[]): readonly WriteOperation[] {
  const puts: WriteOperation[] = []
  for (let from = 0; from < locations.length;) {
    const row = rowFrom(locations, from)
    const key = locationKey(group, row[0]!.baseOffset)
    puts.push({ type: 'put', key, value: encodeLocations(key, row) })
    from += row.length
  }
  return puts
}

function rowFrom(locations: readonly BatchLocation[], from: number): readonly BatchLocation[] {
  let below = from + 1
  for (; below < locations.length && below < from + LOCATIONS_PER_ROW; below++) {
    const { baseOffset, recordCount } = locations[below - 1]!
    if (locations[below]!.baseOffset !== baseOffset + recordCount) break
  }
  return locations.slice(from, below)
}

/** Returns undefined if the row is damaged. */
export function readLocationRow(key: Uint8Array, bytes: Uint8Array): readonly BatchLocation[] | undefined {
  const stored = readLocations(key, bytes)
  if (stored === undefined || stored.length === 0) return undefined
  let nextOffset = groupNumberOf(key)
  return stored.map(({ slot, recordCount, appendedAtMs }) => {
    const baseOffset = nextOffset
    nextOffset += recordCount
    return { slot, baseOffset, recordCount, appendedAtMs }
  })
}

/** The offset that follows the last of these batches, or 0 if there are none. */
export function locationsEnd(locations: readonly BatchLocation[]): number {
  const last = locations.at(-1)
  return last === undefined ? 0 : last.baseOffset + last.recordCount
}
