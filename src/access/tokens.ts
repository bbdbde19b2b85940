import { createHmac, hkdfSync, timingSafeEqual } from 'node:crypto'
import type { Identity } from './principal.ts'

export const TOKEN_PREFIX = 'synod_token_'
/** A match ends at the next prefix. Otherwise a URL full of prefixes would take quadratic time. */
export const TOKEN_TEXT = /synod_token_(?:(?!synod_token_)[\w-])+\.[\w-]{43}/
export const TOKEN_LIFETIME_MS = { default: 3_600_000, max: 24 * 3_600_000 }
/** How long a login lasts at most, and a token that it creates. Unlike the cookie, scripts can read that token. */
export const LOGIN_MS = { max: 12 * 3_600_000, token: 600_000 }
/** Browsers drop a cookie of more than 4,096 bytes, including its name. */
export const LOGIN_LENGTH_MAX = 4_000
/** A token travels in a header, and all headers of a request may have 16 KiB. */
export const TOKEN_LENGTH_MAX = 8 * 1024
/** Brokers reject a token of the cluster secret that lasts longer. Commands use half, to allow for clock differences. */
export const SECRET_TOKEN_MS_MAX = 60_000

export type TokenClaims = Extract<Identity, { kind: 'token' | 'jwt' | 'cluster-secret' }>

export interface SignedToken {
  readonly token: string
  readonly expiresAtMs: number
}

/** A token is `synod_token_<claims>.<HMAC-SHA256>` in base64url. It is stored nowhere, so creating one needs no write. */
export function signToken(clusterSecret: Buffer, claims: TokenClaims): string {
  const body = TOKEN_PREFIX + Buffer.from(JSON.stringify(claims)).toString('base64url')
  return `${body}.${signatureOf(clusterSecret, body)}`
}

/** The claims, if one of the secrets has signed the token. The caller checks the expiry. */
export function verifyToken(clusterSecrets: readonly Buffer[], token: string): TokenClaims | undefined {
  const dot = token.lastIndexOf('.')
  if (dot === -1) return undefined
  const body = token.slice(0, dot)
  // Comparing the text instead of the decoded bytes gives each token exactly one valid spelling.
  const given = Buffer.from(token.slice(dot + 1))
  const isSignedBy = (secret: Buffer) => {
    const expected = Buffer.from(signatureOf(secret, body))
    return expected.length === given.length && timingSafeEqual(expected, given)
  }
  if (!clusterSecrets.some(isSignedBy)) return undefined
  return JSON.parse(Buffer.from(body.slice(TOKEN_PREFIX.length), 'base64url').toString()) as TokenClaims
}

/** A token that makes the holder of the cluster secret an administrator. That holder can read all data anyway. */
export function clusterSecretToken(clusterSecret: Buffer, nowMs = Date.now()): string {
  return signToken(clusterSecret, { kind: 'cluster-secret', expiresAtMs: nowMs + SECRET_TOKEN_MS_MAX / 2 })
}

const signingKeys = new WeakMap<Buffer, Buffer>()

/** Brokers also prove the cluster secret to each other. A derived key keeps those proofs and tokens apart. */
function signatureOf(clusterSecret: Buffer, body: string): string {
  let key = signingKeys.get(clusterSecret)
  if (key === undefined) {
    key = Buffer.from(hkdfSync('sha256', clusterSecret, '', 'synod/token/1', 32))
    signingKeys.set(clusterSecret, key)
  }
  return createHmac('sha256', key).update(body).digest('base64url')
}
