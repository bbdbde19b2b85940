import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { TestContext } from 'node:test'
import type { Timers } from '../../../../src/base/time/clock.ts'
import { eventually, within } from '../../../support/eventually.ts'
import { pluck, upTo } from '../../../support/lists.ts'
import { openGateway } from '../support/open-gateway.ts'
import { failWith } from '../support/test-ports.ts'
import { countedBatch, storedRecord } from '../support/batches.ts'
import { VirtualTimers } from '../support/virtual-timers.ts'
import { test } from '../../../support/runner/tiers.ts'

const text = (value: string) => [{ value: Buffer.from(value) }]

async function startStreams(t: TestContext, timers?: Timers) {
  const opened = await openGateway(t, timers && { timers })
  return { ...opened, url: `${opened.url}/v1/topics` }
}

interface Line {
  readonly partition: number
  readonly offset: number
  readonly text?: string
  readonly problem?: Record<string, unknown>
}

function linesOf(body: string): Line[] {
  return body
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Line)
}

/** Reads a streaming response in the background. Resolves when the headers arrive. */
async function tail(t: TestContext, url: string) {
  const abort = new AbortController()
  t.after(() => abort.abort())
  const response = await fetch(url, { signal: abort.signal })
  let body = ''
  const pump = async (): Promise<void> => {
    for await (const part of response.body ?? []) body += Buffer.from(part as Uint8Array).toString()
  }
  const ended = pump().catch(() => undefined)
  return { response, ended, text: () => body, lines: () => linesOf(body) }
}

test('follows from the latest record by default, and the headers come at once', async (t) => {
  const server = await startStreams(t)
  const topic = await server.ports.topics.add('t', 2)
  await server.ports.log.put(topic, 0, text('old'))
  const { response, lines } = await tail(t, `${server.url}/t/stream`)
  assert.equal(response.headers.get('content-type'), 'application/x-ndjson')
  assert.equal(response.headers.get('cache-control'), 'no-store, no-transform')
  await server.ports.log.put(topic, 0, text('new'))
  await server.ports.log.put(topic, 1, text('other'))
  await eventually(() => assert.equal(lines().length, 2))
  assert.deepEqual(
    lines()
      .map(({ partition, offset, text: shown }) => `${partition}@${offset} ${shown}`)
      .toSorted(),
    ['0@1 new', '1@0 other'],
  )
})

test('until=latest begins at the earliest record and ends at what was readable then @long', async (t) => {
  const server = await startStreams(t)
  const topic = await server.ports.topics.add('t', 2)
  for (let index = 0; index < 250; index++) await server.ports.log.put(topic, index % 2, text(`${index}`))
  const body = await (await fetch(`${server.url}/t/stream?until=latest`)).text()
  const lines = linesOf(body).slice(0, -1)
  assert.equal(lines.length, 250)
  for (const partition of [0, 1]) {
    assert.deepEqual(
      pluck(
        lines.filter((line) => line.partition === partition),
        'offset',
      ),
      upTo(125),
    )
  }
  const onlyEnd = /^\{"end":"until","cursor":"[\w-]+"\}\n$/
  assert.match(await (await fetch(`${server.url}/t/stream?until=latest&from=latest`)).text(), onlyEnd)
  const last = linesOf(await (await fetch(`${server.url}/t/stream?until=latest&from=-2&partition=1`)).text())
  assert.deepEqual(pluck(last.slice(0, -1), 'offset'), [123, 124])
  await server.ports.topics.add('empty')
  assert.match(await (await fetch(`${server.url}/empty/stream?until=latest`)).text(), onlyEnd)
})

test('rejects an invalid request before the response starts @long', async (t) => {
  const server = await startStreams(t)
  const topic = await server.ports.topics.add('orders', 2)
  for (let index = 0; index < 5; index++) await server.ports.log.put(topic, 0, text('x'))
  await server.ports.log.trim(topic, 0, 3)
  for (const [path, status, code] of [
    ['order/stream', 404, 'topic-not-found'],
    ['orders/stream?from=17', 400, 'invalid-offset'],
    ['orders/stream?until=maybe', 400, 'invalid-offset'],
    ['orders/stream?form=earliest', 400, 'unknown-parameter'],
    ['orders/stream?partition=5', 404, 'partition-not-found'],
    ['orders/stream?from=0@2', 410, 'offset-trimmed'],
    ['orders/stream?from=0@6', 416, 'offset-out-of-range'],
  ] as const) {
    const response = await fetch(`${server.url}/${path}`)
    assert.equal(response.status, status, path)
    assert.equal(((await response.json()) as { code: string }).code, code)
  }
  server.gateway.service.drain()
  assert.equal((await fetch(`${server.url}/orders/stream`)).status, 503)
})

test('ends with a line that holds the problem when something goes wrong after the 200 @long', async (t) => {
  const server = await startStreams(t)
  const topic = await server.ports.topics.add('t')
  const { lines, ended } = await tail(t, `${server.url}/t/stream`)
  await eventually(() => assert.equal(server.ports.log.waitingCount, 1))
  server.ports.log.beforeRead = failWith('topic-deleted', 'It was deleted.')
  await server.ports.log.put(topic, 0, text('last'))
  await ended
  assert.deepEqual(
    lines().map((line) => line.problem?.['code']),
    [undefined, 'topic-deleted'],
  )
  assert.equal(lines()[1]?.problem?.['instance'], '/v1/topics/t/stream')
  assert.deepEqual(server.logged, [])
})

test('ends with the problem draining when the broker stops @long', async (t) => {
  const server = await startStreams(t)
  await server.ports.topics.add('t')
  const { lines, ended } = await tail(t, `${server.url}/t/stream`)
  await eventually(() => assert.equal(server.ports.log.waitingCount, 1))
  server.gateway.service.drain()
  await ended
  assert.equal(lines()[0]?.problem?.['code'], 'draining')
  await eventually(() => assert.equal(server.ports.log.waitingCount, 0))
})

test('a blank line is sent after every 15 idle seconds @long', async (t) => {
  const timers = new VirtualTimers()
  const server = await startStreams(t, timers)
  const topic = await server.ports.topics.add('t')
  const { text: body, lines } = await tail(t, `${server.url}/t/stream`)
  await timers.advance(14_999)
  assert.equal(body(), '')
  await timers.advance(1)
  await eventually(() => assert.equal(body(), '\n'))
  await timers.advance(10_000)
  await server.ports.log.put(topic, 0, text('x'))
  await eventually(() => assert.equal(lines().length, 1))
  await timers.advance(14_999)
  assert.match(body(), /^\n\{.*\}\n$/)
  await timers.advance(1)
  await eventually(() => assert.match(body(), /^\n\{.*\}\n\n$/))
})

test('answers HEAD with the headers alone', async (t) => {
  const server = await startStreams(t)
  await server.ports.topics.add('t')
  const response = await fetch(`${server.url}/t/stream`, { method: 'HEAD' })
  assert.equal(response.headers.get('content-type'), 'application/x-ndjson')
  assert.equal(server.ports.log.waitingCount, 0)
})

test('100 streams cost one encoding of a batch @long', async (t) => {
  const server = await startStreams(t)
  const topic = await server.ports.topics.add('t')
  const all = await Promise.all(Array.from({ length: 100 }, () => tail(t, `${server.url}/t/stream`)))
  await eventually(() => assert.equal(server.ports.log.waitingCount, 100))
  const batch = countedBatch([storedRecord(0), storedRecord(1)])
  server.ports.log.afterRead = (result) => ({ ...result, batches: result.batches.map(() => batch) })
  await server.ports.log.put(topic, 0, [...text('a'), ...text('b')])
  await eventually(() => assert.ok(all.every(({ lines }) => lines().length === 2)))
  assert.equal(batch.looks(), 1)
})

async function deafClient(t: TestContext, server: { port: number }): Promise<Socket> {
  const socket = connect(server.port, '127.0.0.1')
  t.after(() => socket.destroy())
  socket.on('error', () => undefined)
  socket.write('GET /v1/topics/t/stream?from=earliest HTTP/1.1\r\nHost: localhost\r\n\r\n')
  await once(socket, 'readable')
  return socket
}

test('stops reading the log for a client that does not read, and goes on when it does @long', async (t) => {
  const server = await startStreams(t)
  const topic = await server.ports.topics.add('t')
  const value = Buffer.alloc(64 * 1024, 'x')
  for (let index = 0; index < 400; index++) await server.ports.log.put(topic, 0, [{ value }])
  const socket = await deafClient(t, server)
  let readCount = 0
  await eventually(() => {
    const before = readCount
    readCount = server.ports.log.reads.length
    assert.equal(readCount, before)
  })
  assert.ok(Math.max(...server.ports.log.reads.map(({ fromOffset }) => fromOffset)) < 300)
  let received = 0
  socket.on('data', (data: Buffer) => (received += data.length))
  socket.resume()
  await within(60_000, () => assert.ok(received > 399 * value.length))
})
