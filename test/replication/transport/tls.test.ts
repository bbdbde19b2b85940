import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import { Authority, type Subject } from '../../../src/cli/tls/authority.ts'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { askHello } from '../../../src/replication/transport/bootstrap-endpoints.ts'
import { fixedSecrets } from '../../../src/base/cluster-secrets.ts'
import { brokerId, groupId } from '../../../src/base/ids.ts'
import { eventually } from '../../support/eventually.ts'
import {
  callingAs,
  introduce,
  startBroker,
  TEST_SECRET,
  type TestBroker,
} from '../../support/http-cluster.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { LOCALHOST, TestCertificates } from '../../support/tls/certificates.ts'
import { test } from '../../support/runner/tiers.ts'

const CA = await Authority.create()

interface Setup {
  readonly issuer?: Authority
  readonly subject?: Subject
  readonly demandsCertificate?: boolean
}

/** Trusts `CA`, even if its own certificate has another issuer. */
async function tlsBroker(t: TestContext, id: number, setup: Setup = {}) {
  const files = await TestCertificates.create(tempDir(t), setup.issuer ?? CA, setup.subject)
  files.trust(CA)
  const { certFile, keyFile, caFile } = files
  const clientCaFile = setup.demandsCertificate === true ? caFile : undefined
  const certificates = loadCertificates('internal', { certFile, keyFile, caFile, clientCaFile })
  const dialTls = () => certificates.dial
  const listenTls = { certificates: () => certificates, allowsPlaintext: false, onHandshake: () => {} }
  return { ...(await startBroker(t, id, { dialTls, listenTls })), dialTls }
}

const warns = ({ warnings }: TestBroker, pattern: RegExp) =>
  eventually(() => assert.match(warnings.join('\n'), pattern))

test('lanes carry large requests over TLS, with client certificates @long', async (t) => {
  const setup = { demandsCertificate: true }
  const [one, two] = [await tlsBroker(t, 1, setup), await tlsBroker(t, 2, setup)]
  two.handlers.onRequestDo = async (_from, { body }) => body
  introduce(one, two)
  const request = { kind: 'echo', group: groupId(1), body: Buffer.alloc(3 << 20, 'synod') }
  const echo = await eventually(() => one.transport.request(two.id, request, { timeoutMs: 10_000 }))
  assert.ok(request.body.equals(echo))
})

const UNTRUSTED: readonly (readonly [string, Setup, RegExp])[] = [
  [
    'of another CA',
    { issuer: await Authority.create() },
    /certificate is not trusted .* check internal.tls.caFile/,
  ],
  [
    'for another host',
    { subject: { commonName: 'b', ip: ['10.0.0.2'] } },
    /does not name the address .*10\.0\.0\.2/,
  ],
  [
    'that has expired',
    { subject: { ...LOCALHOST, expiresAtMs: Date.now() - 60_000 } },
    /certificate has expired/,
  ],
]

for (const [name, setup, reason] of UNTRUSTED) {
  test(`a broker sends nothing to a peer with a certificate ${name}, and says why`, async (t) => {
    const [one, two] = [await tlsBroker(t, 1), await tlsBroker(t, 2, setup)]
    const address = { host: '127.0.0.1', port: two.transport.port }
    const options = callingAs(one.id, fixedSecrets(TEST_SECRET), one.dialTls)
    await assert.rejects(askHello(address, options), reason)
    one.transport.setPeers(new Map([[two.id, address]]))
    await warns(one, reason)
    assert.deepEqual(two.handlers.heard, [])
  })
}

test('with clientCaFile, the cluster secret alone is not enough', async (t) => {
  const one = await tlsBroker(t, 1, { demandsCertificate: true })
  const two = await tlsBroker(t, 2, { issuer: await Authority.create() })
  two.transport.setPeers(new Map([[brokerId(1), { host: '127.0.0.1', port: one.transport.port }]]))
  await warns(one, /clientCaFile does not trust/)
  assert.deepEqual(one.handlers.heard, [])
})

test('a broker with TLS and one without both say what to set', async (t) => {
  const [secure, plain] = [await tlsBroker(t, 1), await startBroker(t, 2)]
  introduce(secure, plain)
  await warns(secure, /The peer does not use TLS: set its internal.tls/)
  await warns(plain, /This internal port requires TLS/)
  assert.deepEqual([secure.handlers.heard, plain.handlers.heard], [[], []])
})
