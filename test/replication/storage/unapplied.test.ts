import assert from 'node:assert/strict'
import { test } from 'node:test'
import { MemoryKeyValue } from '../../support/memory/key-value.ts'
import { memoryDisk, openMemoryStore, type MemoryDisk } from '../../support/memory/log-store.ts'
import { type GroupId } from '../../../src/base/ids.ts'
import { flipText } from '../../support/flip.ts'
import { GROUP, OTHER, persist, SampleLog, startStore, TestHost } from './samples.ts'

const SIX = ['one', 'two', 'three', 'four', 'five', 'six']

/** A journal with six entries in each of these groups, of which `known` are known to be chosen; its index is gone. */
async function withoutIndex(known: number, ...groups: readonly GroupId[]): Promise<MemoryDisk> {
  const disk = memoryDisk()
  const { store } = await startStore(disk)
  for (const group of groups) {
    const log = new SampleLog()
    await persist(store, group, [log.promise(1), ...log.write(1, SIX)], known)
  }
  return { ...disk, index: new MemoryKeyValue() }
}

/** What a start hands out of each group, and where it begins. */
async function handedOut(disk: MemoryDisk, unappliedBytesMax: number) {
  const store = await openMemoryStore(disk, new TestHost().options({ unappliedBytesMax }))
  const found = await store.recover()
  return found.map(({ replayedThrough, tail }) => [replayedThrough, ...tail.map(({ body }) => String(body))])
}

test('recovery leaves chosen entries on disk if they exceed the memory budget, and returns the rest', async () => {
  assert.deepEqual(await handedOut(await withoutIndex(4, GROUP), 0), [[4, 'five', 'six']])
  assert.deepEqual(await handedOut(await withoutIndex(0, GROUP), 0), [[0, ...SIX]])
  assert.deepEqual(await handedOut(await withoutIndex(6, GROUP), 0), [[5, 'six']])
  assert.deepEqual(await handedOut(await withoutIndex(4, GROUP), 10_000), [[0, ...SIX]])
})

test('all groups share the memory budget', async () => {
  const disk = await withoutIndex(6, GROUP, OTHER)
  assert.deepEqual(await handedOut(disk, 6_000), [
    [0, ...SIX],
    [5, 'six'],
  ])
})

test('what follows a damaged entry is handed out: only with it can the log go on', async () => {
  const disk = await withoutIndex(6, GROUP)
  await flipText(disk.journal, 'three')
  assert.deepEqual(await handedOut(disk, 0), [[0, 'one', 'two', 'four', 'five', 'six']])
})
