import { z } from '@hono/zod-openapi'

import { timeText } from '../../../../base/time/timestamp.ts'
import { explainRules, RULE_OUTCOMES } from '../../../../services/access/rule-outcomes.ts'
import { TICKET_LIFETIME_MS } from '../../../../services/access/tickets.ts'
import { TOKEN_LIFETIME_MS } from '../../../../services/access/tokens.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse } from '../../api/responses.ts'
import { count, time } from '../../api/schemas.ts'
import { loginCookie } from '../../server/browser-credentials.ts'
import type { RequestContext } from '../../server/context.ts'
import { grantsSchema, limitsSchema, subjectLimitsSchema, subjectSchema } from './keys.ts'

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
      .openapi({ description: 'Identifies the caller in the audit log.', example: 'api-key:KijqdREQEUr1' }),
    name: z.string().describe('The name of the API key, followed by the subject of a token.'),
    isOpen: z.boolean().describe('The cluster has no API keys and asks for none.'),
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
    grants: grantsSchema(
      'A subset of the API key’s grants, such as `read:orders/ada` of `read:orders`. Default: all of them.',
    ).optional(),
    subject: subjectSchema
      .optional()
      .describe(
        'Names the token’s user, for limits, blocking and the audit log: up to 128 ASCII characters without spaces.',
      ),
    limits: subjectLimitsSchema.optional(),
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

const ticketSpecSchema = z
  .strictObject({
    origin: z
      .string()
      .regex(
        // oxlint-disable-next-line no-useless-escape -- Generated clients in Ruby need it.
        /^(?:null|[a-z][a-z-]{0,31}:\/\/[a-z0-9_.:\[\]-]{1,260})$/,
        'expected an origin such as https://shop.example, in lower case and without a path',
      )
      .optional()
      .describe(
        'The origin of the page that will use the ticket. Default: the Origin header of this request. Without ' +
          'either, the ticket works only for requests that have no Origin.',
      ),
  })
  .openapi('TicketSpec')

const ticketSchema = z
  .object({
    ticket: z.string().describe('Send it as the query parameter `ticket`.'),
    expiresAt: time('The ticket must be used before this time.'),
  })
  .openapi('Ticket')

const cookieHeaders = z.object({
  'Set-Cookie': z
    .string()
    .optional()
    .describe(
      '`__Host-synod-` and the start of the cluster’s id. On localhost without TLS, it has no `__Host-`.',
    ),
})

/** The endpoints with which callers manage their own credentials. */
export const CREDENTIAL_ENDPOINTS: readonly Endpoint[] = [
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
          rules: explainRules(c.env.principal, c.env.direct.access.issuers()),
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
        'An API key can create tokens, and a login can create them for ten minutes at most. A token never allows more than its key does at the time of use, so revoking ' +
        'the API key also revokes its tokens. Tokens are signed and not stored, so creating one is cheap.',
      request: {
        body: {
          content: json(tokenSpecSchema, { grants: ['read:stock-eu'], subject: 'ada' }),
          required: false,
        },
      },
      responses: { 201: jsonResponse('The token.', tokenSchema) },
      problems: [...INVALID_BODY, 'invalid-config', 'upgrade-unfinished'],
    },
    handle: (c) => {
      const { grants, subject, limits, expiresInMs = TOKEN_LIFETIME_MS.default } = c.req.valid('json')
      const { token, expiresAtMs } = c.env.direct.access.createToken(c.env.principal, {
        grants,
        subject,
        limits,
        expiresInMs,
      })
      return c.json({ token, expiresAt: timeText(expiresAtMs) }, 201)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/tickets',
      operationId: 'createTicket',
      tags: ['access'],
      access: 'credentials',
      summary: 'Create a ticket for an EventSource or a WebSocket, which cannot send headers',
      description:
        `A ticket works once, at any broker, within ${TICKET_LIFETIME_MS / 1_000} s. The connection that it opens ` +
        'has all grants of the caller, and ends when the caller’s credentials do. So request it with a token, not ' +
        'with an API key, if it is for an end user.',
      request: {
        body: { content: json(ticketSpecSchema, { origin: 'https://shop.example' }), required: false },
      },
      responses: { 201: jsonResponse('The ticket.', ticketSchema) },
      problems: INVALID_BODY,
    },
    handle: (c) => {
      const origin = c.req.valid('json').origin ?? c.req.header('origin')
      const ticket = c.env.direct.access.createTicket(c.env.principal, origin)
      return c.json({ ticket, expiresAt: timeText(c.env.wallMs() + TICKET_LIFETIME_MS) }, 201)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/login',
      operationId: 'login',
      tags: ['access'],
      access: 'credentials',
      summary: 'Log a browser in, for the broker’s own pages',
      description:
        'Exchanges the API key, token or JWT in `Authorization` for a cookie that scripts cannot read. The login lasts ' +
        '12 hours at most, and never longer than those credentials. The cookie counts only on pages that this ' +
        'broker serves. An open cluster sets none.',
      responses: { 204: { description: 'Logged in.', headers: cookieHeaders } },
      problems: ['invalid-config'],
    },
    handle: (c) => {
      const { incoming, direct, principal } = c.env
      if (!principal.isOpen) {
        const { token, expiresAtMs } = direct.access.createLogin(principal)
        c.header(
          'Set-Cookie',
          loginCookie(incoming, direct.cluster.clusterId, token, expiresAtMs - c.env.wallMs()),
        )
      }
      return c.body(null, 204)
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/logout',
      operationId: 'logout',
      tags: ['access'],
      // Logout needs no valid credentials, so that an expired login cookie can be removed too.
      access: 'public',
      summary: 'Remove the login cookie from the browser',
      description:
        'Brokers store no logins, so a copy of the cookie stays valid until it expires or its API key is revoked.',
      responses: { 204: { description: 'Logged out.', headers: cookieHeaders } },
      problems: ['invalid-config'],
    },
    handle: (c) => {
      c.header('Set-Cookie', loginCookie(c.env.incoming, c.env.direct.cluster.clusterId, '', 0))
      return c.body(null, 204)
    },
  }),
]

function remainingOf({ meter, principal, direct }: RequestContext) {
  const { partitions } = principal.limits
  return {
    requests: meter.left('requestsPerSecond'),
    produceBytes: meter.left('produceBytesPerSecond'),
    readBytes: meter.left('readBytesPerSecond'),
    streams: meter.left('streams'),
    partitions: partitions && Math.max(0, partitions - direct.access.partitionsCreatedBy(principal)),
  }
}
