import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { request as httpRequest, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { fixedSecrets } from '../../../src/base/cluster-secrets.ts'
import { SynodError } from '../../../src/base/errors.ts'
import {
  askHello,
  FORM_PATH,
  HELLO_PATH,
  sendBootstrap,
} from '../../../src/replication/transport/bootstrap-endpoints.ts'
import { HEADER, PROTOCOL_VERSIONS } from '../../../src/replication/transport/http-messages.ts'
import {
  agreeOnVersion,
  freshNonce,
  prove,
  LANE_PATH,
} from '../../../src/replication/transport/lanes/lane-handshake.ts'
import {
  PeerUnreachable,
  type ClusterBootstrap,
  type Hello,
} from '../../../src/replication/transport/transport.ts'
import { brokerId } from '../../../src/base/ids.ts'
import { callingAs, startBroker, TEST_SECRET } from '../../support/http-cluster.ts'

const STORE = 'ab'.repeat(16)
const HELLO: Hello = { brokerId: brokerId(1), storeId: STORE, clusterId: '', empty: true }
const BOOTSTRAP: ClusterBootstrap = { clusterId: 'c1', voters: [{ broker: brokerId(1), store: STORE }] }
const ASKER = callingAs(2, fixedSecrets(TEST_SECRET))

async function post(port: number, path: string, headers: Record<string, string>, body = '') {
  const request = httpRequest({ host: '127.0.0.1', port, path, method: 'POST', headers, agent: false })
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    request.on('response', resolve).on('error', reject).end(body),
  )
  return { status: response.statusCode, headers: response.headers, body: await text(response) }
}

test('a seed identifies itself and accepts a bootstrap request', async (t) => {
  const one = await startBroker(t, 1, { clusterId: () => '' })
  one.handlers.hello = HELLO
  const address = { host: '127.0.0.1', port: one.transport.port }
  assert.deepEqual(await askHello(address, ASKER), HELLO)
  const member = { ...HELLO, clusterId: 'cluster', empty: false, controllers: BOOTSTRAP.voters }
  one.handlers.hello = member
  assert.deepEqual(await askHello(address, ASKER), member)
  await sendBootstrap(address, BOOTSTRAP, ASKER)
  assert.deepEqual(one.handlers.bootstraps, [BOOTSTRAP])
})

test('a rejected bootstrap request returns the original error', async (t) => {
  const one = await startBroker(t, 1)
  one.handlers.hello = { ...HELLO, clusterId: 'c0', empty: false }
  one.handlers.onBootstrapDo = () =>
    Promise.reject(new SynodError('invalid-config', 'This store is in cluster c0.'))
  const address = { host: '127.0.0.1', port: one.transport.port }
  await assert.rejects(sendBootstrap(address, BOOTSTRAP, ASKER), (error) => {
    return error instanceof SynodError && error.code === 'invalid-config' && /c0/.test(error.message)
  })
})

test('a wrong secret is rejected with a clear message', async (t) => {
  const one = await startBroker(t, 1)
  one.handlers.hello = HELLO
  const address = { host: '127.0.0.1', port: one.transport.port }
  await assert.rejects(
    askHello(address, { ...ASKER, secrets: fixedSecrets(randomBytes(32)) }),
    /different cluster secret/,
  )
  await assert.rejects(
    sendBootstrap(address, BOOTSTRAP, { ...ASKER, secrets: fixedSecrets() }),
    /different cluster secret/,
  )
  assert.deepEqual(one.handlers.bootstraps, [])
  assert.equal(one.transport.counters().authenticationFailures, 2)
})

test('a seed that is not there is unreachable', async (t) => {
  const one = await startBroker(t, 1)
  const { port } = one.transport
  await one.transport.stop()
  await assert.rejects(askHello({ host: '127.0.0.1', port }, ASKER), PeerUnreachable)
})

test('a bootstrap request cannot be replayed or sent without a challenge', async (t) => {
  const one = await startBroker(t, 1)
  one.handlers.hello = HELLO
  const { port } = one.transport
  const nonce = freshNonce()
  const hello = await post(port, HELLO_PATH, {
    [HEADER.VERSION]: String(PROTOCOL_VERSIONS.min),
    [HEADER.FROM]: '2',
    [HEADER.NONCE]: nonce,
    [HEADER.PROOF]: prove(TEST_SECRET, 'hello', [2, nonce]),
  })
  const tell = (challenge: string, body = JSON.stringify(BOOTSTRAP)) =>
    post(
      port,
      FORM_PATH,
      {
        [HEADER.VERSION]: String(PROTOCOL_VERSIONS.min),
        [HEADER.FROM]: '2',
        [HEADER.NONCE]: nonce,
        [HEADER.CHALLENGE]: challenge,
        [HEADER.PROOF]: prove(TEST_SECRET, 'form', [2, nonce, challenge, body]),
      },
      body,
    )
  const challenge = String(hello.headers[HEADER.CHALLENGE])
  assert.equal((await tell(challenge)).status, 200)
  assert.equal((await tell(challenge)).status, 401)
  assert.equal((await tell(freshNonce())).status, 401)
  assert.equal(one.handlers.bootstraps.length, 1)
})

test('a malformed bootstrap request is rejected with an explanation', async (t) => {
  const one = await startBroker(t, 1)
  one.handlers.hello = HELLO
  const address = { host: '127.0.0.1', port: one.transport.port }
  const wrong = { ...BOOTSTRAP, voters: [] }
  await assert.rejects(sendBootstrap(address, wrong, ASKER), /list of 1 to 7 replicas/)
  assert.deepEqual(one.handlers.bootstraps, [])
})

test('a broker without a common version is rejected for that, not for its secret', async (t) => {
  const { transport } = await startBroker(t, 1)
  for (const path of [HELLO_PATH, FORM_PATH, `${LANE_PATH}?lane=ctl`]) {
    const { status, body } = await post(transport.port, path, { [HEADER.VERSION]: '3' })
    assert.equal(status, 400)
    assert.match(body, /versions 4 to \d+ are incompatible with versions 3 to 3: upgrade/)
  }
})

test('two brokers agree on the highest version that both speak', () => {
  const { min, max } = PROTOCOL_VERSIONS
  const agree = (from: unknown, to: unknown) =>
    agreeOnVersion({ [HEADER.VERSION]: String(from), [HEADER.VERSION_MAX]: String(to) })
  assert.deepEqual([agree(1, min), agree(min, max), agree(max, max + 3)], [min, max, max])
  assert.equal(agreeOnVersion({ [HEADER.VERSION]: String(min) }), min)
  for (const [from, to] of [
    [1, min - 1],
    [max + 1, max + 2],
    [max, min],
    ['x', max],
    [min, 'x'],
    [min, min + 0.5],
  ])
    assert.throws(() => agree(from, to), { status: 400 })
})
