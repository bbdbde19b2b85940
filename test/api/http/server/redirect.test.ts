import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'

import { announceBroker2 } from '../support/test-ports.ts'
import { brokerId } from '../../../../src/base/ids.ts'
import { openWithTopic, problem } from '../support/open-gateway.ts'
import { test } from '../../../support/runner/tiers.ts'

const READS = [
  '/v1/topics/t/partitions/0/records',
  '/v1/topics/t/partitions/0/records/0',
  '/v1/topics/t/records',
  '/v1/topics/t/stream',
  '/v1/topics/t/events',
]

async function openBesideBroker2(t: TestContext, options: { partitions?: number } = {}) {
  const opened = await openWithTopic(t, options)
  announceBroker2(opened.ports)
  return opened
}

test('redirect=true sends a reader to the leader, with the full query', async (t) => {
  const { api, ports, topic } = await openBesideBroker2(t, { partitions: 2 })
  await ports.log.put(topic, 0, [{ value: 'a' }])
  for (const partition of [0, 1]) ports.log.leaders.set(partition, brokerId(2))
  for (const path of READS) {
    const query = path.endsWith('/0') ? '?redirect=true' : '?from=0@0&redirect=true&consistency=leader'
    await api
      .get(path + query)
      .expect(307, '')
      .expect('Location', `http://127.0.0.1:8081${path}${query}`)
  }
})

test('a request without a single remote leader is served locally @long', async (t) => {
  const { api, call, ports, topic } = await openBesideBroker2(t, { partitions: 2 })
  await ports.log.put(topic, 0, [{ value: 'a' }])
  const status = async (path: string) => (await call('GET', `${path}?redirect=true`)).status
  assert.equal(await status('/v1/topics/t/partitions/0/records'), 200, 'This broker leads.')
  ports.log.leaders.set(0, brokerId(2))
  assert.equal(await status('/v1/topics/t/partitions/0/records'), 307)
  assert.equal(await status('/v1/topics/t/records'), 200, 'Two brokers lead.')
  ports.log.leaders.set(0, undefined)
  assert.equal(await status('/v1/topics/t/partitions/0/records'), 200, 'There is no leader.')
  ports.log.leaders.set(0, brokerId(9))
  assert.equal(await status('/v1/topics/t/partitions/0/records'), 200, 'The leader’s URL is unknown.')
  await api.get('/v1/topics/t/records?redirect=yes').expect(problem('invalid-parameter'))
})

test('a broker does not redirect to a leader that has its own URL @long', async (t) => {
  const { api, ports } = await openWithTopic(t)
  const self = ports.cluster.brokers()[0]!
  ports.cluster.brokers = () => [self, { ...self, id: brokerId(2) }]
  ports.log.leaders.set(0, brokerId(2))
  await api.get('/v1/topics/t/partitions/0/records?redirect=true').expect(200)
})

test('a producer is redirected if one broker leads all its partitions @long', async (t) => {
  const { call, ports } = await openBesideBroker2(t, { partitions: 2 })
  ports.log.leaders.set(0, brokerId(2))
  const status = async (path: string, body: string, headers: Record<string, string> = {}) => {
    const response = await call('POST', path, { body: Buffer.from(body), headers })
    if (response.status === 307)
      assert.equal(response.headers.get('location'), `http://127.0.0.1:8081${path}`, path)
    return response.status
  }
  const [to0, to1] = ['partition=0', 'partition=1'].map(
    (query) => `/v1/topics/t/records?${query}&redirect=true`,
  )
  assert.deepEqual([await status(to0!, 'a'), await status(to1!, 'a')], [307, 201])
  assert.equal(await status('/v1/topics/t/records?redirect=true', 'a'), 201, 'Any partition may be next.')
  const batches = '/v1/topics/t/batches?redirect=true'
  const ingest = '/v1/topics/t/ingest?redirect=true'
  assert.equal(await status(batches, '{"records":[{"partition":0},{"partition":0}]}'), 307)
  assert.equal(await status(batches, '{"records":[{"partition":0},{"partition":1}]}'), 201)
  assert.equal(await status(batches, '{"records":[{"partition":0},{"text":"a"}]}'), 201)
  assert.equal(await status(ingest, '{}\n'), 200, 'The lines may go to two leaders.')
  ports.log.leaders.set(1, brokerId(2))
  const before = ports.log.appends.length
  assert.equal(
    await status('/v1/topics/t/records?acks=all&redirect=true', 'a', { 'Idempotency-Key': 'k' }),
    307,
  )
  assert.equal(await status(batches, '{"records":[{"text":"a"}]}'), 307)
  assert.equal(await status(ingest, '{}\n'), 307)
  assert.equal(ports.log.appends.length, before)
})

test('the offsets endpoint redirects too @long', async (t) => {
  const { api, ports } = await openBesideBroker2(t, { partitions: 1 })
  const path = '/v1/topics/t/partitions/0/offsets?at=earliest&redirect=true'
  await api.get(path).expect(200)
  ports.log.leaders.set(0, brokerId(2))
  await api.get(path).expect(307, '').expect('Location', `http://127.0.0.1:8081${path}`)
})
