import { SUBJECT, type JwtIssuer } from '../access/issuers.ts'
import type { Claims, Statement } from '../access/statement.ts'
import { quoted, rejected } from './signature.ts'

/** How far the clocks of an issuer and a broker may differ. */
const TOLERANCE_MS = 30_000
/** The end of the year 9999. Later times cannot be written as RFC 3339. */
const SECONDS_MAX = 253_402_300_000

/**
 * Checks the claims of a JWT whose signature is verified. Whether it has expired is checked at each use instead.
 * Errors: 'unauthenticated'.
 */
export function statementOf(claims: Claims, issuer: JwtIssuer, nowMs: number): Statement {
  if (!isMeantFor(claims, issuer))
    throw rejected(
      `is meant for another audience: ${quoted(claims['aud'])}`,
      `Request a JWT for this cluster. An administrator finds its \`audience\` with: synod issuer show ${issuer.name}`,
    )
  const subject = claims['sub']
  if (typeof subject !== 'string' || !SUBJECT.test(subject))
    throw rejected(
      'has no valid `sub` claim',
      'The issuer must name the caller in 1 to 255 printable characters.',
    )
  const [expiresAtMs, notBeforeMs, issuedAtMs] = ['exp', 'nbf', 'iat'].map((name) => timeOf(claims, name))
  if (expiresAtMs === undefined) throw rejected('has no `exp` claim', 'The issuer must let its JWTs expire.')
  // A JWT that claims to be from the future would get past `issuedAfter`.
  const validFromMs = Math.max(notBeforeMs ?? 0, issuedAtMs ?? 0)
  if (validFromMs > nowMs + TOLERANCE_MS)
    throw rejected(
      `is not valid before ${new Date(validFromMs).toISOString()}`,
      'Check the clocks of the issuer and the brokers.',
    )
  return { subject, claims, issuedAtMs, expiresAtMs: expiresAtMs + TOLERANCE_MS }
}

export function isMeantFor({ aud }: Claims, { audience }: JwtIssuer): boolean {
  return aud === audience || (Array.isArray(aud) && aud.includes(audience))
}

function timeOf(claims: Claims, name: string): number | undefined {
  const seconds = claims[name]
  if (seconds === undefined) return undefined
  if (typeof seconds === 'number' && seconds >= 0 && seconds <= SECONDS_MAX)
    return Math.floor(seconds * 1_000)
  throw rejected(
    `has an invalid \`${name}\` claim`,
    'Times in a JWT are seconds since 1970, not milliseconds.',
  )
}
