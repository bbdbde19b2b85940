// Guarantee 2: a final error must not deny a write that an earlier attempt has stored.
import assert from 'node:assert/strict'

import { SynodError } from '../../../../src/base/errors.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import { eventually } from '../../../support/eventually.ts'
import { openGateway, type ProblemBody } from '../support/open-gateway.ts'
import { openIngest } from '../support/open-ingest.ts'
import { test } from '../../../support/runner/tiers.ts'

const TEXT = 'x'.repeat(2_000)
const JSON_TYPE = { 'content-type': 'application/json' }

/** Each takes a topic, and a word that tells its attempts from those of another write. */
type Write = (
  topic: string,
  id: string,
) => readonly [method: string, path: string, body: string, headers: object]

const byKey = (id: string) => ({ 'idempotency-key': id })
const WRITES: Readonly<Record<string, Write>> = {
  'a record': (topic, id) => ['POST', `/v1/topics/${topic}/records`, TEXT, byKey(id)],
  'a record for all replicas': (topic, id) => [
    'POST',
    `/v1/topics/${topic}/records?acks=all`,
    TEXT,
    byKey(id),
  ],
  'a numbered record': (topic, id) => [
    'POST',
    `/v1/topics/${topic}/records`,
    TEXT,
    { 'producer-id': id, 'producer-epoch': '0', 'producer-seq': '0' },
  ],
  'a batch': (topic, id) => [
    'POST',
    `/v1/topics/${topic}/batches`,
    JSON.stringify({ records: [{ text: TEXT }, { text: 'b' }] }),
    { ...JSON_TYPE, ...byKey(id) },
  ],
  lines: (topic, id) => [
    'POST',
    `/v1/topics/${topic}/lines`,
    `${TEXT}\nb\n`,
    { 'content-type': 'text/plain', ...byKey(id) },
  ],
  'a schedule': (topic, id) => ['POST', `/v1/topics/${topic}/records?delay=1h`, TEXT, byKey(id)],
  'a transaction': (topic, id) => [
    'POST',
    '/v1/transactions',
    JSON.stringify({ records: [{ topic, text: TEXT }] }),
    { ...JSON_TYPE, ...byKey(`${topic}-${id}`) },
  ],
}
const ALL = Object.keys(WRITES)
const VALUE: Write = (topic, id) => [
  'PUT',
  `/v1/topics/${topic}/values/${id}`,
  TEXT,
  { ...byKey(id), 'if-none-match': '*' },
]

/** By the error of a new write: the change of the topic, and the writes that it refuses. */
const CHANGES: Readonly<Record<string, readonly [Partial<TopicConfig>, readonly string[]]>> = {
  'topic-closed': [{ closed: true }, [...ALL, 'a value']],
  'topic-full': [
    { onFull: 'reject', retentionBytes: 2 ** 20 },
    [...ALL.filter((name) => name !== 'a schedule'), 'a value'],
  ],
  'record-too-large': [{ maxRecordBytes: 1_024 }, [...ALL, 'a value']],
  'schema-mismatch': [{ schema: { const: 0 } }, [...ALL, 'a value']],
  'key-required': [{ cleanup: 'compact' }, ALL],
  'key-index-required': [{ keyIndex: false }, ['a value']],
  'transactions-disabled': [{ transactions: false }, ['a schedule', 'a transaction']],
}

test('the retry of a stored write gets its receipt, although the topic now refuses new ones', async (t) => {
  const opened = await openGateway(t)
  const { topics } = opened.ports
  const send = (name: string, topic: string, id: string) => {
    const [method, path, body, headers] = (WRITES[name] ?? VALUE)(topic, `${id}-${name.replaceAll(' ', '-')}`)
    return opened.call(method, path, { body, headers: { ...headers } })
  }
  const placesIn = (text: string) => text.match(/"(?:offset|name)":[^,}]+/g)
  for (const [code, [change, names]] of Object.entries(CHANGES)) {
    await topics.add(code, 1, { keyIndex: true })
    const receipts = new Map<string, string>()
    for (const name of names) receipts.set(name, (await send(name, code, 'first')).text)
    if (code === 'topic-full')
      for (let count = 0; count < 2; count++)
        await opened.call('POST', `/v1/topics/${code}/records`, { body: 'x'.repeat(600_000) })
    await topics.change(code, change)
    for (const name of names) {
      const problem = (await send(name, code, 'second')).json() as ProblemBody
      assert.deepEqual([problem.code, problem.sideEffects], [code, 'none'], name)
      const retry = await send(name, code, 'first')
      assert.ok(retry.status < 300, `${name}: ${retry.text}`)
      assert.match(retry.text, /"duplicate":true/)
      assert.deepEqual(placesIn(retry.text), placesIn(receipts.get(name)!))
    }
  }
})

test('the retry of a transaction gets its receipts after one of its topics was deleted @long', async (t) => {
  const { call, ports, api } = await openGateway(t)
  await ports.topics.add('t')
  const [method, path, body, headers] = WRITES['a transaction']!('t', 'k')
  const send = () => call(method, path, { body, headers: { ...headers } })
  assert.equal((await send()).status, 201)
  await api.delete('/v1/topics/t').expect(204)
  await eventually(async () => assert.match((await send()).text, /"offset":0,.*"duplicate":true/))
})

test('a resumed ingest gets the receipts of its stored lines, and ends at the first new one that is refused @long', async (t) => {
  const { url, ports } = await openGateway(t)
  for (const code of ['record-too-large', 'key-required', 'topic-closed']) {
    await ports.topics.add(code)
    const send = async (...texts: string[]) => {
      const ingest = await openIngest(t, `${url}/v1/topics/${code}/ingest`, { headers: byKey('k') })
      ingest.send(texts.map((text) => `${JSON.stringify({ text })}\n`).join(''))
      ingest.end()
      return ingest.all
    }
    await send('a', TEXT, 'b')
    await ports.topics.change(code, CHANGES[code]![0])
    const retry = await send('a', TEXT, 'b', TEXT, 'c')
    assert.deepEqual(
      retry.map(({ offset, problem }) => offset ?? [problem?.code, problem?.line]),
      [0, 1, 2, [code, 4]],
    )
  }
})

test('the refusal of lines admits that an earlier attempt has stored them in pieces @long', async (t) => {
  const { call, ports } = await openGateway(t)
  await ports.topics.add('t', 1, { maxRecordBytes: 1_000 })
  const [method, path, body, headers] = WRITES['lines']!('t', 'k')
  const send = () => call(method, path, { body, headers: { ...headers } })
  await send()
  await ports.topics.change('t', { maxRecordBytes: 100 })
  const problem = (await send()).json() as ProblemBody
  assert.deepEqual([problem.code, problem.sideEffects], ['record-too-large', 'possible'])
})

test('a broker that is cut off from the metadata does not deny a partition that may have been added @long', async (t) => {
  const { call, ports } = await openGateway(t)
  await ports.topics.add('t')
  ports.topics.catchUp = ports.topics.find = (): Promise<never> =>
    Promise.reject(new SynodError('no-quorum', 'Cut off.'))
  const record = { text: 'a', partition: 1 }
  for (const [path, body] of [
    ['topics/t/records?partition=1', 'a'],
    ['topics/t/lines?partition=1', 'a'],
    ['topics/t/batches', { records: [record] }],
    ['topics/t/ingest', record],
    ['transactions', { records: [{ topic: 't', ...record }] }],
  ] as const)
    assert.match(
      (await call('POST', `/v1/${path}`, { body: Buffer.from(JSON.stringify(body)) })).text,
      /"code":"no-quorum"/,
    )
})
