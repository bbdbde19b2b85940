import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALL_DONE, ALL_FAILED, TestGroup, text } from './test-shard.ts'

const BILLION = 1e9

for (const mode of ['queue', 'ordered'] as const) {
  test(`${mode}: one lease crosses a gap of a billion offsets, and one command passes another`, () => {
    const group = new TestGroup(mode, [2 * BILLION])
    Object.assign(group.logs[0]!, { end: BILLION + 1, sparse: { from: 0, offsets: [3, 4, BILLION] } })
    const lease = group.lease()
    assert.equal(text(lease), `0@3 0@4 0@${BILLION}`)
    assert.deepEqual(group.settle(lease, ALL_DONE), { settled: 3, lost: [], expiresAt: undefined })
    group.send({ kind: 'skip', gaps: [[0, BILLION + 1, BILLION]] })
    const { partitions, lost, deliveries } = group.state
    assert.deepEqual([partitions[0]!.next, lost, deliveries.size], [2 * BILLION + 1, 0, 0])
  })

  test(`${mode}: a gap leaves a leased record alone, and finishes it once it is back`, () => {
    const group = new TestGroup(mode, [2])
    const lease = group.lease(1)
    group.send({ kind: 'skip', gaps: [[0, 0, 1]] })
    assert.equal(group.state.deliveries.size, 1)
    group.settle(lease, { ...ALL_FAILED, gaps: [[0, 0, 1]] })
    const next = group.lease()
    assert.deepEqual([text(next), next.attempts], ['0@1', [1]])
  })
}

test('a refill from a replica that has not compacted yet does not end a backlog early', () => {
  const group = new TestGroup('queue', [9], { order: 'key', maxOpen: 10 })
  Object.assign(group.logs[0]!, {
    sparse: { from: 0, offsets: [0, 2, 8] },
    keys: { from: 0, hashes: [7, 7, 7] },
  })
  group.settle(group.lease(), ALL_DONE)
  for (const [from, offset] of [
    [2, 2],
    [3, 5],
    [6, 8],
  ] as const) {
    group.send({ kind: 'refill', partition: 0, key: 7, from, to: offset + 1, offsets: [offset] })
    const lease = group.lease()
    assert.equal(text(lease), `0@${offset}`)
    group.settle(lease, ALL_DONE)
  }
  assert.deepEqual([group.state.backlogCount, group.state.lost], [0, 0])
})
