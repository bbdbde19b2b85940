import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import fc from 'fast-check'
import { openWithTopic } from '../../api/http/support/open-gateway.ts'
import { eventually } from '../../support/eventually.ts'
import { asTestContext, type FuzzTarget } from './target.ts'

const mostly = <Value>(usual: Value, ...others: Value[]) =>
  fc.oneof({ arbitrary: fc.constant(usual), weight: 3 }, fc.constantFrom(usual, ...others))

const HEADERS = [
  'Content-Type: application/json',
  'content-type: text/plain; charset=utf-8',
  'Content-Encoding: gzip',
  'Idempotency-Key: a',
  'idempotency-key: b',
  'Producer-Id: p\r\nProducer-Epoch: 0\r\nProducer-Seq: 0',
  'Expected-Offset: 0',
  'Record-Header-Trace: a: b',
  'Record-Header-Name: \xc3\xa4',
  'Record-Timestamp: yesterday',
  'Authorization: Bearer synod_key_wrong',
  'Connection: Keep-Alive',
  'Connection: close',
  'Proxy-Connection: close',
  'Origin: http://example.com',
  'Sec-Fetch-Dest: script',
  'Content-Length: 2',
  'Transfer-Encoding: chunked',
  'Host: other',
  'constructor: x',
  'Empty: ',
  'Tight:x',
  'Spaced: x ',
  'Folded: a\r\n b',
]
const BODIES = [
  '',
  '{"a":1}',
  '{"a"',
  '\xff\x00',
  '{"records":[{"text":"a"},{"key":"k"}]}',
  'x'.repeat(20_000),
]

const request = fc
  .record({
    topic: mostly('t', 'missing', '_audit', '%74', '..'),
    operation: fc.constantFrom('records', 'batches'),
    query: mostly(
      '',
      '?',
      '?key=a%20b',
      '?key=%',
      '?acks=all',
      '?partition=7',
      '?kye=1',
      '?redirect=true',
      '#a',
    ),
    host: mostly('Host: localhost\r\n', ''),
    headers: fc.array(fc.constantFrom(...HEADERS), { maxLength: 2 }),
    body: mostly('hello', ...BODIES, ...BODIES),
  })
  .map(
    ({ topic, operation, query, host, headers, body }) =>
      `POST /v1/topics/${topic}/${operation}${query} HTTP/1.1\r\n${host}` +
      `${[...headers, `Content-Length: ${body.length}`].join('\r\n')}\r\n\r\n${body}`,
  )

/** Replaces up to one byte near the head of a request. */
const damaged = fc
  .tuple(
    request,
    fc.nat(130),
    fc.nat(1),
    fc.constantFrom('', ' ', '\t', '\r', '\n', '\r\n', '\0', '0', ':', '+', '\x80'),
  )
  .map(([text, at, length, other]) => text.slice(0, at) + other + text.slice(at + length))

const GOOD = 'POST /v1/topics/t/records HTTP/1.1\r\nHost: localhost\r\nContent-Length: 5\r\n\r\nhello'

const conversation = fc.record({
  /** The connection has been used, and remembers a head. */
  isUsed: fc.boolean(),
  text: fc.oneof(
    { arbitrary: request, weight: 3 },
    { arbitrary: damaged, weight: 2 },
    fc.oneof(request, damaged).map((next) => GOOD + next),
    fc.tuple(request, fc.nat(8)).map(([text, missing]) => text.slice(0, -1 - missing)),
  ),
  /** Where the text is split into two writes. */
  splitAt: fc.oneof(fc.constant(0), fc.nat(150)),
})
type Conversation = typeof conversation extends fc.Arbitrary<infer Value> ? Value : never

/** Everything that the gateway sends before it closes the connection. */
async function transcript(port: number, { isUsed, text, splitAt }: Conversation): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1')
  let received = ''
  socket.on('data', (chunk: string) => (received += chunk)).on('error', () => {})
  const closed = new Promise((resolve) => socket.once('close', resolve))
  await once(socket, 'connect')
  if (isUsed) {
    socket.write(GOOD)
    await once(socket, 'data')
  }
  socket.write(text.slice(0, splitAt), 'latin1')
  for (let turn = 0; turn < 3; turn++) await nextTurn()
  socket.end(text.slice(splitAt), 'latin1')
  await closed
  return received
}

/**
 * Removes what differs between two brokers. Whether a rejection closes its connection depends on whether its body has been
 * parsed by then, also without the fast path.
 */
function comparable(text: string, { isUsed }: Conversation): string[] {
  const responses = text.split(/(?=HTTP\/1\.1 \d{3} )/)
  // Node reports invalid HTTP behind a pending request only if the client's end has not arrived yet.
  if (responses.length > (isUsed ? 2 : 1) && responses.at(-1)!.includes('"instance":"/"')) responses.pop()
  return responses.map((response) => {
    const isProblem = response.includes('application/problem+json')
    const stable = response
      .replaceAll(/(Request-Id: |"requestId":"|"timestamp":"|Date: |Record-Slot: )[^"\r]*/g, '$1')
      .replaceAll(/127\.0\.0\.1:\d+/g, '')
      .replace(/Content-Length: \d+/, (line) => {
        assert.equal(Number(line.slice(16)), response.length - response.indexOf('\r\n\r\n') - 4, response)
        return ''
      })
    return isProblem ? stable.replaceAll(/(?:Connection|Keep-Alive): .*\r\n/g, '') : stable
  })
}

/** Two brokers get the same bytes, one of them through the fast path. They must respond alike, and store the same records. */
export const fastPathTarget: FuzzTarget = {
  name: 'produce requests with and without the fast path',
  boundedCases: 600,
  async run({ cases, seed, scope }) {
    const t = asTestContext(scope)
    const both = [
      await openWithTopic(t, { lingerMs: 50 }),
      await openWithTopic(t, { lingerMs: 50, fastPath: false }),
    ]
    const property = fc.asyncProperty(conversation, async (each) => {
      const [fast, usual] = await Promise.all(both.map(({ port }) => transcript(port, each)))
      assert.deepEqual(comparable(fast!, each), comparable(usual!, each))
      await eventually(() => {
        for (const { gateway } of both)
          assert.deepEqual(
            gateway.pools.filter(({ used }) => used > 0).map(({ name }) => name),
            [],
          )
      })
      const [stored, expected] = both.map(({ ports }) =>
        ports.log.appends.splice(0).map((append) => ({ ...append, topic: append.topic.name })),
      )
      assert.deepEqual(stored, expected)
    })
    await fc.assert(property, { numRuns: cases, seed, endOnFailure: true })
    assert.deepEqual(
      both.flatMap(({ logged }) => logged),
      [],
    )
  },
}
