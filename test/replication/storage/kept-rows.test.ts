import assert from 'node:assert/strict'
import { test } from 'node:test'
import { slot } from '../../../src/base/ids.ts'
import { locationKey, recordKey, runKey } from '../../../src/replication/storage/keys.ts'
import { STRETCHES_MAX } from '../../../src/replication/storage/read/kept-rows.ts'
import {
  DamagedEntryError,
  DamagedIndexError,
  TrimmedSlotError,
} from '../../../src/replication/storage/storage-errors.ts'
import { memoryDisk } from '../../support/memory/log-store.ts'
import { applied, bodiesOf, flippedAt, GROUP, persist, startStore } from './samples.ts'
import { persistAll, TrimmedLog } from './trimmed-log.ts'

const PIECE = 8
const range = (from: number, count = PIECE) => Array.from({ length: count }, (_, index) => from + index)
const bodies = (from: number, count = PIECE, word = 'old') => range(from, count).map((at) => `${word} ${at}`)

/** An applied and indexed log with three slots per journal record. `read` does what a partition does for a reader. */
async function open(slotCount = 90) {
  const disk = memoryDisk()
  const { store, host, flush } = await startStore(disk)
  const log = new TrimmedLog()
  for (let at = 1; at <= slotCount; at += 3)
    await persist(store, GROUP, [...(at === 1 ? [log.promise(1)] : []), ...log.write(at, bodies(at, 3))])
  store.indexApplied(applied(slotCount))
  await flush(3)
  const counts = { scans: 0, rows: 0 }
  const beforeScans: (() => Promise<void>)[] = []
  const scan = disk.index.scan.bind(disk.index)
  disk.index.scan = async (wanted) => {
    await beforeScans.shift()?.()
    const rows = await scan(wanted)
    counts.scans++
    counts.rows += rows.length
    return rows
  }
  const slotsAt = async (from: number) =>
    (await store.readLocations(GROUP, from - 1, PIECE)).map((each) => each.slot)
  const read = async (from: number) => {
    const slots = await slotsAt(from)
    return bodiesOf(store, slots[0]!, slots.at(-1)!)
  }
  const costOf = async (starts: readonly number[]) => {
    counts.scans = counts.rows = 0
    for (const from of starts) assert.deepEqual(await read(from), bodies(from))
    return { ...counts }
  }
  return { disk, store, host, flush, log, beforeScans, slotsAt, read, costOf }
}

/** The rows of slots 1 to 72 are kept. */
async function whileReading() {
  const opened = await open()
  await opened.costOf([1, 9])
  assert.equal((await opened.costOf([17, 65])).scans, 0)
  return opened
}

test('a sequential reader seeks in the index once for many reads, and readers beside it add no seek', async () => {
  const starts = range(0, 33).map((step) => 1 + step * PIECE)
  const alone = await (await open(300)).costOf(starts)
  assert.ok(alone.scans < starts.length, `${alone.scans} scans`)
  assert.deepEqual(await (await open(300)).costOf(starts.flatMap((from) => [from, from, from])), alone)
})

test('more readers than the store keeps rows for read nothing ahead', async () => {
  // Runs and rows of locations repeat after 96 slots, so each reader costs the same.
  const starts = range(0, STRETCHES_MAX + 1).map((reader) => 1 + reader * 96)
  const { costOf } = await open(96 * starts.length)
  const first = await costOf(starts)
  assert.deepEqual(await costOf(starts.map((from) => from + 6)), first)
})

test('kept rows obey the limits of a read, and do not hide later entries', async () => {
  const { store, log, read, costOf } = await whileReading()
  const countWithin = async (bytes: number) =>
    (await store.readEntries(GROUP, slot(20), slot(40), bytes)).length
  assert.deepEqual([await countWithin(1), await countWithin(4 * 'old 20'.length)], [1, 4])
  await costOf([73])
  assert.deepEqual(await read(87), bodies(87, 4))
  await persist(store, GROUP, log.write(91, bodies(91)))
  store.indexApplied(applied(98, 91))
  await costOf([87])
})

test('kept rows lead to no entry that was trimmed and erased', async () => {
  const { store, host, log, flush, slotsAt, costOf } = await whileReading()
  await persistAll(store, log.mark(20, 'start'))
  await Promise.all([store.purge(), flush(50)])
  assert.deepEqual(await slotsAt(17), range(21))
  await assert.rejects(bodiesOf(store, 17, 24), TrimmedSlotError)
  await costOf([21, 29, 37])
  assert.deepEqual([host.damage, host.warnings], [[], []])
})

test('a trim during a read-ahead fails the read, which must not skip records', async () => {
  const { store, log, flush, beforeScans, slotsAt } = await open()
  await slotsAt(1)
  beforeScans.push(async () => {
    await persistAll(store, log.mark(40, 'start'))
    await flush(5)
  })
  await assert.rejects(slotsAt(9), TrimmedSlotError)
})

test('kept rows do not outlive a reset to a checkpoint', async () => {
  const { store, log, slotsAt } = await whileReading()
  await persistAll(store, log.mark(200, 'start'))
  store.indexApplied({ ...applied(200), locations: [], isReset: true })
  assert.deepEqual(await slotsAt(17), [])
  await assert.rejects(bodiesOf(store, 17, 24), TrimmedSlotError)
})

test('kept rows do not outlive a truncation, even one during their load', async () => {
  const { store, log, read, beforeScans } = await whileReading()
  const replace = (round: number) =>
    persist(store, GROUP, [log.promise(round, 19), ...log.write(20, bodies(20, 71, `round ${round}`), round)])
  await replace(2)
  assert.deepEqual(await read(20), bodies(20, PIECE, 'round 2'))
  await read(1)
  beforeScans.push(() => replace(3))
  await bodiesOf(store, 9, 16)
  assert.deepEqual(await read(20), bodies(20, PIECE, 'round 3'))
})

test('a recreated replica gets no rows of the one before', async () => {
  const { store, read } = await whileReading()
  await store.retireGroup(GROUP, 4)
  const log = new TrimmedLog()
  log.state = { ...log.state, minConfiguration: 4 }
  await persist(store, GROUP, [log.promise(1), ...log.write(1, bodies(1, 30, 'new'))])
  store.indexApplied(applied(30))
  assert.deepEqual(await read(17), bodies(17, PIECE, 'new'))
})

test('a read through kept rows notices a damaged body, and finds its repair', async () => {
  const { disk, store, host, read, costOf } = await whileReading()
  const [entry] = await store.readEntries(GROUP, slot(21), slot(21), 1)
  const key = recordKey(7)
  const value = (await disk.journal.get(key))!
  await disk.journal.batch([{ type: 'put', key, value: flippedAt(value, value.length - 1) }], { sync: true })
  assert.deepEqual([await read(17), host.damage.length], [bodies(17, 4), 1])
  await persist(store, GROUP, [{ kind: 'repair', entry: entry! }])
  assert.equal((await costOf([17])).scans, 0)
})

test('a lost index row fails only the reads that need it', async () => {
  const { disk, store, slotsAt, costOf } = await open()
  for (const key of [runKey(GROUP, 34), locationKey(GROUP, 32)])
    await disk.index.batch([{ type: 'del', key }], { sync: true })
  await costOf([1, 9, 17, 25])
  await assert.rejects(slotsAt(33), DamagedIndexError)
  await assert.rejects(bodiesOf(store, 33, 40), DamagedEntryError)
})

test('large entries that share a journal record load it once, but a check for damage reads the disk', async (t) => {
  const { disk, store, log } = await open(3)
  const large = bodies(4, 3, 'x'.repeat(400_000))
  await persist(store, GROUP, log.write(4, large))
  // The mock holds the results, so the garbage collector cannot take the record.
  const { mock } = t.mock.method(disk.journal, 'getMany')
  for (const at of [6, 5, 4]) assert.deepEqual(await bodiesOf(store, at, at), [large[at - 4]])
  assert.equal(mock.callCount(), 1)
  await store.readSlots(GROUP, { from: slot(4), to: slot(4), bytesMax: 1 })
  assert.equal(mock.callCount(), 2)
})
