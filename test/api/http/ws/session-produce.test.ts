import assert from 'node:assert/strict'
import { SynodError } from '../../../../src/base/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { failWith, gate } from '../support/test-ports.ts'
import { openSession, startWithSession } from './session-client.ts'
import { SESSION_BUDGET_BYTES, startSubscribeServer, startWithTopic } from './subscribe-server.ts'
import { test } from '../../../support/runner/tiers.ts'

test('stores records, byte for byte, and answers with their receipts', async (t) => {
  const { server, log, client } = await startWithSession(t)
  client.socket.send(
    '{"records": [{"key":"k","value": {"n": 12345678901234567890, "n" :1}},{"text":"x"}],"type":"produce","id":"p","topic":"t"}',
  )
  const { id, results } = await client.next('produced')
  assert.deepEqual([id, results.map(({ offset }) => offset)], ['p', [0, 1]])
  assert.deepEqual(
    log.appends[0]?.records.map(({ value }) => Buffer.from(value).toString()),
    ['{"n": 12345678901234567890, "n" :1}', 'x'],
  )
  assert.equal(server.pools.bodies.used, 0)
})

test('a produce that fails is an error with its id, and the session continues', async (t) => {
  const { client } = await startWithSession(t)
  const produce = (id: string, more: Record<string, unknown>) =>
    client.send({ type: 'produce', id, topic: 't', records: [{ text: 'x' }], ...more })
  produce('none', { topic: 'nowhere' })
  produce('empty', { records: [] })
  produce('first', { producer: { id: 'me', epoch: 0, seq: 0 } })
  produce('gap', { producer: { id: 'me', epoch: 0, seq: 7 } })
  produce('again', { producer: { id: 'me', epoch: 0, seq: 0 } })
  await client.next('error', ({ id }) => id === 'gap')
  const again = await client.next('produced', ({ id }) => id === 'again')
  assert.deepEqual(
    again.results.map(({ offset, duplicate }) => [offset, duplicate]),
    [[0, true]],
  )
  const codes = new Map(client.of('error').map(({ id, problem }) => [id, problem.code]))
  assert.deepEqual(Object.fromEntries(codes), {
    none: 'topic-not-found',
    empty: 'invalid-field',
    gap: 'sequence-gap',
  })
})

test('produces beyond the byte budget are rejected as overloaded, and the budget is released @long', async (t) => {
  const { server, log, client } = await startWithSession(t)
  const { held, release } = gate()
  log.beforeAppend = () => held
  const text = 'x'.repeat(SESSION_BUDGET_BYTES * 0.3)
  for (const id of ['a', 'b', 'c']) client.send({ type: 'produce', id, topic: 't', records: [{ text }] })
  const { id, problem } = await client.next('error')
  assert.deepEqual([id, problem.code, problem.retryable], ['c', 'overloaded', true])
  release()
  await eventually(() => assert.equal(client.of('produced').length, 2))
  assert.equal(server.pools.bodies.used, 0)
})

test('a batch of which some partitions failed is partial-append, with a receipt or a problem for each record', async (t) => {
  const { server, log } = await startWithTopic(t, { partitions: 2 })
  log.beforeAppend = ({ partition }) => {
    if (partition === 1)
      throw new SynodError('no-leader', 'No broker leads partition 1.', { retryAfterMs: 100 })
  }
  for (const protocol of ['synod.v1.json', 'synod.v1.bin']) {
    const client = await openSession(t, server, [protocol])
    const records = [{ partition: 1 }, { partition: 0 }, { partition: 1 }]
    client.send({ type: 'produce', id: 'p', topic: 't', records })
    const { id, sid, problem } = await client.next('error')
    assert.deepEqual([id, sid, problem.code, problem.status], ['p', undefined, 'partial-append', 503])
    assert.deepEqual([problem.sideEffects, problem.retryable], ['possible', false])
    const results = problem['results'] as { offset?: number; problem?: { code: string } }[]
    assert.deepEqual(
      results.map((result) => result.problem?.code ?? typeof result.offset),
      ['no-leader', 'number', 'no-leader'],
    )
  }
})

test('a produce with an unknown outcome can be retried with its sequence number, and is stored once', async (t) => {
  const { log, topic, client } = await startWithSession(t)
  const produce = (id: string, producer?: { id: string; epoch: number; seq: number }) =>
    client.send({ type: 'produce', id, topic: 't', records: [{ text: 'x' }], producer })
  const first = { id: 'me', epoch: 0, seq: 0 }
  produce('first', first)
  await client.next('produced')
  log.beforeAppend = failWith('outcome-unknown', 'Timed out.')
  produce('numbered', { ...first, seq: 1 })
  produce('bare')
  const numbered = await client.next('error', ({ id }) => id === 'numbered')
  const bare = await client.next('error', ({ id }) => id === 'bare')
  assert.deepEqual(
    [numbered, bare].map(({ problem }) => [problem.code, problem.sideEffects, problem.retryable]),
    [
      ['outcome-unknown', 'possible', true],
      ['outcome-unknown', 'possible', false],
    ],
  )
  log.beforeAppend = () => undefined
  for (const id of ['again', 'and again']) {
    produce(id, { ...first, seq: 1 })
    const { results } = await client.next('produced', (frame) => frame.id === id)
    assert.deepEqual(
      results.map(({ offset, duplicate }) => [offset, duplicate]),
      [[1, id !== 'again']],
    )
  }
  assert.equal(await log.end(topic), 2)
})

test('a fenced producer, or one that spans partitions, gets an error and stores nothing @long', async (t) => {
  const { log, topic, client } = await startWithSession(t, { partitions: 2 })
  const produce = (id: string, epoch: number, records: readonly unknown[]) =>
    client.send({ type: 'produce', id, topic: 't', records, producer: { id: 'me', epoch, seq: 0 } })
  produce('new', 2, [{ partition: 0, text: 'x' }])
  await client.next('produced')
  produce('old', 1, [{ partition: 0, text: 'x' }])
  produce('several', 3, [{ partition: 0 }, { partition: 1 }])
  produce('nowhere', 3, [{ partition: 7 }])
  await client.next('error', ({ id }) => id === 'nowhere')
  await eventually(() =>
    assert.deepEqual(Object.fromEntries(client.of('error').map(({ id, problem }) => [id, problem.code])), {
      old: 'producer-fenced',
      several: 'invalid-parameter',
      nowhere: 'partition-not-found',
    }),
  )
  assert.deepEqual([await log.end(topic, 0), await log.end(topic, 1)], [1, 0])
})

test('produces that a client sends without waiting are stored in their order', async (t) => {
  const { client } = await startWithSession(t)
  for (let seq = 0; seq < 200; seq++)
    client.send({
      type: 'produce',
      id: `${seq}`,
      topic: 't',
      records: [{ text: `${seq}` }],
      producer: { id: 'me', epoch: 0, seq },
    })
  await eventually(() => assert.equal(client.of('produced').length, 200))
  for (const { id, results } of client.of('produced')) assert.equal(results[0]?.offset, Number(id))
})

test('a produce of a closed session releases its budget and sends no response', async (t) => {
  const { server, log, topic, client } = await startWithSession(t)
  const { held, release } = gate()
  log.beforeAppend = () => held
  client.send({ type: 'produce', id: 'p', topic: 't', records: [{ text: 'x' }] })
  await eventually(() => assert.ok(server.pools.bodies.used > 0))
  client.socket.terminate()
  await eventually(() => assert.equal(server.subscribers.count, 0))
  release()
  await eventually(() => assert.equal(server.pools.bodies.used, 0))
  assert.equal(await log.end(topic), 1)
  assert.deepEqual(server.errors, [])
})

test('produces stay in their order while their topic is being looked up', async (t) => {
  const server = await startSubscribeServer(t)
  const topic = await server.ports.topics.add('new')
  await server.ports.topics.add('known')
  let learn: () => void = () => undefined
  const learned = new Promise<void>((resolve) => (learn = resolve))
  const find = t.mock.method(server.ports.topics, 'find')
  // The name is not known at first, so the controller is asked; before it answers the topic is known here.
  t.mock.method(server.ports.topics, 'known').mock.mockImplementationOnce(() => undefined)
  find.mock.mockImplementationOnce(async () => {
    await learned
    return topic
  })
  const client = await openSession(t, server)
  const produce = (text: string, name: string) =>
    client.send({ type: 'produce', id: text, topic: name, records: [{ text }] })
  for (const text of ['a', 'b', 'c']) produce(text, 'new')
  produce('other', 'known')
  await client.next('produced', ({ id }) => id === 'other')
  learn()
  await client.next('produced', ({ id }) => id === 'c')
  const stored = server.ports.log.appends.map(({ records }) => Buffer.from(records[0]!.value).toString())
  assert.deepEqual(stored, ['other', 'a', 'b', 'c'])
})
