import assert from 'node:assert/strict'
import fc from 'fast-check'
import { INDEX_TAG, locationKey } from '../../../../src/replication/storage/keys.ts'
import type { BatchLocation } from '../../../../src/replication/storage/log-store.ts'
import {
  locationPuts,
  LOCATIONS_PER_ROW,
  readLocationRow,
} from '../../../../src/replication/storage/index/location-rows.ts'
import { memoryDisk } from '../../../support/memory/log-store.ts'
import { slot } from '../../../../src/base/ids.ts'
import {
  applied,
  flippedAt,
  GROUP,
  locationAt,
  persist,
  rowsWithTag,
  SampleLog,
  startStore,
} from '../samples.ts'
import { scaled, test } from '../../../support/runner/tiers.ts'

/** Locations with the given record counts, separated by slots without records. */
function locationsOf(counts: readonly number[], from = 0): readonly BatchLocation[] {
  const locations: BatchLocation[] = []
  let baseOffset = from
  for (const recordCount of counts) {
    const place = locations.length
    locations.push({ slot: slot(2 * place + 1), baseOffset, recordCount, appendedAtMs: 1_000 * place })
    baseOffset += recordCount
  }
  return locations
}

const counts = fc.array(fc.integer({ min: 1, max: 1e9 }), { maxLength: 100 })

test('locations come back from their rows as they were, few rows for many', () => {
  fc.assert(
    fc.property(counts, fc.nat(), (each, from) => {
      const locations = locationsOf(each, from)
      const puts = locationPuts(GROUP, locations)
      assert.equal(puts.length, Math.ceil(locations.length / LOCATIONS_PER_ROW))
      assert.deepEqual(
        puts.flatMap((put) => (put.type === 'put' ? readLocationRow(put.key, put.value) : [])),
        locations,
      )
    }),
  )
})

test('a gap in the offsets starts a new row', () => {
  const locations = [...locationsOf([5, 5]), ...locationsOf([5], 20)]
  const keys = locationPuts(GROUP, locations).map(({ key }) => key)
  assert.deepEqual(keys, [locationKey(GROUP, 0), locationKey(GROUP, 20)])
})

test('a corrupt, misplaced or truncated row does not decode', () => {
  const [put] = locationPuts(GROUP, locationsOf([3, 4]))
  assert.ok(put?.type === 'put')
  const { key, value } = put
  for (let at = 0; at < value.length; at++)
    assert.equal(readLocationRow(key, flippedAt(value, at)), undefined)
  assert.equal(readLocationRow(locationKey(GROUP, 1), value), undefined)
  assert.equal(readLocationRow(key, value.subarray(0, 24)), undefined)
  assert.equal(readLocationRow(key, value.subarray(0, 4)), undefined)
})

test('every offset and time is found whatever rows its locations lie in, also where rows overlap @scaled', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1, maxLength: 90 }),
      fc.array(fc.nat({ max: 90 }), { maxLength: 6 }),
      fc.boolean(),
      async (each, cuts, overlaps) => {
        const disk = memoryDisk()
        const { store } = await startStore(disk)
        const log = new SampleLog()
        await persist(store, GROUP, [log.promise(1), ...log.write(1, Array<string>(200).fill('body'))])
        const locations = locationsOf(each)
        const end = locations.at(-1)!.baseOffset + locations.at(-1)!.recordCount
        const applied = { group: GROUP, slot: slot(200), nextOffset: end, lastAppendedAtMs: 1e6, logBytes: 9 }
        store.indexApplied({ ...applied, locations: [], rows: [] })
        await store.close()
        const places = [0, ...cuts.filter((cut) => cut < locations.length)].sort((one, other) => one - other)
        const operations = places.flatMap((place, index) => {
          const below = overlaps ? locations.length : (places[index + 1] ?? locations.length)
          return locationPuts(GROUP, locations.slice(place, below))
        })
        await disk.index.batch(operations, { sync: true })

        const { store: found } = await startStore(disk)
        assert.deepEqual(await found.readLocations(GROUP, 0, 1_000), locations)
        for (const [place, location] of locations.entries()) {
          for (
            let offset = location.baseOffset;
            offset < location.baseOffset + location.recordCount;
            offset++
          )
            assert.deepEqual(await locationAt(found, GROUP, offset), location)
          assert.deepEqual(
            await found.readLocations(GROUP, location.baseOffset, 2),
            locations.slice(place, place + 2),
          )
          assert.deepEqual(await found.findTime(GROUP, location.appendedAtMs), location)
          assert.deepEqual(await found.findTime(GROUP, location.appendedAtMs - 1), location)
        }
        assert.equal(await locationAt(found, GROUP, end), undefined)
        await found.close()
      },
    ),
    { numRuns: scaled(30) },
  )
})

test('applying entries again after a power failure leaves no old row among the new ones', async () => {
  const disk = memoryDisk()
  const { host, store } = await startStore(disk)
  const log = new SampleLog()
  await persist(store, GROUP, [log.promise(1), ...log.write(1, Array<string>(40).fill('body'))])
  for (const [from, to] of [
    [1, 20],
    [21, 22],
    [23, 24],
  ] as const) {
    store.indexApplied(applied(to, from))
    host.elapse()
    await new Promise((resolve) => setImmediate(resolve))
  }
  await store.close()
  // The batch with the applied row survives the power failure, but the earlier batches that make it trusted do not.
  const batches = await rowsWithTag(disk.index, INDEX_TAG.BATCH)
  await disk.index.batch(
    batches.map(({ key }) => ({ type: 'del', key })),
    { sync: true },
  )

  const { store: again, groups } = await startStore(disk)
  assert.equal(groups[0]?.applied.slot, 0)
  again.indexApplied(applied(40))
  await again.close()
  const { store: found } = await startStore(disk)
  for (let offset = 0; offset < 40; offset++)
    assert.equal((await locationAt(found, GROUP, offset))?.baseOffset, offset)
  await found.close()
})
