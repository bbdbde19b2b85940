import assert from 'node:assert/strict'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { eventually } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { json, call, createTopic, produce, topicOf } from '../api.ts'

test('Answers every call on every broker, also on those that hold no replica', async (t) => {
  const cluster = await startLocalDev(t, { brokers: 5 })
  const urls = cluster.brokers().map((broker) => broker.url)
  await createTopic(urls[0]!, 'orders', { partitions: 1, replicationFactor: 3 })
  const counts = urls.map((url) => subscribe(t, url))
  await Promise.all(counts.map((count) => count.opened))
  const leaders: (string | null)[] = []
  const slots: (string | null)[] = []
  for (const [index, url] of urls.entries()) {
    const answer = await produce(url, 'orders', `by broker ${index}`)
    assert.equal(answer.status, 201)
    assert.equal(answer.body['offset'], index)
    slots.push(answer.headers.get('record-slot'))
    leaders.push(answer.headers.get('synod-leader'))
  }
  assert.equal(
    new Set(slots.map(Number).filter((slot) => slot > 0)).size,
    urls.length,
    'each has its own slot',
  )
  for (const url of urls) {
    // A replica serves what it knows to be committed: the last record comes to it a moment after its producer's answer.
    await eventually(async () => {
      const page = await call(url, '/v1/topics/orders/partitions/0/records')
      assert.equal((page.body as { records: unknown[] }).records.length, urls.length)
    })
    const beyond = await call(url, '/v1/topics/orders/partitions/0/records?from=99')
    assert.equal(beyond.status, 416)
    assert.equal(beyond.body['highWatermark'], urls.length)
    const paxos = await call(url, '/v1/topics/orders/partitions/0/paxos')
    assert.equal(paxos.body['role'], 'leader', 'the leader is asked how the partition decides')
    const raw = await call(url, '/v1/topics/orders/partitions/0/records/0')
    assert.equal(raw.body['text'], 'by broker 0')
    assert.equal(raw.headers.get('record-slot'), slots[0])
    const ballot = raw.headers.get('record-ballot')
    assert.equal(ballot?.split('.')[2], leaders[0], 'the ballot names the broker that proposed the record')
    assert.equal((await topicOf(url, 'orders')).partitions[0]?.inSync?.length, 3)
  }
  await eventually(() =>
    assert.deepEqual(
      pluck(counts, 'seen'),
      urls.map(() => urls.length),
    ),
  )
  const once = () => produce(urls[0]!, 'orders', 'once', { 'idempotency-key': 'once' })
  assert.ok((await once()).headers.has('record-slot'))
  assert.equal((await once()).headers.get('record-slot'), null, 'a duplicate names no slot')

  /** Sends the same request to all brokers at once. */
  const race = async (headers: Record<string, string>, value = 'raced') =>
    pluck(await Promise.all(urls.map((url) => produce(url, 'orders', value, headers))), 'status').sort()
  const sequence = (epoch: number, seq: number) => ({
    'producer-id': 'till',
    'producer-epoch': `${epoch}`,
    'producer-seq': `${seq}`,
  })
  assert.deepEqual(await race({ 'expected-offset': '6' }), [201, 412, 412, 412, 412])
  assert.deepEqual(await race({ 'idempotency-key': 'raced' }), [200, 200, 200, 200, 201])
  assert.deepEqual(await race({ 'idempotency-key': 'raced' }, 'other'), [422, 422, 422, 422, 422])
  assert.deepEqual(await race(sequence(2, 0)), [200, 200, 200, 200, 201])
  assert.deepEqual(await race(sequence(2, 2)), [409, 409, 409, 409, 409])
  assert.deepEqual(await race(sequence(1, 0)), [403, 403, 403, 403, 403])
  const ifMatch = { 'if-match': (await call(urls[0]!, '/v1/topics/orders')).headers.get('etag')! }
  const closing = urls.map((url) =>
    call(url, '/v1/topics/orders', json('PATCH', { config: { closed: true } }, ifMatch)),
  )
  assert.deepEqual(pluck(await Promise.all(closing), 'status').sort(), [200, 412, 412, 412, 412])
  await eventually(async () =>
    assert.deepEqual(await race({ 'expected-offset': '99' }), [409, 409, 409, 409, 409]),
  )
})

function subscribe(
  t: { after(run: () => void): void },
  url: string,
): { readonly opened: Promise<void>; seen: number } {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/topics/orders/subscribe?from=earliest`)
  t.after(() => socket.terminate())
  const state = { opened: new Promise<void>((resolve) => socket.on('open', () => resolve())), seen: 0 }
  socket.on('message', () => state.seen++)
  return state
}
