import assert from 'node:assert/strict'
import { test } from 'node:test'
import { groupId, slot } from '../../../../src/base/ids.ts'
import { AHEAD, BatchSource, type ReadLimits } from '../../../../src/services/log/batches/batch-source.ts'
import { BATCH_OVERHEAD_BYTES } from '../../../../src/services/log/batches/offsets.ts'
import type { WorkPace } from '../../../../src/services/log/batches/opened-batches.ts'
import { FOREIGN_MS_MAX, PAGES_MAX } from '../../../../src/services/log/batches/page-cache.ts'
import type { CommittedBatch } from '../../../../src/services/log/port/record.ts'
import { committedBatch } from '../../../../src/services/log/records/committed-batch.ts'
import { batch, dataAt } from '../../../replication/entries.ts'
import { eventually } from '../../../support/eventually.ts'

const MIB = 1024 * 1024
const PIECE: ReadLimits = { recordsMax: 2, bytesMax: MIB / 2 }
const LARGE: ReadLimits = { recordsMax: Infinity, bytesMax: MIB }
const range = (from: number, count: number) => Array.from({ length: count }, (_, index) => from + index)
/** The record at each offset is a batch of its own. */
const entryFor = (offset: number) => dataAt(offset + 1, batch({}))
const BATCH_BYTES = entryFor(0).body.length

/** Two partitions with endless logs on disk. `loads` records the disk reads; a read-ahead returns ten batches. */
function open(bytesMax: number, pace?: WorkPace) {
  const clock = { nowMs: 1_000 }
  const index = { offset: Infinity }
  const loads: ('piece' | 'ahead')[] = []
  const source = new BatchSource({
    bytesMax,
    pace,
    nowMs: () => clock.nowMs,
    store: {
      indexedOffset: () => index.offset,
      readLocations: async (_group, offset, countMax) =>
        range(offset, Math.min(countMax, 10)).map((baseOffset) => ({
          slot: slot(baseOffset + 1),
          baseOffset,
          recordCount: 1,
          appendedAtMs: 0,
        })),
      async readEntries(_group, from, to, bytes) {
        loads.push(bytes === AHEAD.bytesMax ? 'ahead' : 'piece')
        return range(from - 1, to - from + 1).map(entryFor)
      },
    },
  })
  const partition = (id: number) => {
    const owner = { group: groupId(id), appendedFrom: 0, checkReadable() {}, isShown: () => true }
    const batches = source.open(owner)
    const read = async (offset: number, limits = PIECE) =>
      (await batches.from(offset, limits)).map(({ baseOffset }) => baseOffset)
    return { owner, batches, read }
  }
  return { clock, index, source, loads, a: partition(1), b: partition(2) }
}

test('a sequential reader triggers a read-ahead and is then served from memory', async () => {
  const { loads, a, b } = open(4 * MIB)
  assert.deepEqual(await a.read(0), [0, 1])
  assert.deepEqual(await b.read(2), [2, 3], 'Of another group.')
  assert.deepEqual(loads, ['piece', 'piece'])
  for (let offset = 2; offset < 12; offset += 2) assert.deepEqual(await a.read(offset), [offset, offset + 1])
  assert.deepEqual(await a.read(4), [4, 5], 'A second reader shares the page.')
  assert.deepEqual(loads, ['piece', 'piece', 'ahead'])
  await a.read(12)
  assert.equal(loads.at(-1), 'ahead')
})

test('a lone reader of large pieces leaves no pages, until another reader comes', async () => {
  for (const other of ['reader', 'worker']) {
    const { source, a } = open(4 * MIB)
    for (const offset of [0, 10, 20]) await a.read(offset, LARGE)
    const { bytes } = source
    for (const offset of [30, 40, 49]) assert.deepEqual(await a.read(offset, LARGE), range(offset, 10))
    assert.equal(source.bytes, bytes)
    if (other === 'reader') await a.read(0)
    else a.batches.cached(0)
    await a.read(59, LARGE)
    assert.ok(source.bytes > bytes, other)
  }
})

test('readers that catch up together share the pages of the first', async () => {
  const { loads, a } = open(4 * MIB)
  for (let offset = 0; offset < 100; offset += 10) {
    await a.read(offset, LARGE)
    for (let reader = 0; reader < 5; reader++) await a.read(offset, { ...LARGE, recordsMax: 9 })
  }
  assert.equal(loads.length, 10)
})

test('a lone reader of few records is still served by read-aheads', async () => {
  const { loads, a } = open(4 * MIB)
  for (let offset = 0; offset < 42; offset += 2) await a.read(offset, { ...LARGE, recordsMax: 2 })
  assert.equal(loads.length, 5)
})

test('what a small read has left in memory does not shorten a larger one', async () => {
  const { a } = open(4 * MIB)
  await a.read(0)
  assert.deepEqual(await a.read(0, { ...PIECE, recordsMax: 5 }), range(0, 5))
})

test('with a full budget, nothing is read ahead until old pages expire', async () => {
  // Half of the budget is for reading ahead.
  const { clock, loads, a, b } = open(2 * (AHEAD.bytesMax + BATCH_BYTES))
  for (const { read } of [a, b]) for (const offset of [0, 2]) await read(offset)
  assert.deepEqual(loads, ['piece', 'ahead', 'piece', 'piece'])
  clock.nowMs += 10_000
  await b.read(4)
  assert.equal(loads.at(-1), 'ahead')
})

test('the number of pages is bounded, and one that was read ahead outlasts the others', async () => {
  const { loads, a, b } = open(4 * MIB)
  await b.read(0)
  await b.read(2)
  for (let reader = 0; reader < PAGES_MAX; reader++) await a.read(reader * 100)
  loads.length = 0
  await b.read(4)
  await a.read(102)
  await a.read(2)
  assert.deepEqual(loads, ['ahead', 'piece'])
})

test('readers of older records stay within the budget, and never evict the newest batches', async () => {
  const { source, loads, a } = open(40_000)
  a.batches.expectReads()
  for (const offset of range(1_000, 10)) a.batches.add(entryFor(offset), offset)
  for (let offset = 0; offset < 400; offset += 2) {
    await a.read(offset)
    assert.ok(source.bytes <= 40_000)
  }
  assert.ok(source.bytes > 30_000)
  loads.length = 0
  assert.deepEqual(await a.read(1_000, { ...PIECE, recordsMax: 10 }), range(1_000, 10))
  assert.deepEqual(loads, [])
  a.batches.close()
  assert.equal(source.bytes, 0)
})

test('a replica that no client reads keeps only the batches that the index lacks, also for its first reader', async () => {
  const { index, source, loads, a } = open(4 * MIB)
  index.offset = 0
  for (const offset of range(0, 6)) a.batches.add(entryFor(offset), offset)
  index.offset = 4
  a.batches.turnEnded()
  assert.equal(source.bytes, 2 * (BATCH_BYTES + BATCH_OVERHEAD_BYTES))
  a.batches.expectReads()
  a.batches.add(entryFor(6), 6)
  index.offset = 7
  a.batches.turnEnded()
  assert.deepEqual([await a.read(4, { ...PIECE, recordsMax: 10 }), loads], [[4, 5, 6], []])
  assert.deepEqual([await a.read(2), loads], [[2, 3], ['piece']])
  assert.deepEqual((await a.read(2, { ...PIECE, recordsMax: 10 })).slice(0, 3), [2, 3, 4])
  a.batches.close()
  assert.equal(source.bytes, 0)
})

test('readers of single records share one page from another broker, which the local replica never serves', async () => {
  const { source, loads, a } = open(4 * MIB)
  let fetchCount = 0
  const at = (offset: number) =>
    source.batchAt(a.owner.group, offset, async () => {
      fetchCount++
      const batches = range(offset, 5).map((each) => committedBatch(entryFor(each).body, each))
      return { batches, nextOffset: offset + 5 }
    })
  const found = await Promise.all([0, 4, 1].map(at))
  assert.deepEqual([found.map((batch) => (batch as CommittedBatch).baseOffset), fetchCount], [[0, 4, 1], 1])
  await a.read(0)
  assert.deepEqual(loads, ['piece'])
})

test('a page from another broker is soon fetched again, because its records may have been erased', async () => {
  const { source, clock, a } = open(4 * MIB)
  const at = (...batches: CommittedBatch[]) =>
    source.batchAt(a.owner.group, 0, async () => ({ batches, nextOffset: 9 }))
  const first = await at(committedBatch(entryFor(0).body, 0))
  assert.equal(await at(), first)
  clock.nowMs += FOREIGN_MS_MAX + 1
  assert.deepEqual([await at(), source.bytes], [9, 0])
})

test('a reader of single records uses the newest batches, unless they are trimmed', async () => {
  const { source, a } = open(4 * MIB)
  a.batches.expectReads()
  a.batches.add(entryFor(0), 0)
  const at = () => source.batchAt(a.owner.group, 0, () => Promise.reject(new Error('trimmed')))
  assert.equal(((await at()) as CommittedBatch).baseOffset, 0)
  a.owner.appendedFrom = 1
  await assert.rejects(at(), /trimmed/)
})

test('while loads wait, the next one starts only when the pace allows it', async () => {
  const turns: (() => void)[] = []
  const { loads, a } = open(0, (byteCount) => {
    assert.equal(byteCount, 2 * BATCH_BYTES)
    return new Promise<void>((resolve) => turns.push(resolve))
  })
  await a.read(0)
  assert.equal(turns.length, 0, 'A single reader is not paced.')
  const reads = Promise.all([10, 20, 30, 40, 50].map((offset) => a.read(offset)))
  await eventually(() => assert.equal(turns.length, 4))
  assert.equal(loads.length, 5)
  for (const turn of turns) turn()
  await reads
  assert.equal(loads.length, 6)
})
