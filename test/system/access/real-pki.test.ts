import assert from 'node:assert/strict'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { createServer } from 'node:http'
import { request as tlsRequest } from 'node:https'
import { text } from 'node:stream/consumers'
import { test, type TestContext } from 'node:test'
import { Access } from 'synod-client/internal/access'
import type { KeyPair } from '../../../src/cli/tls/authority.ts'
import { certificateOf } from '../../../src/api/service/client-certificate.ts'
import { fetchKeys } from '../../../src/services/access/jwt/fetch-keys.ts'
import { loadCertificates } from '../../../src/base/listener/certificates.ts'
import { Listener } from '../../../src/base/listener/listener.ts'
import type { Port } from '../../../src/base/listener/tls-options.ts'
import { TestIssuer } from '../../services/access/issuers/test-issuer.ts'
import { runSynod } from '../../cli/run-synod.ts'
import { tempDir } from '../../support/temp-dir.ts'
import { chain, KEY_TYPES, openssl, Pki } from '../../support/tls/pki.ts'
import { tlsCall } from '../../support/tls/tls-call.ts'

/** A root with two intermediate CAs. */
function company(t: TestContext) {
  const pki = new Pki(tempDir(t))
  const root = pki.authority('root')
  const [team, sibling] = [pki.authority('team', root), pki.authority('sibling', root)]
  const own = chain(pki.leaf('own', team), team)
  const load = (
    port: Port,
    pair: { cert: string | Buffer; key: string | Buffer },
    ca?: string,
    host?: string,
  ) => {
    const caFile = ca === undefined ? undefined : pki.file(ca)
    const files = { certFile: pki.file(pair.cert), keyFile: pki.file(pair.key), caFile, clientCaFile: caFile }
    return loadCertificates(port, files, host)
  }
  /** The port responds with the subject of the client's certificate, or with its fault. */
  async function serve(kind: Port, pair: KeyPair, clientCa?: string) {
    const certificates = load(kind, pair, clientCa)
    const listener = new Listener({
      http: createServer((request, response) => {
        const client = certificateOf(request.socket)
        response.end(typeof client === 'object' ? client.subject : (client ?? 'anonymous'))
      }),
      name: 'public',
      front: {
        tls: { certificates: () => certificates, allowsPlaintext: false, onHandshake: () => {} },
        refusePlaintext: () => {},
      },
      connectionsMax: 100,
      onError: (error) => assert.fail(error),
    })
    await listener.listen({ host: '127.0.0.1', port: 0 })
    t.after(() => listener.close())
    const url = `https://127.0.0.1:${listener.port}`
    const call = async (options: Parameters<typeof tlsCall>[1] = {}) =>
      (await tlsCall(url, { ca: root.cert, ...options })).text
    return { url, port: listener.port, call }
  }
  return { pki, root, team, sibling, own, load, serve }
}

test('an intermediate CA alone is a trust anchor in every CA file, and its sibling is not trusted', async (t) => {
  const { pki, root, team, sibling, own, load, serve } = company(t)
  const bare = pki.leaf('bare', team)
  // The stranger also sends the trusted CA, which has not signed its certificate.
  const stranger = chain(pki.leaf('stranger', sibling), sibling, team, root)

  await t.test('public.tls.clientCaFile', async () => {
    const { call } = await serve('public', own, team.cert)
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
      for (const client of [bare, chain(bare, team), chain(bare, team, root)])
        assert.equal(await call({ ...client, maxVersion }), 'bare')
      assert.match(await call({ ...stranger, maxVersion }), /^TLS reports/)
    }
  })

  await t.test('internal.tls.clientCaFile', async () => {
    const { call } = await serve('internal', own, team.cert)
    assert.equal(await call(bare), 'bare')
    await assert.rejects(call(stranger))
    await assert.rejects(call())
  })

  await t.test('internal.tls.caFile', async () => {
    const certificates = load('internal', own, team.cert)
    const ask = async (peer: KeyPair) => {
      const { port } = await serve('internal', peer)
      const request = tlsRequest({ ...certificates.dial, host: '127.0.0.1', port, agent: false })
      return new Promise((resolve, reject) =>
        request
          .on('response', (response) => resolve(text(response)))
          .on('error', reject)
          .end(),
      )
    }
    assert.equal(await ask(bare), 'anonymous')
    await assert.rejects(ask(stranger), { code: 'SELF_SIGNED_CERT_IN_CHAIN' })
  })

  await t.test('the `ca` of an issuer', async (each) => {
    const keysAt = async (pair: KeyPair) =>
      fetchKeys({ issuer: (await TestIssuer.start(each, pair)).url, ca: team.cert }, 60_000)
    assert.equal((await keysAt(own)).keys.length, 1)
    await assert.rejects(keysAt(stranger), /self.signed certificate/)
  })

  await t.test('`caFile` of the TypeScript client', async () => {
    const { trust } = new Access({ caFile: pki.file(team.cert) })
    const ask = async (pair: KeyPair) =>
      (await fetch((await serve('public', pair)).url, trust as RequestInit)).text()
    assert.equal(await ask(own), 'anonymous')
    await assert.rejects(ask(stranger))
  })

  await t.test('SYNOD_CA_FILE', async () => {
    const doctor = async (pair: KeyPair) => {
      const { url } = await serve('public', pair)
      return (await runSynod(['doctor', '--url', url], { SYNOD_CA_FILE: pki.file(team.cert) })).out
    }
    // The command reads the response, which is not that of a broker.
    assert.match(await doctor(own), /the response is not JSON/)
    assert.match(await doctor(stranger), /is not signed by a CA in/)
  })
})

test('servers and clients can have every common type of key, with TLS 1.2 and 1.3', async (t) => {
  const { pki, team, root, serve } = company(t)
  for (const [type, generate] of Object.entries(KEY_TYPES)) {
    const pair = chain(pki.leaf(type, team, { key: generate() }), team)
    const [outer, inner] = [await serve('public', pair, root.cert), await serve('internal', pair, root.cert)]
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
      assert.equal(await outer.call({ ...pair, maxVersion }), type)
      assert.equal(await (await serve('public', pair)).call({ maxVersion }), 'anonymous')
    }
    assert.equal(await inner.call(pair), type)
  }
})

test('a chain can be in any order, and a key in any PEM format', async (t) => {
  const { pki, root, team, load, serve } = company(t)
  const issuing = pki.authority('issuing', team)
  const expired = pki.authority('issuing', team, { key: issuing, isExpired: true })
  for (const [type, format] of [
    ['RSA', 'pkcs1'],
    ['P-256', 'sec1'],
  ] as const) {
    const leaf = pki.leaf('own', issuing, { key: KEY_TYPES[type]() })
    const pair = {
      cert: chain(root, expired, issuing, leaf, team).cert,
      key: createPrivateKey(leaf.key).export({ type: format, format: 'pem' }).toString(),
    }
    const { listen, expiresAtMs } = load('public', pair)
    assert.equal(listen.cert, chain(leaf, issuing, team, root).cert)
    assert.ok(expiresAtMs > Date.now())
    assert.equal(await (await serve('public', pair)).call(), 'anonymous')
  }
})

test('files may have comments, a byte order mark and CRLF, and a CA file several CAs', async (t) => {
  const { pki, team, sibling, own, serve } = company(t)
  const windows = (pem: string) =>
    `\uFEFF${pem.replaceAll('\n-----BEGIN', '\n# ENCRYPTED-traffic CA\nBag Attributes\n-----BEGIN')}`.replaceAll(
      '\n',
      '\r\n',
    )
  const both = windows(own.key + own.cert)
  const { call } = await serve('public', { cert: both, key: both }, windows(team.cert + sibling.cert))
  for (const issuer of [team, sibling]) assert.equal(await call(pki.leaf('client', issuer)), 'client')
})

test('an expired CA validates no peer, and does not hide its renewal or a cross-signed CA', async (t) => {
  const { pki, root, team, own, serve } = company(t)
  const before = pki.authority('team', root, { key: team, isExpired: true })
  const oldRoot = pki.authority('old root', undefined, { isExpired: true })
  const otherRoot = pki.authority('other root')
  const byOld = pki.authority('root', oldRoot, { key: root })
  const byOther = pki.authority('root', otherRoot, { key: root })
  const subjectWith = async (trusted: KeyPair, client: KeyPair) =>
    (await serve('public', own, trusted.cert)).call(client)

  assert.equal(await subjectWith(chain(before, team), own), 'own')
  assert.equal(await subjectWith(chain(before, root), own), 'own')
  assert.equal(await subjectWith(chain(oldRoot, root), chain(own, byOld)), 'own')
  assert.equal(await subjectWith(otherRoot, chain(own, byOther)), 'own')
  assert.match(await subjectWith(chain(before, otherRoot), own), /^TLS reports/)
  await assert.rejects(subjectWith(before, own), /caFile .* all its certificates have expired/)
})

test('a certificate needs no subject, and the response names what a client certificate lacks', async (t) => {
  const { pki, root, team, load, serve } = company(t)
  const wildcard = chain(pki.leaf('', team, { names: 'DNS:*.brokers.example.org' }), team)
  load('internal', wildcard, undefined, 'one.brokers.example.org')
  const { call } = await serve('public', wildcard, root.cert)
  const subjectOf = (client: KeyPair) => call({ ...client, servername: 'one.brokers.example.org' })

  const spiffe = pki.leaf('', team, { names: 'URI:spiffe://example.org/billing' })
  assert.equal(await subjectOf(chain(spiffe, team)), 'spiffe://example.org/billing')
  const machine = pki.leaf('', team, { names: 'otherName:msUPN;UTF8:pc@example.org,DNS:pc.example.org' })
  assert.equal(await subjectOf(chain(machine, team)), 'pc.example.org')
  assert.match(await subjectOf(spiffe), /did not send the intermediate CAs/)
  assert.match(
    await subjectOf(chain(pki.leaf('web', team, { usage: 'serverAuth' }), team)),
    /lacks .* clientAuth/,
  )
})

test('files that cannot work are refused at the start, with what to do', (t) => {
  const { pki, team, own, load } = company(t)
  const refuses = (message: RegExp, ...args: Parameters<typeof load>) =>
    assert.throws(() => load(...args), { code: 'invalid-config', message })

  const forServers = pki.leaf('web', team, { usage: 'serverAuth' })
  load('internal', forServers)
  load('public', forServers, team.cert)
  refuses(/is not for clients/, 'internal', forServers, team.cert)
  refuses(/is not for servers/, 'public', pki.leaf('user', team, { usage: 'clientAuth' }))
  const spiffe = pki.leaf('', team, { names: 'URI:spiffe://example.org/synod' })
  refuses(/does not name 10.0.0.1, .* URI:spiffe/, 'internal', spiffe, undefined, '10.0.0.1')

  const [certFile, keyFile] = [pki.file(own.cert), pki.file(own.key)]
  const pfx = openssl('pkcs12', '-export', '-in', certFile, '-inkey', keyFile, '-passout', 'pass:')
  const pkcs7 = openssl('crl2pkcs7', '-nocrl', '-certfile', certFile).toString()
  refuses(/certFile .* Convert DER/, 'public', { ...own, cert: new X509Certificate(own.cert).raw })
  refuses(/keyFile .* PFX with `openssl pkcs12/, 'public', { ...own, key: pfx })
  for (const cert of [pkcs7, pkcs7.replaceAll('PKCS7-', 'CERTIFICATE-')])
    refuses(/`openssl pkcs7 -print_certs/, 'public', { ...own, cert })
  for (const type of ['sec1', 'pkcs8'] as const) {
    const key = createPrivateKey(own.key).export({
      type,
      format: 'pem',
      cipher: 'aes-128-cbc',
      passphrase: 'word',
    })
    refuses(/has a passphrase, which `openssl pkey/, 'public', { ...own, key })
  }
})
