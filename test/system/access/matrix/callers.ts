import assert from 'node:assert/strict'
import { Agent } from 'node:https'
import type { TestContext } from 'node:test'
import { createSecureContext } from 'node:tls'
import { generateKey } from '../../../../src/services/access/keys.ts'
import { clusterSecretToken, signToken } from '../../../../src/services/access/tokens.ts'
import { tlsCall } from '../../../support/tls/tls-call.ts'
import { SigningKey, TestIssuer } from '../../../services/access/issuers/test-issuer.ts'
import { startWithCertificates, bearer } from '../secured-cluster.ts'

/** One column of the matrix. */
export interface MatrixCaller {
  readonly about: string
  readonly agent: Agent
  /** Most operations take no credentials in the URL, and respond with 400. */
  readonly isInUrl?: true
  /** Called for each request, because some credentials work only once or only briefly. */
  credentials(): Promise<{ readonly headers?: Record<string, string>; readonly ticket?: string }>
}

const SINGLE_GRANTS = ['read', 'produce', 'manage'].flatMap((right) => [`${right}:orders`, `${right}:other`])
const GRANT_SETS = [
  [],
  ...[...SINGLE_GRANTS, 'join:mailer'].map((grant) => [grant]),
  ['read:orders', 'join:mailer'],
  ['read:orders', 'join:other'],
  ['read:other', 'join:mailer'],
  ['read:ord*', 'manage:*'],
  ['observe'],
  ['operate'],
  ['admin'],
]
/** The grants of all the other kinds of credentials, so that their columns can be compared. */
const READ = ['read:orders']
const OTHER_SITE = 'https://shop.example'

/** Starts a broker with TLS, the topic `orders` and its group `mailer`, and creates every kind of credentials. */
export async function startMatrix(t: TestContext): Promise<{ url: string; callers: MatrixCaller[] }> {
  const { url, authority, secret: secretBytes } = await startWithCertificates(t, OTHER_SITE)
  let agentCount = 0
  const agentWith = (pair = {}) =>
    new Agent({
      secureContext: createSecureContext({ ca: authority.pair.cert, ...pair }),
      keepAlive: true,
      // A broker limits the refusals of each address. Only Linux has several loopback addresses.
      ...(process.platform === 'linux' && { localAddress: `127.0.0.${++agentCount}` }),
    })
  const agent = agentWith()
  const send = async (request: string, body: object = {}, credential = clusterSecretToken(secretBytes)) => {
    const [method, path] = request.split(' ')
    const options = {
      method,
      agent,
      headers: bearer(credential),
      body: method === 'DELETE' ? '' : JSON.stringify(body),
    }
    const { status, text, headers } = await tlsCall(`${url}${path}`, options)
    assert.ok(status < 300, `${request}: ${text}`)
    const fields = JSON.parse(text || '{}') as Record<'id' | 'secret' | 'token' | 'ticket', string>
    return { ...fields, cookie: headers['set-cookie']?.[0]?.split(';')[0] ?? '' }
  }
  const createApiKey = (grants: readonly string[], more = {}) =>
    send('POST /v1/api-keys', { name: 'app', grants, ...more })

  await send('PUT /v1/topics/orders')
  await send('POST /v1/topics/orders/records')
  await send('PUT /v1/topics/orders/groups/mailer')
  const issuer = await TestIssuer.start(t)
  await send('PUT /v1/issuers/corp', issuer.spec({ rules: [{ claim: 'sub', value: 'ada', grants: READ }] }))
  await send('PUT /v1/issuers/machines', {
    kind: 'certificate',
    rules: [{ claim: 'cn', value: 'ada', grants: READ }],
  })
  const [reader, admin, revoked] = [
    await createApiKey(READ),
    await createApiKey(['admin']),
    await createApiKey(['admin']),
  ]
  const revokedToken = (await send('POST /v1/tokens', {}, revoked.secret)).token
  await send(`DELETE /v1/api-keys/${revoked.id}`)
  const { cookie } = await send('POST /v1/login', {}, reader.secret)

  const withHeaders = (about: string, headers: Record<string, string>, own = agentWith()): MatrixCaller => ({
    about,
    agent: own,
    credentials: async () => ({ headers }),
  })
  const withBearer = (about: string, credential: string) => withHeaders(about, bearer(credential))
  const callers = [
    withHeaders('no credentials', {}),
    withBearer('an unknown key', generateKey().text),
    withBearer('a revoked admin key', revoked.secret),
    withBearer(
      'an expired admin key',
      (await createApiKey(['admin'], { expiresAt: '2020-01-01T00:00:00Z' })).secret,
    ),
    withBearer('a token of a revoked admin key', revokedToken),
    withBearer(
      'an expired token of an admin key',
      signToken(secretBytes, { kind: 'token', keyId: admin.id, expiresAtMs: 1 }),
    ),
    withBearer('a JWT with a forged signature', new SigningKey('first').sign(issuer.claims())),
    withHeaders('a login cookie, on a page of an allowed other site', { cookie, origin: OTHER_SITE }),
  ]
  for (const grants of GRANT_SETS)
    callers.push(
      withBearer(`a key with ${grants.join(' and ') || 'no grants'}`, (await createApiKey(grants)).secret),
    )
  callers.push(
    {
      about: 'a token of the cluster secret',
      agent,
      credentials: async () => ({ headers: bearer(clusterSecretToken(secretBytes)) }),
    },
    withBearer(
      'a token with read:orders, of an admin key',
      (await send('POST /v1/tokens', { grants: READ }, admin.secret)).token,
    ),
    withBearer('a JWT with read:orders', issuer.jwt()),
    withHeaders(
      'a client certificate with read:orders',
      {},
      agentWith(await authority.issue({ commonName: 'ada' })),
    ),
    withHeaders('a login cookie with read:orders, on the broker’s own page', { cookie, origin: url }),
    {
      about: 'a ticket with read:orders (400: the operation takes no ticket)',
      isInUrl: true,
      agent,
      credentials: () => send('POST /v1/tickets', {}, reader.secret),
    },
    withBearer(
      'a token with read:orders/ada and join:mailer, of an admin key',
      (await send('POST /v1/tokens', { grants: ['read:orders/ada', 'join:mailer'] }, admin.secret)).token,
    ),
    withBearer(
      'a token with produce:orders/ada, of an admin key',
      (await send('POST /v1/tokens', { grants: ['produce:orders/ada'] }, admin.secret)).token,
    ),
  )
  t.after(() => callers.forEach((caller) => caller.agent.destroy()))
  return { url, callers }
}
