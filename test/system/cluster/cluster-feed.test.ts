import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test, type TestContext } from 'node:test'
import { WebSocket } from 'ws'
import type { ClusterEventJson } from '../../../src/api/http/feeds/cluster-feed.ts'
import { EVENT_SCHEMAS } from '../../../src/api/http/feeds/feeds.ts'
import { bearer, secured } from '../access/secured-cluster.ts'
import { SessionClient } from '../../api/http/ws/session-client.ts'
import { within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { startDev } from '../../support/dev-cluster.ts'

type EventOf<Type> = Extract<ClusterEventJson, { type: Type }>

function ofType<Type extends ClusterEventJson['type']>(
  events: readonly object[],
  type: Type,
): EventOf<Type>[] {
  const schemas = Object.values(EVENT_SCHEMAS)
  for (const event of events)
    assert.ok(
      schemas.some((schema) => schema.safeParse(event).success),
      JSON.stringify(event),
    )
  return (events as ClusterEventJson[]).filter((event): event is EventOf<Type> => event.type === type)
}

async function openStream(t: TestContext, url: string, key: string) {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const response = await fetch(url, { headers: bearer(key), signal: stop.signal })
  assert.equal(response.headers.get('content-type'), 'text/event-stream')
  let text = ''
  const read = async () => {
    for await (const piece of response.body!.pipeThrough(new TextDecoderStream())) text += piece
  }
  const fields = (name: string) =>
    text
      .split('\n')
      .slice(0, -1)
      .flatMap((line) => (line.startsWith(`${name}: `) ? line.slice(name.length + 2) : []))
  const events = () => fields('data').map((data) => JSON.parse(data) as object)
  return { ended: read().catch(() => {}), fields, events }
}

async function openWatch(t: TestContext, url: string, key: string) {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, { headers: bearer(key) })
  t.after(() => socket.terminate())
  const client = new SessionClient(socket)
  await once(socket, 'open')
  client.send({ type: 'watch', id: 'w', sid: 'c', feed: 'cluster' })
  assert.equal((await client.next('events')).id, 'w')
  return { client, events: () => client.of('events').flatMap((frame) => frame.events) }
}

test('the feed of a real cluster', async (t) => {
  const cluster = await secured(t, () => startDev(t))
  const { key } = cluster.admin
  const urls = pluck(cluster.brokers(), 'url')
  const address = (id: number, query = '') => `${urls[id - 1]}/v1/cluster/events${query}`
  for (const name of ['orders', 'secret'])
    assert.equal((await cluster.as(key, `PUT /v1/topics/${name}`, { body: { partitions: 3 } })).status, 201)

  await t.test('starts with a snapshot and the history, and resumes after an id', async (each) => {
    const stream = await openStream(each, address(1), key)
    await within(10_000, () => {
      const { copies } = ofType(stream.events(), 'snapshot').at(-1)!
      assert.deepEqual(copies, [{ replicaCount: 3, inSyncCount: 3, inSyncNeeded: 2, partitionCount: 6 }])
    })
    assert.equal(ofType(stream.events().slice(0, 1), 'snapshot')[0]?.reset, true)
    assert.deepEqual(pluck(ofType(stream.events(), 'topic'), 'topic'), ['orders', 'secret'])
    const after = stream.fields('id').at(-1)!
    await cluster.as(key, 'PUT /v1/topics/brief')
    await cluster.as(key, 'DELETE /v1/topics/brief')
    const resumed = await openStream(each, address(1, `?after=${after}`), key)
    await within(10_000, () =>
      assert.deepEqual(pluck(ofType(resumed.events(), 'topic'), 'change'), ['created', 'deleted']),
    )
    assert.equal(ofType(resumed.events(), 'snapshot')[0]?.reset, false)
  })

  await t.test('hides other topics, follows a change of grants, and ends with its key', async (each) => {
    const reader = await cluster.createApiKey(['read:orders'])
    const { client, events } = await openWatch(each, urls[1]!, reader.key)
    const stream = await openStream(each, address(2), reader.key)
    assert.equal(ofType(events(), 'snapshot')[0]?.partitionCount, 3)
    assert.doesNotMatch(JSON.stringify(events()), /secret|brief|_synod/)
    await cluster.as(key, `PATCH /v1/api-keys/${reader.id}`, { body: { grants: ['read:secret'] } })
    await within(10_000, () =>
      assert.deepEqual(pluck(ofType(events(), 'snapshot').at(-1)!.topics!, 'name'), ['secret']),
    )
    client.send({ type: 'seek', id: 's', sid: 'c', from: 'latest' })
    assert.equal((await client.next('error')).problem.code, 'invalid-field')
    client.send({ type: 'unsubscribe', id: 'u', sid: 'c' })
    await client.next('end')
    await cluster.as(key, `DELETE /v1/api-keys/${reader.id}`)
    await stream.ended
    assert.deepEqual(stream.fields('event'), ['problem'])
  })

  await t.test('reports a kill, and the restarted broker gets the history back', async (each) => {
    const { events } = await openWatch(each, urls[1]!, key)
    const led = ofType(events(), 'snapshot')[0]!.brokers[0]!.leaderCount
    assert.ok(led > 0)
    assert.deepEqual((await cluster.as(key, 'GET /v1/cluster')).body['dev'], { restartAfterMs: 5_000 })
    assert.equal((await cluster.as(key, 'POST /v1/brokers/9/kill')).status, 404)
    const killed = await fetch(`${urls[0]}/v1/brokers/1/kill`, { method: 'POST', headers: bearer(key) })
    assert.equal(killed.status, 202)
    const failovers = (all: readonly object[]) =>
      ofType(all, 'leader').filter(({ reason, previous }) => reason === 'failure' && previous === '1')
    await within(10_000, () => assert.ok(failovers(events()).length >= led))
    assert.ok(failovers(events()).every(({ leaderlessMs }) => leaderlessMs! > 0))
    const { broker, state, cause } = ofType(events(), 'broker').findLast((event) => event.state === 'dead')!
    assert.deepEqual([broker, state, cause], ['1', 'dead', 'process-ended'])

    await within(30_000, () => assert.match(cluster.lines.join(), /"event":"ready"/))
    const again = await openStream(each, address(1), key)
    await within(10_000, () => {
      assert.ok(failovers(again.events()).length >= led)
      assert.deepEqual(pluck(ofType(again.events(), 'topic'), 'topic'), [
        'orders',
        'secret',
        'brief',
        'brief',
      ])
      const own = ofType(again.events(), 'broker').filter((event) => event.broker === '1')
      assert.deepEqual(pluck(own.slice(-2), 'cause'), ['process-ended', 'started'])
    })
  })
})
