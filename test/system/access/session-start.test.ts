import assert from 'node:assert/strict'
import { test, type TestContext } from 'node:test'
import { UNKNOWN_CALLER, type Principal } from '../../../src/services/access/principal.ts'
import { SynodError } from '../../../src/base/errors.ts'
import { openPorts, gate } from '../../api/http/support/test-ports.ts'
import { startGroupBroker } from '../../api/http/groups/group-broker.ts'
import { openGateway } from '../../api/http/support/open-gateway.ts'
import { call, json } from '../api.ts'
import { openHttp, openSession, openSocket, receives, subscribeFrame } from './open-connections.ts'
import { bearer } from './secured-cluster.ts'

const ADA: Principal = {
  id: 'key:a',
  name: 'ada',
  identity: { kind: 'key', keyId: 'a' },
  grants: ['admin'],
  limits: {},
}

/** Ports that take until `verified` to check a token, as they do with a JWT. */
async function slowPorts(t: TestContext, verified: Promise<void>) {
  const ports = await openPorts(t)
  const check = async (authorization: string) => {
    await verified
    if (authorization === 'Bearer good') return ADA
    throw new SynodError('unauthenticated', 'Wrong.')
  }
  Object.assign(ports.access, {
    identify: ({ authorization }) => (authorization === undefined ? UNKNOWN_CALLER : check(authorization)),
    resolve: () => ADA,
    key: () => undefined,
  } satisfies Partial<typeof ports.access>)
  return ports
}

test('frames behind a slow auth wait for it, and are dropped if it fails', async (t) => {
  const { held, release } = gate()
  const { url, ports } = await openGateway(t, {}, await slowPorts(t, held))
  const topic = await ports.topics.add('t')
  const [good, bad] = [await openSession(t, url), await openSession(t, url)]
  for (const [token, session] of Object.entries({ good, bad })) {
    session.send({ type: 'auth', id: 'a', token })
    for (const id of ['1', '2', '3'])
      session.send({ type: 'produce', id, topic: 't', records: [{ text: id.repeat(30_000) }] })
  }
  // This round trip lets the gateway read the frames first.
  await fetch(`${url}/livez`)
  assert.deepEqual([good.frames, bad.frames], [[], []])
  release()
  await good.next('produced', ({ id }) => id === '3')
  assert.deepEqual(
    good.frames.map((frame) => ('id' in frame ? frame.id : frame.type)),
    ['welcome', 'a', '1', '2', '3'],
  )
  assert.equal(await bad.closed, 4501)
  assert.equal(await ports.log.end(topic), 3)
})

test('only so many sessions may wait for auth: the oldest gives way, unless it has authenticated', async (t) => {
  const { url } = await openGateway(
    t,
    { unauthenticatedSessionsMax: 2 },
    await slowPorts(t, Promise.resolve()),
  )
  const [first, second] = [await openSession(t, url), await openSession(t, url)]
  first.send({ type: 'auth', id: 'a', token: 'good' })
  await first.next('authenticated')
  await openSession(t, url)
  await openSession(t, url)
  assert.equal((await second.next('error')).problem.code, 'overloaded')
  assert.equal(await second.closed, 1013)
  first.send({ type: 'ping' })
  await first.next('pong')
})

test('the first key ends anonymous connections, and public topics allow new ones', async (t) => {
  const { url, scene } = await startGroupBroker(t)
  await scene([1])
  const path = `${url}/v1/topics/t1`
  const session = await openSession(t, url)
  session.send(subscribeFrame('s', 't1'))
  await session.next('records')
  const others = [
    openHttp(t, `GET ${path}/stream?from=earliest`, {}),
    await openSocket(t, `${path}/subscribe?from=earliest`, {}),
  ]
  await Promise.all(others.map((each) => receives(each, 'job 0')))
  const key = String(
    (await call(url, '/v1/api-keys', json('POST', { name: 'ops', grants: ['admin'] }))).body['secret'],
  )
  assert.equal(await session.closed, 4501)
  await Promise.all(others.map((each) => receives(each, '"code":"unauthenticated"')))

  await fetch(`${url}/v1/api-keys/anonymous`, {
    method: 'PATCH',
    headers: { ...bearer(key), 'content-type': 'application/json' },
    body: '{"grants":["read:t1"]}',
  })
  const [visitor, forger] = [await openSession(t, url), await openSession(t, url)]
  await visitor.next('welcome')
  const write = { type: 'produce', topic: 't1', records: [{ value: 1 }] }
  for (const frame of [
    { ...write, id: 'before' },
    { type: 'auth', id: 'a', token: key },
    { ...write, id: 'after' },
  ])
    visitor.send(frame)
  assert.equal((await visitor.next('produced')).id, 'after')
  assert.equal((await visitor.next('error')).id, 'before')
  forger.send({ type: 'auth', id: 'a', token: 'wrong' })
  assert.equal(await forger.closed, 4501)
})
