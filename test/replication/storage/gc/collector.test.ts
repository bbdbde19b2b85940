import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import type { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import { INDEX_TAG } from '../../../../src/replication/storage/keys.ts'
import { openLevelStore } from '../../../../src/replication/storage/leveldb/level-log-store.ts'
import { memoryDisk, openMemoryStore, type MemoryDisk } from '../../../support/memory/log-store.ts'
import type { StoreTuning } from '../../../../src/replication/storage/options.ts'
import type { KeyRange } from '../../../../src/replication/storage/key-value.ts'
import { groupId } from '../../../../src/base/ids.ts'
import { eventually } from '../../../support/eventually.ts'
import { folderBytes } from '../../../support/folder-bytes.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { crashingFiles } from '../crashing-disk.ts'
import {
  bodiesOf,
  BROKER,
  GROUP,
  OTHER,
  persist,
  rowsWithTag,
  SampleLog,
  startStore,
  TestHost,
} from '../samples.ts'
import { test } from '../../../support/runner/tiers.ts'

const MEBIBYTE = 1024 * 1024

async function startOn(disk: MemoryDisk, tuning: Partial<StoreTuning>) {
  const files = crashingFiles(disk)
  const { journal, index } = files
  const compacted: string[] = []
  const { compact } = journal
  journal.compact = async (range: KeyRange) => {
    compacted.push(Buffer.from(range.from).toString('hex'))
    await compact.call(journal, range)
  }
  return {
    ...(await startStore(files, tuning)),
    journal,
    index,
    compacted,
    recordCount: async () => (await rowsWithTag(journal, 3)).length,
    garbageCount: async () => (await rowsWithTag(index, INDEX_TAG.GARBAGE)).length,
  }
}

/** Two groups with interleaved persists of 1,000 bytes each. */
async function fill({ store }: { store: JournaledStore }, count: number, otherEach: number) {
  const log = new SampleLog()
  const other = new SampleLog()
  await persist(store, GROUP, [log.promise(1)])
  await persist(store, OTHER, [other.promise(1)])
  for (let slot = 1; slot <= count; slot++) {
    await persist(store, GROUP, log.write(slot, ['x'.repeat(1_000)]))
    for (let each = 0; each < otherEach; each++)
      await persist(store, OTHER, other.write(other.lastSlot + 1, ['y'.repeat(1_000)]))
  }
  return { log, other }
}

test('reclaims the disk space of a deleted group @long', { timeout: 60_000 }, async (t) => {
  const folder = tempDir(t)
  const failures: Error[] = []
  const store = await openLevelStore(folder, { brokerId: BROKER, onFailure: (error) => failures.push(error) })
  t.after(() => store.close())
  await store.recover()
  const log = new SampleLog()
  const kept = new SampleLog()
  await persist(store, GROUP, [log.promise(1)])
  await persist(store, OTHER, [kept.promise(1), ...kept.write(1, ['kept'])])
  for (let slot = 1; slot <= 64; slot++) {
    await persist(store, GROUP, log.write(slot, ['x'.repeat(MEBIBYTE)]))
    await persist(store, OTHER, kept.write(slot + 1, ['kept']))
  }
  assert.ok((await folderBytes(folder)) > 64 * MEBIBYTE)
  await store.deleteGroup(GROUP)
  await eventually(async () => assert.ok((await folderBytes(folder)) < 4 * MEBIBYTE), { timeoutMs: 30_000 })
  assert.equal((await bodiesOf(store, 1, 99, OTHER)).length, 65)
  await store.close()
  assert.deepEqual(failures, [])
  const next = await openLevelStore(folder, new TestHost().options())
  t.after(() => next.close())
  const groups = await next.recover()
  assert.deepEqual(
    groups.map(({ group, tail }) => [group, tail.length]),
    [[OTHER, 65]],
  )
})

test('compacts a window only when enough of it is garbage', async () => {
  const run = await startOn(memoryDisk(), { sweepCountMin: 1, sweepShareMin: 0.5, sweepWindowBytes: 100_000 })
  const { other } = await fill(run, 10, 2)
  await run.store.deleteGroup(GROUP)
  await run.flush(6)
  assert.equal(await run.recordCount(), 33, 'a third is garbage: nothing was deleted')
  assert.equal(await run.garbageCount(), 11)
  await persist(run.store, OTHER, [other.promise(2, 10), ...other.write(11, ['z'], 2)])
  await run.flush(8)
  assert.ok((await run.recordCount()) <= 13, `${await run.recordCount()} keys`)
  assert.equal(await run.garbageCount(), 0)
  assert.equal((await bodiesOf(run.store, 1, 99, OTHER)).length, 11)
})

test('frees a journal window by window, none larger than it may be', async () => {
  const run = await startOn(memoryDisk(), { sweepCountMin: 1, sweepCountMax: 3, sweepWindowBytes: 5_000 })
  await fill(run, 40, 0)
  await run.store.deleteGroup(GROUP)
  await run.flush(60)
  const windows = new Set(run.compacted.filter((from) => from.startsWith('03')))
  assert.ok(windows.size >= 8, `${windows.size} windows for 40,000 bytes`)
  assert.equal(await run.recordCount(), 2, 'the first record of the other group, and the deletion')
  assert.equal(await run.garbageCount(), 0)
})

test('takes larger windows when there is much garbage, eight times as large at most', async () => {
  const run = await startOn(memoryDisk(), { sweepCountMin: 1, sweepWindowBytes: 2_000 })
  await fill(run, 160, 0)
  await run.store.deleteGroup(GROUP)
  await run.flush(60)
  const windows = new Set(run.compacted.filter((from) => from.startsWith('03')))
  assert.ok(windows.size >= 10 && windows.size < 40, `${windows.size} windows for 160,000 bytes`)
  assert.equal(await run.garbageCount(), 0)
})

test('frees a deleted group of many small records, though a window takes only some of their keys', async () => {
  const run = await startOn(memoryDisk(), { sweepCountMin: 1, sweepCountMax: 5, sweepWindowCountMax: 10 })
  const log = new SampleLog()
  await persist(run.store, OTHER, [new SampleLog().promise(1)])
  await persist(run.store, GROUP, [log.promise(1)])
  for (let slot = 1; slot <= 200; slot++) await persist(run.store, GROUP, log.write(slot, ['x']))
  await run.store.deleteGroup(GROUP)
  await run.flush(200)
  assert.equal(await run.garbageCount(), 0)
  assert.equal(await run.recordCount(), 2, 'the first record of the other group, and the deletion')
})

test('finds garbage that lies close together, though much more lies thinly among live records', async () => {
  const tuning = { sweepCountMin: 1, sweepShareMin: 0.5, sweepWindowBytes: 10_000 }
  const run = await startOn(memoryDisk(), tuning)
  const { other } = await fill(run, 280, 3)
  await run.store.deleteGroup(GROUP)
  await run.flush(10)
  assert.equal(await run.garbageCount(), 281, 'a quarter is garbage: nothing was deleted')
  const close = new SampleLog()
  await persist(run.store, groupId(9), [close.promise(1)])
  for (let place = 0; place < 7; place++) {
    for (let each = 0; each < 10; each++)
      await persist(run.store, groupId(9), close.write(close.lastSlot + 1, ['z'.repeat(1_000)]))
    for (let each = 0; each < 50; each++)
      await persist(run.store, OTHER, other.write(other.lastSlot + 1, ['y'.repeat(1_000)]))
  }
  await run.store.deleteGroup(groupId(9))
  await run.flush(30)
  const left = await run.garbageCount()
  assert.ok(left < 300, `${left} keys of garbage`)
})

test('repeats the work after a crash between deleting records and deleting their garbage rows', async () => {
  const disk = memoryDisk()
  const run = await startOn(disk, { sweepCountMin: 1 })
  await fill(run, 10, 0)
  await run.store.deleteGroup(GROUP)
  const { compact } = run.journal
  run.journal.compact = (range) =>
    range.from[0] === 3 ? new Promise(() => {}) : compact.call(run.journal, range)
  await run.flush(6)
  assert.equal(await run.recordCount(), 2)
  assert.equal(await run.garbageCount(), 11)
  const journal = await run.journal.crash(() => true, Infinity)
  const index = await run.index.crash(() => false, Infinity)
  const again = await startOn({ ...disk, journal, index }, { sweepCountMin: 1_000 })
  await persist(again.store, OTHER, [new SampleLog().promise(2)])
  await again.flush(6)
  assert.ok(again.compacted.some((from) => from.startsWith('03')))
  assert.ok((await again.recordCount()) <= 3, `${await again.recordCount()} keys`)
  assert.equal(await again.garbageCount(), 0)
})

test('keeps the rows of garbage whose compaction has failed, although LevelDB reports that only to the next write', async () => {
  const run = await startOn(memoryDisk(), { sweepCountMin: 1 })
  await fill(run, 10, 0)
  await run.store.deleteGroup(GROUP)
  run.journal.compact = async ({ from }) => {
    if (from[0] === 3) run.journal.failWith = new Error('No space left on device')
  }
  await run.flush(6)
  assert.equal(await run.garbageCount(), 11)
  assert.deepEqual(run.host.failures, [run.journal.failWith])
})

test('frees sparse garbage as soon as space is short', async () => {
  const [host, disk] = [new TestHost(), memoryDisk()]
  const space = { freeBytes: 1_100_000, reserveBytes: 1_000_000, full: false }
  const store = await openMemoryStore(disk, {
    ...host.options({ sweepCountMin: 1 }),
    space: async () => space,
  })
  await store.recover()
  await fill({ store }, 10, 3)
  await store.deleteGroup(GROUP)
  for (const [freeBytes, garbageCount] of [
    [1_100_000, 11],
    [1_010_000, 0],
  ] as const) {
    await host.flush(6)
    space.freeBytes = freeBytes
    await store.space()
    await host.flush(6)
    assert.equal((await rowsWithTag(disk.index, INDEX_TAG.GARBAGE)).length, garbageCount)
  }
})

/** A store with garbage and a stalled write. */
async function busyStore() {
  const run = await startOn(memoryDisk(), { sweepCountMin: 1 })
  await fill(run, 10, 0)
  await run.store.deleteGroup(GROUP)
  let finish: () => void = () => {}
  const held = new Promise<void>((resolve) => (finish = resolve))
  const { batch } = run.journal
  run.journal.batch = async (operations, options) => {
    await held
    await batch.call(run.journal, operations, options)
  }
  const waiting = persist(run.store, OTHER, [new SampleLog().promise(2)])
  await turn()
  run.host.nowMs += 1_000
  await run.flush(10)
  assert.equal(run.journal.written.length, 14)
  assert.equal(await run.garbageCount(), 11)
  return { ...run, finish, waiting }
}

test('waits while the disk is busy, but not for ever', async () => {
  const { store, flush, finish, waiting, recordCount, garbageCount } = await busyStore()
  const queuedBytes = store.usage().pendingBytes
  await flush(5)
  assert.equal(store.usage().pendingBytes, queuedBytes)
  await flush(10)
  assert.ok(store.usage().pendingBytes > queuedBytes, 'the floor is queued')
  finish()
  await waiting
  await flush(5)
  assert.ok((await recordCount()) <= 3)
  assert.equal(await garbageCount(), 0)
})

test('ends its wait when the store is closed', async () => {
  const { store, finish, waiting, host, garbageCount } = await busyStore()
  const closed = store.close()
  finish()
  await waiting
  await closed
  assert.deepEqual(host.failures, [])
  assert.ok((await garbageCount()) >= 11, 'the next start frees it')
})
