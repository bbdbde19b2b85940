import { createHmac } from 'node:crypto'
import { encode, type SigningKey, type TestIssuer } from './test-issuer.ts'

/**
 * The attacks of RFC 8725, section 2, each with the error that it must get. `victim` has an ES256 key first and an RSA
 * key second. `other` is also registered, with a key of the same `kid`. `trap` must never be called.
 */
export function attacksOn(
  victim: TestIssuer,
  other: TestIssuer,
  trap: TestIssuer,
): [string, string, RegExp][] {
  const [key, rsa] = victim.keys as [SigningKey, SigningKey]
  const claims = victim.claims()
  const [header, payload, signature] = key.sign(claims).split('.') as [string, string, string]
  const attacker = trap.keys[0]!
  const unsigned = (fields: object) => `${encode(fields)}.${payload}`
  const hmac = (secret: string | Buffer, kid: string) => {
    const signed = unsigned({ alg: 'HS256', kid })
    return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`
  }
  const now = Math.floor(Date.now() / 1000)
  const [ALGORITHM, WRONG, UNKNOWN_KEY] = [/has the algorithm/, /wrong signature/, /does not publish/]
  const [MALFORMED, AUDIENCE, UNKNOWN] = [/is malformed/, /another audience/, /does not know/]
  return [
    // These come first, while the other issuer's keys are the ones that the broker has fetched last.
    ['another issuer’s key with the same kid', other.keys[0]!.sign(claims), WRONG],
    ['another issuer’s key without kid', other.keys[0]!.sign(claims, { kid: undefined }), WRONG],
    ['alg none', `${unsigned({ alg: 'none' })}.`, ALGORITHM],
    ['alg nOnE', `${unsigned({ alg: 'nOnE' })}.${signature}`, ALGORITHM],
    ['no alg', key.sign(claims, { alg: undefined }), ALGORITHM],
    ['alg as a list', key.sign(claims, { alg: ['ES256'] }), ALGORITHM],
    ['alg twice', key.sign(claims, '{"alg":"ES256","alg":"none"}'), ALGORITHM],
    [
      'HMAC with the public key in PEM',
      hmac(rsa.publicKey.export({ type: 'spki', format: 'pem' }), 'rsa'),
      ALGORITHM,
    ],
    ['HMAC with the public key as JWK', hmac(JSON.stringify(rsa.jwk), 'rsa'), ALGORITHM],
    ['HMAC with an empty file', hmac('', '../../../dev/null'), ALGORITHM],
    ['RSA signature labelled as ES256', rsa.sign(claims, { alg: 'ES256' }), UNKNOWN_KEY],
    ['PKCS #1 signature labelled as PS256', rsa.sign(claims, { alg: 'PS256' }), WRONG],
    ['P-256 signature labelled as ES384', key.sign(claims, { alg: 'ES384' }), UNKNOWN_KEY],
    ['no signature', `${header}.${payload}.`, WRONG],
    ['two parts', `${header}.${payload}`, MALFORMED],
    ['five parts, as if encrypted', `${header}.${payload}.${signature}.AA.AA`, MALFORMED],
    ['signature of zeros', `${header}.${payload}.${Buffer.alloc(64).toString('base64url')}`, WRONG],
    ['padded signature', `${header}.${payload}.${signature}==`, MALFORMED],
    ['changed claims', `${header}.${encode(victim.claims({ sub: 'root' }))}.${signature}`, WRONG],
    ['own key in jwk', attacker.sign(claims, { jwk: attacker.jwk, kid: undefined }), WRONG],
    ['own keys at jku', attacker.sign(claims, { jku: `${trap.url}/keys` }), WRONG],
    ['own certificate at x5u', attacker.sign(claims, { x5u: `${trap.url}/cert` }), WRONG],
    [
      'own key in x5c',
      attacker.sign(claims, {
        x5c: [attacker.publicKey.export({ type: 'spki', format: 'der' }).toString('base64')],
      }),
      WRONG,
    ],
    ['kid as a URL', attacker.sign(claims, { kid: `${trap.url}/keys` }), UNKNOWN_KEY],
    ['kid as SQL', attacker.sign(claims, { kid: "x' OR '1'='1" }), UNKNOWN_KEY],
    ['kid __proto__', attacker.sign(claims, { kid: '__proto__' }), UNKNOWN_KEY],
    ['kid as an object', key.sign(claims, { kid: { toString: 1 } }), MALFORMED],
    ['crit', key.sign(claims, { crit: ['exp'], exp: 1 }), /crit/],
    ['crit with b64', key.sign(claims, { crit: ['b64'], b64: true }), /crit/],
    ['a logout token', victim.jwt({}, { typ: 'logout+jwt' }), /has the type/],
    ['a DPoP proof', victim.jwt({}, { typ: 'dpop+jwt' }), /has the type/],
    ['a nested JWT', key.sign(victim.jwt(), { cty: 'JWT' }), MALFORMED],
    ['claims as a list', key.sign([claims]), MALFORMED],
    ['iss as the attacker’s URL', trap.jwt(), UNKNOWN],
    ['iss with a suffix', victim.jwt({ iss: `${victim.url}/` }), UNKNOWN],
    ['iss as a list', victim.jwt({ iss: [victim.url] }), UNKNOWN],
    ['no iss', victim.jwt({ iss: undefined }), UNKNOWN],
    ['another audience', victim.jwt({ aud: ['mail', 'wiki'] }), AUDIENCE],
    ['audience with a suffix', victim.jwt({ aud: 'synod-test' }), AUDIENCE],
    ['no audience', victim.jwt({ aud: undefined }), AUDIENCE],
    [
      'the audience only as the client',
      victim.jwt({ aud: undefined, client_id: 'synod', azp: 'synod' }),
      AUDIENCE,
    ],
    [
      'Cognito’s shape for another audience',
      victim.jwt({ aud: 'mail', client_id: 'synod', token_use: 'access' }),
      AUDIENCE,
    ],
    [
      'Cognito’s shape for another client',
      victim.jwt({ aud: undefined, client_id: 'mail', token_use: 'access' }),
      AUDIENCE,
    ],
    ['expired', victim.jwt({ exp: now - 31 }), /expired/],
    ['no exp', victim.jwt({ exp: undefined }), /no `exp`/],
    ['exp as text', victim.jwt({ exp: String(now + 600) }), /invalid `exp`/],
    ['exp in milliseconds', victim.jwt({ exp: now * 1000 }), /invalid `exp`/],
    ['not valid yet', victim.jwt({ nbf: now + 600 }), /not valid before/],
    ['issued in the future', victim.jwt({ iat: now + 600 }), /not valid before/],
    ['no sub', victim.jwt({ sub: undefined }), /`sub`/],
    ['a user without sub', victim.jwt({ sub: undefined, azp: 'console' }), /`sub`/],
    ['a rounded sub', victim.jwt({ sub: 2 ** 60 }), /`sub`/],
    ['sub with a line break', victim.jwt({ sub: 'ada\nroot' }), /`sub`/],
    ['too long', victim.jwt({ filler: 'x'.repeat(19_000) }), /longer than/],
  ]
}
