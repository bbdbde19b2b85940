import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DeadlineHeap } from '../../../src/base/time/deadline-heap.ts'
import fc from 'fast-check'

test('due items are returned once, earliest first, and the rest stay', () => {
  const heap = new DeadlineHeap<string>()
  for (const [item, atMs] of [
    ['c', 30],
    ['a', 10],
    ['b', 20],
  ] as const)
    heap.set(item, atMs)
  assert.equal(heap.firstMs, 10)
  assert.deepEqual(heap.takeDue(20), ['a', 'b'])
  assert.deepEqual(heap.takeDue(20), [])
  assert.equal(heap.firstMs, 30)
  assert.equal(heap.size, 1)
})

test('a deadline that is set again or deleted is forgotten', () => {
  const heap = new DeadlineHeap<string>()
  heap.set('a', 10)
  heap.set('a', 50)
  heap.set('b', 20)
  heap.delete('b')
  assert.equal(heap.get('a'), 50)
  assert.equal(heap.get('b'), undefined)
  assert.deepEqual(heap.takeDue(49), [])
  heap.set('a', 10)
  heap.set('a', 50)
  assert.deepEqual(heap.takeDue(100), ['a'])
  assert.equal(heap.firstMs, undefined)
})

test('it does what a plain map would, however deadlines are moved about', () => {
  const step = fc.oneof(
    fc.record({ kind: fc.constant('set' as const), item: fc.nat(8), atMs: fc.nat(100) }),
    fc.record({ kind: fc.constant('delete' as const), item: fc.nat(8), atMs: fc.constant(0) }),
    fc.record({ kind: fc.constant('take' as const), item: fc.constant(0), atMs: fc.nat(100) }),
  )
  fc.assert(
    fc.property(fc.array(step, { maxLength: 400 }), (steps) => {
      const heap = new DeadlineHeap<number>()
      const model = new Map<number, number>()
      for (const { kind, item, atMs } of steps) {
        if (kind === 'set') {
          heap.set(item, atMs)
          model.set(item, atMs)
        } else if (kind === 'delete') {
          heap.delete(item)
          model.delete(item)
        } else {
          const due = [...model].filter(([, dueMs]) => dueMs <= atMs).map(([due]) => due)
          const taken = heap.takeDue(atMs)
          const times = taken.map((each) => model.get(each)!)
          assert.deepEqual(
            times,
            times.toSorted((a, b) => a - b),
          )
          assert.deepEqual(taken.toSorted(), due.toSorted())
          for (const each of due) model.delete(each)
        }
        assert.equal(heap.size, model.size)
        assert.equal(heap.firstMs, model.size === 0 ? undefined : Math.min(...model.values()))
      }
    }),
    { numRuns: 60 },
  )
})

test('with a tie-break, the order and the count of due items do not depend on the history', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(6), fc.option(fc.nat(2))), { size: 'medium' }), (changes) => {
      const heap = new DeadlineHeap<number>((a, b) => a - b)
      for (const [item, atMs] of changes) {
        if (atMs === null) heap.delete(item)
        else heap.set(item, atMs)
      }
      const due = [...new Map(changes)]
        .filter(([, atMs]) => atMs !== null && atMs <= 1)
        .sort(([a, aMs], [b, bMs]) => aMs! - bMs! || a - b)
        .map(([item]) => item)
      assert.equal(heap.countDue(1, 4), Math.min(4, due.length))
      if (due.length > 0) assert.equal(heap.first, due[0])
      assert.deepEqual(heap.takeDue(1), due)
    }),
  )
})
