import { sh } from '../../../base/codec/shell-word.ts'
import { claimAt } from '../claim-values.ts'
import { SUBJECT, type JwtIssuer } from '../issuers.ts'
import type { Claims, JwtIdentity, Statement } from '../statement.ts'
import { quoted, rejected } from './signature.ts'

/** How far the clocks of an issuer and a broker may differ. */
const TOLERANCE_MS = 30_000
/** The end of the year 9999. Later times cannot be written as RFC 3339. */
const SECONDS_MAX = 253_402_300_000

/** The audience that a JWT matched, and the issuer's settings for which claims hold the audience and the subject. */
type Reading = Pick<JwtIdentity['proof'], 'audience' | 'audienceClaim' | 'subjectClaim'>

/** Checks that a JWT whose signature is verified is meant for this cluster. Errors: 'unauthenticated'. */
export function readingOf(claims: Claims, issuer: JwtIssuer): Reading {
  const { audienceClaim, subjectClaim } = issuer
  // Amazon Cognito's access tokens have no `aud`, so use their `client_id` as the audience. Never do so for a JWT that has `aud`.
  const isCognito = claims['aud'] === undefined && claims['token_use'] === 'access'
  const claim = audienceClaim ?? (isCognito ? 'client_id' : 'aud')
  const named = [claimAt(claims, claim)].flat()
  const audience = [issuer.audience].flat().find((each) => named.includes(each))
  if (audience !== undefined) return { audience, audienceClaim, subjectClaim }
  throw rejected(
    `is meant for another audience: its \`${claim}\` is ${quoted(named)}`,
    named[0] === undefined && audienceClaim === undefined
      ? 'Let the issuer add an audience. If it cannot, an administrator can name another claim, such as azp, in `audienceClaim`.'
      : sh`Request a JWT for this cluster. An administrator finds its \`audience\` with: synod issuer show ${issuer.name}`,
  )
}

/** Whether a JWT that was accepted earlier would still be accepted, with the same subject, under the issuer's current settings. */
export function isStillValid({ audience, audienceClaim, subjectClaim }: Reading, issuer: JwtIssuer): boolean {
  if (audienceClaim !== issuer.audienceClaim || subjectClaim !== issuer.subjectClaim) return false
  return typeof issuer.audience === 'string'
    ? issuer.audience === audience
    : issuer.audience.includes(audience)
}

/** Checks the subject and the times. Whether the JWT has expired is checked at each use instead. Errors: 'unauthenticated'. */
export function statementOf(claims: Claims, issuer: JwtIssuer, nowMs: number): Statement {
  const subject = subjectOf(claims, issuer)
  const [expiresAtMs, notBeforeMs, issuedAtMs] = ['exp', 'nbf', 'iat'].map((name) => timeOf(claims, name))
  if (expiresAtMs === undefined) throw rejected('has no `exp` claim', 'The issuer must let its JWTs expire.')
  // Reject a future `iat` as well as a future `nbf`. Such a JWT would escape revocation by the issuer's `issuedAfter` setting.
  const validFromMs = Math.max(notBeforeMs ?? 0, issuedAtMs ?? 0)
  if (validFromMs > nowMs + TOLERANCE_MS)
    throw rejected(
      `is not valid before ${new Date(validFromMs).toISOString()}`,
      'Check the clocks of the issuer and the brokers.',
    )
  return { subject, claims, issuedAtMs, expiresAtMs: expiresAtMs + TOLERANCE_MS }
}

function subjectOf(claims: Claims, { subjectClaim = 'sub' }: JwtIssuer): string {
  const { sub, client_id: client } = claims
  const named = claimAt(claims, subjectClaim)
  // A JWT for a machine may name only its client. The prefix keeps the client `ada` apart from the user `ada`.
  const isMachine = named === undefined && sub === undefined && typeof client === 'string' && client !== ''
  const subject = isMachine ? `client:${client}` : Number.isSafeInteger(named) ? String(named) : named
  if (typeof subject === 'string' && SUBJECT.test(subject)) return subject
  throw rejected(
    `has no valid \`${subjectClaim}\` claim`,
    'The issuer must name the caller in 1 to 255 printable characters. An administrator can choose the claim with `subjectClaim`.',
  )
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
