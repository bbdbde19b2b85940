import { compactVerify } from 'jose/jws/compact/verify'
import { isJsonObject } from '../../../base/json.ts'
import { ALGORITHMS, JWT_LENGTH_MAX, type Algorithm, type PublicJwk } from '../issuers.ts'
import type { Claims } from '../statement.ts'
import { SynodError } from '../../../base/errors.ts'
import { supports } from './public-keys.ts'

/** The most keys tried for one JWT. A JWT without `kid` fits every key of its type, and each costs a verification. */
const CANDIDATES_MAX = 10
/** The accepted `typ` headers: ID tokens and access tokens. Others, such as logout tokens and DPoP proofs, authenticate no caller. */
const TYPES = /^(?:application\/)?(?:jwt|at\+jwt|jose)$/i
const UTF8 = new TextDecoder('utf-8', { fatal: true })

/** A JWS in compact form. Nothing in it can be trusted before `findSigningKey` has found a key. */
export interface Signed {
  readonly text: string
  readonly algorithm: Algorithm
  readonly keyId: string | undefined
  readonly payload: Buffer
}

/** Checks the form and the header. It never looks at `jku`, `jwk`, `x5u` or `x5c`. Errors: 'unauthenticated'. */
export function readSigned(text: string): Signed {
  if (text.length > JWT_LENGTH_MAX)
    throw rejected(`is longer than ${JWT_LENGTH_MAX} bytes`, 'Let the issuer include fewer claims or groups.')
  const parts = text.split('.')
  const decoded = parts.map((part) => Buffer.from(part, 'base64url'))
  // Node skips characters that it cannot decode, so only encoding again shows that the text is exact.
  if (parts.length !== 3 || decoded.some((bytes, index) => bytes.toString('base64url') !== parts[index]))
    throw malformed()
  const { alg, kid, typ = 'JWT', crit } = readObject(decoded[0]!)
  const algorithm = ALGORITHMS.find((each) => each === alg)
  if (algorithm === undefined)
    throw rejected(
      `has the algorithm ${quoted(alg)}`,
      `Let the issuer sign it with one of ${ALGORITHMS.join(', ')}.`,
    )
  if (crit !== undefined) throw rejected('has a `crit` header', 'Synod supports no extensions of JWTs.')
  if (typeof typ !== 'string' || !TYPES.test(typ))
    throw rejected(
      `has the type ${quoted(typ)}`,
      'Send an access token. Its `typ` is JWT or at+jwt, or absent.',
    )
  if (kid !== undefined && typeof kid !== 'string') throw malformed()
  return { text, algorithm, keyId: kid, payload: decoded[1]! }
}

/** Parses the header or the payload of a JWT. Throws 'unauthenticated' unless it is a JSON object. */
export function readObject(bytes: Buffer): Claims {
  try {
    const value: unknown = JSON.parse(UTF8.decode(bytes))
    if (isJsonObject(value)) return value
  } catch {
    // Discard the parser's error, because its message would quote the credential.
  }
  throw malformed()
}

/** The keys that may have signed. A `kid` is only compared, never used as a path or a query. */
export function candidatesFor({ algorithm, keyId }: Signed, keys: readonly PublicJwk[]): PublicJwk[] {
  return keys
    .filter((key) => supports(key, algorithm) && (keyId === undefined || (key['kid'] ?? keyId) === keyId))
    .slice(0, CANDIDATES_MAX)
}

/** The key that made the signature, if it is one of these. */
export async function findSigningKey(
  signed: Signed,
  keys: readonly PublicJwk[],
): Promise<PublicJwk | undefined> {
  const options = { algorithms: [signed.algorithm] }
  for (const key of candidatesFor(signed, keys))
    if (await compactVerify(signed.text, key, options).catch(() => false)) return key
  return undefined
}

export function rejected(what: string, hint: string): SynodError {
  return new SynodError('unauthenticated', `The JWT ${what}.`, { hint })
}

/** Makes a value of the JWT safe to show in an error. */
export function quoted(value: unknown): string {
  const texts = [value].flat().filter((item) => typeof item === 'string')
  if (texts.length === 0) return '(none)'
  const text = texts.join("', '").slice(0, 200)
  return `'${text.replaceAll(/[^ -~]/g, '?')}'`
}

function malformed(): SynodError {
  return rejected(
    'is malformed',
    'Copy it again. A JWT has three parts in base64url, separated by dots. Five parts mean that it is encrypted for another audience.',
  )
}
