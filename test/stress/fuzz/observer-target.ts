import assert from 'node:assert/strict'
import { once } from 'node:events'
import fc from 'fast-check'
import { WebSocket } from 'ws'
import { QUEUE, startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { SessionClient } from '../../api/http/ws/session-client.ts'
import type { Random } from '../../support/random.ts'
import { ByteSource } from './byte-source.ts'
import { answered, hangUp, PROTOCOLS, spoiled } from './session-target.ts'
import { asTestContext, type FuzzTarget } from './target.ts'

/** The test deletes this topic while it is watched, and creates it again. */
const BRIEF = 'brief'
const ODD = [
  '',
  '-1',
  '1.5',
  '1e3',
  'NaN',
  '99999',
  '9'.repeat(20),
  '%00',
  '%ff',
  '__proto__',
  '_synod.audit',
  '..%2F',
]
const TIMES = ['1970-01-01T00:00:00Z', '2026-01-31T12:00:00%2B01:00', '9999-12-31T23:59:59.999Z']
/** Plausible values for each placeholder and query parameter. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  topic: ['t1', BRIEF],
  group: ['g'],
  broker: ['1', '2'],
  partition: ['0', '1', '2'],
  slot: ['1', '2', '999999999999999'],
  after: ['x.1', '.', '.-1'],
  by: ['broker', 'topic'],
  topics: ['t1', `t1,${BRIEF},t1,none`],
  minutes: ['1', '15'],
  from: TIMES,
  to: TIMES,
  buckets: ['1', '2', '1000'],
  search: ['T', '.*'],
  sort: ['activity', 'records', 'size'],
  stats: ['true'],
  limit: ['1'],
  pageToken: ['t1', '0 t1', `${'9'.repeat(16)} a`].map((token) => Buffer.from(token).toString('base64url')),
  page: ['api', 'search.json', 'index.html', 'docs.template.html'],
}
const REQUESTS = [
  'GET /v1/cluster/events after',
  'GET /v1/topics/{topic}/partitions/{partition}/paxos/events slot',
  'GET /v1/topics/{topic}/partitions/{partition}/paxos',
  'GET /v1/topics/{topic}/histogram from to buckets partition',
  'GET /v1/topics/{topic}/groups/{group}/lag',
  'GET /v1/topics search sort stats limit pageToken',
  'GET /v1/rates by topics minutes',
  'GET /v1/brokers/{broker}/stop-check',
  'POST /v1/brokers/{broker}/kill',
  'GET /console/{page}',
  'GET /docs/{page}',
]

/** Returns the request's pattern if it succeeded. */
async function request(url: string, random: Random): Promise<string[]> {
  const pattern = random.pick(REQUESTS)
  const [method, template, ...names] = pattern.split(' ') as [string, string, ...string[]]
  const draw = (name: string) => random.pick(random.chance(0.2) ? ODD : VALUES[name]!)
  const query = names.flatMap((name) => (random.chance(0.5) ? `${name}=${draw(name)}` : []))
  const path = `${template.replaceAll(/\{(\w+)\}/g, (_, name: string) => draw(name))}?${query.join('&')}`
  const response = await fetch(url + path, { method })
  const isStream = response.headers.get('content-type') === 'text/event-stream'
  if (isStream) await response.body!.cancel()
  const text = isStream ? '' : await response.text()
  assert.ok(response.status < 500 || /"no-leader"/.test(text), `${path} answers ${text}`)
  return response.ok ? [pattern] : []
}

function drawFrame(random: Random): Record<string, unknown> {
  const head = { id: `${random.integer(1_000)}`, sid: random.pick(['a', 'b', 'c']) }
  const partition = { topic: random.pick(VALUES['topic']!), partition: random.integer(3) }
  return random.pick([
    { type: 'watch', ...head, feed: 'cluster' },
    { type: 'watch', ...head, feed: 'cluster', after: random.pick(ODD) },
    { type: 'watch', ...head, feed: 'paxos', ...partition },
    { type: 'watch', ...head, feed: 'paxos', ...partition, slot: random.integer(5) },
    { type: 'watch', ...head, feed: random.pick(['paxos', 'constructor']) },
    { type: 'credit', sid: head.sid, records: 1, bytes: 1 },
    { type: 'ack', ...head, done: ['0@0'] },
    { type: 'seek', ...head, from: 'latest' },
    { type: 'unsubscribe', ...head },
  ])
}

async function watch(url: string, source: ByteSource): Promise<SessionClient> {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, [source.random.pick(PROTOCOLS)])
  const client = new SessionClient(socket)
  await once(socket, 'open')
  const { isBinary } = client
  for (let left = 1 + source.random.integer(6); left > 0; left--)
    socket.send(spoiled(source, { frame: drawFrame(source.random), values: [] }, isBinary), {
      binary: isBinary,
    })
  await answered(client, isBinary)
  return client
}

/** No request for events, statistics or pages causes an internal error, even if its topic is being deleted. */
export const observerTarget: FuzzTarget = {
  name: 'feeds, statistics and pages, against a real broker',
  boundedCases: 25,
  async run({ cases, seed, scope }) {
    const { url, api, scene } = await startGroupBroker(asTestContext(scope), { groupShards: '1' })
    await scene([3, 0], QUEUE)
    const succeeded = new Set<string>()
    let eventsCount = 0
    await fc.assert(
      fc.asyncProperty(fc.noBias(fc.nat()), async (draw) => {
        const source = new ByteSource(draw)
        await api.put(`/v1/topics/${BRIEF}`).expect(201)
        const client = await watch(url, source)
        const requests = Array.from({ length: 8 }, () => request(url, source.random))
        const [patterns] = await Promise.all([Promise.all(requests), api.delete(`/v1/topics/${BRIEF}`)])
        for (const pattern of patterns.flat()) succeeded.add(pattern)
        await hangUp(client, source.random)
        assert.deepEqual(client.faults, [], 'Every frame matches the API documents.')
        for (const { problem } of client.of('error')) assert.notEqual(problem.code, 'internal')
        eventsCount += client.of('events').length
      }),
      { numRuns: cases, seed, endOnFailure: true },
    )
    assert.ok(eventsCount > 0)
    assert.deepEqual(
      REQUESTS.filter((pattern) => !succeeded.has(pattern)),
      ['POST /v1/brokers/{broker}/kill'],
      'Each request has succeeded once, except for the one that needs `synod dev`.',
    )
  },
}
