import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { Identity } from './principal.ts'

export const TOKEN_PREFIX = 'synod_token_'
/** Finds a token in text. A match cannot run past another `synod_token_`, or a URL full of that prefix would take quadratic time. */
export const TOKEN_TEXT = /synod_token_(?:(?!synod_token_)[\w-])+\.[\w-]{43}/
export const TOKEN_LIFETIME_MS = { default: 3_600_000, max: 24 * 3_600_000 }
/** The maximum lifetimes of a login and of a token that it creates. Scripts can read that token, unlike the cookie. */
export const LOGIN_MS = { max: 12 * 3_600_000, token: 600_000 }
/** Browsers drop a cookie of more than 4,096 bytes, including its name. */
export const LOGIN_LENGTH_MAX = 4_000
/** The longest token. A token travels in an HTTP header, and many proxies reject longer headers. */
export const TOKEN_LENGTH_MAX = 8 * 1024
/** The longest lifetime of an admin token made from the cluster secret. The CLI uses half, to allow for clock differences. */
export const SECRET_TOKEN_MS_MAX = 60_000

export type TokenClaims = Extract<Identity, { kind: 'token' | 'jwt' | 'cluster-secret' }>

/** The identity in a verified token. It is valid only while the cluster still has the secret whose fingerprint is `signer`. */
export type VerifiedClaims = TokenClaims & { readonly signer: string }

export interface SignedToken {
  readonly token: string
  readonly expiresAtMs: number
}

/** A token is `synod_token_<claims>.<HMAC-SHA256>` in base64url. It is stored nowhere, so creating one needs no write. */
export function signToken(clusterSecret: Buffer, claims: TokenClaims): string {
  // Drop `signer`, which is still set if the claims were copied from another token.
  const json = JSON.stringify({ ...claims, signer: undefined })
  const body = TOKEN_PREFIX + Buffer.from(json).toString('base64url')
  return `${body}.${signatureOf(clusterSecret, body)}`
}

/** The claims, if one of the secrets has signed the token. The caller checks the expiry. */
export function verifyToken(clusterSecrets: readonly Buffer[], token: string): VerifiedClaims | undefined {
  const dot = token.lastIndexOf('.')
  if (dot === -1) return undefined
  const body = token.slice(0, dot)
  // Comparing the text instead of the decoded bytes gives each token exactly one valid spelling.
  const given = Buffer.from(token.slice(dot + 1))
  const isSignedBy = (secret: Buffer) => {
    const expected = Buffer.from(signatureOf(secret, body))
    return expected.length === given.length && timingSafeEqual(expected, given)
  }
  const secret = clusterSecrets.find(isSignedBy)
  if (secret === undefined) return undefined
  const json = Buffer.from(body.slice(TOKEN_PREFIX.length), 'base64url').toString()
  return Object.assign(JSON.parse(json) as TokenClaims, { signer: signerOf(secret) })
}

/** A fingerprint of a cluster secret. It is the same at all brokers, and does not reveal the secret. */
export function signerOf(clusterSecret: Buffer): string {
  return derivedFrom(clusterSecret).signer
}

/** A token that makes the holder of the cluster secret an administrator. That holder can read all data anyway. */
export function clusterSecretToken(clusterSecret: Buffer, nowMs = Date.now()): string {
  return signToken(clusterSecret, { kind: 'cluster-secret', expiresAtMs: nowMs + SECRET_TOKEN_MS_MAX / 2 })
}

function signatureOf(clusterSecret: Buffer, body: string): string {
  return createHmac('sha256', derivedFrom(clusterSecret).key).update(body).digest('base64url')
}

const derived = new WeakMap<Buffer, { readonly key: Buffer; readonly signer: string }>()

/** Derives the key that signs tokens. The secret is not used directly, because brokers also authenticate to each other with it. */
function derivedFrom(clusterSecret: Buffer) {
  let found = derived.get(clusterSecret)
  if (found === undefined) {
    const derive = (info: string, length: number) =>
      Buffer.from(hkdfSync('sha256', clusterSecret, '', info, length))
    found = {
      key: derive('synod/token/1', 32),
      signer: derive('synod/token-signer/1', 12).toString('base64url'),
    }
    derived.set(clusterSecret, found)
  }
  return found
}
