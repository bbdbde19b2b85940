import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { SynodError } from '../../../src/base/errors.ts'
import { OUTSTANDING_REQUESTS_MAX, QUEUE_BYTES_MAX } from '../../../src/replication/transport/limits.ts'
import { PendingRequests } from '../../../src/replication/transport/pending-requests.ts'
import { PeerLost, PeerUnreachable, type PeerRequest } from '../../../src/replication/transport/transport.ts'
import { brokerId, groupId } from '../../../src/base/ids.ts'
import { eventually, within } from '../../support/eventually.ts'
import { LONE_CONTEXT, introduce, peersAt, startBroker, type TestBroker } from '../../support/http-cluster.ts'
import { tcpProxy } from '../../support/tcp-proxy.ts'
import { test } from '../../support/runner/tiers.ts'

const TWO = brokerId(2)
const ECHO: PeerRequest = { kind: 'echo', group: groupId(9), body: Buffer.from('hello') }

async function pair(t: TestContext): Promise<readonly [TestBroker, TestBroker]> {
  const [one, two] = [await startBroker(t, 1), await startBroker(t, 2)]
  two.handlers.onRequestDo = async (from, { kind, group, body }, { deadlineMs }) =>
    Buffer.from(JSON.stringify([from, kind, group, Buffer.from(body).toString(), deadlineMs > 0]))
  introduce(one, two)
  return [one, two]
}

/** Waits for the lane, which is being opened. */
async function firstAnswer(one: TestBroker): Promise<string> {
  return eventually(async () =>
    Buffer.from(await one.transport.request(TWO, ECHO, { timeoutMs: 1_000 })).toString(),
  )
}

/** Leaves requests to the broker pending. The result shows the deadline and signal of the latest one. */
function neverRespond({ handlers }: TestBroker) {
  const seen: { deadlineMs: number; signal?: AbortSignal } = { deadlineMs: 0 }
  handlers.onRequestDo = (_from, _request, { deadlineMs, signal }) => {
    Object.assign(seen, { deadlineMs, signal })
    return new Promise(() => undefined)
  }
  return seen
}

test('a request is answered', async (t) => {
  const [one] = await pair(t)
  assert.equal(await firstAnswer(one), '[1,"echo",9,"hello",true]')
})

test('the very first request waits for the lane that is being opened', async (t) => {
  // A busy machine may take longer to open a lane than a request waits for it; then another pair shows it.
  await within(30_000, async () => {
    const [one] = await pair(t)
    const answer = await one.transport.request(TWO, ECHO, { timeoutMs: 5_000 })
    assert.match(Buffer.from(answer).toString(), /echo/)
  })
})

test('a broker that stops gracefully sends its last responses, and a request on its way counts as not sent', async (t) => {
  const [one, two] = await pair(t)
  await firstAnswer(one)
  const responders: ((body: Uint8Array) => void)[] = []
  two.handlers.onRequestDo = () => new Promise((resolve) => responders.push(resolve))
  const outcome = () =>
    one.transport.request(TWO, ECHO, { timeoutMs: 60_000 }).then(String, (error: Error) => error.constructor)
  const outcomes = [outcome(), outcome()]
  await eventually(() => assert.equal(responders.length, 2))
  outcomes.push(outcome())
  // The third request is now written, but broker 2 reads it only in the next iteration.
  await new Promise(setImmediate)
  responders[0]!(Buffer.from('answered'))
  await two.transport.stop({ isGraceful: true })
  assert.deepEqual(await Promise.all(outcomes), ['answered', PeerLost, PeerUnreachable])
  assert.equal(responders.length, 2)
})

test('no outcome is unknown when a broker stops gracefully under a stream of requests', async (t) => {
  for (let turnsBefore = 0; turnsBefore < 4; turnsBefore++) {
    const [one, two] = await pair(t)
    await firstAnswer(one)
    const outcomes: Promise<unknown>[] = []
    let isRefused = false
    let stopping: Promise<void> | undefined
    while (!isRefused) {
      const request = one.transport.request(TWO, ECHO, { timeoutMs: 60_000 })
      outcomes.push(request.catch((error: unknown) => ((isRefused = true), error)))
      if (outcomes.length > turnsBefore) stopping ??= two.transport.stop({ isGraceful: true })
      await new Promise(setImmediate)
    }
    await stopping
    const lost = (await Promise.all(outcomes)).filter((outcome) => outcome instanceof PeerLost)
    assert.deepEqual(lost, [])
  }
})

test('many requests at once, large and small, each get their own response', async (t) => {
  const [one, two] = await pair(t)
  await firstAnswer(one)
  two.handlers.onRequestDo = (_from, request) => Promise.resolve(request.body)
  const sizes = Array.from({ length: 300 }, (_, index) => (index % 10 === 0 ? 200_000 + index : index))
  const answers = await Promise.all(
    sizes.map((size) =>
      one.transport.request(TWO, { ...ECHO, body: Buffer.alloc(size, size) }, { timeoutMs: 5_000 }),
    ),
  )
  for (const [index, size] of sizes.entries())
    assert.ok(Buffer.alloc(size, size).equals(answers[index] ?? Buffer.alloc(1)))
})

test('a full queue rejects large responses but still delivers small ones @long', async (t) => {
  const [one, two] = await pair(t)
  await firstAnswer(one)
  const page = Buffer.alloc(QUEUE_BYTES_MAX.fwd / 4)
  const asked = ['read', 'read', 'read', 'read', 'read', 'append']
  const running: (() => void)[] = []
  two.handlers.onRequestDo = (_from, { kind }) =>
    new Promise((resolve) => {
      running.push(() => resolve(kind === 'read' ? page : Buffer.from('stored')))
      // All at once, so that none has left before the last one is there.
      if (running.length === asked.length) for (const answer of running) answer()
    })
  const outcomes = await Promise.allSettled(
    asked.map((kind) => one.transport.request(TWO, { ...ECHO, kind }, { timeoutMs: 30_000 })),
  )
  const reported = outcomes.map((outcome) => {
    if (outcome.status === 'fulfilled') return outcome.value.length
    return outcome.reason instanceof SynodError ? outcome.reason.code : String(outcome.reason)
  })
  assert.deepEqual(reported, [
    page.length,
    page.length,
    page.length,
    'overloaded',
    'overloaded',
    'stored'.length,
  ])
  assert.equal(two.transport.counters().lanesLost, 0)
})

test('a SynodError crosses whole, any other error as internal', async (t) => {
  const [one, two] = await pair(t)
  await firstAnswer(one)
  const error = new SynodError('no-leader', 'There is no leader.', {
    hint: 'Ask 3.',
    facts: { leader: 3 },
    retryAfterMs: 50,
  })
  two.handlers.onRequestDo = () => Promise.reject(error)
  await assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 1_000 }), (got: unknown) => {
    assert.ok(got instanceof SynodError)
    const { code, message, hint, facts, retryAfterMs } = got
    assert.deepEqual(
      [code, message, hint, facts, retryAfterMs],
      ['no-leader', 'There is no leader.', 'Ask 3.', { leader: 3 }, 50],
    )
    return true
  })
  two.handlers.onRequestDo = () => {
    throw new TypeError('secret internals')
  }
  await assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 1_000 }), (got: unknown) => {
    assert.ok(got instanceof SynodError)
    assert.equal(got.code, 'internal')
    assert.doesNotMatch(got.message, /secret internals/)
    return true
  })
})

test('a request to an unknown or dead broker fails as not sent', async (t) => {
  const [one, two] = await pair(t)
  await assert.rejects(one.transport.request(brokerId(9), ECHO, { timeoutMs: 1_000 }), PeerUnreachable)
  await firstAnswer(one)
  await two.transport.stop()
  await eventually(() => assert.equal(one.handlers.refused.length, 1))
  await assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 5_000 }), PeerUnreachable)
})

test('a request to a peer that does not answer the dial waits 100 ms for the lane, not its whole time', async (t) => {
  const one = await startBroker(t, 1)
  const silent = await tcpProxy(t, one.transport.port, () => undefined)
  one.transport.setPeers(peersAt([[2, silent.port]]))
  const probedAtMs = performance.now()
  await assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 5_000 }), PeerUnreachable)
  const tookMs = performance.now() - probedAtMs
  assert.ok(tookMs >= 95 && tookMs < 600, `It took ${tookMs} ms.`)
})

test('a request whose lane breaks is lost, and is aborted at the peer', async (t) => {
  const [one, two] = await pair(t)
  const proxy = await tcpProxy(t, two.transport.port, (chunk) => chunk)
  one.transport.setPeers(peersAt([[2, proxy.port]]))
  await firstAnswer(one)
  const seen = neverRespond(two)
  const lost = assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 10_000 }), PeerLost)
  await eventually(() => assert.ok(seen.signal !== undefined))
  proxy.breakConnections()
  await lost
  await eventually(() => assert.equal(seen.signal?.aborted, true))
})

test('a request without a response in time is lost, and its deadline reaches the peer', async (t) => {
  const [one, two] = await pair(t)
  await firstAnswer(one)
  const seen = neverRespond(two)
  await assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 150 }), PeerLost)
  assert.ok(seen.deadlineMs > 0 && seen.deadlineMs <= 150)
  await eventually(() => assert.equal(seen.signal?.aborted, true))
})

test('a cancelled request aborts the peer that runs it', async (t) => {
  const [one, two] = await pair(t)
  await firstAnswer(one)
  const seen = neverRespond(two)
  const controller = new AbortController()
  const lost = assert.rejects(
    one.transport.request(TWO, ECHO, { timeoutMs: 60_000, signal: controller.signal }),
    PeerLost,
  )
  await eventually(() => assert.ok(seen.signal !== undefined))
  controller.abort()
  await lost
  await eventually(() => assert.match(String(seen.signal?.reason), /cancelled/))
  await assert.rejects(
    one.transport.request(TWO, ECHO, { timeoutMs: 1_000, signal: controller.signal }),
    PeerUnreachable,
  )
})

test('stopping rejects what waits', async (t) => {
  const [one, two] = await pair(t)
  await firstAnswer(one)
  two.handlers.onRequestDo = () => new Promise(() => undefined)
  const waiting = assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 60_000 }), PeerLost)
  await eventually(() => assert.ok(two.transport.counters().lanes.fwd.framesIn >= 2))
  await one.transport.stop()
  await waiting
  await assert.rejects(one.transport.request(TWO, ECHO, { timeoutMs: 1_000 }), PeerUnreachable)
})

test('at most 10,000 requests to a peer wait for their response; one more is overloaded @long', async () => {
  const pending = new PendingRequests(
    {
      state: 'open',
      canFit: () => true,
      offer: (frame) => ({ frame }),
      withdraw: () => undefined,
    },
    LONE_CONTEXT,
  )
  const waiting = Array.from({ length: OUTSTANDING_REQUESTS_MAX }, () =>
    pending.send(ECHO, { timeoutMs: 60_000 }),
  )
  await assert.rejects(pending.send(ECHO, { timeoutMs: 60_000 }), (error) => {
    return error instanceof SynodError && error.code === 'overloaded'
  })
  pending.succeeded(1, Buffer.from('x'))
  await waiting[0]
  waiting.push(pending.send(ECHO, { timeoutMs: 60_000 }))
  pending.laneLost('The lane broke.')
  const outcomes = await Promise.allSettled(waiting)
  assert.equal(outcomes.filter((outcome) => outcome.status === 'rejected').length, OUTSTANDING_REQUESTS_MAX)
  assert.equal(pending.count, 0)
})

test('a full queue of requests is overloaded', async () => {
  const pending = new PendingRequests(
    {
      state: 'open',
      canFit: () => false,
      offer: (frame) => ({ frame }),
      withdraw: () => undefined,
    },
    LONE_CONTEXT,
  )
  await assert.rejects(pending.send(ECHO, { timeoutMs: 1_000 }), SynodError)
})
