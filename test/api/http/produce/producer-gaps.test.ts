import assert from 'node:assert/strict'
import { pluck } from '../../../support/lists.ts'
import { openWithTopic, problem } from '../support/open-gateway.ts'
import { openSession, startWithSession } from '../ws/session-client.ts'
import { test } from '../../../support/runner/tiers.ts'

const OUTPUT = { 'Producer-Id': 'p', 'Producer-Epoch': '3', 'Producer-Seq': '0', 'Producer-Gaps': 'true' }
const SENT = { kind: 'producer', id: 'p', epoch: 3, seq: 0, gaps: true }
const BATCHES = '/v1/topics/t/batches'
const SPREAD = { records: [{ partition: 0 }, { partition: 1 }] }

test('with Producer-Gaps, a batch may span partitions, and each part has the same number @long', async (t) => {
  const { api, ports } = await openWithTopic(t, { partitions: 2 })
  await api.post(BATCHES).set(OUTPUT).send(SPREAD).expect(201)
  assert.deepEqual(pluck(ports.log.appends, 'idempotency'), [SENT, SENT])
  await api
    .post(BATCHES)
    .set({ ...OUTPUT, 'Producer-Gaps': 'false' })
    .send(SPREAD)
    .expect(problem('invalid-parameter'))
})

test('an output without a key goes to the same partition on every attempt, at any broker @long', async (t) => {
  const brokers = [await openWithTopic(t, { partitions: 50 }), await openWithTopic(t, { partitions: 50 })]
  for (const isQueue of [false, true]) {
    const partitions = new Set<number>()
    for (const attempt of [0, 1, 2, 3]) {
      const { api, ports } = brokers[attempt % 2]!
      const headers = isQueue ? { 'Idempotency-Key': 'p@17' } : { ...OUTPUT, 'Producer-Epoch': `${attempt}` }
      await api
        .post(BATCHES)
        .set(headers)
        .send({ records: [{ text: `${attempt}` }] })
      partitions.add(ports.log.appends.pop()!.partition)
    }
    assert.equal(partitions.size, 1)
  }
})

test('Producer-Gaps needs a boolean and a producer, and an ingest rejects it @long', async (t) => {
  const { refused, ports } = await openWithTopic(t)
  for (const headers of [{ ...OUTPUT, 'Producer-Gaps': 'yes' }, { 'Producer-Gaps': 'true' }])
    await refused('invalid-parameter', 'POST', '/v1/topics/t/records', { headers })
  await refused('invalid-parameter', 'POST', '/v1/topics/t/ingest', { headers: OUTPUT })
  assert.deepEqual(ports.log.appends, [])
})

test('a fenced output does not close the session', async (t) => {
  const { client, log, server } = await startWithSession(t)
  const other = await openSession(t, server)
  const output = (epoch: number) => ({
    type: 'produce',
    id: 'a',
    topic: 't',
    records: [{}],
    producer: { id: 'p', epoch, seq: 0, gaps: true },
  })
  other.send(output(3))
  await other.next('produced')
  assert.deepEqual(log.appends[0]?.idempotency, SENT)
  client.send(output(2))
  assert.equal((await client.next('error')).problem.code, 'producer-fenced')
  await client.settled()
})
