import assert from 'node:assert/strict'
import { SynodError } from '../../../src/base/errors.ts'
import { IncomingRequests } from '../../../src/replication/transport/incoming-requests.ts'
import {
  encodeFrame,
  FRAME,
  framesOf,
  type EncodedFrame,
  type ReceivedFrame,
} from '../../../src/replication/transport/codec/frames.ts'
import { OUTSTANDING_REQUESTS_MAX, QUEUE_BYTES_MAX } from '../../../src/replication/transport/limits.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { eventually } from '../../support/eventually.ts'
import { LONE_CONTEXT, sendOnRawLane, startBroker } from '../../support/http-cluster.ts'
import { test } from '../../support/runner/tiers.ts'

function requestFrame(id: number, deadlineMs = 60_000): EncodedFrame {
  return encodeFrame(1, FRAME.REQUEST, { id, deadlineMs, kind: 'wait', body: Buffer.from('x') })
}

function received(frame: EncodedFrame): ReceivedFrame {
  const [first] = framesOf(Buffer.concat(frame.chunks))
  assert.ok(first !== undefined)
  return first
}

test('a peer may have 10,000 requests running; one more is answered overloaded, and a cancelled one makes room @long', () => {
  const replies: ReceivedFrame[] = []
  let running = 0
  const requests = new IncomingRequests({
    from: brokerId(2),
    context: LONE_CONTEXT,
    canFit: () => true,
    reply: (frame) => replies.push(received(frame)),
    onRequest: () => {
      running++
      return new Promise(() => undefined)
    },
  })
  for (let id = 1; id <= OUTSTANDING_REQUESTS_MAX + 1; id++) requests.receive(received(requestFrame(id)))
  assert.equal(running, OUTSTANDING_REQUESTS_MAX)
  assert.deepEqual(
    replies.map(({ type }) => type),
    [FRAME.FAILURE.type],
  )
  assert.match(String(replies[0]?.payload), /overloaded/)
  requests.receive(received(encodeFrame(0, FRAME.CANCEL, { id: 5 })))
  requests.receive(received(requestFrame(OUTSTANDING_REQUESTS_MAX + 2)))
  assert.equal(running, OUTSTANDING_REQUESTS_MAX + 1)
  requests.close()
})

test('a deadline beyond what a timer can hold does not end the request at once', async () => {
  let signal: AbortSignal | undefined
  const requests = new IncomingRequests({
    from: brokerId(2),
    context: LONE_CONTEXT,
    canFit: () => true,
    reply: () => undefined,
    onRequest: (_from, _request, options) => {
      signal = options.signal
      return new Promise(() => undefined)
    },
  })
  requests.receive(received(requestFrame(1, 2 ** 32 - 1)))
  // The timer of an overflowing deadline would fire before this one.
  await new Promise((resolve) => setTimeout(resolve, 2))
  assert.equal(signal?.aborted, false)
  requests.close()
})

test('a request id that runs already is rejected', () => {
  const requests = new IncomingRequests({
    from: brokerId(2),
    context: LONE_CONTEXT,
    canFit: () => true,
    reply: () => undefined,
    onRequest: () => new Promise(() => undefined),
  })
  requests.receive(received(requestFrame(1)))
  assert.throws(() => requests.receive(received(requestFrame(1))), /is already running/)
  requests.close()
})

test('the lane closes when small responses overflow the queue of a peer that does not read @long', async (t) => {
  const two = await startBroker(t, 2)
  const refusal = new SynodError('no-leader', 'There is no leader.', { facts: { why: 'x'.repeat(60_000) } })
  const count = QUEUE_BYTES_MAX.fwd / 50_000
  let aborted = 0
  let served = 0
  two.handlers.onRequestDo = (_from, _request, { signal }) => {
    signal.addEventListener('abort', () => aborted++)
    return served++ === 0 ? new Promise(() => undefined) : Promise.reject(refusal)
  }
  const requests = Array.from({ length: count }, (_, id) => Buffer.concat(requestFrame(id).chunks))
  await sendOnRawLane(t, two, 'fwd', Buffer.concat(requests))
  await eventually(() => assert.equal(two.transport.counters().lanesLost, 1))
  await eventually(() => assert.ok(aborted >= 1))
})
