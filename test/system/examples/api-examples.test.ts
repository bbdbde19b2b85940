import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { WebSocket } from 'ws'
import { parse } from 'yaml'
import { operationsOf, type ApiDocument, type Operation } from '../../../console/docs/openapi.ts'
import { clusterSecretToken } from '../../../src/services/access/tokens.ts'
import { wholeDocument } from '../../api/http/support/document-check.ts'
import { bearer, devSecret } from '../access/secured-cluster.ts'
import { eventually, within } from '../../support/eventually.ts'
import { pluck } from '../../support/lists.ts'
import { startLocalDev } from '../../support/local-broker.ts'
import { call, json } from '../api.ts'

const operations = operationsOf(wholeDocument() as ApiDocument)

/** Values from earlier responses, which replace the examples. */
interface Known {
  /** The topic's ETag, for If-Match. */
  readonly etag: string
  readonly operation: string
  readonly delivery: string
  /** The id and the secret of the key that the examples have created. */
  readonly key: { readonly id: string; readonly secret: string } | undefined
}

/** Examples that are expected to fail. */
const REFUSED: Readonly<Record<string, number>> = {
  // The operation has already finished.
  cancelOperation: 409,
  // The group of the examples is a queue, which has no members.
  removeGroupMember: 404,
  // The topic of the examples is not internal.
  resetPartition: 400,
  // The topic of the examples has no archive.
  repairFile: 404,
  rebuildFiles: 404,
  markArchive: 404,
  // No transaction is open.
  abortTransaction: 404,
}

/** These run first, because other examples depend on them. */
const FIRST = ['createTopic', 'moveReplicas', 'createGroup', 'putValue', 'putSchedule']
/** These run last, because they are destructive. */
const LAST = [
  'cancelSchedule',
  'deleteWebhook',
  'deleteGroup',
  'drainBroker',
  'undrainBroker',
  'removeBroker',
  'deleteTopic',
]
/** These run after all others, because the first key closes the cluster. */
const WITH_KEY = [
  'createApiKey',
  'createToken',
  'login',
  'listApiKeys',
  'listApiKeyCopies',
  'restoreApiKeys',
  'getApiKey',
  'updateApiKey',
  'transferOwnedWork',
  'revokeApiKey',
  'putIssuer',
  'listIssuers',
  'getIssuer',
  'getProtectedResource',
  'deleteIssuer',
]

/** The request of an operation with every example that the document has for it. */
function requestOf(method: string, path: string, operation: Operation, known: Known) {
  // Other examples add partitions to the topic, which a key index forbids.
  let address = path.replace('{topic}/values', 'carts/values')
  if (method.toUpperCase() !== 'GET' && path.includes('/copy'))
    address = address.replace('{topic}', 'restored')
  const query = new URLSearchParams()
  const headers: Record<string, string> = {}
  for (const { name, in: place, schema } of operation.parameters ?? []) {
    const { example } = schema
    if (place === 'path')
      assert.notEqual(example, undefined, `${operation.operationId} has no example for ${name}`)
    if (example === undefined) continue
    const value =
      {
        'if-match': known.etag,
        operation: known.operation,
        apiKey: known.key?.id,
      }[name] ?? `${example as string | number}`
    if (place === 'path') address = address.replace(`{${name}}`, encodeURIComponent(value))
    else if (place === 'query') query.set(name, value)
    else headers[name] = value
  }
  const [content] = Object.entries(operation.requestBody?.content ?? {})
  if (content === undefined) return { address: `${address}?${query.toString()}`, init: { method, headers } }
  const [type, { example, schema }] = content
  const body = example ?? schema?.example
  assert.notEqual(body, undefined, `${operation.operationId} has no example of a body`)
  headers['content-type'] = type
  const text = typeof body === 'string' ? body : JSON.stringify(body).replace('DELIVERY', known.delivery)
  return { address: `${address}?${query.toString()}`, init: { method, headers, body: text } }
}

test('the documented example of every operation works', async (t) => {
  // One more than a topic has replicas, so that the broker of the examples can be spared.
  const { broker, folder } = await startLocalDev(t, { brokers: 4 })
  const { url } = broker('4')
  let key: Known['key']
  let operation = 'op1'
  let delivery = ''

  const ordered = operations.toSorted((one, other) => rankOf(one) - rankOf(other))
  for (const described of ordered) {
    const { method, path, operationId, responses, 'x-problems': codes = [] } = described
    // The example would take away the broker that the other examples need. cluster-events/feed.test.ts covers it.
    if (operationId === 'killBroker') continue
    const etag = (await call(url, '/v1/topics/orders')).headers.get('etag') ?? ''
    const { address, init } = requestOf(method, path, described, { etag, operation, delivery, key })
    if (key !== undefined)
      Object.assign(
        init.headers,
        bearer(
          ['createToken', 'login'].includes(operationId) ? key.secret : clusterSecretToken(devSecret(folder)),
        ),
      )
    if (operationId === 'subscribeTopic' || operationId === 'openSession') {
      await opens(`${url.replace('http', 'ws')}${address}`, init.headers)
      continue
    }
    const response = await fetch(`${url}${address}`, { ...init, signal: AbortSignal.timeout(30_000) })
    const isEndless = /\/(?:stream|events)$/.test(path)
    const text = isEndless ? await firstPiece(response) : await response.text()
    const what = `${method} ${address} -> ${response.status} ${text.slice(0, 300)}`
    assert.ok(
      response.ok
        ? String(response.status) in responses
        : [...codes, 'invalid-parameter'].includes(JSON.parse(text).code),
      what,
    )
    assert.equal(response.ok ? undefined : response.status, REFUSED[operationId], what)
    if (operationId === 'createTopic') await fill(url)
    if (operationId === 'createApiKey') key = JSON.parse(text) as Known['key']
    delivery = response.headers.get('synod-delivery') ?? delivery
    const started = /op\d+$/.exec(response.headers.get('location') ?? '')
    if (started === null) continue
    operation = started[0]
    await within(20_000, async () =>
      assert.notEqual((await call(url, `/v1/operations/${operation}`)).body['state'], 'running'),
    )
  }
})

test('the documented frame examples work', async (t) => {
  const { messages } = parse(readFileSync('openapi/asyncapi.yaml', 'utf8')).components as {
    messages: Record<string, { readonly examples?: readonly { payload: object }[] }>
  }
  const { brokers } = await startLocalDev(t)
  const { url } = brokers()[0]!
  const socket = new WebSocket(`${url.replace('http', 'ws')}/v1/ws`, 'synod.v1.json')
  const frames: { type: string; id?: string }[] = []
  socket.on('message', (data: Buffer) => void frames.push(JSON.parse(data.toString()) as { type: string }))
  await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject))
  assert.equal((await call(url, '/v1/topics/orders', { method: 'PUT' })).status, 201)
  const heard = new Set<object>()
  /** Waits for the next frame of this type. `records` may arrive before `produced`. */
  const hear = (type: string) =>
    eventually(() => {
      const frame = frames.find((each) => each.type === type && !heard.has(each))
      assert.ok(frame !== undefined, `${type} in ${JSON.stringify(frames)}`)
      heard.add(frame)
    })
  const answers = {
    subscribe: 'subscribed',
    produce: 'produced',
    credit: 'records',
    ping: 'pong',
    seek: 'subscribed',
    unsubscribe: 'end',
    watch: 'events',
  }
  for (const [name, answer] of Object.entries(answers)) {
    socket.send(JSON.stringify(messages[name]?.examples?.[0]?.payload))
    await hear(answer)
  }
  assert.deepEqual(
    frames.filter(({ type }) => type === 'error'),
    [],
  )
  assert.deepEqual(
    pluck(
      frames.filter(({ type }) => type === 'subscribed'),
      'id',
    ),
    ['1', '4'],
  )
  socket.send(
    JSON.stringify({
      ...messages['subscribe']?.examples?.[0]?.payload,
      sid: 'b',
      group: { name: 'billing' },
    }),
  )
  await hear('records')
  for (const [name, answer] of Object.entries({ ack: 'acked', release: 'revoked' })) {
    socket.send(JSON.stringify(messages[name]?.examples?.[0]?.payload))
    await hear(answer)
  }
  socket.terminate()
})

function rankOf({ operationId }: Operation): number {
  const place = FIRST.indexOf(operationId)
  return place === -1 ? [...LAST, ...WITH_KEY].indexOf(operationId) : place - FIRST.length - 1
}

/** The examples need more than 100 records in partition 0, a topic with a key index, and one that takes copies. */
async function fill(url: string): Promise<void> {
  assert.equal((await call(url, '/v1/topics/carts', json('PUT', { config: { keyIndex: true } }))).status, 201)
  assert.equal(
    (await call(url, '/v1/topics/restored', json('PUT', { config: { origin: 'a backup' } }))).status,
    201,
  )
  const records = Array.from({ length: 120 }, (_, at) => ({ partition: 0, text: `order ${at}` }))
  for (const topic of ['orders', 'carts'])
    assert.equal((await call(url, `/v1/topics/${topic}/batches`, json('POST', { records }))).status, 201)
}

async function firstPiece(response: Response): Promise<string> {
  const reader = response.body!.getReader()
  const { value } = await reader.read()
  await reader.cancel()
  return Buffer.from(value ?? []).toString()
}

async function opens(address: string, headers: Record<string, string>): Promise<void> {
  const socket = new WebSocket(address, { headers })
  await new Promise((resolve, reject) => socket.once('open', resolve).once('error', reject))
  socket.terminate()
}
