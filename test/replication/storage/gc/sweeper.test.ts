import assert from 'node:assert/strict'
import type { Write } from '../../../../src/consensus/paxos/effects.ts'
import { groupRange, INDEX_TAG } from '../../../../src/replication/storage/keys.ts'
import { memoryDisk, openMemoryStore } from '../../../support/memory/log-store.ts'
import { slot, type GroupId } from '../../../../src/base/ids.ts'
import { applied, GROUP, OTHER, persist, SampleLog, TestHost } from '../samples.ts'
import { test } from '../../../support/runner/tiers.ts'

/** A store with two groups, whose sweeper frees ten rows a step when nothing is written. */
async function start() {
  const host = new TestHost()
  const disk = memoryDisk()
  const store = await openMemoryStore(disk, host.options({ sweepCountMax: 10 }))
  await store.recover()
  const logs = new Map([GROUP, OTHER].map((group) => [group, new SampleLog()] as const))
  for (const [group, log] of logs) await persist(store, group, [log.promise(1)])
  /** Persists of one record each, whose body is one byte: `groupBytes` counts the records that are held. */
  const write = async (group: GroupId, count: number): Promise<void> => {
    const log = logs.get(group) ?? new SampleLog()
    for (let each = 0; each < count; each++) {
      const at = log.lastSlot + 1
      await persist(store, group, log.write(at, ['x']))
      store.indexApplied(applied(at, at, group))
    }
  }
  const trim = async (group: GroupId, keptCount: number): Promise<void> =>
    await persist(store, group, [startOf(logs.get(group) ?? new SampleLog(), keptCount)])
  /** Flushes the index repeatedly, with one sweeper step after each flush. */
  const { flush } = host
  const runCount = async (group: GroupId): Promise<number> =>
    (await disk.index.scan({ ...groupRange(INDEX_TAG.RUN, group), countMax: 1_000 })).length
  return { store, write, trim, flush, runCount }
}

/** The state record by which the log begins at its newest records. */
function startOf(log: SampleLog, keptCount: number): Write {
  const last = log.lastSlot - keptCount
  const { configuration } = log.state
  const machine = { offset: last, lastAppendedAtMs: 1, logBytes: 0, partCount: 0 }
  const logStart = { slot: slot(last + 1), chain: log.chainAt(last), configuration, ...machine }
  log.state = { ...log.state, logStart, lastSlot: slot(log.lastSlot) }
  return { kind: 'state', state: log.state }
}

test('frees trimmed rows as fast as new records arrive, at any batch size', async () => {
  const { store, write, trim, flush } = await start()
  for (let round = 0; round < 20; round++) {
    await write(GROUP, 60)
    await trim(GROUP, 30)
    await flush()
    assert.ok(store.groupBytes(GROUP) <= 2 * 30, `${store.groupBytes(GROUP)} records after round ${round}`)
  }
})

test('frees a trimmed log while a large group that was deleted is being freed', async () => {
  const { store, write, trim, flush, runCount } = await start()
  await write(GROUP, 300)
  await write(OTHER, 30)
  await flush(2)
  await store.deleteGroup(GROUP)
  await trim(OTHER, 5)
  await flush(15)
  assert.equal(store.groupBytes(OTHER), 5)
  const leftCount = await runCount(GROUP)
  assert.ok(leftCount > 0 && leftCount < 250, `${leftCount} rows of the deleted group`)
  await flush(60)
  assert.equal(await runCount(GROUP), 0)
})

test('shares the budget fairly among trimmed logs', async () => {
  const { store, write, trim, flush } = await start()
  for (const group of [GROUP, OTHER]) await write(group, 300)
  await flush(2)
  for (const group of [GROUP, OTHER]) await trim(group, 1)
  await flush(10)
  for (const group of [GROUP, OTHER]) {
    const heldCount = store.groupBytes(group)
    assert.ok(heldCount > 200 && heldCount < 280, `${heldCount} records`)
  }
})
