import { createPublicKey, hash } from 'node:crypto'
import { JWK_MEMBERS, type Algorithm, type PublicJwk } from '../issuers.ts'

export const ISSUER_KEYS_MAX = 50
/** The accepted RSA key sizes. Smaller keys can be broken, and larger ones make each forged JWT expensive to check. */
const RSA_BITS = { min: 2_048, max: 8_192 }
const SECRET_MEMBERS = ['d', 'k', 'priv']
const FOREIGN = { use: 'is not meant for signatures', type: 'is not for a supported algorithm' }
const KEY_TYPES: Readonly<Record<Algorithm, string>> = {
  ES256: 'P-256',
  ES384: 'P-384',
  ES512: 'P-521',
  EdDSA: 'Ed25519',
  Ed25519: 'Ed25519',
  RS256: 'RSA',
  RS384: 'RSA',
  RS512: 'RSA',
  PS256: 'RSA',
  PS384: 'RSA',
  PS512: 'RSA',
}

export interface KeySet {
  readonly keys: readonly PublicJwk[]
  /** For each published key that was skipped, why it cannot verify JWTs. */
  readonly skipped: readonly string[]
  /** The messages in `skipped` about secret, private, weak or malformed keys. Omits keys that just have another use or type. */
  readonly faulty: readonly string[]
}

/** Picks the usable keys of a JSON Web Key Set. Providers also publish keys for encryption and for other algorithms. */
export function readKeySet(jwks: unknown): KeySet | undefined {
  const listed: unknown = (jwks as { keys?: unknown } | null)?.keys
  if (!Array.isArray(listed) || listed.length > ISSUER_KEYS_MAX) return undefined
  const read = listed.map((jwk: unknown) => readKey(withoutUnset({ ...(jwk as object) })))
  const skipped = read.flatMap((key, index) => (typeof key === 'string' ? [`key ${index + 1} ${key}`] : []))
  return {
    keys: read.filter((key) => typeof key !== 'string'),
    skipped,
    faulty: skipped.filter((why) => !why.endsWith(FOREIGN.use) && !why.endsWith(FOREIGN.type)),
  }
}

/** Removes properties that are null or an empty list, which is how issuers that run on .NET write missing ones. */
function withoutUnset(jwk: object): Record<string, unknown> {
  const isUnset = (value: unknown) => value === null || (Array.isArray(value) && value.length === 0)
  return Object.fromEntries(Object.entries(jwk).filter(([, value]) => !isUnset(value)))
}

/** Returns the usable key, or a string that says what is wrong with it. */
function readKey(jwk: Readonly<Record<string, unknown>>): PublicJwk | string {
  const { use = 'sig', key_ops: operations = ['verify'] } = jwk
  if (SECRET_MEMBERS.some((name) => name in jwk)) return 'contains a secret'
  if (use !== 'sig' || !Array.isArray(operations) || !operations.includes('verify')) return FOREIGN.use
  const members = JWK_MEMBERS.filter((name) => jwk[name] !== undefined).map((name) => [name, jwk[name]])
  if (members.some(([, value]) => typeof value !== 'string')) return 'is malformed'
  const key = Object.fromEntries(members) as PublicJwk
  if (!Object.keys(KEY_TYPES).some((algorithm) => supports(key, algorithm as Algorithm))) return FOREIGN.type
  try {
    const details = createPublicKey({ key, format: 'jwk' }).asymmetricKeyDetails
    const { modulusLength: bits = RSA_BITS.min, publicExponent = 3n } = details ?? {}
    // Reject an RSA exponent below 3. With the exponent 1, anyone could forge a signature.
    if (publicExponent < 3n) return 'is malformed'
    return bits >= RSA_BITS.min && bits <= RSA_BITS.max ? key : `has ${bits} bits instead of 2048 to 8192`
  } catch {
    return 'is malformed'
  }
}

/** The key decides which algorithms it is good for. The JWT's header only chooses among them. */
export function supports(key: PublicJwk, algorithm: Algorithm): boolean {
  const type = key['kty'] === 'RSA' ? 'RSA' : key['crv']
  return KEY_TYPES[algorithm] === type && (key['alg'] ?? algorithm) === algorithm
}

/** Identifies a key by its value, because an issuer can reuse a `kid`. */
export function fingerprintOf({ n, e, x, y }: PublicJwk): string {
  return hash('sha256', JSON.stringify([n, e, x, y]), 'base64url')
}
