import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { Settlements } from '../../../../src/api/service/groups/settlements.ts'
import { pluck } from '../../../support/lists.ts'

test('acks that arrive during a request share the next one, even if that request fails', async () => {
  const sent: number[][] = []
  let failFirst = (_error: Error): void => undefined
  const settlements = new Settlements(({ done = [] }) => {
    if (sent.push(pluck(done, 'offset')) === 1) return new Promise((_, reject) => (failFirst = reject))
    return Promise.resolve({ settled: done.length, lost: [], leaseMs: undefined })
  })
  const results = []
  for (const offset of [0, 1, 2]) {
    results.push(settlements.add({ delivery: 'd', done: [{ partition: 0, offset }] }))
    await setImmediate()
  }
  failFirst(new Error('No quorum.'))
  assert.deepEqual(pluck(await Promise.allSettled(results), 'status'), ['rejected', 'fulfilled', 'fulfilled'])
  assert.deepEqual(sent, [[0], [1, 2]])
})
