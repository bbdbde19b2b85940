import { z } from '@hono/zod-openapi'

import type { Issuer } from '../../../services/access/issuers.ts'
import type { Access, Propagated } from '../../../services/access/port.ts'
import { authorOf } from '../../../services/access/principal.ts'
import { SynodError } from '../../../base/errors.ts'
import { conditionalHeaders, requiredTag } from '../api/etag.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { INVALID_BODY, json, jsonResponse, UNREACHABLE } from '../api/responses.ts'
import { timeText } from '../records/timestamp.ts'
import { RESOURCE_METADATA_PATH, resourceUrl } from '../server/caller.ts'
import {
  issuerJson,
  issuerName,
  issuerSchema,
  issuerShape,
  issuerSpecSchema,
  specOf,
} from '../routes/issuers.ts'
import { brokersBehind } from './schemas.ts'

const params = z.object({ issuer: issuerName })
const changedIssuerSchema = z.object({ ...issuerShape, brokersBehind }).openapi('ChangedIssuer')
const { etagHeaders, ifMatch } = conditionalHeaders('issuer')
const resourceSchema = z
  .object({
    resource: z.string().describe('The URL of this broker.'),
    authorization_servers: z.array(z.string()).optional().describe('The issuers that publish their keys.'),
    bearer_methods_supported: z.array(z.string()).describe('Always `header`.'),
  })
  .openapi('ProtectedResource')

const CHANGE_CODES = ['etag-mismatch', 'upgrade-unfinished', ...UNREACHABLE] as const
const ISSUER_SPEC = {
  kind: 'jwt',
  issuer: 'https://shop.example.org',
  audience: 'synod',
  jwks: { keys: [{ kty: 'OKP', crv: 'Ed25519', x: '2bax0aMmZg4kV2nmPa4dbOc2Jk4vIFwHBBUPpBIxLeQ' }] },
  rules: [{ claim: 'sub', grants: ['read:inbox.{sub}.*'] }],
}

export const ISSUER_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'put',
      path: '/v1/issuers/{issuer}',
      operationId: 'putIssuer',
      tags: ['access'],
      access: 'admin',
      summary: 'Accept the JWTs of an issuer, or client certificates',
      description:
        'Creates or replaces the issuer. The change also applies to open connections. Once an issuer exists, every ' +
        'request needs credentials. If the source of the keys is new, the broker checks that it can fetch them.',
      request: {
        params,
        headers: ifMatch,
        body: { content: json(issuerSpecSchema, ISSUER_SPEC), required: true },
      },
      responses: {
        200: jsonResponse('Replaced.', changedIssuerSchema, etagHeaders),
        201: jsonResponse('Created.', changedIssuerSchema, etagHeaders),
      },
      problems: [...INVALID_BODY, 'invalid-config', ...CHANGE_CODES],
    },
    handle: async (c) => {
      const { issuer: name } = c.req.valid('param')
      const spec = specOf(c.req.valid('json'))
      // A malformed ETag fails only after the body is checked, so that the audit log never copies a private key.
      const ifVersion = requiredTag(c.req.header('if-match'))
      const stored = await c.env.ports.access.putIssuer(name, spec, ifVersion, authorOf(c.env.principal))
      c.header('ETag', `"${stored.value.version}"`)
      return c.json(changedIssuerJson(stored), stored.isNew ? 201 : 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/issuers',
      operationId: 'listIssuers',
      tags: ['access'],
      access: 'admin',
      summary: 'List the issuers',
      description: 'Sorted by name. A cluster has at most 20, so the list has no pages.',
      responses: {
        200: jsonResponse('The issuers.', z.object({ items: z.array(issuerSchema) }).openapi('IssuerList')),
      },
    },
    handle: (c) => {
      const { access } = c.env.ports
      return c.json({ items: access.issuers().map((issuer) => issuerWithStatus(issuer, access)) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/issuers/{issuer}',
      operationId: 'getIssuer',
      tags: ['access'],
      access: 'admin',
      summary: 'Show an issuer and the state of its keys',
      description: 'Returns the view of the responding broker.',
      request: { params },
      responses: { 200: jsonResponse('The issuer.', issuerSchema, etagHeaders) },
      problems: ['not-found'],
    },
    handle: (c) => {
      const { issuer: name } = c.req.valid('param')
      const issuer = c.env.ports.access.issuers().find((each) => each.name === name)
      if (issuer === undefined)
        throw new SynodError('not-found', `There is no issuer '${name}'.`, {
          hint: 'List the issuers with GET /v1/issuers.',
        })
      c.header('ETag', `"${issuer.version}"`)
      return c.json(issuerWithStatus(issuer, c.env.ports.access), 200)
    },
  }),
  endpoint({
    route: {
      method: 'delete',
      path: '/v1/issuers/{issuer}',
      operationId: 'deleteIssuer',
      tags: ['access'],
      access: 'admin',
      summary: 'Stop accepting the credentials of an issuer',
      description: 'Responds when all live brokers reject its callers, also on open connections.',
      request: { params, headers: ifMatch },
      responses: { 200: jsonResponse('Deleted.', changedIssuerSchema) },
      problems: ['not-found', ...CHANGE_CODES],
    },
    handle: async (c) => {
      const { issuer: name } = c.req.valid('param')
      const ifVersion = requiredTag(c.req.header('if-match'))
      const deleted = await c.env.ports.access.deleteIssuer(name, ifVersion, authorOf(c.env.principal))
      return c.json(changedIssuerJson(deleted), 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: RESOURCE_METADATA_PATH,
      operationId: 'getProtectedResource',
      tags: ['access'],
      access: 'public',
      summary: 'Show where OAuth clients can get a token',
      description: 'Protected resource metadata (RFC 9728). It exists only while the cluster accepts JWTs.',
      responses: { 200: jsonResponse('The metadata.', resourceSchema) },
      problems: ['not-found'],
    },
    handle: (c) => {
      const issuers = c.env.ports.access.issuers().filter((issuer) => issuer.kind === 'jwt')
      if (issuers.length === 0)
        throw new SynodError('not-found', 'This cluster accepts no JWTs.', {
          hint: 'Use a key, or add an issuer with `synod issuer set`.',
        })
      // An issuer whose keys were entered by hand is no server that a client could ask.
      const servers = issuers.filter(({ jwks, issuer }) => jwks === undefined && URL.canParse(issuer))
      return c.json(
        {
          resource: resourceUrl(c.env.ports, c.env.host),
          authorization_servers: servers.length === 0 ? undefined : servers.map(({ issuer }) => issuer),
          bearer_methods_supported: ['header'],
        },
        200,
      )
    },
  }),
]

function issuerWithStatus(issuer: Issuer, access: Access) {
  const status = access.keyStatus(issuer.name)
  if (status === undefined) return issuerJson(issuer)
  const { count, fetchedAtMs, problem } = status
  const fetchedAt = fetchedAtMs === undefined ? undefined : timeText(Math.floor(fetchedAtMs))
  return { ...issuerJson(issuer), keyStatus: { count, fetchedAt, problem } }
}

function changedIssuerJson({ value, brokersBehind }: Propagated<Issuer>) {
  return { ...issuerJson(value), brokersBehind: brokersBehind.map(String) }
}
