import assert from 'node:assert/strict'
import { once } from 'node:events'
import { Agent, request, type IncomingMessage } from 'node:http'
import { text as textOf } from 'node:stream/consumers'
import type { TestContext } from 'node:test'
import { eventually } from '../../../support/eventually.ts'
import { openHttp, openSession, receives } from '../open-connections.ts'
import { bearer } from '../secured-cluster.ts'
import type { Shop } from './shop.ts'

interface Input {
  readonly key?: string
  readonly partition?: number
}
type Headers = Record<string, string>
/** Sends one record. Resolves with the code of the problem, 'duplicate' or 'stored'. */
type Way = (token: string, record: Input, headers?: Headers) => Promise<string>

const PRODUCER = { 'producer-id': 'page', 'producer-epoch': '1', 'producer-seq': '0' }

function outcomeOf(text: string): string {
  if (text.includes('"offset":') && !text.includes('"duplicate":true')) return 'stored'
  return /"code":"([\w-]+)"/.exec(text)?.[1] ?? (text.includes('"duplicate":true') ? 'duplicate' : text)
}

function waysTo(t: TestContext, { url }: Shop, topic: string): Record<string, Way> {
  const post = async (token: string, path: string, body: string, headers?: Headers) => {
    const init = {
      method: 'POST',
      body,
      headers: { ...bearer(token), 'content-type': 'application/json', ...headers },
    }
    return outcomeOf(await (await fetch(`${url}/v1/topics/${topic}/${path}`, init)).text())
  }
  const query = (record: Input) => new URLSearchParams(record as Headers).toString()
  return {
    // A declared length on a new connection takes the fast path, and a chunked body takes Node's server.
    ...Object.fromEntries(
      Object.entries({ 'fast path': { 'content-length': '1' }, single: {} }).map(([name, framing]) => {
        const way: Way = (token, record, headers) =>
          postAlone(`${url}/v1/topics/${topic}/records?${query(record)}`, {
            ...bearer(token),
            ...headers,
            ...framing,
          })
        return [name, way]
      }),
    ),
    batch: (token, record, headers) =>
      post(token, 'batches', JSON.stringify({ records: [{ ...record, text: 'x' }] }), headers),
    ingest: (token, record, headers) =>
      post(token, 'ingest', JSON.stringify({ ...record, text: 'x' }), {
        ...headers,
        'content-type': 'application/x-ndjson',
      }),
    async session(token, record, headers = {}) {
      const session = await openSession(t, url, { credential: token })
      const { 'producer-id': id, 'producer-epoch': epoch, 'producer-gaps': gaps } = headers
      const producer = id && { id, epoch: Number(epoch), seq: 0, gaps: gaps !== undefined }
      session.send({ type: 'produce', id: 'p', topic, records: [{ ...record, text: 'x' }], producer })
      const reply = await eventually(
        () => session.frames.find((frame) => 'id' in frame) ?? assert.fail('no reply'),
      )
      return outcomeOf(JSON.stringify(reply))
    },
  }
}

async function postAlone(url: string, headers: Headers): Promise<string> {
  const agent = new Agent({ keepAlive: true })
  const outgoing = request(url, { method: 'POST', headers, agent })
  outgoing.write('x')
  const [response] = (await once(outgoing.end(), 'response')) as [IncomingMessage]
  return outcomeOf(await textOf(response).finally(() => agent.destroy()))
}

export async function testProducing(t: TestContext, shop: Shop): Promise<void> {
  const { as, admin, url } = shop
  await shop.createTopic('carts')
  const ways = Object.entries(waysTo(t, shop, 'carts'))
  const ada = await shop.token([
    'produce:carts/ada',
    'produce:carts/eu.*',
    'read:carts/bob',
    'produce:other/bob',
  ])
  const { partition } = (await shop.store('carts', ['ada']))[0]!

  await t.test('every way stores only the keys of the grants, in their own partition', async () => {
    for (const [name, send] of ways) {
      for (const record of [{ key: 'ada' }, { key: 'eu.7' }, { key: 'ada', partition }])
        assert.equal(await send(ada, record), 'stored', name)
      const misplaced = { key: 'ada', partition: (partition + 1) % 3 }
      for (const record of [{ key: 'bob' }, { key: 'adam' }, { key: 'eu*' }, { key: '' }, {}, misplaced])
        assert.equal(await send(ada, record), 'forbidden', `${name}: ${JSON.stringify(record)}`)
      if (name !== 'session')
        assert.equal(await send(ada, { key: 'ada' }, { 'expected-offset': '0' }), 'forbidden', name)
    }
    const records = ['eu.8', 'bob'].map((key) => ({ key, text: 'x' }))
    const { status, body } = await as(ada, 'POST /v1/topics/carts/batches', { body: { records } })
    assert.deepEqual([status, body['scope']], [403, 'produce:carts/bob'])
    const stored = await shop.keysAt(admin.key, '/v1/topics/carts/records?from=earliest')
    assert.deepEqual(new Set(stored), new Set(['ada', 'eu.7']))
  })

  await t.test('a key grant creates no topic, and learns of no similar one', async () => {
    const { status, body } = await as(
      await shop.token(['produce:cart*/ada']),
      'POST /v1/topics/cart/records?key=ada',
    )
    assert.deepEqual([status, body['suggestion']], [404, undefined])
  })

  await t.test('tokens of one key neither fence each other nor share idempotency keys', async () => {
    await shop.createTopic('clicks', undefined, 1)
    const owners = [
      { key: 'ada', grants: ['produce:clicks'] },
      { key: 'ada', grants: ['produce:clicks/ada'] },
      { key: 'bob', grants: ['produce:clicks/bob'] },
      { key: 'bob', grants: ['produce:clicks/bob'], subject: 'phone' },
    ]
    for (const [name, send] of Object.entries(waysTo(t, shop, 'clicks'))) {
      const id = name.replace(' ', '-')
      for (const [index, { key, grants, ...more }] of owners.entries()) {
        const producer = { ...PRODUCER, 'producer-id': id, 'producer-epoch': String(9 - index) }
        const kinds: Headers[] = [producer]
        if (name !== 'session') kinds.push({ 'idempotency-key': id })
        if (name !== 'ingest')
          kinds.push({ ...producer, 'producer-id': `${id}-output`, 'producer-gaps': 'true' })
        const [token, renewed] = [await shop.token(grants, more), await shop.token(grants, more)]
        for (const headers of kinds) {
          const outcomes = [await send(token, { key }, headers), await send(renewed, { key }, headers)]
          assert.deepEqual(outcomes, ['stored', 'duplicate'], JSON.stringify([name, index, headers]))
        }
      }
    }
  })

  await t.test('an open ingest stops at the first key that its caller has lost', async () => {
    const key = await shop.createApiKey(['produce:carts/eu.*'])
    const headers = { ...bearer(key.key), 'content-type': 'application/x-ndjson' }
    const ingest = openHttp(t, `POST ${url}/v1/topics/carts/ingest`, headers)
    ingest.send('{"key":"eu.1","text":"x"}\n')
    await receives(ingest, '"offset"')
    await as(admin.key, `PATCH /v1/api-keys/${key.id}`, { body: { grants: ['produce:carts/eu.2'] } })
    ingest.send('{"key":"eu.1","text":"x"}\n')
    await receives(ingest, '"scope":"produce:carts/eu.1"')
  })
}
