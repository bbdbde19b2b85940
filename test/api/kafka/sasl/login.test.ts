import assert from 'node:assert/strict'
import { createHmac, hash, pbkdf2Sync } from 'node:crypto'
import { test } from 'node:test'
import type { KafkaConfig } from 'kafkajs'
import { KAFKA_ERROR } from '../../../../src/api/kafka/wire/errors.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { eventually } from '../../../support/eventually.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import { tempDir } from '../../../support/temp-dir.ts'
import { TestCertificates } from '../../../support/tls/certificates.ts'
import { startKafkaCluster, type KafkaCluster } from '../support/kafka-cluster.ts'
import { connectWith, newKey, tryLogin } from '../support/logins.ts'
import { ConnectionClosed, type WireClient } from '../support/wire-client.ts'
import { adminKey, cluster, key } from './cluster.ts'
import { TestIssuer } from '../../../services/access/issuers/test-issuer.ts'
import { call, json } from '../../../system/api.ts'

const FAILED = KAFKA_ERROR.SASL_AUTHENTICATION_FAILED

const { access } = cluster.ports

async function topicsVia(at: KafkaCluster, config: Partial<KafkaConfig>): Promise<string[]> {
  const admin = at.kafka({ ...config, retry: { retries: 0 } }).admin()
  try {
    await admin.connect()
    return await admin.listTopics()
  } finally {
    await admin.disconnect()
  }
}

const bearer = (value: string) =>
  topicsVia(cluster, { sasl: { mechanism: 'oauthbearer', oauthBearerProvider: async () => ({ value }) } })

async function topicsOf(client: WireClient) {
  return (await client.call('Metadata', { topics: null })).topics.map(({ name }) => name)
}

function tokenOf(keyId: string, expiresInMs: number, subject?: string): string {
  return access.createToken(access.resolve({ kind: 'key', keyId }), {
    grants: undefined,
    subject,
    expiresInMs,
  }).token
}

/** The client's side of SCRAM-SHA-256, written from RFC 5802. */
function scramFinal(
  user: string,
  password: string,
  challenge: string,
  echo = (nonce: string) => nonce,
): string {
  const [nonce = '', salt = '', count] = challenge.split(',').map((part) => part.slice(2))
  const salted = pbkdf2Sync(password, Buffer.from(salt, 'base64'), Number(count), 32, 'sha256')
  const clientKey = createHmac('sha256', salted).update('Client Key').digest()
  const start = `c=biws,r=${echo(nonce)}`
  const signature = createHmac('sha256', hash('sha256', clientKey, 'buffer'))
    .update(`n=${user},r=abc,${challenge},${start}`)
    .digest()
  return `${start},p=${Buffer.from(clientKey.map((byte, index) => byte ^ signature[index]!)).toString('base64')}`
}

async function beginScram(user: string) {
  const client = await cluster.connect()
  const say = (text: string) => client.call('SaslAuthenticate', { authBytes: Buffer.from(text) })
  await client.call('SaslHandshake', { mechanism: 'SCRAM-SHA-256' })
  return { client, say, challenge: (await say(`n,,n=${user},r=abc`)).authBytes.toString() }
}

test('kafkajs logs in with each mechanism, and gets the grants of its key', async () => {
  const login = (mechanism: 'plain', password: string) =>
    topicsVia(cluster, { sasl: { mechanism, username: key.id, password } })
  for (const mechanism of ['plain', 'scram-sha-256', 'scram-sha-512'] as 'plain'[]) {
    assert.deepEqual(await login(mechanism, key.text), ['orders'])
    await assert.rejects(login(mechanism, `${key.text}x`), /authentication failed/)
  }
  assert.deepEqual(await bearer(tokenOf(key.id, 60_000)), ['orders'])
  await assert.rejects(bearer('guess'), /not an API key, a token or a JWT/)
})

test('a JWT has the grants of its rules, if it is meant for this cluster', async (t) => {
  const issuer = await TestIssuer.start(t)
  const rules = [{ claim: 'sub', grants: ['read:orders'] }]
  const spec = json('PUT', issuer.spec({ rules }))
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${adminKey.text}` }
  assert.equal((await call(cluster.url, '/v1/issuers/corp', { ...spec, headers })).status, 201)
  assert.deepEqual(await bearer(issuer.jwt()), ['orders'])
  await assert.rejects(bearer(issuer.jwt({ aud: 'another' })), /authentication failed/)
})

test('after version 0 of the handshake, messages have no header', async () => {
  const begin = async (mechanism: string) => {
    const client = await cluster.connect()
    await client.call('SaslHandshake', { mechanism }, 0)
    const say = async (text: string) => {
      client.socket.write(Buffer.concat([Buffer.from([0, 0, 0, text.length]), Buffer.from(text)]))
      return (await client.nextFrame()).toString()
    }
    return { client, say }
  }
  const plain = await begin('PLAIN')
  assert.equal(await plain.say(`\0u\0${key.text}`), '')
  assert.deepEqual(await topicsOf(plain.client), ['orders'])
  const scram = await begin('SCRAM-SHA-256')
  assert.match(await scram.say(scramFinal(key.id, key.text, await scram.say(`n,,n=${key.id},r=abc`))), /^v=/)
  assert.deepEqual(await topicsOf(scram.client), ['orders'])
  await assert.rejects((await begin('PLAIN')).say('\0u\0wrong'), ConnectionClosed)
})

test('SCRAM does not reveal which keys exist, and a proof works only once', async () => {
  const outcomes = []
  for (const user of [key.id, 'AAAAAAAAAAAA', 'anonymous']) {
    const [first, second] = [await beginScram(user), await beginScram(user)]
    assert.match(first.challenge, /^r=abc[^,]{24},s=[^,]{24},i=4096$/)
    assert.equal(first.challenge.split(',')[1], second.challenge.split(',')[1])
    outcomes.push(await first.say(scramFinal(user, 'guess', first.challenge)))
    await first.client.closed
  }
  assert.equal(outcomes[0]!.errorCode, FAILED)
  assert.deepEqual(outcomes.slice(1), [outcomes[0], outcomes[0]])

  const [real, replay] = [await beginScram(key.id), await beginScram(key.id)]
  // As librdkafka did before 2.6.1.
  const final = scramFinal(key.id, key.text, real.challenge, (nonce) => `abc${nonce}`)
  assert.equal((await real.say(final)).errorCode, 0)
  assert.equal((await replay.say(final)).errorCode, FAILED)
})

test('no API shows the verifiers of a key, and the audit log has a failed login without its secret', async () => {
  const get = async (path: string) =>
    (await fetch(cluster.url + path, { headers: { authorization: `Bearer ${adminKey.text}` } })).text()
  assert.equal((await tryLogin(await cluster.connect(), 'hunter2')).errorCode, FAILED)
  const audit = await eventually(async () => {
    const text = await get('/v1/topics/_synod.audit/records?from=earliest&limit=1000')
    assert.match(text, /"event":"SaslAuthenticate","outcome":"refused"/)
    return text
  })
  const shown = audit + (await get('/v1/api-keys')) + (await get(`/v1/api-keys/${key.id}`))
  assert.ok(shown.includes(key.id))
  for (const secret of [...Object.values(access.key(key.id)!.scram!), 'hunter2'])
    assert.ok(!shown.includes(secret))
})

test('a message that is out of turn or malformed gets an error, and ends the connection', async () => {
  const cases: [mechanisms: string[], message: string | undefined, code: number][] = [
    [['GSSAPI'], undefined, KAFKA_ERROR.UNSUPPORTED_SASL_MECHANISM],
    [['PLAIN', 'PLAIN'], undefined, KAFKA_ERROR.ILLEGAL_SASL_STATE],
    [[], `\0u\0${key.text}`, KAFKA_ERROR.ILLEGAL_SASL_STATE],
    [['PLAIN'], key.text, FAILED],
    [['PLAIN'], `root\0u\0${key.text}`, FAILED],
    [['PLAIN'], '\0u\0', FAILED],
    [['OAUTHBEARER'], 'n,,\u0001\u0001', FAILED],
    [['SCRAM-SHA-512'], 'p=tls-unique,,n=u,r=abc', FAILED],
    [['SCRAM-SHA-512'], `n,,n=u,r=${'a'.repeat(40_000)}`, FAILED],
  ]
  for (const [mechanisms, message, code] of cases) {
    const client = await cluster.connect()
    let last = { errorCode: 0 }
    for (const mechanism of mechanisms) last = await client.call('SaslHandshake', { mechanism })
    if (message !== undefined)
      last = await client.call('SaslAuthenticate', { authBytes: Buffer.from(message) })
    assert.equal(last.errorCode, code)
    assert.ok(!JSON.stringify(last).includes(key.text))
    await client.closed
  }
})

test('a connection ends when its token expires, unless it renews it', async () => {
  const [renewed, idle] = [await cluster.connect(), await cluster.connect()]
  const token = tokenOf(key.id, 3_000)
  const { sessionLifetimeMs } = await tryLogin(renewed, token)
  assert.ok(sessionLifetimeMs > 0 && sessionLifetimeMs <= 3_000)
  assert.ok((await tryLogin(renewed, tokenOf(key.id, 600_000))).sessionLifetimeMs > 3_000)
  await tryLogin(idle, token)
  await idle.closed
  assert.deepEqual(await topicsOf(renewed), ['orders'])
  assert.equal((await tryLogin(renewed, key.text)).sessionLifetimeMs, 0)
  assert.equal((await tryLogin(renewed, adminKey.text)).errorCode, FAILED)
  await renewed.closed
})

test('a change of grants holds at once, and a revocation closes the connection', async () => {
  const { id, text } = await newKey(cluster, ['read:orders'])
  const client = await connectWith(cluster, text)
  await access.alterApiKey(id, { grants: ['read:stock'] }, undefined, BY_OPERATOR)
  assert.deepEqual(await topicsOf(client), ['stock'])
  await access.revokeApiKey(id, undefined, BY_OPERATOR)
  await assert.rejects(topicsOf(client), ConnectionClosed)
  assert.equal((await tryLogin(await cluster.connect(), text)).errorCode, FAILED)
})

test('a broker that cannot check a secret disconnects, because an error would be final', async (t) => {
  const identify = access.identify.bind(access)
  t.mock.method(access, 'identify', (credentials: Parameters<typeof identify>[0]) => {
    if (credentials.authorization === undefined) return identify(credentials)
    throw new SynodError('issuer-unavailable', 'The identity provider is down.')
  })
  await assert.rejects(tryLogin(await cluster.connect(), key.text), ConnectionClosed)
})

test('a key that has reached its limit can still log in', async () => {
  const { text } = await newKey(cluster, ['read:orders'], { limits: { requestsPerSecond: 1 } })
  const headers = { authorization: `Bearer ${text}` }
  await eventually(async () =>
    assert.equal((await fetch(`${cluster.url}/v1/topics`, { headers })).status, 429),
  )
  await connectWith(cluster, text)
})

test('a cluster without keys accepts any password', async (t) => {
  const open = await startKafkaCluster(t)
  await open.topic('orders')
  assert.deepEqual(await topicsOf(await connectWith(open, 'secret')), ['orders'])
})

test('over TLS, a client certificate identifies the caller, and a key takes precedence', async (t) => {
  const { ca, authority, caFile, certFile, keyFile } = await TestCertificates.create(tempDir(t))
  const flags = {
    'public.tls.certFile': certFile,
    'public.tls.keyFile': keyFile,
    'public.tls.clientCaFile': caFile,
  }
  const secure = await startKafkaCluster(t, 1, flags)
  await Promise.all([secure.topic('orders'), secure.topic('stock')])
  const rules = [{ claim: 'cn', value: 'billing', grants: ['read:stock'] }]
  await secure.ports.access.putIssuer(
    'machines',
    { kind: 'certificate', rules, blocked: [] },
    undefined,
    BY_OPERATOR,
  )
  const sasl = {
    mechanism: 'plain',
    username: 'u',
    password: (await newKey(secure, ['read:orders'])).text,
  } as const
  const billing = await authority.issue({ commonName: 'billing' })
  const foreign = await (await TestCertificates.create(tempDir(t))).authority.issue({ commonName: 'billing' })

  assert.deepEqual(await topicsVia(secure, { ssl: { ca, ...billing } }), ['stock'])
  assert.deepEqual(await topicsVia(secure, { ssl: { ca, ...billing }, sasl }), ['orders'])
  assert.deepEqual(await topicsVia(secure, { ssl: { ca }, sasl }), ['orders'])
  for (const ssl of [{ ca }, { ca, ...foreign }])
    assert.deepEqual(await topicsVia(secure, { ssl }).catch(() => []), [])
  await assert.rejects(topicsVia(secure, { sasl }))
})
