import { z } from '@hono/zod-openapi'

import { explainRules, RULE_OUTCOMES } from '../../../services/access/rule-outcomes.ts'
import { TOKEN_LIFETIME_MS } from '../../../services/access/tokens.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse } from '../api/responses.ts'
import { count, time } from '../api/schemas.ts'
import { timeText } from '../records/timestamp.ts'
import type { RequestContext } from '../server/context.ts'
import { grantsSchema, limitsSchema } from '../access/schemas.ts'

const remainingSchema = z
  .object({
    requests: count('Requests that the caller can send at once.').optional(),
    produceBytes: count('Bytes that it can produce at once.').optional(),
    readBytes: count('Bytes that it can read at once.').optional(),
    streams: count('Further streams that it can open.').optional(),
    partitions: count('Further partitions that it can create.').optional(),
  })
  .openapi('Remaining', { description: 'What is left of each limit, at the responding broker.' })

const ruleOutcomeSchema = z
  .object({
    claim: z.string().describe('The claim that the rule looks at.'),
    outcome: z
      .enum(RULE_OUTCOMES)
      .openapi('RuleOutcomeKind', { description: 'Whether it matched, or why not.' }),
    detail: z.string().describe('What the rule gives, or why it gives nothing.'),
  })
  .openapi('RuleOutcome')

const callerSchema = z
  .object({
    principal: z
      .string()
      .openapi({ description: 'Identifies the caller in the audit log.', example: 'key:KijqdREQEUr1' }),
    name: z.string().describe('The name of the key, followed by the subject of a token.'),
    isOpen: z.boolean().describe('The cluster has no keys and asks for none.'),
    grants: grantsSchema('What the caller may do.'),
    limits: limitsSchema,
    remaining: remainingSchema,
    expiresAt: time('When the credentials expire.').optional(),
    rules: z
      .array(ruleOutcomeSchema)
      .optional()
      .describe('For a JWT or a certificate: each rule of its issuer, in order.'),
  })
  .openapi('Caller')

const tokenSpecSchema = z
  .strictObject({
    grants: grantsSchema('A subset of the key’s grants. Default: all of them.').optional(),
    subject: z
      .string()
      .regex(/^[!-~]{1,128}$/)
      .optional()
      .describe('Names the token’s user in the audit log: up to 128 ASCII characters without spaces.'),
    expiresInMs: count('The lifetime. Default: one hour.', {
      min: 1_000,
      max: TOKEN_LIFETIME_MS.max,
    }).optional(),
  })
  .openapi('TokenSpec')

const tokenSchema = z
  .object({
    token: z.string().describe('Send it as `Authorization: Bearer …`.'),
    expiresAt: time('When the token expires.'),
  })
  .openapi('Token')

export const CALLER_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/whoami',
      operationId: 'whoAmI',
      tags: ['access'],
      access: 'anyone',
      summary: 'Show the caller, its grants and its limits',
      description: 'A request without credentials shows what anonymous callers may do.',
      responses: { 200: jsonResponse('The caller.', callerSchema) },
      problems: ['no-leader'],
    },
    handle: (c) => {
      const { id, name, isOpen = false, grants, limits, expiresAtMs } = c.env.principal
      const expiresAt = expiresAtMs === undefined ? undefined : timeText(expiresAtMs)
      return c.json(
        {
          principal: id,
          name,
          isOpen,
          grants: [...grants],
          limits,
          remaining: remainingOf(c.env),
          expiresAt,
          rules: explainRules(c.env.principal, c.env.ports.access.issuers()),
        },
        200,
      )
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/tokens',
      operationId: 'createToken',
      tags: ['access'],
      access: 'credentials',
      summary: 'Create a short-lived token for a browser or an end user',
      description:
        'A key can create tokens, and a login can create them for ten minutes at most. A token never allows more than its key does at the time of use, so revoking ' +
        'the key also revokes its tokens. Tokens are signed and not stored, so creating one is cheap.',
      request: {
        body: {
          content: json(tokenSpecSchema, { grants: ['read:stock-eu'], subject: 'ada' }),
          required: false,
        },
      },
      responses: { 201: jsonResponse('The token.', tokenSchema) },
      problems: [...INVALID_BODY, 'invalid-config'],
    },
    handle: (c) => {
      const { grants, subject, expiresInMs = TOKEN_LIFETIME_MS.default } = c.req.valid('json')
      const { token, expiresAtMs } = c.env.ports.access.createToken(c.env.principal, {
        grants,
        subject,
        expiresInMs,
      })
      return c.json({ token, expiresAt: timeText(expiresAtMs) }, 201)
    },
  }),
]

function remainingOf({ meter, principal, ports }: RequestContext) {
  const { partitions } = principal.limits
  return {
    requests: meter.left('requestsPerSecond'),
    produceBytes: meter.left('produceBytesPerSecond'),
    readBytes: meter.left('readBytesPerSecond'),
    streams: meter.left('streams'),
    partitions: partitions && Math.max(0, partitions - ports.access.partitionsCreatedBy(principal)),
  }
}
