import assert from 'node:assert/strict'
import { denseSpan } from '../../../api/http/support/batches.ts'
import { test } from 'node:test'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import fc from 'fast-check'
import { BATCH_OVERHEAD_BYTES, takeUpTo } from '../../../../src/services/log/batches/offsets.ts'
import { Tail, TailCache } from '../../../../src/services/log/batches/tail-cache.ts'
import type { CommittedBatch } from '../../../../src/services/log/port/record.ts'

/** The cache size of a batch of 100 bytes. */
const HELD_BYTES = 100 + BATCH_OVERHEAD_BYTES

function batchAt(baseOffset: number, recordCount = 1, byteLength = 100): CommittedBatch {
  return { ...denseSpan(baseOffset, recordCount), byteLength, records: [] }
}

/** One partition's part of the cache. By default the index has every batch. */
function open(cache: TailCache, indexedOffset = () => Infinity) {
  let tail = new Tail(indexedOffset)
  return {
    add: (batch: CommittedBatch) => cache.add(tail, batch),
    from: (offset: number, recordsMax: number, bytesMax: number) =>
      tail.from(offset, { recordsMax, bytesMax }),
    find: (offset: number) => tail.find(offset),
    clear() {
      cache.clear(tail)
      tail = new Tail(indexedOffset)
    },
  }
}

function fill(view: ReturnType<typeof open>, count: number, from = 0): void {
  for (let offset = from; offset < from + count; offset++) view.add(batchAt(offset))
}

const offsets = (batches: readonly CommittedBatch[] | undefined) => batches?.map((batch) => batch.baseOffset)

test('readers at the tail get the same objects, from the batch that holds their offset', () => {
  const view = open(new TailCache(10_000))
  view.add(batchAt(10, 5))
  view.add(batchAt(15, 5))
  const read = view.from(12, 100, 10_000)
  assert.deepEqual(offsets(read), [10, 15])
  assert.equal(view.from(14, 100, 10_000)![0], read![0])
  assert.equal(view.find(16), read![1])
})

test('offsets before the first or after the last cached batch are misses', () => {
  const view = open(new TailCache(10_000))
  assert.equal(view.from(0, 1, 1), undefined)
  view.add(batchAt(10, 5))
  for (const offset of [9, 15]) {
    assert.equal(view.from(offset, 1, 1), undefined)
    assert.equal(view.find(offset), undefined)
  }
})

test('a read stops at its bounds of records and bytes, and gives one batch at least', () => {
  const view = open(new TailCache(10_000))
  for (const offset of [0, 10, 20]) view.add(batchAt(offset, 10))
  assert.deepEqual(offsets(view.from(0, 1, 10_000)), [0])
  assert.deepEqual(offsets(view.from(0, 10, 10_000)), [0])
  assert.deepEqual(offsets(view.from(0, 11, 10_000)), [0, 10])
  assert.deepEqual(offsets(view.from(5, 10, 10_000)), [0, 10])
  assert.deepEqual(offsets(view.from(0, 100, 250)), [0, 10])
  assert.deepEqual(offsets(view.from(0, 100, 1)), [0])
  assert.deepEqual(offsets(takeUpTo([batchAt(0)], 0, 0, { recordsMax: 0, bytesMax: 0 })), [0])
})

test('all partitions share one budget: the batch that was added first goes first', () => {
  const cache = new TailCache(10 * HELD_BYTES)
  const [a, b] = [open(cache), open(cache)]
  fill(a, 5)
  fill(b, 5)
  assert.equal(cache.bytes, 10 * HELD_BYTES)
  fill(b, 3, 5)
  assert.equal(cache.bytes, 10 * HELD_BYTES)
  assert.equal(a.from(2, 9, 9_999), undefined)
  assert.deepEqual(offsets(a.from(3, 9, 9_999)), [3, 4])
  assert.equal(b.from(0, 99, 9_999)!.length, 8)
})

test('a batch larger than the budget is not kept', () => {
  const cache = new TailCache(HELD_BYTES - 1)
  const view = open(cache)
  view.add(batchAt(0))
  assert.equal(cache.bytes, 0)
  assert.equal(view.from(0, 1, 1), undefined)
  view.add(batchAt(1, 1, 10))
  assert.deepEqual(offsets(view.from(1, 1, 1)), [1])
})

test('a batch is evicted only when the index has it', () => {
  const cache = new TailCache(2 * HELD_BYTES)
  let indexed = 1
  const view = open(cache, () => indexed)
  fill(view, 5)
  assert.equal(view.find(0), undefined)
  assert.deepEqual(offsets(view.from(1, 9, 9_999)), [1, 2, 3, 4])
  indexed = 5
  cache.evict()
  assert.equal(cache.bytes, 2 * HELD_BYTES)
})

test('a partition that stops or is reset gives its bytes back, whatever comes and goes around it', () => {
  const step = fc.record({
    partition: fc.nat(3),
    kind: fc.constantFrom('add', 'add', 'add', 'reopen', 'reset'),
    byteLength: fc.nat(4_000),
  })
  fc.assert(
    fc.property(fc.array(step, { maxLength: 300 }), (steps) => {
      const cache = new TailCache(10_000)
      const parts = [0, 1, 2, 3].map(() => ({ view: open(cache), next: 0 }))
      for (const { partition, kind, byteLength } of steps) {
        const part = parts[partition]!
        if (kind === 'reopen') {
          part.view.clear()
          parts[partition] = { view: open(cache), next: 0 }
        } else if (kind === 'reset') {
          part.view.clear()
          part.next += 10
        } else part.view.add(batchAt(part.next++, 1, byteLength))
        const held = parts.flatMap(({ view, next }) =>
          Array.from({ length: next }, (_, offset) => view.find(offset)).filter(
            (batch) => batch !== undefined,
          ),
        )
        const bytes = held.reduce((sum, batch) => sum + batch.byteLength + BATCH_OVERHEAD_BYTES, 0)
        assert.equal(cache.bytes, bytes)
        assert.ok(bytes <= 10_000)
      }
    }),
    { numRuns: 50 },
  )
})

test('deleted partitions do not accumulate in the eviction queue', () => {
  const cache = new TailCache(1e9)
  for (let round = 0; round < 100; round++) {
    const view = open(cache)
    fill(view, 100)
    view.clear()
  }
  assert.equal(cache.bytes, 0)
  assert.ok(cache.orderLength < 2_500, `${cache.orderLength} places`)
})

test('an evicted batch is released before the next compaction', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const view = open(new TailCache(3 * HELD_BYTES))
  const first = new WeakRef(batchAt(0))
  view.add(first.deref()!)
  fill(view, 3, 1)
  // A dereferenced WeakRef keeps its target alive until the end of the turn.
  await new Promise((resolve) => setImmediate(resolve))
  collect()
  assert.equal(first.deref(), undefined)
})

test('small bodies do not keep their original buffer alive', () => {
  const cache = new TailCache(1_000_000)
  const received = Buffer.alloc(1_000_000, 'x')
  const kept = [0, 1, 2].map((at) => cache.bodyOf(received.subarray(at * 100, at * 100 + 100)))
  for (const body of kept) {
    assert.equal(Buffer.compare(body, received.subarray(0, 100)), 0)
    assert.ok(body.buffer.byteLength <= 64 * 1024)
  }
  assert.equal(new Set(kept.map((body) => body.buffer)).size, 1, 'They share a slab.')
  const large = received.subarray(0, 5_000)
  assert.equal(cache.bodyOf(large), large)
})
