import { z } from '@hono/zod-openapi'

import { TICKET_LIFETIME_MS } from '../../../services/access/tickets.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse } from '../api/responses.ts'
import { time } from '../api/schemas.ts'
import { timeText } from '../records/timestamp.ts'
import { loginCookie } from '../server/browser-credentials.ts'
import { sendResponse } from '../server/response.ts'

const ticketSpecSchema = z
  .strictObject({
    origin: z
      .string()
      .regex(
        /^(?:null|[a-z][a-z-]{0,31}:\/\/[a-z0-9_.:[\]-]{1,260})$/,
        'an origin such as https://shop.example, in lower case and without a path',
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

export const BROWSER_ENDPOINTS: readonly Endpoint[] = [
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
        'with a key, if it is for an end user.',
      request: {
        body: { content: json(ticketSpecSchema, { origin: 'https://shop.example' }), required: false },
      },
      responses: { 201: jsonResponse('The ticket.', ticketSchema) },
      problems: INVALID_BODY,
    },
    handle: (c) => {
      const origin = c.req.valid('json').origin ?? c.req.header('origin')
      const ticket = c.env.ports.access.createTicket(c.env.principal, origin)
      return c.json({ ticket, expiresAt: timeText(Date.now() + TICKET_LIFETIME_MS) }, 201)
    },
  }),
  {
    route: {
      method: 'post',
      path: '/v1/login',
      operationId: 'login',
      tags: ['access'],
      access: 'credentials',
      summary: 'Log a browser in, for the broker’s own pages',
      description:
        'Exchanges the key, token or JWT in `Authorization` for a cookie that scripts cannot read. The login lasts ' +
        '12 hours at most, and never longer than those credentials. The cookie counts only on pages that this ' +
        'broker serves. An open cluster sets none.',
      responses: { 204: { description: 'Logged in.', headers: cookieHeaders } },
      problems: ['invalid-config'],
    },
    handle: (request, response, { ports, principal }) => {
      if (!principal.isOpen) {
        const { token, expiresAtMs } = ports.access.createLogin(principal)
        response.setHeader(
          'Set-Cookie',
          loginCookie(request, ports.cluster.clusterId, token, expiresAtMs - Date.now()),
        )
      }
      sendResponse(response, { status: 204, headers: {}, body: '' })
      return Promise.resolve()
    },
  },
  {
    route: {
      method: 'post',
      path: '/v1/logout',
      operationId: 'logout',
      tags: ['access'],
      // An expired login must be removable too.
      access: 'public',
      summary: 'Remove the login cookie from the browser',
      description:
        'Brokers store no logins, so a copy of the cookie stays valid until it expires or its key is revoked.',
      responses: { 204: { description: 'Logged out.', headers: cookieHeaders } },
      problems: ['invalid-config'],
    },
    handle: (request, response, { ports }) => {
      const headers = { 'Set-Cookie': loginCookie(request, ports.cluster.clusterId, '', 0) }
      sendResponse(response, { status: 204, headers, body: '' })
      return Promise.resolve()
    },
  },
]
