/** Compiles and runs the snippets. It needs the clients' tools, so it belongs to `npm run test:clients` rather than `npm test`. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { parse } from 'yaml'
import { base64Of, given, urlOf, type Call } from '../../../console/snippets/call.ts'
import { exampleCall, signatureOf } from '../../../console/docs/example-call.ts'
import type { Language } from '../../../console/snippets/languages.ts'
import { operationsOf, type ApiDocument, type Operation } from '../../../console/docs/openapi.ts'
import { operationSnippet } from '../../../console/snippets/operation.ts'
import { produceSnippet } from '../../../console/snippets/produce.ts'
import { startDev } from '../../support/dev-cluster.ts'
import { startHttpServer } from '../../support/http-server.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { compile } from './compile.ts'

interface Case {
  readonly name: string
  readonly snippet: string | undefined
  /** The snippet is stopped once it has printed this. Otherwise it must end by itself. */
  readonly until?: RegExp
  check(ending: { output: string; status: number | null }): void | Promise<void>
}

const OPERATIONS = operationsOf(parse(readFileSync('openapi/openapi.yaml', 'utf8')) as ApiDocument)
const KEY = 'the-key'
/** These run against real brokers, in this order, and must print this. */
const REAL: Readonly<Record<string, RegExp>> = {
  createTopic: /retention_?ms/i,
  produceRecord: /\d/,
  produceBatch: /orders/,
  ingestRecords: /2/,
  readTopic: /hello/,
  streamTopic: /hello/,
  followEvents: /hello/,
  subscribeTopic: /hello/,
  openSession: /hello/,
}
/** The clients make other requests than curl for these. */
const HAND_WRITTEN = ['produceBatch', 'ingestRecords', 'streamTopic']
const AWKWARD = `it's "$HOME" \`id\` \\ \\u0022 ! % {a} é😀`
const RECORDS: readonly Pick<Call, 'query' | 'headers' | 'body'>[] = [
  { query: { key: 'ORD' }, headers: { 'Content-Type': 'application/json' }, body: '{\n  "delay": 1.50, "to": "<SFO>"\n}' },
  { query: { key: `${AWKWARD}+&=#` }, headers: { 'Record-Header-Note': AWKWARD, 'Record-Header-Empty': '' }, body: AWKWARD },
  { headers: { 'Content-Type': 'text/csv', 'Idempotency-Key': 'once' }, query: { acks: 'all' }, body: '@file\r\n\t\0\ufeff\u2028\n' },
  { body: '@file' },
  { body: '' },
  { body: '[1, 2]' },
  { body: 'long '.repeat(9_000) },
  {
    query: { keyBase64: '/wD+', partition: 0 },
    headers: { 'Record-Headers-Base64': 'Trace=AP8=, id=YQ==' },
    body: Uint8Array.from({ length: 256 }, (_, byte) => byte),
  },
]

for (const language of ['curl', ...(process.env.CLIENT_LANGUAGES?.split(',') ?? [])] as Language[])
  test(`the snippets for ${language}`, async (t) => {
    const url = (await startDev(t)).brokers()[0]!.url
    const cases = [
      ...Object.keys(REAL).map((id) => realCase(language, id, url)),
      ...RECORDS.map((record, index) => recordCase(language, record, `record-${index}`, url)),
      ...(await Promise.all(OPERATIONS.filter(({ responses }) => !('101' in responses)).map((operation) => requestCase(t, language, operation)))),
    ].filter(({ snippet }) => snippet !== undefined && !snippet.startsWith('npx'))
    const commandOf = compile(language, cases.map(({ snippet }) => snippet!), tempDir(t))
    const failures: string[] = []
    for (const [index, each] of cases.entries()) {
      const ending = await run(commandOf(index), each.until)
      try {
        await each.check(ending)
      } catch (error) {
        failures.push([each.name, each.snippet?.slice(0, 2_000), ending.output.slice(-1_000), String(error)].join('\n'))
      }
    }
    t.diagnostic(`${cases.length} snippets ran`)
    assert.ok(failures.length === 0, failures.join('\n\n'))
  })

function realCase(language: Language, id: string, url: string): Case {
  const operation = OPERATIONS.find(({ operationId }) => operationId === id)!
  const isEndless = /^(follow|subscribe|open)/.test(id) || (id === 'streamTopic' && language === 'curl')
  return {
    name: id,
    snippet: operationSnippet(language, exampleCall(operation, url), signatureOf(operation)),
    ...(isEndless ? { until: REAL[id]! } : {}),
    check({ output, status }) {
      assert.match(output, REAL[id]!)
      assert.doesNotMatch(output, /problems\//)
      if (!isEndless) assert.equal(status, 0)
    },
  }
}

/** The snippet stores the same record as a request with exactly these bytes. */
function recordCase(language: Language, record: (typeof RECORDS)[number], topic: string, baseUrl: string): Case {
  const callTo = (name: string): Call => ({ baseUrl, method: 'POST', path: '/v1/topics/{topic}/records', params: { topic: name }, ...record })
  const storedIn = async (name: string) => {
    const path = `${baseUrl}/v1/topics/${name}`
    const page = (await (await fetch(`${path}/records?from=earliest`)).json()) as { records: object[] }
    const bytes = await (await fetch(`${path}/partitions/0/records/0`)).arrayBuffer()
    // Without a content type the clients name the one that the broker would assume.
    const ignored = { topic: '', timestamp: '', slot: 0, ballot: '', ...(record.headers?.['Content-Type'] ? {} : { contentType: '' }) }
    return { records: page.records.map((each) => ({ ...each, ...ignored })), bytes: base64Of(new Uint8Array(bytes)) }
  }
  return {
    name: topic,
    snippet: produceSnippet(language, callTo(topic)),
    async check() {
      const headers = given(record.headers).map(([name, value]) => [name, Buffer.from(value).toString('latin1')])
      const wanted = await fetch(urlOf(callTo(`${topic}-wanted`)), { method: 'POST', headers, body: Buffer.from(record.body ?? '') })
      assert.equal(wanted.status, 201)
      assert.deepEqual(await storedIn(topic), await storedIn(`${topic}-wanted`))
    },
  }
}

/** The snippet sends the request of the example, with the key. A stub receives it, because many would harm a cluster. */
async function requestCase(t: TestContext, language: Language, operation: Operation): Promise<Case> {
  const received: { method: unknown; url: URL; key: unknown; type: unknown; body: string }[] = []
  const { url } = await startHttpServer(t, (request, response) => {
    const { method, headers } = request
    void text(request).then((body) => {
      received.push({ method, url: new URL(request.url!, url), key: headers.authorization, type: headers['content-type'], body })
      response.writeHead(403, { 'content-type': 'application/problem+json' })
      response.end(JSON.stringify({ status: 403, code: 'forbidden', title: 'Stub', retryable: false, sideEffects: 'none' }))
    })
  })
  const { operationId, parameters = [] } = operation
  const call = { ...exampleCall(operation, url), needsKey: true }
  // Generated clients also send the default of each parameter.
  const queryOf = ({ searchParams }: URL) =>
    Object.fromEntries([...searchParams].filter(([name, value]) => value !== JSON.stringify(parameters.find((each) => each.name === name)?.schema.default)?.replaceAll('"', '')))
  return {
    name: operationId,
    snippet: operationSnippet(language, call, signatureOf(operation)),
    check() {
      const [request] = received
      assert.equal(request?.key, `Bearer ${KEY}`)
      if (language !== 'curl' && HAND_WRITTEN.includes(operationId)) return
      const wanted = new URL(urlOf(call))
      assert.deepEqual([request.method, request.url.pathname, queryOf(request.url)], [call.method, wanted.pathname, queryOf(wanted)])
      if (call.body === undefined) return
      const type = call.headers!['Content-Type']!
      assert.equal(String(request.type).split(';')[0], type)
      if (!/[/+]json$/.test(type)) return assert.equal(request.body, call.body)
      assertContains(JSON.parse(request.body), JSON.parse(call.body as string))
    },
  }
}

/** Generated models may add the defaults of other fields. */
function assertContains(actual: unknown, wanted: unknown): void {
  if (typeof wanted !== 'object' || wanted === null) return assert.equal(actual, wanted)
  for (const [name, value] of Object.entries(wanted)) assertContains((actual as Record<string, unknown>)[name], value)
}

async function run([command, ...args]: readonly [string, ...string[]], until: RegExp | undefined) {
  // The snippet gets a process group, so that stopping a shell also stops its curl.
  const child = spawn(command, args, { env: { ...process.env, SYNOD_KEY: KEY }, detached: true })
  const stop = () => void process.kill(-child.pid!, 'SIGKILL')
  const timer = setTimeout(stop, 60_000)
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data: Buffer) => {
      const wasDone = until?.test(output)
      output += data.toString()
      if (wasDone === false && until?.test(output) === true && child.exitCode === null) stop()
    })
  const [status] = (await once(child, 'close')) as [number | null]
  clearTimeout(timer)
  return { output, status }
}
