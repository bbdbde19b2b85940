import assert from 'node:assert/strict'
import { encodeRows } from '../../../src/replication/storage/index/checkpoint-rows.ts'
import { INDEX_TAG, tagRange } from '../../../src/replication/storage/keys.ts'
import { openLevelStore } from '../../../src/replication/storage/leveldb/level-log-store.ts'
import { MemoryKeyValue } from '../../support/memory/key-value.ts'
import { memoryDisk, type MemoryDisk } from '../../support/memory/log-store.ts'
import { DamagedStoreError, TrimmedSlotError } from '../../../src/replication/storage/storage-errors.ts'
import { slot } from '../../../src/base/ids.ts'
import { eventually } from '../../support/eventually.ts'
import { folderBytes } from '../../support/folder-bytes.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { applied, bodiesOf, BROKER, GROUP, locationAt, persist, rowsWithTag, startStore } from './samples.ts'
import { persistAll, TrimmedLog } from './trimmed-log.ts'
import { test } from '../../support/runner/tiers.ts'

const MEBIBYTE = 1024 * 1024
const TUNING = { indexSettleBytes: 300, sweepCountMin: 1, sweepBytesMin: 1, sweepShareMin: 0 }

const open = (disk: MemoryDisk) => startStore(disk, TUNING)

/** Ten applied and swept slots, with checkpoints at 4 and 8, trimmed through slot 4. */
async function trimmed(disk: MemoryDisk, slotsPerFlush = 1) {
  const opened = await open(disk)
  const log = new TrimmedLog()
  await persist(opened.store, GROUP, [log.promise(1)])
  for (let at = 1; at <= 10; at++) {
    await persist(opened.store, GROUP, log.write(at, [`body ${at}`]))
    opened.store.indexApplied(applied(at, at))
    if (at % slotsPerFlush === 0) await opened.flush(1)
    if (at === 4 || at === 8) await persistAll(opened.store, log.mark(at))
  }
  await persist(opened.store, GROUP, [log.begin(4)])
  await opened.flush(30)
  return { ...opened, log }
}

function withoutIndex(disk: MemoryDisk): MemoryDisk {
  return { ...disk, index: new MemoryKeyValue() }
}

async function rowCount(disk: MemoryDisk, tag: number): Promise<number> {
  return (await rowsWithTag(disk.index, tag)).length
}

const textOf = (value: Uint8Array | undefined): string => Buffer.from(value ?? []).toString()

test('trimmed entries leave the index and the journal, and reading them fails', async () => {
  const disk = memoryDisk()
  const { store, host } = await trimmed(disk)
  assert.deepEqual(await bodiesOf(store, 5, 10), [
    'body 5',
    'body 6',
    'body 7',
    'body 8',
    'body 9',
    'body 10',
  ])
  await assert.rejects(bodiesOf(store, 4, 10), TrimmedSlotError)
  assert.equal(await rowCount(disk, INDEX_TAG.RUN), 6)
  assert.equal(await rowCount(disk, INDEX_TAG.LOCATION), 6)
  assert.equal((await locationAt(store, GROUP, 4))?.slot, 5)
  assert.equal((await store.findTime(GROUP, 0))?.slot, 5)
  const records = await disk.journal.scan({ ...tagRange(3, 4), countMax: 100 })
  const texts = records.map(({ value }) => Buffer.from(value).toString('latin1'))
  assert.ok(!texts.some((text) => /body [1-4]$/.test(text)))
  assert.equal(store.groupBytes(GROUP), 'body 5body 6body 7body 8body 9body 10'.length)
  assert.deepEqual(host.failures, [])
})

test('a row of offsets that reaches over the start of a log stays until all of it lies below', async () => {
  const disk = memoryDisk()
  const { store, log, flush } = await trimmed(disk, 3)
  assert.equal(await rowCount(disk, INDEX_TAG.LOCATION), 3)
  assert.equal((await locationAt(store, GROUP, 4))?.slot, 5)
  assert.equal((await locationAt(store, GROUP, 0))?.slot, 5)
  await persist(store, GROUP, [log.begin(8)])
  await flush(30)
  assert.equal(await rowCount(disk, INDEX_TAG.LOCATION), 2)
  assert.equal((await locationAt(store, GROUP, 8))?.slot, 9)
})

test('a trimmed log is found again, from its index and from its journal alone', async () => {
  const disk = memoryDisk()
  const { log } = await trimmed(disk)
  for (const loses of ['nothing', 'index'] as const) {
    const { store, groups } = await open(loses === 'index' ? withoutIndex(disk) : disk)
    const [found] = groups
    assert.deepEqual(found?.state, log.state)
    assert.equal((found?.applied.slot ?? 0) + (found?.tail.length ?? 0), 10)
    assert.equal(found?.applied.slot, loses === 'index' ? 4 : 10)
    assert.deepEqual(
      (await store.recoverRows(GROUP)).map(({ value }) => textOf(value)),
      [loses === 'index' ? '4' : '10'],
    )
    const part = await store.readPart(GROUP, slot(9), 0)
    assert.deepEqual(part, Buffer.from(log.checkpoint(8).parts[0] ?? []))
  }
})

test('a machine that began at a checkpoint keeps its whole table through the next start', async () => {
  const disk = memoryDisk()
  await trimmed(disk)
  const rebuilt = withoutIndex(disk)
  const first = await open(rebuilt)
  first.store.indexApplied({ ...applied(5, 5), rows: [{ key: Buffer.from('new'), value: Buffer.from('5') }] })
  await first.flush(5)
  await first.store.close()
  const { store } = await open(rebuilt)
  assert.deepEqual(
    (await store.recoverRows(GROUP)).map(({ key, value }) => `${textOf(key)} ${textOf(value)}`),
    ['last 4', 'new 5'],
  )
})

test('a part of a checkpoint that the journal has lost is damage of the store', async () => {
  const disk = memoryDisk()
  await trimmed(disk)
  const records = await disk.journal.scan({ ...tagRange(3, 4), countMax: 100 })
  const part = records.find(({ value }) => Buffer.from(value).toString('latin1').endsWith('last4'))
  assert.ok(part !== undefined)
  await disk.journal.batch([{ type: 'del', key: part.key }], { sync: true })
  await assert.rejects(open(withoutIndex(disk)), DamagedStoreError)
})

test('unreferenced checkpoint parts are freed, including those left by a crash', async () => {
  const disk = memoryDisk()
  const { store, log, flush } = await trimmed(disk)
  assert.equal(await rowCount(disk, INDEX_TAG.CHECKPOINT), 2)
  // Written before a crash took the state record, and written again.
  const [part = [], state = []] = log.mark(10)
  await persistAll(store, [part, part, state, [log.begin(8)]])
  await flush(30)
  assert.equal(await rowCount(disk, INDEX_TAG.CHECKPOINT), 2)
  assert.equal(await store.readPart(GROUP, slot(5), 0), undefined)
  const journal = await disk.journal.scan({ ...tagRange(3, 4), countMax: 100 })
  const texts = journal.map(({ value }) => Buffer.from(value).toString('latin1'))
  assert.equal(texts.filter((text) => /last(4|8|10)$/.test(text)).length, 2)
})

test('a reset to a checkpoint beyond the log discards all entries and state machine rows', async () => {
  const disk = memoryDisk()
  const { store, flush } = await trimmed(disk)
  const log = new TrimmedLog()
  log.write(1, Array<string>(20).fill('elsewhere'))
  log.promise(2, 20)
  await persistAll(store, log.mark(20, 'start'))
  const rows = [{ key: Buffer.from('other'), value: Buffer.from('20') }]
  store.indexApplied({ ...applied(20, 21), rows, isReset: true })
  await flush(30)
  await persist(store, GROUP, log.write(21, ['body 21']))
  store.indexApplied({ ...applied(21, 21), rows: [] })
  await flush(5)
  assert.deepEqual(await bodiesOf(store, 21, 30), ['body 21'])
  assert.equal(await rowCount(disk, INDEX_TAG.LOCATION), 1)
  assert.deepEqual(
    (await store.readLocations(GROUP, 20, 9)).map((location) => location.slot),
    [21],
  )
  await store.close()
  for (const loses of ['nothing', 'index'] as const) {
    const again = await open(loses === 'index' ? withoutIndex(disk) : disk)
    assert.equal(again.groups[0]?.applied.slot, loses === 'index' ? 20 : 21)
    const keys = (await again.store.recoverRows(GROUP)).map(({ key }) => textOf(key))
    assert.deepEqual(keys, [loses === 'index' ? 'last' : 'other'])
  }
})

test('a read that races with a trim reports the trim, not damage', async () => {
  const disk = memoryDisk()
  const { store, log, flush, host } = await trimmed(disk)
  const { scan } = disk.index
  // The rows go while the read waits for them.
  disk.index.scan = async (range) => {
    if (range.reverse !== true) return scan.call(disk.index, range)
    disk.index.scan = scan
    await persist(store, GROUP, [log.begin(8)])
    await flush(30)
    return scan.call(disk.index, range)
  }
  await assert.rejects(store.readLocations(GROUP, 4, 2), TrimmedSlotError)
  assert.deepEqual([host.failures, host.warnings], [[], []])
})

test('rows come back from parts, however small these are', () => {
  const rows = Array.from({ length: 9 }, (_, at) => ({
    key: Buffer.from(`key ${at}`),
    value: Buffer.alloc(at * 10, at),
  }))
  assert.ok([...encodeRows(rows, 40)].length > 4)
  assert.equal([...encodeRows(rows)].length, 1)
  assert.deepEqual([...encodeRows([])], [])
})

test('reclaims the disk space of a trimmed log @long', { timeout: 60_000 }, async (t) => {
  const folder = tempDir(t)
  const failures: Error[] = []
  const store = await openLevelStore(folder, { brokerId: BROKER, onFailure: (error) => failures.push(error) })
  t.after(() => store.close())
  await store.recover()
  const log = new TrimmedLog()
  await persist(store, GROUP, [log.promise(1)])
  for (let at = 1; at <= 48; at++) {
    await persist(store, GROUP, log.write(at, ['x'.repeat(MEBIBYTE)]))
    store.indexApplied(applied(at, at))
    if (at === 46) await persistAll(store, log.mark(at))
  }
  assert.ok((await folderBytes(folder)) > 48 * MEBIBYTE)
  await persist(store, GROUP, [log.begin(46)])
  await eventually(async () => assert.ok((await folderBytes(folder)) < 8 * MEBIBYTE), { timeoutMs: 30_000 })
  assert.equal(store.groupBytes(GROUP), 2 * MEBIBYTE)
  assert.equal((await bodiesOf(store, 47, 48)).length, 2)
  assert.deepEqual(failures, [])
})
