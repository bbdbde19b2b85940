import { z } from 'zod'
import { GRANTS_MAX } from '../../access/grants.ts'
import { ALGORITHMS, BLOCKED_MAX, ISSUER_NAME, RULES_MAX } from '../../access/issuers.ts'
import type { Limits } from '../../access/principal.ts'
import { RULE_GRANT } from '../../access/rules.ts'

export const issuerName = z.string().regex(ISSUER_NAME)
export const issuerVersion = z.string().max(64)

/** An issuer as commands store it. */
export function issuerSchema(limits: z.ZodType<Limits>) {
  const grants = z.array(z.string().regex(RULE_GRANT)).max(GRANTS_MAX).readonly().optional()
  const rule = z.strictObject({
    claim: z.string(),
    value: z.string().optional(),
    grants,
    within: grants,
    limits: limits.optional(),
  })
  const common = {
    name: issuerName,
    version: issuerVersion,
    rules: z.array(rule).max(RULES_MAX).readonly(),
    blocked: z.array(z.string()).max(BLOCKED_MAX).readonly(),
    issuedAfterMs: z.int().min(0).optional(),
  }
  return z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('certificate'), ...common }),
    z.strictObject({
      kind: z.literal('jwt'),
      ...common,
      issuer: z.string(),
      audience: z.union([z.string(), z.array(z.string()).readonly()]),
      audienceClaim: z.string().optional(),
      subjectClaim: z.string().optional(),
      algorithms: z.array(z.enum(ALGORITHMS)).readonly(),
      jwks: z.strictObject({ keys: z.array(z.record(z.string(), z.string())).readonly() }).optional(),
      jwksUrl: z.string().optional(),
      ca: z.string().optional(),
      login: z
        .strictObject({
          clientId: z.string(),
          scope: z.string().optional(),
          parameters: z.record(z.string(), z.string()).optional(),
          useIdToken: z.boolean().optional(),
          authorizationUrl: z.string().optional(),
          tokenUrl: z.string().optional(),
        })
        .optional(),
    }),
  ])
}
