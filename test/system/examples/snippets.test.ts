/** Runs the snippets of the API reference and of the console's produce dialog. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { exampleCall } from '../../../console/docs/example-call.ts'
import { readApi } from '../../../console/docs/render/api.ts'
import { base64Of, given, urlOf, type Call } from '../../../console/snippets/call.ts'
import { curlOf } from '../../../console/snippets/curl.ts'
import { produceSnippet, type Language } from '../../../console/snippets/languages.ts'
import { startHttpServer } from '../../support/http-server.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { commandFor, TESTED_LANGUAGES } from './examples.ts'

const KEY = 'the-key'
const AWKWARD = `it's "$HOME" \`id\` \\ \\u0022 ! % {a} é😀`
const RECORDS: readonly Pick<Call, 'query' | 'headers' | 'body'>[] = [
  {
    query: { key: 'ORD' },
    headers: { 'Content-Type': 'application/json' },
    body: '{\n  "delay": 1.50, "to": "<SFO>"\n}',
  },
  {
    query: { key: `${AWKWARD}+&=#` },
    headers: { 'Record-Header-Note': AWKWARD, 'Record-Header-Empty': '' },
    body: AWKWARD,
  },
  {
    headers: { 'Content-Type': 'text/csv', 'Idempotency-Key': 'once' },
    query: { acks: 'all' },
    body: '@file\r\n\t\0\ufeff\u2028\n',
  },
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

async function run(language: Language, snippet: string, cwd: string): Promise<string> {
  writeFileSync(join(cwd, 'source'), `${snippet}\n`)
  const { stdout } = await promisify(execFile)('sh', commandFor(language, 'source'), {
    cwd,
    env: { ...process.env, SYNOD_API_KEY: KEY },
  })
  return stdout
}

/** A stub that rejects every request, because many would harm a cluster. */
async function startRecorder(t: Parameters<typeof startHttpServer>[0]) {
  const received: { method: unknown; url: string; key: unknown; type: unknown; body: string }[] = []
  const { url } = await startHttpServer(t, (request, response) => {
    const { method, headers } = request
    void text(request).then((body) => {
      received.push({
        method,
        url: url + request.url,
        key: headers.authorization,
        type: headers['content-type'],
        body,
      })
      response.writeHead(403, { 'content-type': 'application/problem+json' })
      response.end(
        JSON.stringify({
          status: 403,
          code: 'forbidden',
          title: 'Stub',
          retryable: false,
          sideEffects: 'none',
        }),
      )
    })
  })
  return { url, received }
}

function produceCall(baseUrl: string, topic: string, record: (typeof RECORDS)[number]): Call {
  return { baseUrl, method: 'POST', path: '/v1/topics/{topic}/records', params: { topic }, ...record }
}

async function storedBy({ baseUrl, params, headers }: Call): Promise<object> {
  const path = `${baseUrl}/v1/topics/${params?.['topic']}`
  const page = (await (await fetch(`${path}/records?from=earliest`)).json()) as { records: object[] }
  const bytes = await (await fetch(`${path}/partitions/0/records/0`)).arrayBuffer()
  // Without a content type the clients name the one that the broker would assume.
  const ignored = {
    topic: '',
    timestamp: '',
    slot: 0,
    ballot: '',
    ...(headers?.['Content-Type'] ? {} : { contentType: '' }),
  }
  return {
    records: page.records.map((each) => ({ ...each, ...ignored })),
    bytes: base64Of(new Uint8Array(bytes)),
  }
}

test('a snippet stores the same record as a request with exactly these bytes', async (t) => {
  const { url } = (await startLocalDev(t, { brokers: 1 })).broker('1')
  const wanted = await Promise.all(
    RECORDS.map(async (record, index) => {
      const call = produceCall(url, `wanted-${index}`, record)
      const headers = given(record.headers).map(([name, value]) => [
        name,
        Buffer.from(value).toString('latin1'),
      ])
      const response = await fetch(urlOf(call), {
        method: 'POST',
        headers,
        body: Buffer.from(record.body ?? ''),
      })
      assert.equal(response.status, 201)
      return storedBy(call)
    }),
  )
  for (const language of TESTED_LANGUAGES)
    await t.test(language, async (t) => {
      const folder = tempDir(t)
      for (const [index, record] of RECORDS.entries()) {
        const call = produceCall(url, `${language}-${index}`, record)
        assert.match(await run(language, produceSnippet(language, call), folder), /^0 0\n$|offset(":|=)0,/)
        assert.deepEqual(await storedBy(call), wanted[index], `record ${index}`)
      }
    })
})

for (const language of TESTED_LANGUAGES)
  test(`a snippet in ${language} sends the key of the environment`, async (t) => {
    const { url, received } = await startRecorder(t)
    const snippet = produceSnippet(language, { ...produceCall(url, 'orders', { body: 'a' }), needsKey: true })
    const failure = await run(language, snippet, tempDir(t)).catch(String)
    assert.equal(received[0]?.key, `Bearer ${KEY}`, failure)
  })

test(
  'the curl command of each operation sends its example',
  { skip: !TESTED_LANGUAGES.includes('curl') },
  async (t) => {
    const { url, received } = await startRecorder(t)
    const folder = tempDir(t)
    for (const operation of readApi().operations.filter(({ responses }) => !('101' in responses))) {
      const call = { ...exampleCall(operation, url), needsKey: true }
      await run('curl', curlOf(call), folder)
      assert.deepEqual(received.splice(0), [
        {
          method: call.method,
          url: urlOf(call),
          key: `Bearer ${KEY}`,
          type: call.headers?.['Content-Type'],
          body: call.body ?? '',
        },
      ])
    }
  },
)
