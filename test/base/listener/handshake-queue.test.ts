import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { HandshakeQueue, type HandshakeLimits } from '../../../src/base/listener/handshake-queue.ts'

function queueOf(count: number, limits: Partial<HandshakeLimits>) {
  const started: number[] = []
  const dropped: number[] = []
  const queue = new HandshakeQueue<number>({
    limits: { runningMax: 2, graceMs: 600_000, timeoutMs: 600_000, waitMsMax: 600_000, ...limits },
    start: (connection) => void started.push(connection),
    isAlmostDone: () => false,
    drop: (connection) => void dropped.push(connection),
  })
  for (let connection = 1; connection <= count; connection++) queue.add(connection, 'one address')
  return { queue, started, dropped }
}

test('starts one handshake per iteration, up to the limit, and skips clients that have left', async () => {
  const { queue, started } = queueOf(4, {})
  for (const expected of [[1], [1, 2], [1, 2]]) {
    await nextIteration()
    assert.deepEqual(started, expected)
  }
  queue.remove(3)
  queue.remove(1)
  await nextIteration()
  assert.deepEqual(started, [1, 2, 4])
})

test('drops connections that have waited too long', async () => {
  const { started, dropped } = queueOf(2, { waitMsMax: 0 })
  await nextIteration()
  assert.deepEqual([started, dropped], [[], [1, 2]])
})
