import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { WebSocket } from 'ws'

import { createSynodClient, subscribe, type RecordBatch, type SynodClient } from 'synod-client'
import { openGateway } from '../api/http/support/open-gateway.ts'
import { eventually } from '../support/eventually.ts'
import { BY_OPERATOR } from '../support/operator.ts'

async function put(client: SynodClient, topic: string, text: string): Promise<void> {
  await client.createTopic(topic, { partitions: 1 })
  await client.produce(topic, [{ text }])
}

/** Follows the pattern in the background, until the test ends. */
async function follow(t: TestContext, client: SynodClient, pattern: string, from: string) {
  const stop = new AbortController()
  const seen: string[] = []
  let isOpen = false
  const options = { from, signal: stop.signal, onOpen: () => (isOpen = true) }
  const ended = (async () => {
    for await (const { topic, text } of client.subscribe(pattern, options)) seen.push(`${topic} ${text}`)
  })()
  t.after(() => stop.abort())
  const until = (check: () => void) =>
    Promise.race([ended, eventually(check, { timeoutMs: 20_000 })]).then(check)
  await until(() => assert.ok(isOpen))
  return { sees: (...wanted: string[]) => until(() => assert.deepEqual(seen.toSorted(), wanted.toSorted())) }
}

test('a pattern follows topics as they come and go, and loses nothing when its broker stops', async (t) => {
  const first = await openGateway(t)
  const second = await openGateway(t, {}, first.ports)
  const writer = createSynodClient(second.url)
  await put(writer, 'orders-eu', 'old')
  const reader = createSynodClient([first.url, second.url], { WebSocket, onWarning: () => {} })
  const { sees } = await follow(t, reader, 'orders-*', 'latest')
  await put(writer, 'orders-eu', 'a')
  await put(writer, 'other', 'no')
  await put(writer, 'orders-us', 'b')
  await sees('orders-eu a', 'orders-us b')

  await first.gateway.close({ drainMs: 0 })
  await put(writer, 'orders-eu', 'c')
  await put(writer, 'orders-asia', 'd')
  await first.ports.topics.delete('orders-us', undefined, BY_OPERATOR)
  await put(writer, 'orders-us', 'again')
  await sees('orders-eu a', 'orders-us b', 'orders-eu c', 'orders-asia d', 'orders-us again')
})

test('the cursor of a pattern resumes every topic, also more than a session holds', async (t) => {
  const { url, ports } = await openGateway(t)
  let socketCount = 0
  class CountedSocket extends WebSocket {
    readonly number = ++socketCount
  }
  const client = createSynodClient(url, { WebSocket: CountedSocket })
  await Promise.all(Array.from({ length: 66 }, (_, index) => ports.topics.add(`t-${index}`)))
  await put(client, 't-1', 'old')
  const onOpen = () => void put(client, 't-65', 'first')
  let batch: RecordBatch | undefined
  for await (batch of client.subscribeBatches('t-*', { from: 'latest', waitMs: 0, onOpen })) break
  assert.deepEqual([batch?.records[0]?.text, socketCount], ['first', 2])

  for (const topic of ['t-1', 't-65', 't-new']) await put(client, topic, 'next')
  const seen: string[] = []
  for await (const { topic, text } of client.subscribe('t-*', { from: 'latest', cursor: batch?.cursor }))
    if (seen.push(`${topic} ${text}`) === 3) break
  assert.deepEqual(seen.sort(), ['t-1 next', 't-65 next', 't-new next'])
})

test('a pattern follows the grants of its caller, and must be valid', async (t) => {
  const { url, ports } = await openGateway(t)
  const { access } = ports
  const createApiKey = (grants: string[]) =>
    access.createApiKey({ name: 'k', grants, limits: {}, expiresAtMs: undefined }, BY_OPERATOR)
  const admin = createSynodClient(url, { apiKey: (await createApiKey(['admin'])).text, WebSocket })
  const key = await createApiKey(['read:a', 'produce:b'])
  for (const topic of ['a', 'b']) await put(admin, topic, '1')
  const { sees } = await follow(t, createSynodClient(url, { apiKey: key.text, WebSocket }), '*', 'earliest')
  await sees('a 1')
  await access.alterApiKey(key.value.id, { grants: ['read:b'] }, undefined, BY_OPERATOR)
  for (const topic of ['a', 'b']) await put(admin, topic, '2')
  await sees('a 1', 'b 1', 'b 2')

  // Without a client, `key` is the credential and selects nothing.
  const alone = subscribe({ urls: url, topic: 'b', apiKey: key.text, WebSocket })
  assert.equal((await alone.next()).value?.text, '1')
  await alone.return()

  await eventually(() => assert.ok(ports.topics.known('_synod.audit')))
  const audit = admin.subscribe('_synod.*')
  assert.equal((await audit.next()).value?.topic, '_synod.audit')
  await audit.return()
  await (await follow(t, admin, '*', 'earliest')).sees('a 1', 'a 2', 'b 1', 'b 2')
  await assert.rejects(admin.subscribe('*-eu').next(), /'\*-eu' is not a pattern of topics/)

  // Creating this many topics would take long.
  const many = Array.from({ length: 1_001 }, (_, n) => ({
    ...ports.topics.known('a')!,
    name: `m${1_000 + n}`,
  }))
  ports.topics.list = ({ after, limit }) => many.filter(({ name }) => name > after).slice(0, limit)
  await assert.rejects(admin.subscribe('m*').next(), /More than 1000 topics match/)
})
