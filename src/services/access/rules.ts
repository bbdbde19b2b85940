import { sh } from '../../base/codec/shell-word.ts'
import { SynodError } from '../../base/errors.ts'
import { valuesOf } from './claim-values.ts'
import { covers, GRANT, intersect, isKeyGrant, KEY_GRANT_START, type Grant } from './grants.ts'
import type { Issuer, Rule } from './issuers.ts'
import { matchesPattern, bytesOfPattern, ENCODED_BYTE, patternOfKey } from './key-patterns.ts'
import type { CertificateIdentity, JwtIdentity, Scalar, Statement } from './statement.ts'
import type { Limits, Principal } from './principal.ts'

/**
 * The syntax of a grant in an issuer's rule, where `{sub}` stands for the caller's subject. In a topic or group name, `{sub}` must follow a
 * dot, and precede a dot or the end. Otherwise `ann` could get the topics of `anna`, and a caller named `orders` the topic `orders`. In a
 * record key, it may be anywhere but right before `*`.
 */
export const RULE_GRANT = new RegExp(
  `${GRANT.source}|^(?:read|produce|manage|join|transact):[\\w.-]{1,120}\\.\\{sub\\}(?:\\.[\\w.-]{0,60}\\*?)?$|` +
    `^${KEY_GRANT_START}${ENCODED_BYTE}{0,60}\\{sub\\}(?:${ENCODED_BYTE}{1,60}\\*?)?$`,
)
export const PLACEHOLDER = '{sub}'
/** A subject used in a name has no dot and no asterisk, so it cannot reach into the names of another subject. */
const SUBJECT_IN_NAME = /^[\w-]{1,64}$/

/**
 * Applies an issuer's rules to a caller. All matching rules add their grants. Each limit is the highest that a matching
 * rule sets, so a rule that says nothing about a limit does not lift it. Errors: 'unauthenticated'.
 */
export function rightsUnder(
  issuer: Issuer,
  statement: Statement,
  names: readonly string[],
): Pick<Principal, 'grants' | 'limits'> {
  rejectRevoked(issuer, statement, names)
  const grants = new Set<Grant>()
  const limits: Record<string, number> = {}
  for (const rule of issuer.rules) {
    const values = matchingValues(rule, statement)
    if (values.length === 0) continue
    for (const grant of grantsOf(rule, values, statement.subject)) grants.add(grant)
    for (const [name, limit] of Object.entries(rule.limits ?? {}) as [keyof Limits, number][])
      limits[name] = Math.max(limits[name] ?? 0, limit)
  }
  return { grants: [...grants], limits }
}

/** The names by which a caller can be blocked. Rules can match any name of a certificate, so all of them count. */
export function namesOf({ kind, subject, claims }: JwtIdentity | CertificateIdentity): string[] {
  return kind === 'jwt'
    ? [subject]
    : Object.values(claims)
        .flat()
        .filter((name) => typeof name === 'string')
}

/** Builds the principal of a JWT or a certificate from its issuer's rules. Throws 'unauthenticated' if it is blocked or revoked. */
export function principalOf(identity: JwtIdentity | CertificateIdentity, issuer: Issuer): Principal {
  const { kind, subject, expiresAtMs } = identity
  const { grants, limits } = rightsUnder(issuer, identity, namesOf(identity))
  const name = kind === 'jwt' ? `${issuer.name}/${subject}` : subject
  const narrowed = identity.kind === 'jwt' ? identity.grants : undefined
  const decidedBy = { name: issuer.name, version: issuer.version }
  return {
    id: `${kind}:${name}`,
    name,
    identity,
    grants: narrowed === undefined ? grants : intersect(narrowed, grants),
    limits,
    expiresAtMs,
    issuer: decidedBy,
  }
}

/** The fewest claim values that give the same rights under these rules. A JWT can list hundreds of groups, but a cookie has 4 KiB. */
export function neededValues(statement: Statement, rules: readonly Rule[]): Statement['matched'] {
  const needed = new Map<string, Set<Scalar>>()
  for (const rule of rules) {
    const values = matchingValues(rule, statement)
    if (values.length === 0) continue
    const kept = [values[0]!, ...namedGrants(rule, values, statement.subject)]
    needed.set(rule.claim, new Set([...(needed.get(rule.claim) ?? []), ...kept]))
  }
  return Array.from(needed, ([claim, values]) => [claim, ...values] as const)
}

export function matchingValues({ claim, value: pattern }: Rule, statement: Statement): Scalar[] {
  // `"admin": false` must not match a rule that only asks for the claim `admin`.
  return valuesOf(statement, claim).filter((value) =>
    pattern === undefined ? Boolean(value) : matchesPattern(pattern, String(value)),
  )
}

/** The grants that a rule gives to a caller whose `values` match it. */
export function grantsOf(rule: Rule, values: readonly Scalar[], subject: string): Grant[] {
  return [...filledIn(rule, rule.grants, subject), ...namedGrants(rule, values, subject)]
}

/** Why the subject cannot replace `{sub}` in some grant of the rule, as the rest of a sentence about the subject. */
export function subjectProblem(rule: Rule, subject: string): string | undefined {
  return templatesOf(rule)
    .map((grant) => whyUnfitFor(rule, grant, subject))
    .find((why) => why !== undefined)
}

function templatesOf({ grants = [], within = [] }: Rule): Grant[] {
  return [...grants, ...within].filter((grant) => grant.includes(PLACEHOLDER))
}

function whyUnfitFor(rule: Rule, template: Grant, subject: string): string | undefined {
  if (!isKeyGrant(template))
    return SUBJECT_IN_NAME.test(subject) ? undefined : 'is not 1 to 64 letters, digits, _ or -'
  const encoded = patternOfKey(subject)
  if (!GRANT.test(template.replace(PLACEHOLDER, encoded))) return 'is too long for a key grant'
  // Reject a subject that contains the byte after {sub}. With `{sub}.*`, the record keys of `ann.b` would be among those of `ann`.
  const bytes = bytesOfPattern(encoded)
  const separator = templatesOf(rule)
    .filter((grant) => isKeyGrant(grant) && grant.endsWith('*'))
    .map((grant) => bytesOfPattern(grant.split(PLACEHOLDER)[1]!)[0]!)
    .find((byte) => bytes.includes(byte))
  if (separator === undefined) return undefined
  return `contains '${patternOfKey(Uint8Array.of(separator))}', which ends the subject in a prefix of keys`
}

function namedGrants(rule: Rule, values: readonly Scalar[], subject: string): Grant[] {
  if (rule.within === undefined) return []
  const within = filledIn(rule, rule.within, subject)
  // Accept a claim value as a grant only if the rule's `within` list covers it fully. If wider values were narrowed to fit instead, an
  // unrelated OAuth scope that happens to be called `admin` would get every grant in `within`.
  return values.map(String).filter((value) => GRANT.test(value) && covers(within, value))
}

function rejectRevoked(issuer: Issuer, statement: Statement, names: readonly string[]): void {
  const { subject, issuedAtMs = -Infinity } = statement
  if (issuer.blocked.some((blocked) => names.includes(blocked)))
    throw new SynodError('unauthenticated', `An administrator has blocked '${subject}'.`, {
      hint: sh`See \`blocked\` in: synod issuer show ${issuer.name}`,
    })
  if (issuer.issuedAfterMs === undefined || issuedAtMs >= issuer.issuedAfterMs) return
  const [what, time] = [
    issuer.kind === 'jwt' ? 'JWT' : 'certificate',
    new Date(issuer.issuedAfterMs).toISOString(),
  ]
  throw new SynodError(
    'unauthenticated',
    `The cluster accepts a ${what} only if it was issued after ${time}.`,
    {
      hint: issuedAtMs === -Infinity ? 'The issuer must add the claim `iat`.' : `Get a new ${what}.`,
    },
  )
}

/** Substitutes the subject for `{sub}`. A subject that is valid in a name needs no percent-encoding. */
function filledIn(rule: Rule, grants: readonly Grant[] = [], subject: string): readonly Grant[] {
  return grants
    .filter((grant) => !grant.includes(PLACEHOLDER) || whyUnfitFor(rule, grant, subject) === undefined)
    .map((grant) => grant.replace(PLACEHOLDER, () => patternOfKey(subject)))
}
