import assert from 'node:assert/strict'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { TestContext } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { Level } from 'level'
import { groupId } from '../../../../src/base/ids.ts'
import type { JournaledStore } from '../../../../src/replication/storage/journaled-store.ts'
import { INDEX_TAG, JOURNAL_TAG, recordKey } from '../../../../src/replication/storage/keys.ts'
import { LevelKeyValue } from '../../../../src/replication/storage/leveldb/level-key-value.ts'
import { openLevelStore } from '../../../../src/replication/storage/leveldb/level-log-store.ts'
import { eventually } from '../../../support/eventually.ts'
import { filesWith, marker } from '../../../support/files-with.ts'
import { memoryDisk, openMemoryStore, type MemoryDisk } from '../../../support/memory/log-store.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import {
  applied,
  bodiesOf,
  BROKER,
  flippedAt,
  GROUP,
  OTHER,
  persist,
  rowsWithTag,
  SampleLog,
  startStore,
  tablesIn,
  TestHost,
} from '../samples.ts'
import { persistAll, TrimmedLog } from '../trimmed-log.ts'
import { test } from '../../../support/runner/tiers.ts'

const NEVER_MS = 1e9

async function open(t: TestContext, folder: string, purgeDelayMs = NEVER_MS, flushMsMax = NEVER_MS) {
  const store = await openLevelStore(folder, {
    brokerId: BROKER,
    onFailure: assert.ifError,
    onDamaged: (report) => assert.fail(JSON.stringify(report)),
    tuning: { purgeDelayMs, flushMsMax },
    // The store's own timers would let the process exit during a pause.
    schedule: (run, delayMs) => void (delayMs < NEVER_MS / 2 && setTimeout(run, delayMs)),
  })
  t.after(() => store.close())
  return { store, groups: await store.recover() }
}

/** A few small entries of `group`, and a row of its state machine, among far more bytes of another group. */
async function scatter(
  store: JournaledStore,
  secret: string,
  group = GROUP,
  other = OTHER,
  liveBytes = 100_000,
) {
  const [log, kept] = [new SampleLog(), new SampleLog()]
  await persist(store, group, [log.promise(1)])
  await persist(store, other, [kept.promise(1)])
  for (let slot = 1; slot <= 5; slot++) {
    await persist(store, group, log.write(slot, [secret]))
    await persist(store, other, kept.write(slot, ['x'.repeat(liveBytes)]))
  }
  store.indexApplied({ ...applied(5, 1, group), rows: [{ key: Buffer.of(1), value: Buffer.from(secret) }] })
}

async function holds({ journal }: MemoryDisk, text: string): Promise<boolean> {
  return (await rowsWithTag(journal, JOURNAL_TAG.RECORD)).some(({ value }) =>
    Buffer.from(value).includes(text),
  )
}

test('a purge removes a deleted and a retired group from every file, however small they are', async (t) => {
  const folder = tempDir(t)
  const { store } = await open(t, folder)
  const [deleted, retired] = [marker(), marker()]
  await scatter(store, deleted)
  await scatter(store, retired, groupId(1), groupId(2))
  for (const text of [deleted, retired])
    await eventually(() => assert.match(filesWith(folder, text).sort().join(), /index.*journal/))
  await store.deleteGroup(GROUP)
  void store.retireGroup(groupId(1), 2)
  await store.purge()
  assert.deepEqual(filesWith(folder, deleted, retired), [])
  assert.equal((await bodiesOf(store, 1, 99, OTHER)).length, 5)
})

test('a purge blanks the trimmed and replaced entries of a record that stays, and a rebuild finds no damage', async (t) => {
  const folder = tempDir(t)
  const { store } = await open(t, folder)
  const [trimmed, replaced] = [marker(), marker()]
  const log = new TrimmedLog()
  await persist(store, GROUP, [log.promise(1), ...log.write(1, [trimmed, trimmed, 'three', replaced])])
  await persist(store, GROUP, [log.promise(2, 3), ...log.write(4, ['four'], 2)])
  store.indexApplied(applied(4))
  await persistAll(store, log.mark(2, 'start'))
  for (const text of [trimmed, replaced]) assert.notDeepEqual(filesWith(folder, text), [])
  await store.purge()
  assert.deepEqual(filesWith(folder, trimmed, replaced), [])
  assert.deepEqual(await bodiesOf(store, 3, 99), ['three', 'four'])
  assert.equal((await store.scrub(Infinity)).damagedCount, 0)
  await store.close()

  rmSync(join(folder, 'index'), { recursive: true })
  const rebuilt = await open(t, folder)
  assert.deepEqual(rebuilt.groups[0]!.damaged, [])
  assert.deepEqual(await bodiesOf(rebuilt.store, 3, 99), ['three', 'four'])
})

test('a replay does not take blanked entries for damage when the index knows that they were applied', async () => {
  const disk = memoryDisk()
  const { store, flush } = await startStore(disk)
  const log = new TrimmedLog()
  await persist(store, GROUP, [log.promise(1), ...log.write(1, ['one', 'two', 'three'])])
  store.indexApplied(applied(3))
  await flush(2)
  // An index that is behind the floor is rebuilt, but keeps its applied state.
  const index = disk.index.copy()
  await persistAll(store, log.mark(2, 'start'))
  await scatter(store, 'garbage', groupId(1), groupId(2), 1)
  await store.deleteGroup(groupId(1))
  await store.purge()
  const { groups } = await startStore({ ...disk, index })
  const { applied: position, damaged } = groups.find(({ group }) => group === GROUP)!
  assert.deepEqual([position.slot, damaged], [3, []])
})

test('an idle store purges by itself, also what was deleted just before a restart', async (t) => {
  const folder = tempDir(t)
  const [before, after] = [marker(), marker()]
  const first = await open(t, folder)
  await scatter(first.store, before)
  await first.store.deleteGroup(GROUP)
  await first.store.close()
  assert.notDeepEqual(filesWith(folder, before), [])

  const { store } = await open(t, folder, 10)
  await eventually(() => assert.deepEqual(filesWith(folder, before), []))
  await store.close()
  // That purge has earned a rest, which a restart ends.
  const third = await open(t, folder, 500)
  await scatter(third.store, after, groupId(1), groupId(2))
  assert.notDeepEqual(filesWith(folder, after), [])
  await third.store.deleteGroup(groupId(1))
  await eventually(() => assert.deepEqual(filesWith(folder, after), []))
})

for (const [cause, restSeconds] of [
  ['deletion', 1],
  ['trim', 8],
] as const)
  test(`a store purges 30 s after a deletion. The purge of a later ${cause} waits ${restSeconds} s for each rewritten MiB @long`, async () => {
    const disk = memoryDisk()
    const { store, host, flush } = await startStore(disk)
    const at = async (seconds: number) => {
      host.nowMs = seconds * 1_000
      await flush(5)
    }
    const [log, kept] = [new SampleLog(), new SampleLog()]
    await persist(store, GROUP, [log.promise(1)])
    await persist(store, OTHER, [kept.promise(1)])
    for (let slot = 1; slot <= 45; slot++) {
      await persist(store, GROUP, log.write(slot, ['first']))
      await persist(store, OTHER, kept.write(slot, ['x'.repeat(1024 * 1024)]))
    }
    const second = new TrimmedLog()
    await persist(store, groupId(1), [second.promise(1), ...second.write(1, ['second'])])
    await at(0)
    await store.deleteGroup(GROUP)
    await at(29)
    assert.ok(await holds(disk, 'first'))
    await at(30)
    assert.ok(!(await holds(disk, 'first')))
    if (cause === 'deletion') await store.deleteGroup(groupId(1))
    else for (const writes of second.mark(1, 'start')) await persist(store, groupId(1), writes)
    await at(30 + 40 * restSeconds)
    assert.ok(await holds(disk, 'second'))
    await at(30 + 60 * restSeconds)
    assert.ok(!(await holds(disk, 'second')))
  })

test('a deletion does not wait for the timer of an earlier trim @long', async () => {
  const [disk, host] = [memoryDisk(), new TestHost()]
  const timers = new Set<{ run: () => void; atMs: number }>()
  const schedule = (run: () => void, delayMs: number) => {
    // The short pauses within a purge pass at once.
    timers.add({ run, atMs: delayMs < 10_000 ? 0 : host.nowMs + delayMs })
  }
  const store = await openMemoryStore(disk, { ...host.options(), schedule })
  await store.recover()
  const at = async (seconds: number) => {
    host.nowMs = seconds * 1_000
    for (let step = 0; step < 5; step++, await setImmediate())
      for (const timer of [...timers].filter(({ atMs }) => atMs <= host.nowMs))
        if (timers.delete(timer)) timer.run()
  }
  const [trimmed, deleted] = [new TrimmedLog(), new SampleLog()]
  await scatter(store, 'first', GROUP, OTHER, 4 * 1024 * 1024)
  await persist(store, groupId(1), [trimmed.promise(1), ...trimmed.write(1, ['trimmed'])])
  await persist(store, groupId(2), [deleted.promise(1), ...deleted.write(1, ['deleted'])])
  await at(0)
  await store.deleteGroup(GROUP)
  await at(30)
  for (const writes of trimmed.mark(1, 'start')) await persist(store, groupId(1), writes)
  await at(31)
  await at(62)
  assert.ok(await holds(disk, 'trimmed'))
  await store.deleteGroup(groupId(2))
  await at(92)
  assert.ok(!(await holds(disk, 'deleted')))
})

test('a purge of old records rewrites none of the tables before and after them', async (t) => {
  const folder = tempDir(t)
  const { store } = await open(t, folder)
  const kept = new SampleLog()
  const append = (text: string) => persist(store, OTHER, kept.write(kept.lastSlot + 1, [text]))
  /** Puts a record into a table of its own. A purge ends with a flush. */
  const addTable = async () => {
    const text = marker()
    await append(text)
    await store.purge()
    return { text, files: filesWith(folder, text) }
  }
  await persist(store, OTHER, [kept.promise(1)])
  await store.purge()
  const [before, secret] = [await addTable(), marker()]
  const log = new SampleLog()
  await persist(store, GROUP, [log.promise(1), ...log.write(1, [secret])])
  await store.purge()
  const after = await addTable()
  await store.deleteGroup(GROUP)
  const purging = { isDone: false }
  const purged = store.purge().finally(() => (purging.isDone = true))
  while (!purging.isDone) await append('new')
  await purged
  assert.deepEqual(filesWith(folder, secret), [])
  for (const { text, files } of [before, after]) {
    assert.match(files.join(), /^[^,]+\.ldb$/)
    assert.deepEqual(filesWith(folder, text), files)
  }
})

test('frequent purges beside a trickle of records leave few tables @long', async (t) => {
  const folder = tempDir(t)
  const { store } = await open(t, folder)
  const log = new SampleLog()
  await persist(store, GROUP, [log.promise(1)])
  const bodies = Array.from({ length: 40 }, (_, index) => `record ${index}`)
  for (const body of bodies) {
    await persist(store, GROUP, log.write(log.lastSlot + 1, [body]))
    await store.purge()
  }
  const { length } = await tablesIn(join(folder, 'journal'))
  assert.ok(length < 25, `${length} tables`)
  assert.deepEqual(await bodiesOf(store, 1, 99), bodies)
})

test('appends go on while the flush before a deletion is stuck, and the purge still removes everything', async (t) => {
  const [folder, secret] = [tempDir(t), marker()]
  const { store } = await open(t, folder, NEVER_MS, 1)
  await scatter(store, secret)
  await store.deleteGroup(GROUP)
  const { isolatedBatch, compact } = LevelKeyValue.prototype
  let round = 0
  const log = new SampleLog()
  t.mock.method(
    LevelKeyValue.prototype,
    'isolatedBatch',
    function (this: LevelKeyValue, ...given: Parameters<typeof isolatedBatch>) {
      this.compact = async () => {
        this.compact = compact
        await persist(store, groupId(1), [log.promise(++round)])
      }
      return isolatedBatch.apply(this, given)
    },
  )
  await store.purge()
  assert.ok(round > 0)
  assert.deepEqual(filesWith(folder, secret), [])
})

test('a deleted value leaves the files although a late flush has compacted it during an older read', async (t) => {
  const [folder, secret] = [tempDir(t), marker()]
  const sizes = { writeBufferBytes: 2 ** 20, cacheBytes: 2 ** 20 }
  const journal = await LevelKeyValue.open(folder, {
    ...sizes,
    mayCreate: true,
    isSequential: true,
    damaged: Error,
  })
  t.after(() => journal.close())
  const key = recordKey(1)
  const range = { from: key, below: recordKey(2) }
  await journal.batch([{ type: 'put', key, value: Buffer.from(secret) }], { sync: true })
  await journal.compact(range)
  let compacted: Promise<void>
  // This read keeps its snapshot until LevelDB has compacted the deletion.
  async function slowRead(
    this: Level & { compactRange(from: Uint8Array, below: Uint8Array): Promise<void> },
  ) {
    const snapshot = this.iterator()
    compacted = eventually(async () => assert.equal(await journal.get(key), undefined)).then(() =>
      this.compactRange(range.from, range.below),
    )
    await compacted
    await snapshot.close()
    return []
  }
  t.mock.method(Level.prototype, 'getMany', slowRead, { times: 1 })
  t.mock.method(journal, 'compact', () => compacted, { times: 1 })
  await Promise.all([journal.getMany([key]), journal.isolatedBatch([{ type: 'del', key }], 1)])
  await journal.compact(range)
  assert.deepEqual(filesWith(folder, secret), [])
})

test('the first purge after a start finds records that the index has lost track of', async () => {
  const disk = memoryDisk()
  const first = await startStore(disk, { sweepShareMin: 2 })
  await scatter(first.store, 'deleted', groupId(1), groupId(2), 1)
  await first.store.deleteGroup(groupId(1))
  const log = new SampleLog()
  await persist(first.store, GROUP, [log.promise(1), ...log.write(1, ['one'])])
  await persist(first.store, GROUP, log.write(2, ['replaced']))
  await persist(first.store, GROUP, [log.promise(2, 1), ...log.write(2, ['two'], 2)])
  await first.flush(5)
  await first.store.close()
  const rows = await rowsWithTag(disk.index, INDEX_TAG.GARBAGE)
  await disk.index.batch(
    rows.map(({ key }) => ({ type: 'del', key })),
    { sync: true },
  )
  assert.deepEqual([await holds(disk, 'deleted'), await holds(disk, 'replaced')], [true, true])

  const { store } = await startStore(disk)
  await store.purge()
  assert.deepEqual([await holds(disk, 'deleted'), await holds(disk, 'replaced')], [false, false])
  assert.deepEqual(await bodiesOf(store, 1, 99), ['one', 'two'])
})

test('a purge fails while a damaged record or a store that was set aside may hold the data', async (t) => {
  const disk = memoryDisk()
  const run = await startStore(disk)
  const log = new TrimmedLog()
  await persist(run.store, GROUP, [log.promise(1), ...log.write(1, ['one', 'two'])])
  await persistAll(run.store, log.mark(1, 'start'))
  const key = recordKey(1)
  await disk.journal.batch([{ type: 'put', key, value: flippedAt((await disk.journal.get(key))!, 12) }], {
    sync: true,
  })
  await assert.rejects(run.store.purge(), /record 1 is damaged/)
  assert.deepEqual(run.host.failures, [])

  const folder = tempDir(t)
  const { store } = await open(t, folder)
  const secret = marker()
  for (const name of ['index-damaged', 'damaged-0011']) {
    mkdirSync(join(folder, name))
    writeFileSync(join(folder, name, '000003.log'), secret)
  }
  await assert.rejects(store.purge(), /Delete the subfolder damaged-0011/)
  assert.deepEqual(filesWith(folder, secret), [join(folder, 'damaged-0011', '000003.log')])
})

test('a purge fails if the store closes before it has finished', async () => {
  const { store } = await startStore(memoryDisk())
  await scatter(store, 'secret')
  await store.deleteGroup(GROUP)
  await Promise.all([assert.rejects(store.purge(), /closing/), store.close()])
})
