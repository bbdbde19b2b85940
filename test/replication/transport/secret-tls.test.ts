import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { TestContext } from 'node:test'
import { connect, createSecureContext, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { Authority } from '../../../src/cli/tls/authority.ts'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { dialWithSecret, listenWithSecret } from '../../../src/base/listener/secret-tls.ts'
import { askHello } from '../../../src/replication/transport/bootstrap-endpoints.ts'
import { groupId } from '../../../src/base/ids.ts'
import { eventually } from '../../support/eventually.ts'
import {
  callingAs,
  introduce,
  startBroker,
  TEST_SECRET,
  type TestBroker,
} from '../../support/http-cluster.ts'
import { tcpProxy } from '../../support/tcp-proxy.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { TestCertificates } from '../../support/tls/certificates.ts'
import { test } from '../../support/runner/tiers.ts'

const CA = await Authority.create()
type Kind = 'secret' | 'certificates'

/** It connects with the first kind, and accepts all. */
async function encryptingBroker(t: TestContext, id: number, kinds: readonly Kind[], secret = TEST_SECRET) {
  const secrets = { list: [secret], all: () => secrets.list }
  const { certFile, keyFile, caFile } = await TestCertificates.create(tempDir(t), CA)
  const certificates = loadCertificates('internal', { certFile, keyFile, caFile, clientCaFile: caFile })
  const dialOptions = kinds[0] === 'secret' ? dialWithSecret(secrets) : certificates.dial
  const broker = await startBroker(t, id, {
    secrets,
    dialTls: () => dialOptions,
    listenTls: {
      certificates: () => (kinds.includes('certificates') ? certificates : undefined),
      secrets: kinds.includes('secret') ? secrets : undefined,
      allowsPlaintext: false,
      onHandshake: () => {},
    },
  })
  broker.handlers.hello = { brokerId: broker.id, storeId: 'ab'.repeat(16), clusterId: '', empty: true }
  broker.handlers.onRequestDo = async (_from, { body }) => body
  const hello = ({ transport: { port } }: TestBroker, options: ConnectionOptions = {}) =>
    askHello(
      { host: '127.0.0.1', port },
      callingAs(broker.id, secrets, () => ({ ...dialOptions, ...options })),
    )
  return { ...broker, secrets, dialOptions, hello }
}

const BODY = Buffer.alloc(1 << 20, 'synod')
const echo = (from: TestBroker, to: TestBroker) =>
  from.transport.request(to.id, { kind: 'echo', group: groupId(1), body: BODY }, { timeoutMs: 30_000 })
const warns = ({ warnings }: TestBroker, pattern: RegExp) =>
  eventually(() => assert.match(warnings.join('\n'), pattern))

test('open lanes and new connections follow a rotation of the secret @long', async (t) => {
  const [one, two] = [await encryptingBroker(t, 1, ['secret']), await encryptingBroker(t, 2, ['secret'])]
  introduce(one, two)
  await eventually(() => Promise.all([echo(one, two), echo(two, one)]))
  const fresh = randomBytes(32)
  for (const list of [[TEST_SECRET, fresh], [fresh, TEST_SECRET], [fresh]]) {
    for (const broker of [one, two]) {
      broker.secrets.list = list
      assert.ok(BODY.equals(await echo(one, two)))
      await Promise.all([one.hello(two), two.hello(one)])
    }
  }
  one.secrets.list = [TEST_SECRET]
  await assert.rejects(one.hello(two), /The peer has a different cluster secret/)
  await warns(two, /Rejected a broker that encrypts with a different cluster secret/)
})

test('each connection has a key exchange, so a stolen secret does not decrypt a recording', async (t) => {
  const { transport, dialOptions } = await encryptingBroker(t, 1, ['secret'])
  const sent: Buffer[] = []
  const { port } = await tcpProxy(t, transport.port, (chunk) => (sent.push(chunk), chunk))
  const socket = connect({ host: '127.0.0.1', port, ...dialOptions })
  await once(socket, 'secureConnect')
  assert.equal(socket.getProtocol(), 'TLSv1.3')
  socket.destroy()
  // The extension psk_key_exchange_modes offers only psk_dhe_ke (RFC 8446, 4.2.9).
  assert.ok(Buffer.concat(sent).includes(Buffer.from('002d00020101', 'hex')))
})

test('the identity, which an eavesdropper sees, does not open a connection without the key', async (t) => {
  const [one, two] = [await encryptingBroker(t, 1, ['secret']), await encryptingBroker(t, 2, ['secret'])]
  const { identity } = one.dialOptions.pskCallback!(null)!
  await assert.rejects(one.hello(two, { pskCallback: () => ({ identity, psk: randomBytes(32) }) }), /alert/)
})

test('a handshake with many identities costs one search among the secrets', (t) => {
  const all = t.mock.fn(() => [TEST_SECRET])
  const options = listenWithSecret({ all }, undefined, () => {})
  const socket = {} as TLSSocket
  for (const identity of ['a', 'b', 'c']) assert.equal(options.pskCallback!(socket, identity), null)
  assert.equal(all.mock.callCount(), 1)
})

test('a listener cannot replace the key with a certificate, even one of a trusted CA', async (t) => {
  const [one, two] = [
    await encryptingBroker(t, 1, ['secret']),
    await encryptingBroker(t, 2, ['certificates']),
  ]
  const secureContext = createSecureContext({ ca: CA.pair.cert })
  for (const options of [{}, { secureContext }])
    await assert.rejects(one.hello(two, options), /The peer requires certificates/)
})

test('a broker between the secret and certificates works with those on both sides @long', async (t) => {
  const before = await encryptingBroker(t, 1, ['secret'])
  const allow = await encryptingBroker(t, 2, ['secret', 'certificates'])
  const prefer = await encryptingBroker(t, 3, ['certificates', 'secret'])
  const after = await encryptingBroker(t, 4, ['certificates'])
  for (const [one, two] of [
    [before, allow],
    [allow, prefer],
    [prefer, after],
  ] as const)
    await Promise.all([one.hello(two), two.hello(one)])
  await assert.rejects(after.hello(before), /The peer has no certificate: set its internal.tls/)
})

test('a broker that encrypts and one that does not exchange nothing, and both say what to set', async (t) => {
  const [secure, plain] = [await encryptingBroker(t, 1, ['secret']), await startBroker(t, 2)]
  introduce(secure, plain)
  await warns(secure, /The peer does not use TLS: set its internal.encryption/)
  await warns(plain, /requires TLS: on the connecting broker, set internal.encryption/)
  assert.deepEqual([secure.handlers.heard, plain.handlers.heard], [[], []])
})
