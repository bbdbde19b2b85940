import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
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
import { test } from '../support/runner/tiers.ts'

/** A client of a real broker with the topic 't'. `network` counts the client's requests, and can lose their responses. */
async function openClient(t: TestContext) {
  const { url, ports } = await openGateway(t)
  await createSynodClient(url).createTopic('t', { partitions: 2 })
  const network = { requestCount: 0, lostCount: 0 }
  const client = createSynodClient(url, {
    onWarning: () => undefined,
    async fetch(input, init) {
      network.requestCount++
      const response = await fetch(input, init)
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

test('a call for a healthy partition gets its receipt while the others are still retried, and errors have only their own results', async (t) => {
  const { client, network, ports } = await openClient(t)
  ports.log.beforeAppend = ({ partition }) => {
    if (partition === 1) throw new SynodError('no-quorum', 'The test has taken the majority away.')
  }
  const produce = (...partitions: number[]) =>
    client.produce(
      't',
      partitions.map((partition) => ({ partition, text: '' })),
      { triesMax: 2 },
    )
  const healthy = produce(0)
  const failing = Promise.allSettled([produce(1), produce(0, 1)])
  assert.equal((await healthy)[0]?.offset, 0)
  assert.equal(network.requestCount, 1)
  const [whole, partial] = (await failing).map(problemOf)
  assert.deepEqual([whole!.code, partial!.code], ['no-quorum', 'partial-append'])
  assert.deepEqual(
    (partial!['results'] as object[]).map((result) => 'problem' in result),
    [false, true],
  )
})

test('a success with too few receipts fails every call', async () => {
  const client = createSynodClient('http://localhost:1', {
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
