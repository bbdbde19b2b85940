import assert from 'node:assert/strict'
import { test } from 'node:test'
import { bytesOf, createSynodClient, NoResponse, SynodProblem, type SynodRecord } from 'synod-client'

const URL_OF_NOBODY = 'http://127.0.0.1:1'
const PROBLEM = {
  code: 'no-leader',
  status: 503,
  title: '',
  detail: '',
  hint: '',
  retryable: true,
  sideEffects: 'none',
  requestId: '',
  retryAfterMs: 1,
}

function record(offset: number, text: string): SynodRecord {
  return { topic: 't', partition: 0, offset, timestamp: '2026-01-31T12:00:00.000Z', text }
}

/** A client that receives these chunks as the body of every response. */
function answering(pieces: readonly Uint8Array[], breaks = false): ReturnType<typeof createSynodClient> {
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      for (const piece of pieces) controller.enqueue(piece)
      if (!breaks) controller.close()
    },
    pull(controller) {
      if (breaks) controller.error(new TypeError('The connection broke.'))
    },
  })
  return createSynodClient(URL_OF_NOBODY, { fetch: () => Promise.resolve(new Response(body)) })
}

async function textsOf(records: AsyncIterable<SynodRecord>, into: string[] = []): Promise<readonly string[]> {
  for await (const { text } of records) into.push(text ?? '')
  return into
}

test('a stream is cut into records however its bytes arrive', async () => {
  const wanted = ['é\u2028\u0085', '', '✓'.repeat(100)]
  const bytes = new TextEncoder().encode(
    wanted.map((text, index) => `${JSON.stringify(record(index, text))}\n`).join('') + '{"end":"until"}\n',
  )
  for (const size of [1, 7, 1_000]) {
    const pieces = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
      bytes.slice(index * size, (index + 1) * size),
    )
    assert.deepEqual(await textsOf(answering(pieces).stream('t')), wanted)
  }
})

test('a stream that fails yields the earlier records, then the error', async () => {
  const first = `${JSON.stringify(record(0, 'a'))}\n`
  const seen: string[] = []
  const ending = answering([new TextEncoder().encode(`${first}${JSON.stringify({ problem: PROBLEM })}\n`)])
  await assert.rejects(
    textsOf(ending.stream('t'), seen),
    (error) => error instanceof SynodProblem && error.code === 'no-leader',
  )
  const broken = answering([new TextEncoder().encode(first)], true)
  await assert.rejects(textsOf(broken.stream('t'), seen), NoResponse)
  assert.deepEqual(seen, ['a', 'a'])
})

test('a stream that ends inside a line, or without its last line, does not look complete', async () => {
  await assert.rejects(textsOf(answering([new TextEncoder().encode('{"topic":')]).stream('t')), NoResponse)
  await assert.rejects(textsOf(answering([]).stream('t')), NoResponse)
})

test('a wrong port is reported once on the console', async (t) => {
  const warn = t.mock.method(console, 'warn', () => undefined)
  await assert.rejects(
    createSynodClient('http://127.0.0.1:2').readPage('t', { maxTries: 3 }),
    /connection refused/,
  )
  assert.equal(warn.mock.callCount(), 1)
  assert.match(String(warn.mock.calls[0]?.arguments[0]), /connection refused/)
})

test('a call with one try is sent once, and its problem says when to try again', async () => {
  let sentCount = 0
  const client = createSynodClient(URL_OF_NOBODY, {
    fetch: () => {
      sentCount++
      return Promise.resolve(new Response(JSON.stringify(PROBLEM), { status: 503 }))
    },
  })
  await assert.rejects(client.produce('t', [{ text: 'x' }], { maxTries: 1 }), (error) => {
    assert.ok(error instanceof SynodProblem)
    assert.equal(error.problem.retryAfterMs, 1)
    return true
  })
  assert.equal(sentCount, 1)
  await assert.rejects(client.produce('t', [{ text: 'x' }], { maxTries: 3 }), SynodProblem)
  assert.equal(sentCount, 4)
})

test('a header beyond ASCII is sent as UTF-8', async () => {
  let sent: string | null = null
  const client = createSynodClient(URL_OF_NOBODY, {
    fetch: (_, init) => {
      sent = new Headers(init?.headers).get('record-headers-base64')
      return Promise.resolve(new Response('{}'))
    },
  })
  await client.produceBytes('t', new Uint8Array(), { headers: { who: 'é日本' } })
  assert.equal(sent, `who=${Buffer.from('é日本').toString('base64')}`)
})

test('the call after an aborted one starts at the next broker', async () => {
  const client = createSynodClient([URL_OF_NOBODY, 'http://up'], {
    fetch: (input, init) => {
      if (input !== `${URL_OF_NOBODY}/v1/topics`) return Promise.resolve(new Response('{}'))
      return new Promise((_, reject) => {
        init?.signal?.addEventListener('abort', () => reject(new Error('Aborted.')))
      })
    },
  })
  const soon = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(50) })
  await assert.rejects(client.get('/v1/topics', soon()), { name: 'TimeoutError' })
  assert.deepEqual(await client.get('/v1/topics', soon()), {})
})

test('a long poll extends the timeout of its call', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] })
  for (const [wait, tryMs] of [
    ['', 10_000],
    ['&wait=500ms', 10_500],
    ['&wait=20s', 30_000],
    ['&wait=1m', 70_000],
  ] as const) {
    const tries: (AbortSignal | null | undefined)[] = []
    const answers: ((response: Response) => void)[] = []
    const fetch = (_: unknown, init?: RequestInit): Promise<Response> => {
      tries.push(init?.signal)
      return new Promise((resolve) => answers.push(resolve))
    }
    const page = createSynodClient(URL_OF_NOBODY, { fetch }).get(`/v1/topics/t/records?from=latest${wait}`)
    await new Promise((resolve) => setImmediate(resolve))
    t.mock.timers.tick(tryMs - 1)
    assert.equal(tries[0]?.aborted, false, wait)
    t.mock.timers.tick(1)
    assert.equal(tries[0]?.aborted, true, wait)
    answers[0]?.(new Response('{"records":[]}'))
    assert.deepEqual(await page, { records: [] })
  }
})

test('text and binary records have bytes; JSON records and tombstones do not', () => {
  assert.deepEqual(bytesOf(record(0, 'é')), new TextEncoder().encode('é'))
  const { text: _, ...tombstone } = record(0, '')
  assert.deepEqual(bytesOf({ ...tombstone, base64: 'AP8=' }), Uint8Array.of(0, 255))
  assert.equal(bytesOf(tombstone), undefined)
  assert.equal(bytesOf({ ...tombstone, value: 1 }), undefined)
})

test('a stream gives the source text of each record, and is given up when it falls silent while following', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const line = '{"partition":0,"offset":0,"value":12345678901234567890}'
  const body = new ReadableStream<Uint8Array>({
    start: (controller) => controller.enqueue(new TextEncoder().encode(`\n${line}\n`)),
  })
  const client = createSynodClient([URL_OF_NOBODY, 'http://next'], {
    fetch: () => Promise.resolve(new Response(body)),
  })
  const groups = client.streamLines('t')
  assert.deepEqual((await groups.next()).value, [{ record: JSON.parse(line), line }])
  const silence = groups.next()
  await new Promise((resolve) => setImmediate(resolve))
  t.mock.timers.tick(45_000)
  await assert.rejects(silence, NoResponse)
  assert.equal(client.url, 'http://next')
})

test('send refuses a request for another host, which would get the credentials', async () => {
  const client = createSynodClient('http://broker:8080', {
    apiKey: 'secret',
    fetch: () => assert.fail('It was sent.'),
  })
  for (const url of ['http://other:8080/v1/topics', 'http://broker:8081/v1/topics'])
    await assert.rejects(client.send(new Request(url)), /is not at one of this client's brokers/)
})
