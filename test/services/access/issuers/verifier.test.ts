import assert from 'node:assert/strict'
import { generateKeyPairSync, webcrypto } from 'node:crypto'
import type { ServerResponse } from 'node:http'
import type { TestContext } from 'node:test'
import fc from 'fast-check'
import { StoredState } from '../../../../src/replication/replica/row-machine.ts'
import { Authenticator } from '../../../../src/services/access/authenticator.ts'
import { ALGORITHMS, type JwtIssuer } from '../../../../src/services/access/issuers.ts'
import type { Identity } from '../../../../src/services/access/principal.ts'
import { AccessTable } from '../../../../src/services/metadata/machine/tables/access-table.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { fetchKeys } from '../../../../src/services/access/jwt/fetch-keys.ts'
import { readKeySet } from '../../../../src/services/access/jwt/public-keys.ts'
import { JwtVerifier } from '../../../../src/services/access/jwt/verifier.ts'
import { eventually } from '../../../support/eventually.ts'
import { VirtualClock } from '../../../support/virtual-clock.ts'
import { encode, SigningKey, TestIssuer } from './test-issuer.ts'
import { test } from '../../../support/runner/tiers.ts'

const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000]
const START_MS = Date.parse('2030-01-01T00:00:00Z')

/** The access control of one broker in virtual time, with an issuer that it reaches over HTTP. */
async function startBroker(t: TestContext, given?: TestIssuer, clock = new VirtualClock()) {
  const issuer = given ?? (await TestIssuer.start(t))
  const wallMs = (issuer.nowMs = () => START_MS + clock.nowMs())
  const table = new AccessTable(new StoredState())
  const seen = { warnings: 0, withdrawals: 0 }
  const jwts = new JwtVerifier({
    clock,
    wallMs,
    issuers: () => table.issuers(),
    log: { info: () => {}, warn: () => seen.warnings++ },
    onWithdrawn: () => seen.withdrawals++,
  })
  t.after(() => jwts.stop())
  const options = { credentials: () => table, openTo: () => 'none' as const, clusterSecrets: () => [] }
  const authenticator = new Authenticator({ ...options, wallMs, jwts })
  const identify = (jwt: string) =>
    authenticator.identify({
      authorization: `Bearer ${jwt}`,
      address: '127.0.0.1',
      isRelayed: false,
      isPrivate: true,
    })
  const put = (more: Partial<JwtIssuer> = {}) => {
    table.issuerTable.put({
      name: 'corp',
      version: '',
      algorithms: ALGORITHMS,
      blocked: [],
      ...issuer.spec(),
      ...more,
    })
    jwts.followIssuers()
  }
  const timersBefore = clock.timerCount
  const fetched = () => eventually(() => assert.equal(clock.timerCount, timersBefore + 1))
  put()
  await fetched()
  return {
    issuer,
    clock,
    table,
    jwts,
    seen,
    identify,
    put,
    outcome: (jwt: string) => codeOf(() => identify(jwt)),
    /** Identities travel between brokers as JSON. */
    resolved: (identity: Identity) =>
      codeOf(() => authenticator.resolve(JSON.parse(JSON.stringify(identity)) as Identity)),
    /** The fetch that falls due runs at the end of the time. */
    pass: (ms: number) => {
      clock.standStill(ms)
      clock.advance(0)
      return fetched()
    },
  }
}

async function codeOf(run: () => unknown): Promise<string> {
  try {
    await run()
    return 'ok'
  } catch (error) {
    if (error instanceof SynodError) return error.code
    throw error
  }
}

test('known keys stay valid for a day while the issuer is down, and the broker recovers by itself', async (t) => {
  const { issuer, pass, outcome, seen, jwts } = await startBroker(t)
  const cached = issuer.jwt({ exp: START_MS / 1000 + 7 * 86_400 })
  assert.equal(await outcome(cached), 'ok')
  issuer.goDown()
  for (let hour = 1; hour < 24; hour++) {
    await pass(HOUR_MS)
    assert.deepEqual([await outcome(issuer.jwt()), await outcome(cached)], ['ok', 'ok'], `hour ${hour}`)
  }
  assert.equal(await outcome(new SigningKey('new').sign(issuer.claims())), 'issuer-unavailable')
  await pass(HOUR_MS)
  for (const jwt of [issuer.jwt(), cached]) assert.equal(await outcome(jwt), 'issuer-unavailable')
  assert.equal(seen.warnings, 1)
  issuer.respond = undefined
  await pass(30_000)
  assert.deepEqual([jwts.keyStatus('corp')?.problem, await outcome(cached)], [undefined, 'ok'])
})

test('a cached JWT needs no promise, and expires 30 s after its exp', async (t) => {
  const { issuer, clock, identify, outcome, resolved } = await startBroker(t)
  const jwt = issuer.jwt({ exp: issuer.nowMs() / 1000 + 60 })
  const { identity } = await identify(jwt)
  assert.ok(!JSON.stringify(identity).includes(jwt.split('.')[2]!))
  clock.advance(89_999)
  assert.ok(!(identify(jwt) instanceof Promise))
  clock.advance(1)
  assert.deepEqual([await outcome(jwt), await resolved(identity)], ['token-expired', 'token-expired'])
})

test('a key that the issuer withdraws ends its JWTs within 10 minutes, even if its kid lives on', async (t) => {
  const { issuer, pass, identify, outcome, resolved, seen } = await startBroker(t)
  const jwt = issuer.jwt({ exp: START_MS / 1000 + 86_400 })
  const { identity } = await identify(jwt)
  await pass(10 * MINUTE_MS)
  assert.deepEqual([await resolved(identity), seen.withdrawals], ['ok', 0])
  issuer.keys = [new SigningKey('first')]
  await pass(10 * MINUTE_MS)
  assert.deepEqual(
    [await resolved(identity), await outcome(jwt), seen.withdrawals],
    ['unauthenticated', 'unauthenticated', 1],
  )
  assert.equal(await outcome(issuer.jwt()), 'ok')
})

test('a withdrawal also ends a JWT that was verified while the fetch was running', async (t) => {
  const { issuer, clock, pass, identify, resolved } = await startBroker(t)
  const held = new Promise<ServerResponse>((resolve) => {
    issuer.respond = (request, response) =>
      request.url === '/keys'
        ? resolve(response)
        : response.end(JSON.stringify({ issuer: issuer.url, jwks_uri: `${issuer.url}/keys` }))
  })
  clock.advance(10 * MINUTE_MS + 1_000)
  const { identity } = await identify(issuer.jwt())
  ;(await held).end('{"keys":[]}')
  await pass(0)
  assert.equal(await resolved(identity), 'unauthenticated')
})

test('a broker accepts the identity of a peer that has fetched a new key before it', async (t) => {
  const late = await startBroker(t)
  late.clock.advance(1_000)
  late.issuer.keys.unshift(new SigningKey('second'))
  const early = await startBroker(t, late.issuer, late.clock)
  assert.equal(await late.resolved((await early.identify(late.issuer.jwt())).identity), 'ok')
})

test('unknown keys cause one fetch in 30 s', async (t) => {
  const { issuer, clock, outcome } = await startBroker(t)
  const stranger = new SigningKey('')
  const fetchCount = () => issuer.requests.filter((path) => path === '/keys').length
  const forge = (kid: number) => outcome(stranger.sign(issuer.claims(), { kid: String(kid) }))
  await Promise.all(Array.from({ length: 50 }, (_, kid) => forge(kid)))
  clock.advance(29_999)
  assert.deepEqual([await forge(50), fetchCount()], ['unauthenticated', 2])
  clock.advance(1)
  issuer.keys = [new SigningKey('first')]
  assert.deepEqual([await outcome(issuer.jwt()), fetchCount()], ['ok', 3])
})

test('an identity survives new rules and added keys, but not another source or a removal', async (t) => {
  const { issuer, table, clock, jwts, put, identify, resolved } = await startBroker(t)
  const [own, added] = [issuer.keys[0]!.jwk, new SigningKey('added').jwk]
  const fetchedIdentity = (await identify(issuer.jwt())).identity
  put({ jwks: { keys: [own] } })
  assert.deepEqual([await resolved(fetchedIdentity), clock.timerCount], ['unauthenticated', 0])
  const { identity } = await identify(issuer.jwt())
  for (const [change, code] of [
    [{ jwks: { keys: [added, own] }, rules: [] }, 'ok'],
    [{ jwks: { keys: [added] } }, 'unauthenticated'],
    [{ jwks: { keys: [own] }, issuer: 'other' }, 'unauthenticated'],
    [{ jwks: { keys: [own] } }, 'ok'],
  ] as const) {
    put(change)
    assert.equal(await resolved(identity), code)
  }
  table.issuerTable.delete('corp')
  assert.deepEqual([await resolved(identity), jwts.keyStatus('corp')], ['unauthenticated', undefined])
})

test('in a flood, two verifications run, 750 JWTs of one address wait, and cached ones pass @long', async (t) => {
  const { issuer, identify, outcome } = await startBroker(t)
  const cached = issuer.jwt()
  await identify(cached)
  const verify = webcrypto.subtle.verify.bind(webcrypto.subtle)
  const running = { now: 0, most: 0 }
  t.mock.method(webcrypto.subtle, 'verify', (...args: Parameters<typeof verify>) => {
    running.most = Math.max(running.most, ++running.now)
    return verify(...args).finally(() => running.now--)
  })
  const [header, , signature] = cached.split('.')
  const flood = Array.from({ length: 1_100 }, (_, jti) =>
    outcome(`${header}.${encode(issuer.claims({ jti }))}.${signature}`),
  )
  assert.ok(!(identify(cached) instanceof Promise))
  const codes = await Promise.all(flood)
  const countOf = (code: string) => codes.filter((each) => each === code).length
  assert.deepEqual([countOf('unauthenticated'), countOf('overloaded'), running.most], [752, 348, 2])
  assert.equal(await outcome(issuer.jwt({ jti: 'after' })), 'ok')
})

test('a forged JWT without kid costs at most 10 verifications', async (t) => {
  const { issuer, put, outcome } = await startBroker(t)
  const keys = Array.from({ length: 50 }, (_, kid) => new SigningKey(String(kid)))
  put({ jwks: { keys: keys.map(({ jwk }) => jwk) } })
  const { mock } = t.mock.method(webcrypto.subtle, 'verify')
  assert.deepEqual(
    [await outcome(issuer.jwt({}, { kid: undefined })), mock.callCount()],
    ['unauthenticated', 10],
  )
  assert.equal(await outcome(keys[49]!.sign(issuer.claims())), 'ok')
})

test('odd headers and claims, and changed characters, cause no crash and no principal @long', async (t) => {
  const { issuer, outcome } = await startBroker(t)
  const stranger = new SigningKey('first')
  const names = [
    'alg',
    'kid',
    'typ',
    'crit',
    'b64',
    'jwk',
    'zip',
    'iss',
    'aud',
    'sub',
    'client_id',
    'exp',
    'nbf',
    'iat',
    '__proto__',
  ]
  const fields = fc.dictionary(
    fc.constantFrom(...names),
    fc.oneof(fc.jsonValue({ maxDepth: 2 }), fc.constantFrom(...ALGORITHMS)),
    { maxKeys: 2 },
  )
  const jwt = issuer.jwt()
  await fc.assert(
    fc.asyncProperty(
      fields,
      fields,
      fc.nat(jwt.length - 1),
      fc.string(),
      async (header, claims, at, text) => {
        assert.equal(await outcome(stranger.sign(issuer.claims(claims), header)), 'unauthenticated')
        // With the right key, any outcome but a crash is possible.
        await outcome(issuer.jwt(claims, header))
        const changed = jwt.slice(0, at) + text + jwt.slice(at + 1)
        if (changed.trimStart() !== jwt) assert.equal(await outcome(changed), 'unauthenticated')
      },
    ),
    { numRuns: Number(process.env['JWT_FUZZ_RUNS'] ?? 300) },
  )
})

test('a fetch ends in time if the issuer stalls, before or inside its response', async (t) => {
  const issuer = await TestIssuer.start(t)
  for (const respond of [() => {}, (_: unknown, response: ServerResponse) => response.write('{')]) {
    issuer.respond = respond
    await assert.rejects(fetchKeys({ issuer: issuer.url }, 100), /no response in time/)
  }
})

test('weak, secret and foreign keys are skipped', () => {
  const good = new SigningKey('good').jwk
  const weak = generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey.export({ format: 'jwk' })
  const odd = [
    weak,
    { kty: 'oct', k: 'AA' },
    { ...good, use: 'enc' },
    { ...good, y: good['x'] },
    { ...good, kid: 1 },
    null,
  ]
  assert.deepEqual(readKeySet({ keys: [...odd, { ...good, x5c: ['AA'] }] })?.keys, [good])
})
