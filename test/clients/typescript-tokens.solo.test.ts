// This file runs alone, because one test gives the process a `document`.
import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { WebSocket } from 'ws'
import { createSynodClient, NoResponse, type SubscribeOptions, type WebSocketLike } from 'synod-client'
import { eventually } from '../support/eventually.ts'
import { startSecured } from '../system/access/secured-cluster.ts'

const until = (check: () => void) => eventually(check, { timeoutMs: 60_000 })

/** A page's client, and the backend that gives it tokens. `faults` are the backend's next answers. */
async function openPage(t: TestContext, { hasHeaders = false } = {}) {
  const stop = new AbortController()
  t.after(() => stop.abort())
  const cluster = await startSecured(t, { brokers: 1 })
  const { url } = cluster.broker('1')
  const admin = createSynodClient(url, { apiKey: cluster.admin.key })
  for (const topic of 'abc') await admin.createTopic(topic, { partitions: 1, config: { keyIndex: true } })
  const createKey = () => cluster.createApiKey(['read:*', 'join:*'])
  let key = await createKey()
  const backend = { grants: ['read:a', 'join:g'], subject: 'ada', calls: 0, faults: [] as string[] }
  const sockets: WebSocket[] = []
  const states: boolean[] = []
  const warnings: string[] = []
  /** The library does not recognize this as `ws`, so it sends its token in a frame, as in a browser. */
  function PageSocket(address: string, protocol: string) {
    sockets.push(new WebSocket(address, protocol))
    return sockets.at(-1)
  }
  const client = createSynodClient(url, {
    WebSocket: hasHeaders ? WebSocket : (PageSocket as unknown as new () => WebSocketLike),
    onConnection: (isConnected) => states.push(isConnected),
    onWarning: (message) => warnings.push(message),
    async token() {
      backend.calls++
      const { grants, subject, faults } = backend
      return (
        faults.shift() ??
        (await createSynodClient(url, { apiKey: key.key }).createToken({ grants, subject })).token
      )
    },
  })
  /** The list gets 'open', the text of each record, and the error's code. */
  const follow = (topic: string, options?: SubscribeOptions): unknown[] => {
    const seen: unknown[] = []
    const read = async () => {
      const all = {
        ...options,
        signal: AbortSignal.any([stop.signal]),
        onOpen: () => void (seen[0] = 'open'),
      }
      for await (const { text } of client.subscribe(topic, all)) seen.push(text)
    }
    read().catch((error: { code?: string }) => seen.push(error.code))
    return seen
  }
  const replaceKey = async () => {
    const { id } = key
    key = await createKey()
    await cluster.as(cluster.admin.key, `DELETE /v1/api-keys/${id}`)
  }
  const put = (text: string) => admin.produce('a', [{ key: 'k', text }])
  return { client, backend, sockets, states, warnings, stop, follow, replaceKey, put }
}

function allSee(feeds: readonly unknown[][], ...wanted: string[]) {
  return until(() => {
    for (const feed of feeds) assert.deepEqual(feed, wanted)
  })
}

for (const hasHeaders of [false, true])
  test(`readers outlast a replaced API key and a failing backend, with the token in a ${hasHeaders ? 'header' : 'frame'}`, async (t) => {
    const { client, backend, states, warnings, stop, follow, replaceKey, put } = await openPage(t, {
      hasHeaders,
    })
    const { signal } = stop
    const worked: unknown[] = []
    const feeds = [follow('a', { from: 'latest' }), follow('a', { from: '-50' }), follow('a*'), worked]
    const onOpen = () => void (worked[0] = 'open')
    const working = client.work('a', { group: 'g', signal, onOpen }, ({ text }) => worked.push(text))
    const table = await client.table('a', { signal })
    await allSee(feeds, 'open')
    backend.faults = ['an error page', '{"error":"unavailable"}']
    await replaceKey()
    await put('meanwhile')
    await allSee(feeds, 'open', 'meanwhile')
    await until(() => assert.equal(table.get('k')?.text, 'meanwhile'))
    assert.equal(backend.calls, 4)
    assert.deepEqual(states, [true, false, true])
    assert.match(warnings.join(), /Cannot get a valid token/)
    stop.abort()
    await working
  })

test('a refusal costs one token, and harms no other subscription of the one socket', async (t) => {
  const { client, backend, sockets, states, stop, follow, put } = await openPage(t)
  await put('1')
  await client.subscribe('a', { credit: { records: 1, bytes: 1 }, signal: stop.signal }).next()
  await client.table('a', { signal: stop.signal })
  const feeds = [follow('a'), follow('a*')]
  await allSee([follow('b')], 'forbidden')
  await assert.rejects(client.readPage('b'), { code: 'forbidden' })
  assert.equal(backend.calls, 3)

  backend.grants.push('read:c')
  await Promise.all([1, 2, 3].map(() => client.readPage('c')))
  assert.equal(backend.calls, 4)
  backend.grants.push('read:b')
  backend.faults = ['garbage', 'an error page']
  await allSee([follow('b'), follow('b')], 'open')
  await put('2')
  await allSee(feeds, 'open', '1', '2')
  stop.abort()
  await until(() =>
    assert.deepEqual(
      sockets.map(({ readyState }) => readyState),
      [WebSocket.CLOSED],
    ),
  )
  assert.deepEqual(states, [true])
})

test('renewToken reaches the open socket, and reconnects only for another subject', async (t) => {
  const { client, backend, sockets, follow, put } = await openPage(t)
  backend.grants.push('read:b')
  const [kept, lost] = [follow('a'), follow('b')]
  await allSee([kept, lost], 'open')
  backend.faults = ['an error page', 'garbage']
  await assert.rejects(client.renewToken(), NoResponse)
  await assert.rejects(client.renewToken(), { code: 'unauthenticated' })
  backend.grants.pop()
  await client.renewToken()
  await allSee([lost], 'open', 'forbidden')
  assert.equal(sockets.length, 1)
  backend.subject = 'bob'
  await client.renewToken()
  await put('1')
  await allSee([kept], 'open', '1')
  assert.equal(sockets.length, 2)
  await assert.rejects(createSynodClient(client.url).renewToken(), TypeError)
})

test('a page that wakes replaces a socket that only looks open', async (t) => {
  const { sockets, states, follow, put } = await openPage(t)
  const document = new EventTarget()
  Object.assign(globalThis, { document })
  t.after(() => Reflect.deleteProperty(globalThis, 'document'))
  const feed = follow('a', { from: 'latest', silenceMs: 3_600_000 })
  await allSee([feed], 'open')
  sockets[0]!.onmessage = null
  await put('asleep')
  document.dispatchEvent(new Event('visibilitychange'))
  await allSee([feed], 'open', 'asleep')
  assert.deepEqual(states, [true, false, true])
})
