import { SynodError } from '../errors.ts'
import { covers, GRANT, intersect, type Grant } from './grants.ts'
import type { Issuer, Rule } from './issuers.ts'
import type { CertificateIdentity, Claims, JwtIdentity } from './statement.ts'
import type { Limits, Principal } from './principal.ts'

/**
 * A grant of a rule. `{sub}` follows a dot, and precedes a dot or the end. Otherwise the grant of `ann` could cover the
 * topics of `anna`, and a subject could name any topic by itself.
 */
export const RULE_GRANT = new RegExp(
  `${GRANT.source}|^(?:read|produce|manage|join):[\\w.-]{1,120}\\.\\{sub\\}(?:\\.[\\w.-]{0,60}\\*?)?$`,
)
const PLACEHOLDER = '{sub}'
/** Has no dot and no asterisk, so it cannot reach into the names of another subject. */
const SUBJECT_IN_NAME = /^[\w-]{1,64}$/
/** Only OAuth scopes are lists of words. Splitting other claims would put the group `not admins` into `admins`. */
const WORD_LISTS = ['scope', 'scp']

/**
 * Applies an issuer's rules to a caller. All matching rules add their grants. Each limit is the highest that a matching
 * rule sets, so a rule that says nothing about a limit does not lift it. Errors: 'unauthenticated'.
 */
export function principalOf(identity: JwtIdentity | CertificateIdentity, issuer: Issuer): Principal {
  rejectRevoked(identity, issuer)
  const { kind, subject, claims, expiresAtMs } = identity
  const grants = new Set<Grant>()
  const limits: Record<string, number> = {}
  for (const rule of issuer.rules) {
    const values = matchingValues(rule, claims)
    if (values.length === 0) continue
    const within = filledIn(rule.within, subject)
    for (const grant of filledIn(rule.grants, subject)) grants.add(grant)
    // Not an intersection: many providers have a scope `admin` of their own, which must not give all of `within`.
    for (const value of values) if (GRANT.test(value) && covers(within, value)) grants.add(value)
    for (const [name, limit] of Object.entries(rule.limits ?? {}) as [keyof Limits, number][])
      limits[name] = Math.max(limits[name] ?? 0, limit)
  }
  const name = kind === 'jwt' ? `${issuer.name}/${subject}` : subject
  const narrowed = identity.kind === 'jwt' ? identity.grants : undefined
  const decidedBy = { name: issuer.name, version: issuer.version }
  return {
    id: `${kind}:${name}`,
    name,
    identity,
    grants: narrowed === undefined ? [...grants] : intersect(narrowed, [...grants]),
    limits,
    expiresAtMs,
    issuer: decidedBy,
  }
}

/** The audience, and the claims that give grants today. A JWT can list hundreds of groups, and a cookie has 4 KiB. */
export function neededClaims(claims: Claims, rules: readonly Rule[]): Claims {
  const needed = Object.entries(claims).flatMap(([name, value]): [string, unknown][] => {
    const readers = rules.filter(({ claim }) => pathOf(claim)[0] === name)
    const matches = (part: unknown) =>
      readers.some((rule) => matchingValues(rule, { [name]: part }).length > 0)
    if (name === 'aud') return [[name, value]]
    if (!matches(value)) return []
    // Dropping items would move the others to the index that a pointer asks for.
    const isList = Array.isArray(value) && readers.every(({ claim }) => pathOf(claim).length === 1)
    return [[name, isList ? value.filter((item) => matches([item])) : value]]
  })
  return Object.fromEntries(needed)
}

function rejectRevoked(identity: JwtIdentity | CertificateIdentity, issuer: Issuer): void {
  const { kind, subject, claims, issuedAtMs = -Infinity } = identity
  // Rules can match any name of a certificate, so any of them can be blocked.
  const names = kind === 'jwt' ? [subject] : Object.values(claims).flat()
  if (issuer.blocked.some((blocked) => names.includes(blocked)))
    throw new SynodError('unauthenticated', `An administrator has blocked '${subject}'.`, {
      hint: `See \`blocked\` in: synod issuer show ${issuer.name}`,
    })
  if (issuer.issuedAfterMs === undefined || issuedAtMs >= issuer.issuedAfterMs) return
  const [what, time] = [kind === 'jwt' ? 'JWT' : 'certificate', new Date(issuer.issuedAfterMs).toISOString()]
  throw new SynodError(
    'unauthenticated',
    `The cluster accepts a ${what} only if it was issued after ${time}.`,
    {
      hint: issuedAtMs === -Infinity ? 'The issuer must add the claim `iat`.' : `Get a new ${what}.`,
    },
  )
}

function matchingValues({ claim, value: pattern }: Rule, claims: Claims): string[] {
  const found = claimAt(claims, claim)
  const items = typeof found === 'string' && WORD_LISTS.includes(claim) ? found.split(' ') : [found].flat()
  // `"admin": false` must not match a rule that only asks for the claim `admin`.
  const values = items
    .filter((item) => isScalar(item) && (pattern !== undefined || Boolean(item)))
    .map(String)
  if (pattern === undefined) return values
  return values.filter((value) =>
    pattern.endsWith('*') ? value.startsWith(pattern.slice(0, -1)) : value === pattern,
  )
}

function isScalar(value: unknown): boolean {
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
}

/** Follows a JSON pointer (RFC 6901). Inherited members such as `constructor` are no claims. */
function claimAt(claims: Claims, claim: string): unknown {
  let found: unknown = claims
  for (const step of pathOf(claim)) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, step)) return undefined
    found = (found as Claims)[step]
  }
  return found
}

function pathOf(claim: string): string[] {
  const unescape = (step: string) => step.replaceAll('~1', '/').replaceAll('~0', '~')
  return claim.startsWith('/') ? claim.slice(1).split('/').map(unescape) : [claim]
}

function filledIn(grants: readonly Grant[] = [], subject: string): readonly Grant[] {
  if (!SUBJECT_IN_NAME.test(subject)) return grants.filter((grant) => !grant.includes(PLACEHOLDER))
  return grants.map((grant) => grant.replace(PLACEHOLDER, subject))
}
