import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as turn } from 'node:timers/promises'
import { appliedKey, headKey, INDEX_TAG, locationKey } from '../../../src/replication/storage/keys.ts'
import { memoryDisk, type MemoryDisk } from '../../support/memory/log-store.ts'
import { DamagedIndexError } from '../../../src/replication/storage/storage-errors.ts'
import {
  applied,
  bodiesOf,
  GROUP,
  locationAt,
  OTHER,
  persist,
  rowsWithTag,
  SampleLog,
  startStore,
} from './samples.ts'

/** Two groups, all of it in the index: one has applied what it holds, the other has only promised. */
async function writtenDisk(): Promise<MemoryDisk> {
  const disk = memoryDisk()
  const { host, store } = await startStore(disk, { indexSettleBytes: 300, sweepCountMin: 1 })
  const log = new SampleLog()
  const other = new SampleLog()
  for (let round = 1; round <= 6; round++) {
    await persist(store, OTHER, [other.promise(round)])
    await persist(store, GROUP, [log.promise(round), ...log.write(round, [`body ${round}`], round)])
    store.indexApplied(applied(round, round))
    host.elapse()
    await turn()
  }
  return disk
}

async function lose(disk: MemoryDisk, key: Uint8Array): Promise<void> {
  assert.notEqual(await disk.index.get(key), undefined)
  await disk.index.batch([{ type: 'del', key }], { sync: true })
}

async function recovered(disk: MemoryDisk) {
  const { store, groups } = await startStore(disk)
  assert.deepEqual(groups.map(({ group, state }) => `${group}: ${state.promised.round}`).sort(), [
    `${GROUP}: 6`,
    `${OTHER}: 6`,
  ])
  assert.equal((await bodiesOf(store, 1, 9)).length, 6)
  const found = groups.find(({ group }) => group === GROUP)
  const rows = await store.recoverRows(GROUP)
  return { store, appliedSlot: found?.applied.slot, rows: rows.map(({ value }) => String(value)) }
}

test('a group whose head is lost is found again with its promise, whether it has applied anything or not', async () => {
  for (const group of [GROUP, OTHER]) {
    const disk = await writtenDisk()
    await lose(disk, headKey(group))
    await recovered(disk)
  }
})

test('state machine rows are discarded when the applied row is lost', async () => {
  const disk = await writtenDisk()
  await lose(disk, appliedKey(GROUP))
  const { appliedSlot, rows } = await recovered(disk)
  assert.deepEqual([appliedSlot, rows], [0, []])
})

test('a lost offset row is reported as damage instead of being skipped', async () => {
  for (const offset of [0, 3, 5]) {
    const disk = await writtenDisk()
    await lose(disk, locationKey(GROUP, offset))
    const { store } = await recovered(disk)
    await assert.rejects(store.readLocations(GROUP, 0, 100), DamagedIndexError)
    await assert.rejects(locationAt(store, GROUP, offset), DamagedIndexError)
  }
})

test('a key with an unknown tag triggers an index rebuild', async () => {
  for (const tag of [INDEX_TAG.RUN + 1, INDEX_TAG.LOCATION + 1]) {
    const disk = await writtenDisk()
    const key = Buffer.from([tag, 7])
    await disk.index.batch([{ type: 'put', key, value: Buffer.alloc(8) }], { sync: true })
    await recovered(disk)
    assert.deepEqual(await rowsWithTag(disk.index, tag), [])
  }
})

test('each flipped bit in the tag of a state machine row triggers an index rebuild', async () => {
  for (let bit = 0; bit < 8; bit++) {
    const disk = await writtenDisk()
    const { key, value } = (await rowsWithTag(disk.index, INDEX_TAG.MACHINE))[0]!
    await lose(disk, key)
    const flipped = Buffer.from(key).fill(INDEX_TAG.MACHINE ^ (1 << bit), 0, 1)
    await disk.index.batch([{ type: 'put', key: flipped, value }], { sync: true })
    assert.equal((await recovered(disk)).appliedSlot, 0, `bit ${bit}`)
  }
})
