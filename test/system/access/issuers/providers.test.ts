import assert from 'node:assert/strict'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { parse } from 'yaml'
import { ALGORITHMS, JWT_LENGTH_MAX } from '../../../../src/services/access/issuers.ts'
import { runSynod } from '../../../cli/run-synod.ts'
import { openSocket, receives } from '../open-connections.ts'
import { bearer, startSecured } from '../secured-cluster.ts'
import { SHAPES } from './provider-shapes.ts'
import { SigningKey, TestIssuer } from '../../../services/access/issuers/test-issuer.ts'

const MANUAL = ['docs/guides/identity-providers.md', 'docs/guides/issuers.md']
  .map((page) => readFileSync(page, 'utf8'))
  .join('')
const RSA = new SigningKey('rsa', 'RS256')
/** What providers publish besides their signing keys. */
const FOREIGN_KEYS = [
  { ...RSA.jwk, kid: 'encryption', use: 'enc', alg: 'RSA-OAEP' },
  { ...generateKeyPairSync('x25519').publicKey.export({ format: 'jwk' }), kid: 'agreement' },
  { kty: 'AKP', alg: 'ML-DSA-44', pub: 'AAAA', kid: 'future' },
]

/** The issuer in the section of the manual that has this heading. */
function exampleOf(heading: string): { issuer: string } {
  const section = MANUAL.split(/^#{2,3} /m).find((each) => each.startsWith(`${heading}\n`))
  return parse(/```yaml\n(kind: jwt[^`]*(?:`[^`]+)*)```/.exec(section ?? '')![1]!) as { issuer: string }
}

test('the JWTs of common providers', async (t) => {
  const cluster = await startSecured(t)
  const { as, admin } = cluster
  const { url } = cluster.broker('1')
  const put = (body: object) => as(admin.key, 'PUT /v1/issuers/corp', { body })
  const accept = async (body: object) => {
    const answer = await put(body)
    assert.ok(answer.status < 300, JSON.stringify(answer.body))
    return answer.body
  }
  const whoami = async (jwt: string) => (await as(jwt, 'GET /v1/whoami', { broker: '2' })).body
  const corp = await TestIssuer.start(t)

  await t.test('each provider in the manual has a shape', () => {
    const providers = /^## Providers\n[^]*?^## /m.exec(MANUAL)![0]
    const headings = Array.from(providers.matchAll(/^### (.*)/gm), ([, heading]) => heading)
    assert.deepEqual([...headings, 'Kubernetes service accounts'], Object.keys(SHAPES))
  })

  for (const [heading, shapes] of Object.entries(SHAPES))
    await t.test(`the example for ${heading} works`, async (each) => {
      const { algorithm = 'RS256', key: members = { use: 'sig', alg: algorithm } } = shapes[0]!
      const key = algorithm === 'RS256' ? RSA : new SigningKey('other', algorithm)
      const [example, provider] = [exampleOf(heading), await TestIssuer.start(each)]
      // Only the host changes, so discovery has to cope with the provider's path and slash.
      const issuer = example.issuer.replace(/^https:\/\/[^/]+/, provider.url)
      const documents: Record<string, object> = {
        [`${new URL(issuer).pathname.replace(/\/$/, '')}/.well-known/openid-configuration`]: {
          issuer,
          jwks_uri: `${provider.url}/keys`,
          authorization_endpoint: `${provider.url}/authorize`,
          token_endpoint: `${provider.url}/token`,
        },
        '/keys': { keys: [...FOREIGN_KEYS, { ...key.jwk, ...members }] },
      }
      provider.respond = (request, response) => response.end(JSON.stringify(documents[request.url!]))
      await accept({ ...example, issuer, ca: undefined })
      for (const { header, claims, subject, grants } of shapes) {
        const payload = provider.claims({ iss: issuer, aud: undefined, sub: undefined, ...claims })
        const caller = await whoami(key.sign(payload, { typ: 'JWT', ...header }))
        assert.deepEqual(
          [caller['principal'], caller['grants']],
          [`jwt:corp/${subject}`, grants],
          String(caller['detail']),
        )
      }
    })

  await t.test('every algorithm works with keys that name none, among keys for other purposes', async () => {
    const keys = ALGORITHMS.map((name) => new SigningKey(name, name, /^[RP]S/.test(name) ? RSA : undefined))
    await accept(corp.spec({ jwks: { keys: [...FOREIGN_KEYS, ...keys.map(({ jwk }) => jwk)] } }))
    for (const key of keys)
      assert.equal(
        (await whoami(key.sign(corp.claims(), { typ: 'JOSE' })))['name'],
        'corp/ada',
        key.jwk['kid'],
      )
  })

  await t.test('other claims can name the audience and the subject', async () => {
    await accept(corp.spec({ audienceClaim: 'azp', subjectClaim: '/user/id' }))
    const named = { azp: 'synod', aud: 'account', user: { id: 42 } }
    assert.deepEqual((await whoami(corp.jwt(named)))['grants'], ['read:inbox.42.*'])
    assert.match(String((await whoami(corp.jwt({ user: { id: 42 } })))['detail']), /another audience/)
    assert.match(String((await whoami(corp.jwt({ azp: 'synod', client_id: 'x' })))['detail']), /`\/user\/id`/)
  })

  await t.test('a client cannot pose as the user of the same name, and can be blocked', async () => {
    const spec = corp.spec({ rules: [{ claim: 'iss', grants: ['read:inbox.{sub}.*', 'observe'] }] })
    const jwt = corp.jwt({ sub: undefined, client_id: 'ada' })
    await accept(spec)
    assert.deepEqual((await whoami(jwt))['grants'], ['observe'])
    await accept({ ...spec, blocked: ['client:ada'] })
    assert.match(String((await whoami(jwt))['detail']), /blocked/)
  })

  await t.test(
    'the longest JWT works in a header, an auth frame, a ticket, a login and its tokens',
    async (each) => {
      const groups = Array.from({ length: 228 }, () => randomUUID())
      const rules = [
        { claim: 'groups', grants: ['observe'] },
        { claim: '/realm_access/roles', value: groups.at(-1), grants: ['read:news'] },
        { claim: 'verified', value: true, grants: ['produce:news'] },
      ]
      await accept(corp.spec({ rules }))
      const jwt = corp.jwt({ groups, realm_access: { roles: groups }, verified: true })
      assert.ok(jwt.length > JWT_LENGTH_MAX - 1_000, String(jwt.length))
      const login = await fetch(`${url}/v1/login`, {
        method: 'POST',
        headers: { ...bearer(jwt), origin: url },
      })
      const headers = { origin: url, cookie: login.headers.get('set-cookie')!.split(';')[0]! }
      const { token } = (await as(undefined, 'POST /v1/tokens', { headers, body: {} })).body
      for (const credential of [jwt, String(token)])
        assert.deepEqual((await whoami(credential))['grants'], ['observe', 'read:news', 'produce:news'])
      const { ticket } = (await as(jwt, 'POST /v1/tickets')).body
      const other = cluster.broker('3').url
      await receives(await openSocket(each, `${other}/v1/ws?ticket=${String(ticket)}`, {}), 'welcome')
      await receives(
        await openSocket(each, `${other}/v1/ws`, {}, { type: 'auth', id: 'a', token: jwt }),
        'welcome',
      )
    },
  )

  await t.test('rules and logins that cannot work are rejected', async () => {
    const rule = (fields: object) => ({ rules: [{ grants: ['observe'], ...fields }] })
    const login = (fields: object) => ({ login: { clientId: 'console', ...fields } })
    for (const [change, message] of [
      [rule({ claim: 'realm_access.roles' }), /as \/realm_access\/roles/],
      [rule({ claim: '$.user.groups' }), /as \/user\/groups/],
      [rule({ claim: '/https://example.org/roles' }), /not a JSON pointer/],
      [rule({ claim: 'email', value: '*@example.org' }), /only at the end/],
      [rule({ claim: 'sub', value: 'repo:acme/*:ref:*' }), /only at the end/],
      [rule({ claim: 'owner', value: '{sub}' }), /only in `grants`/],
      [rule({ claim: 'scope', value: 'read write' }), /one by one/],
      [rule({ claim: 'scope', value: 'orders', within: ['read:*'] }), /no grant that `within` covers/],
      [rule({ claim: 'iss', value: 'https://other.example' }), /always equals/],
      [rule({ claim: 'sub', value: 'auth0|*', grants: ['read:in.{sub}'] }), /cannot replace \{sub\}/],
      [rule({ claim: 'sub', grants: [] }), /has no effect/],
      [rule({ claim: 'sub', value: 2 ** 60 }), /in quotes/],
      [rule({ claim: 'groups', value: ['a', 'b'] }), /several rules/],
      [{ audience: 2 ** 60 }, /in quotes/],
      [{ audience: [] }, /list of 1 to 20/],
      [login({ useIdToken: true }), /Add 'console' to `audience`/],
      [login({ parameters: { client_secret: 'x' } }), /without a secret/],
      [login({}), /no authorization endpoint/],
      [login({ authorizationUrl: 'javascript:alert(1)', tokenUrl: 'https://a.example' }), /no authorization/],
      [login({ authorizationUrl: 'https://a.example', tokenUrl: 'http://a.example' }), /no token endpoint/],
      [
        login({ authorizationUrl: 'https://a.example', tokenUrl: "https://a;script-src'/" }),
        /no token endpoint/,
      ],
    ] as const) {
      const { body } = await put(corp.spec(change))
      assert.match(`${String(body['detail'])} ${String(body['hint'])}`, message)
    }
  })

  await t.test('an issuer with a login can be changed while it is down', async () => {
    const endpoints = { authorizationUrl: 'https://a.example/in', tokenUrl: 'https://a.example/token' }
    await accept(corp.spec({ login: { clientId: 'console', ...endpoints } }))
    corp.goDown()
    const { login } = await accept(corp.spec({ login: { clientId: 'console' }, blocked: ['eve'] }))
    corp.respond = undefined
    assert.deepEqual(login, { clientId: 'console', ...endpoints })
  })

  await t.test('the command does not take an empty `value` for any value', async () => {
    const file = join(cluster.folder, 'corp.yaml')
    writeFileSync(file, 'kind: certificate\nrules:\n  - claim: cn\n    value: #ops\n    grants: [admin]\n')
    const { err } = await runSynod(['issuer', 'set', 'machines', file], {
      SYNOD_URL: url,
      SYNOD_API_KEY: admin.key,
    })
    assert.match(err, /a `value` is empty/)
  })

  await t.test('the command explains the rules as the manual shows', async () => {
    const rules = [
      { claim: 'roles', value: 'analyst', grants: ['observe'] },
      { claim: 'groups', value: 'platform', grants: ['admin'] },
      ...corp.spec().rules,
    ]
    await accept(corp.spec({ rules }))
    const jwt = corp.jwt({ realm_access: { roles: ['analyst'] }, groups: ['/platform'] })
    const { out } = await runSynod(['whoami'], { SYNOD_URL: url, SYNOD_API_KEY: jwt })
    assert.ok(out.endsWith(/^The rules of your issuer:[^`]*/m.exec(MANUAL)![0]), out)
  })
})
