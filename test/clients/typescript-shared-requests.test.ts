import assert from 'node:assert/strict'
import { AsyncLocalStorage } from 'node:async_hooks'
import { test, type TestContext } from 'node:test'
import { trace } from '@opentelemetry/api'
import { NodeTracerProvider } from '@opentelemetry/sdk-trace-node'
import {
  createSynodClient,
  NoResponse,
  SynodProblem,
  type ProduceOptions,
  type RecordInput,
} from 'synod-client'
import { SynodError } from '../../src/base/errors.ts'
import { openGateway } from '../api/http/support/open-gateway.ts'
import { upTo } from '../support/lists.ts'

/** A client of a real broker with the topic 't'. `network` counts the client's requests, and can lose their responses. */
async function openClient(t: TestContext) {
  const { url, ports } = await openGateway(t)
  await createSynodClient(url).createTopic('t', { partitions: 2 })
  const network = { requestCount: 0, lostCount: 0, openCount: 0, peakCount: 0 }
  const client = createSynodClient(url, {
    onWarning: () => undefined,
    shareRequests: true,
    async fetch(input, init) {
      network.requestCount++
      network.peakCount = Math.max(network.peakCount, ++network.openCount)
      const response = await fetch(input, init).finally(() => network.openCount--)
      if (network.lostCount-- > 0) throw new TypeError('The connection broke.')
      return response
    },
  })
  const stored = async () => (await createSynodClient(url).readPage('t', { limit: 1_000 })).records
  return { client, network, ports, stored }
}

function problemOf(outcome: PromiseSettledResult<unknown> | undefined): SynodProblem['problem'] {
  assert.ok(outcome?.status === 'rejected' && outcome.reason instanceof SynodProblem)
  return outcome.reason.problem
}

test('concurrent calls share one request, which is stored once although its response is lost, and each gets its own receipts', async (t) => {
  const { client, network, stored } = await openClient(t)
  network.lostCount = 1
  const calls = upTo(20).map((call) =>
    upTo(1 + (call % 3)).map((at) => ({ key: `${call}`, text: `${call}.${at}` })),
  )
  const receipts = await Promise.all(calls.map((records) => client.produce('t', records)))
  assert.equal(network.requestCount, 2)
  const records = await stored()
  assert.equal(records.length, calls.flat().length)
  const textAt = new Map(records.map(({ partition, offset, text }) => [`${partition}@${offset}`, text]))
  assert.deepEqual(
    receipts.map((own) => own.map(({ partition, offset }) => textAt.get(`${partition}@${offset}`))),
    calls.map((own) => own.map(({ text }) => text)),
  )
})

test('an invalid record fails only its own call, with its own position', async (t) => {
  const { client, stored } = await openClient(t)
  const calls: RecordInput[][] = [[{ text: 'a' }], [{ text: 'b' }, { timestamp: 'soon' }], [{ text: 'c' }]]
  const outcomes = await Promise.allSettled(calls.map((records) => client.produce('t', records)))
  assert.match(JSON.stringify(problemOf(outcomes[1])['errors']), /"\/records\/1\/timestamp"/)
  assert.deepEqual((await stored()).map(({ text }) => text).sort(), ['a', 'c'])
})

test('one invalid call among many costs few requests, and any number of them few connections', async (t) => {
  const { client, network } = await openClient(t)
  const refusedAmong = async (invalid: readonly number[]) => {
    const calls = upTo(64).map((at) =>
      client.produce('t', [{ text: '', partition: invalid.includes(at) ? 9 : 0 }]),
    )
    return (await Promise.allSettled(calls)).flatMap(({ status }, at) => (status === 'rejected' ? at : []))
  }
  assert.deepEqual([await refusedAmong([40]), network.requestCount], [[40], 13])
  assert.deepEqual([await refusedAmong(upTo(63)), network.peakCount], [upTo(63), 16])
})

/** Partition 1 stores nothing. `appended` lists the partition of each append. */
async function openWithoutQuorum(t: TestContext) {
  const { client, ports } = await openClient(t)
  const appended: number[] = []
  ports.log.beforeAppend = ({ partition }) => {
    appended.push(partition)
    if (partition === 1) throw new SynodError('no-quorum', 'The test has taken the majority away.')
  }
  const produce = (...partitions: number[]) =>
    client.produce(
      't',
      partitions.map((partition) => ({ partition, text: '' })),
      { maxTries: 2 },
    )
  return { produce, appended }
}

test('a call for a healthy partition returns at once and is never sent again, while the other one goes on alone', async (t) => {
  const { produce, appended } = await openWithoutQuorum(t)
  const [healthy, failing] = await Promise.allSettled([produce(0), produce(1)])
  assert.equal(healthy.status, 'fulfilled')
  assert.deepEqual([problemOf(failing).code, problemOf(failing).sideEffects], ['no-quorum', 'none'])
  assert.deepEqual(appended, [0, 1, 1])
})

test('a call that is partly stored keeps the request together, and errors have only their own results', async (t) => {
  const { produce, appended } = await openWithoutQuorum(t)
  const healthy = produce(0)
  const failing = Promise.allSettled([produce(1), produce(0, 1)])
  assert.equal((await healthy)[0]?.offset, 0)
  assert.deepEqual(appended, [0, 1, 0, 1], 'No attempt follows a receipt.')
  const [whole, partial] = (await failing).map(problemOf)
  assert.deepEqual([whole!.code, partial!.code], ['no-quorum', 'partial-append'])
  assert.deepEqual(
    (partial!['results'] as object[]).map((result) => 'problem' in result),
    [false, true],
  )
})

test('after a lost response, no call gets the refusal that another may have caused', async (t) => {
  const { client, network } = await openClient(t)
  network.lostCount = 1
  const calls = [0, 9].map((partition) => client.produce('t', [{ partition, text: '' }]))
  await Promise.all(calls.map((call) => assert.rejects(call, { name: 'NoResponse', mayHaveArrived: true })))
})

test('tombstones do not share with values, and fake timers do not hold a call back', async (t) => {
  t.mock.method(globalThis, 'setImmediate', () => undefined)
  const bodies: unknown[] = []
  const fetch = (_: unknown, init?: RequestInit) => {
    bodies.push(init?.body)
    return Promise.resolve(Response.json({ results: [{}] }))
  }
  const client = createSynodClient('http://localhost:1', { fetch, shareRequests: true })
  await Promise.all([client.produce('t', [{ key: 'a' }]), client.produce('t', [{ value: null }])])
  assert.deepEqual(bodies, ['{"records":[{"key":"a"}]}', '{"records":[{"value":null}]}'])
})

test("a program's own fetch runs in the context of each call", async () => {
  const user = new AsyncLocalStorage<string>()
  const users: unknown[] = []
  const client = createSynodClient('http://localhost:1', {
    fetch() {
      users.push(user.getStore())
      return Promise.resolve(Response.json({ results: [{}] }))
    },
  })
  await Promise.all(['Ann', 'Bob'].map((name) => user.run(name, () => client.produce('t', [{ text: '' }]))))
  assert.deepEqual(users, ['Ann', 'Bob'])
})

test('a success with too few receipts fails every call', async () => {
  const client = createSynodClient('http://localhost:1', {
    shareRequests: true,
    fetch: () => Promise.resolve(Response.json({ results: [{ partition: 0, offset: 0 }] })),
  })
  await Promise.all(upTo(2).map(() => assert.rejects(client.produce('t', [{ text: '' }]), NoResponse)))
})

test('calls with a name, a condition or a signal go alone, and a shared request stays within the limits of a batch', async (t) => {
  const { client, network } = await openClient(t)
  const requestsFor = async (
    records: readonly RecordInput[],
    options: ProduceOptions = {},
  ): Promise<number> => {
    network.requestCount = 0
    await Promise.allSettled(upTo(2).map(() => client.produce('t', records, options)))
    return network.requestCount
  }
  const one = [{ key: 'k', partition: 0 }]
  assert.equal(await requestsFor(one, { timeoutMs: 20_000 }), 1)
  for (const options of [
    { idempotencyKey: 'k' },
    { expectedOffset: 0 },
    { signal: new AbortController().signal },
  ])
    assert.equal(await requestsFor(one, options), 2)
  assert.equal(await requestsFor([{ key: 'k', expectedKeyOffset: -1 }]), 2)
  assert.equal(await requestsFor(upTo(501).map(() => ({ text: '' }))), 2)
  assert.equal(await requestsFor([{ text: 'x'.repeat(150_000) }]), 2)
})

test('each record of a shared request keeps the trace of its own call', async (t) => {
  const { client, network, stored } = await openClient(t)
  new NodeTracerProvider().register()
  const traced = () =>
    trace
      .getTracer('test')
      .startActiveSpan('call', (span) => client.produce('t', [{ text: span.spanContext().traceId }]))
  await Promise.all([traced(), client.produce('t', [{ key: 'no trace' }]), traced()])
  assert.equal(network.requestCount, 2)
  const records = await stored()
  assert.equal(records.length, 3)
  for (const { text, headers } of records) assert.equal(headers?.['traceparent']?.split('-')[1], text)
  const malformed = { headers: 'abc' } as unknown as RecordInput
  await assert.rejects(
    trace.getTracer('test').startActiveSpan('call', () => client.produce('t', [malformed])),
    SynodProblem,
    'Adding a trace must not repair malformed headers.',
  )
})
