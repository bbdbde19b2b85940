import { z } from '@hono/zod-openapi'

import { GRANTS_MAX } from '../../access/grants.ts'
import {
  ALGORITHMS,
  BLOCKED_MAX,
  CERTIFICATE_CLAIMS,
  ISSUER_NAME,
  RULES_MAX,
  type Issuer,
  type IssuerSpec,
  type PublicJwk,
} from '../../access/issuers.ts'
import { RULE_GRANT } from '../../access/rules.ts'
import { SynodError } from '../../errors.ts'
import { bounded, count, time } from '../api/schemas.ts'
import { parseTimestamp, timeText } from '../records/timestamp.ts'
import { limitsSchema } from './schemas.ts'

const text = (max: number, description: string) => bounded(z.string().min(1).max(max)).describe(description)
const RULE_GRANT_HINT =
  'expected a grant such as admin, read:orders-* or read:inbox.{sub}.*, where {sub} follows a dot and precedes a dot or the end'
const ruleGrants = (description: string) =>
  bounded(z.array(z.string().regex(RULE_GRANT, RULE_GRANT_HINT)).max(GRANTS_MAX))
    .optional()
    .describe(description)

export const issuerName = z
  .string()
  .regex(ISSUER_NAME)
  .openapi({ description: 'Your name for the issuer.', example: 'backend' })

const ruleSchema = z
  .strictObject({
    claim: text(
      256,
      'The name of a claim, or a JSON pointer. Certificates have the claims `cn`, `uri` and `dns`.',
    ),
    value: text(512, 'The exact value, or a prefix followed by `*`. Default: any value.').optional(),
    grants: ruleGrants('What a matching caller may do. `{sub}` stands for its subject.'),
    within: ruleGrants('The claim lists grants, and each counts if these cover it.'),
    limits: limitsSchema.optional(),
  })
  .openapi('IssuerRule')

const jwtShape = {
  issuer: text(512, 'The `iss` claim of its JWTs. Required for `jwt`.').optional(),
  audience: text(512, 'The `aud` claim must contain this. Required for `jwt`.').optional(),
  algorithms: bounded(z.array(z.enum(ALGORITHMS).openapi('JwtAlgorithm')).min(1).max(ALGORITHMS.length))
    .optional()
    .describe('The accepted algorithms. Default: all.'),
  jwks: z
    .strictObject({ keys: z.array(z.record(z.string(), z.unknown())).describe('JSON Web Keys (RFC 7517).') })
    .openapi('JsonWebKeySet', { description: 'The public keys. Brokers then fetch nothing.' })
    .optional(),
  jwksUrl: text(2_048, 'Where to fetch the keys. Default: OpenID discovery at `issuer`.').optional(),
  ca: text(16_384, 'The certificate of a private CA for fetching the keys, in PEM.').optional(),
}

export const issuerSpecSchema = z
  .strictObject({
    kind: z
      .enum(['jwt', 'certificate'])
      .openapi('IssuerKind', { description: 'Whether callers show JWTs or client certificates.' }),
    ...jwtShape,
    rules: bounded(z.array(ruleSchema).max(RULES_MAX)).describe('All matching rules add their grants.'),
    blocked: bounded(z.array(text(255, 'A subject.')).max(BLOCKED_MAX))
      .optional()
      .describe('Subjects whose credentials are rejected.'),
    issuedAfter: time('Credentials that were issued earlier are rejected.').optional(),
  })
  .openapi('IssuerSpec')

const keyStatusSchema = z
  .object({
    count: count('The keys that the broker can use.'),
    fetchedAt: time('When it last fetched them.').optional(),
    problem: z.string().optional().describe('Why the last fetch failed.'),
  })
  .openapi('IssuerKeyStatus', { description: 'The issuer’s keys at the responding broker.' })

export const issuerShape = { name: issuerName, ...issuerSpecSchema.shape }
export const issuerSchema = z
  .object({ ...issuerShape, keyStatus: keyStatusSchema.optional() })
  .openapi('Issuer')

type IssuerJson = z.output<typeof issuerSpecSchema>

/** Checks what depends on several fields. Errors: 'invalid-field'. */
export function specOf({ kind, rules, blocked = [], issuedAfter, ...trust }: IssuerJson): IssuerSpec {
  for (const [index, { claim, grants, within, limits }] of rules.entries()) {
    if ((grants ?? within ?? limits) === undefined)
      throw invalid(`'rules.${index}' has no effect.`, 'Give it `grants`, `within` or `limits`.')
    if (kind === 'certificate' && !CERTIFICATE_CLAIMS.some((known) => known === claim))
      throw invalid(`Certificates have no claim '${claim}'.`, 'Use cn, uri or dns.')
  }
  const policy = {
    rules,
    blocked,
    issuedAfterMs: issuedAfter === undefined ? undefined : timeOf(issuedAfter),
  }
  if (kind === 'certificate') {
    const [stray] = Object.keys(trust)
    if (stray === undefined) return { kind, ...policy }
    throw invalid(`'${stray}' is only for JWTs.`, 'The setting public.tls.clientCaFile names the client CAs.')
  }
  const { issuer, audience, algorithms = ALGORITHMS, jwks, jwksUrl, ca } = trust
  if (issuer === undefined) throw invalid("'issuer' is missing.", 'Set it to the `iss` claim of the JWTs.')
  if (audience === undefined)
    throw invalid("'audience' is missing.", 'Without it, JWTs for any other service would be accepted here.')
  if (jwks !== undefined && (jwksUrl ?? ca) !== undefined)
    throw invalid("'jwks' excludes 'jwksUrl' and 'ca'.", 'Give either the keys, or the way to fetch them.')
  // The service checks the keys before it stores them.
  const given = jwks && { keys: jwks.keys as PublicJwk[] }
  return { kind, issuer, audience, algorithms, jwks: given, jwksUrl, ca, ...policy }
}

export function issuerJson({ name, version: _version, rules, blocked, issuedAfterMs, ...trust }: Issuer) {
  const issuedAfter = issuedAfterMs === undefined ? undefined : timeText(issuedAfterMs)
  return { name, ...trust, rules, blocked, issuedAfter } as IssuerJson & { name: string }
}

function timeOf(given: string): number {
  const ms = parseTimestamp(given)
  if (ms !== undefined) return ms
  throw invalid(
    `'issuedAfter' is not a time from 1970 to 9999: '${given.slice(0, 80)}'.`,
    'Use RFC 3339, such as 2030-01-31T12:00:00Z.',
  )
}

function invalid(detail: string, hint: string): SynodError {
  return new SynodError('invalid-field', detail, { hint })
}
