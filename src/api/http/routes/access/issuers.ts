import { z } from '@hono/zod-openapi'

import { invalidField, SynodError } from '../../../../base/errors.ts'
import { parseTimestamp, timeText } from '../../../../base/time/timestamp.ts'
import { GRANTS_MAX } from '../../../../services/access/grants.ts'
import {
  ALGORITHMS,
  AUDIENCES_MAX,
  BLOCKED_MAX,
  ISSUER_NAME,
  RULES_MAX,
  type Issuer,
  type IssuerSpec,
  type JwtIssuerSpec,
  type PublicJwk,
} from '../../../../services/access/issuers.ts'
import type { Access, Propagated } from '../../../../services/access/port.ts'
import { ruleProblem } from '../../../../services/access/rule-check.ts'
import { RULE_GRANT } from '../../../../services/access/rules.ts'
import { endingWork } from '../../../service/owned-work.ts'
import { endpoint, type Endpoint } from '../../api/endpoint.ts'
import { conditionalHeaders, onlyCreates, onlyCreateShape, requiredTag } from '../../api/etag.ts'
import { INVALID_BODY, json, jsonResponse, UNREACHABLE } from '../../api/responses.ts'
import { bounded, count, givenTime, time } from '../../api/schemas.ts'
import { RESOURCE_METADATA_PATH, resourceUrl } from '../../server/credentials.ts'
import { brokersBehind, limitsSchema } from './keys.ts'
import { ownedWorkJson, ownedWorkSchema } from './owners.ts'

const text = (max: number, description: string) => bounded(z.string().min(1).max(max)).describe(description)
const RULE_GRANT_HINT =
  'expected a grant such as admin, read:orders-*, read:orders/{sub} or read:inbox.{sub}.*. In a name, {sub} follows a dot and precedes a dot or the end. In a key, it must not precede *'
const ruleGrants = (description: string) =>
  bounded(z.array(z.string().regex(RULE_GRANT, RULE_GRANT_HINT)).max(GRANTS_MAX))
    .optional()
    .describe(description)

const TEXT_LENGTH_MAX = 512
const PARAMETERS_LENGTH_MAX = 1_024
/** OAuth parameters that cannot be configured: the console sets them itself, and `client_secret` would be published with its page. */
const OWN_PARAMETER =
  /^(?:client_(?:id|secret)|code_challenge(?:_method)?|redirect_uri|response_(?:type|mode)|scope|state)$/

const issuerName = z
  .string()
  .regex(ISSUER_NAME)
  .openapi({ description: 'Your name for the issuer.', example: 'backend' })

// `value` and `audience` allow several types. They are untyped here and checked in `specOf`, as generated clients cannot handle `oneOf`.
const ruleSchema = z
  .strictObject({
    claim: text(
      256,
      'The name of a claim, or a JSON pointer. Certificates have the claims `cn`, `uri` and `dns`.',
    ),
    value: z
      .unknown()
      .optional()
      .describe('The exact text, number or boolean, or a prefix followed by `*`. Default: any value.'),
    grants: ruleGrants('What a matching caller may do. `{sub}` stands for its subject.'),
    within: ruleGrants('The claim lists grants, and each counts if these cover it.'),
    limits: limitsSchema.optional(),
  })
  .openapi('IssuerRule')

const loginSchema = z
  .strictObject({
    clientId: text(256, 'The id of a public client, which has no secret.'),
    scope: text(1_024, 'The scopes to ask for, separated by spaces. Default: `openid`.').optional(),
    parameters: z
      .record(z.string(), z.string())
      .optional()
      .describe('Further parameters of the authorization request, such as `audience` or `resource`.'),
    useIdToken: z.boolean().optional().describe('Logs in with the ID token instead of the access token.'),
    authorizationUrl: text(2_048, 'Default: from OpenID discovery at `issuer`.').optional(),
    tokenUrl: text(2_048, 'Default: from OpenID discovery at `issuer`.').optional(),
  })
  .openapi('IssuerLogin', {
    description:
      'Lets the console log in at the issuer, with the redirect URI `/console/login/{issuer}`. Anyone can read these settings.',
  })

const jwtShape = {
  issuer: text(512, 'The `iss` claim of its JWTs. Required for `jwt`.').optional(),
  audience: z
    .unknown()
    .optional()
    .describe('A text, or a list of texts. The `aud` claim must contain one of them. Required for `jwt`.'),
  audienceClaim: text(256, 'The claim to use instead of `aud`.').optional(),
  subjectClaim: text(256, 'The claim that names the caller. Default: `sub`.').optional(),
  algorithms: bounded(z.array(z.enum(ALGORITHMS).openapi('JwtAlgorithm')).min(1).max(ALGORITHMS.length))
    .optional()
    .describe('The accepted algorithms. Default: all.'),
  jwks: z
    .strictObject({ keys: z.array(z.record(z.string(), z.unknown())).describe('JSON Web Keys (RFC 7517).') })
    .openapi('JsonWebKeySet', { description: 'The public keys. Brokers then fetch nothing.' })
    .optional(),
  jwksUrl: text(2_048, 'Where to fetch the keys. Default: OpenID discovery at `issuer`.').optional(),
  ca: text(16_384, 'The certificate of a private CA for fetching the keys, in PEM.').optional(),
  login: loginSchema.optional(),
}

const issuerSpecSchema = z
  .strictObject({
    kind: z
      .enum(['jwt', 'certificate'])
      .openapi('IssuerKind', { description: 'Whether callers show JWTs or client certificates.' }),
    ...jwtShape,
    rules: bounded(z.array(ruleSchema).max(RULES_MAX)).describe('All matching rules add their grants.'),
    blocked: bounded(z.array(text(255, 'A subject.')).max(BLOCKED_MAX))
      .optional()
      .describe('Subjects whose credentials are rejected.'),
    issuedAfter: givenTime('Credentials that were issued earlier are rejected.').optional(),
  })
  .openapi('IssuerSpec')

const keyStatusSchema = z
  .object({
    count: count('The keys that the broker can use.'),
    fetchedAt: time('When it last fetched them.').optional(),
    problem: z.string().optional().describe('Why the last fetch failed.'),
  })
  .openapi('IssuerKeyStatus', { description: 'The issuer’s keys at the responding broker.' })

const issuerShape = { name: issuerName, ...issuerSpecSchema.shape }
const issuerSchema = z.object({ ...issuerShape, keyStatus: keyStatusSchema.optional() }).openapi('Issuer')

const params = z.object({ issuer: issuerName })
const changedIssuerSchema = z
  .object({ ...issuerShape, brokersBehind, ended: ownedWorkSchema.optional() })
  .openapi('ChangedIssuer')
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
        headers: ifMatch.extend(onlyCreateShape),
        body: { content: json(issuerSpecSchema, ISSUER_SPEC), required: true },
      },
      responses: {
        200: jsonResponse('Replaced.', changedIssuerSchema, etagHeaders),
        201: jsonResponse('Created.', changedIssuerSchema, etagHeaders),
      },
      problems: [...INVALID_BODY, 'invalid-config', 'already-exists', ...CHANGE_CODES],
    },
    handle: async (c) => {
      const { issuer: name } = c.req.valid('param')
      const spec = specOf(c.req.valid('json'))
      // Do not reject a malformed If-Match yet: the audit log would record that failure with the request body, which may hold a private key
      // by mistake. `putIssuer` validates the body first, and invalid bodies are never logged.
      const ifVersion = requiredTag(c.req.header('if-match'))
      const isOnlyNew = onlyCreates(c.req.valid('header'))
      const [stored, ended] = await endingWork(c.env, `issuer:${name}`, () =>
        c.env.direct.access.putIssuer(name, spec, ifVersion, c.env.author, isOnlyNew),
      )
      c.header('ETag', `"${stored.value.version}"`)
      return c.json(
        { ...changedIssuerJson(stored), ended: ended && ownedWorkJson(ended) },
        stored.isNew ? 201 : 200,
      )
    },
  }),
  endpoint({
    route: {
      method: 'post',
      path: '/v1/issuers/{issuer}/check',
      operationId: 'checkIssuer',
      tags: ['tools'],
      access: 'admin',
      isAudited: false,
      summary: 'Check an issuer and the source of its keys',
      description: 'Changes nothing.',
      request: { params, body: { content: json(issuerSpecSchema, ISSUER_SPEC), required: true } },
      responses: { 204: { description: 'The broker has found no fault.' } },
      problems: [...INVALID_BODY, 'invalid-config'],
    },
    hidesBody: true,
    handle: async (c) => {
      await c.env.direct.access.checkIssuer(c.req.valid('param').issuer, specOf(c.req.valid('json')))
      return c.body(null, 204)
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
      const { access } = c.env.direct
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
      const issuer = c.env.direct.access.issuers().find((each) => each.name === name)
      if (issuer === undefined)
        throw new SynodError('not-found', `There is no issuer '${name}'.`, {
          hint: 'List the issuers with GET /v1/issuers.',
        })
      c.header('ETag', `"${issuer.version}"`)
      return c.json(issuerWithStatus(issuer, c.env.direct.access), 200)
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
      description:
        'Responds when all live brokers reject its callers, also on open connections. `ended` lists their work that this ends.',
      request: { params, headers: ifMatch },
      responses: { 200: jsonResponse('Deleted.', changedIssuerSchema) },
      problems: ['not-found', ...CHANGE_CODES],
    },
    handle: async (c) => {
      const { issuer: name } = c.req.valid('param')
      const ifVersion = requiredTag(c.req.header('if-match'))
      const [deleted, ended] = await endingWork(c.env, `issuer:${name}`, () =>
        c.env.direct.access.deleteIssuer(name, ifVersion, c.env.author),
      )
      return c.json({ ...changedIssuerJson(deleted), ended: ended && ownedWorkJson(ended) }, 200)
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: RESOURCE_METADATA_PATH,
      operationId: 'getProtectedResource',
      tags: ['management'],
      access: 'public',
      summary: 'Show where OAuth clients can get a token',
      description: 'Protected resource metadata (RFC 9728). It exists only while the cluster accepts JWTs.',
      responses: { 200: jsonResponse('The metadata.', resourceSchema) },
      problems: ['not-found'],
    },
    handle: (c) => {
      const issuers = c.env.direct.access.issuers().filter((issuer) => issuer.kind === 'jwt')
      if (issuers.length === 0)
        throw new SynodError('not-found', 'This cluster accepts no JWTs.', {
          hint: 'Use an API key, or add an issuer with `synod issuer set`.',
        })
      // Do not advertise issuers whose public keys were entered by hand, because a client cannot contact them for a token.
      const servers = issuers.filter(({ jwks, issuer }) => jwks === undefined && URL.canParse(issuer))
      return c.json(
        {
          resource: resourceUrl(c.env),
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

type IssuerJson = z.output<typeof issuerSpecSchema>

/** Converts a request body to an issuer's settings, and checks the constraints that span several fields. Errors: 'invalid-field'. */
function specOf(given: IssuerJson): IssuerSpec {
  const spec = uncheckedSpecOf(given)
  for (const [index, rule] of spec.rules.entries()) {
    const [what, hint] = ruleProblem(rule, spec) ?? []
    if (hint !== undefined) throw invalidField(`'rules.${index}' ${what}.`, hint)
  }
  if (spec.kind === 'jwt') checkLogin(spec)
  return spec
}

function uncheckedSpecOf({ kind, rules, blocked = [], issuedAfter, ...trust }: IssuerJson): IssuerSpec {
  const policy = {
    rules: rules.map((rule, index) => ({ ...rule, value: valueOf(rule.value, index) })),
    blocked,
    issuedAfterMs: issuedAfter === undefined ? undefined : parseTimestamp(issuedAfter),
  }
  if (kind === 'certificate') {
    const [stray] = Object.keys(trust)
    if (stray === undefined) return { kind, ...policy }
    throw invalidField(
      `'${stray}' is only for JWTs.`,
      'The setting public.tls.clientCaFile names the client CAs.',
    )
  }
  const {
    issuer,
    audience,
    algorithms = ALGORITHMS,
    jwks,
    jwksUrl,
    ca,
    audienceClaim,
    subjectClaim,
    login,
  } = trust
  if (issuer === undefined)
    throw invalidField("'issuer' is missing.", 'Set it to the `iss` claim of the JWTs.')
  if (audience === undefined || audience === null)
    throw invalidField(
      "'audience' is missing.",
      'Without it, JWTs for any other service would be accepted here.',
    )
  if (jwks !== undefined && (jwksUrl ?? ca) !== undefined)
    throw invalidField(
      "'jwks' excludes 'jwksUrl' and 'ca'.",
      'Give either the keys, or the way to fetch them.',
    )
  // The cast is safe, because the access service validates the keys before it stores them.
  const given = jwks && { keys: jwks.keys as PublicJwk[] }
  const reading = { audience: audienceOf(audience), audienceClaim, subjectClaim }
  return { kind, issuer, ...reading, algorithms, jwks: given, jwksUrl, ca, login, ...policy }
}

function audienceOf(given: unknown): string | string[] {
  if (isText(given)) return given
  if (Array.isArray(given) && given.length > 0 && given.length <= AUDIENCES_MAX && given.every(isText))
    return given
  throw invalidField(
    `'audience' is not a text, or a list of 1 to ${AUDIENCES_MAX} texts.`,
    `Each has 1 to ${TEXT_LENGTH_MAX} characters. Put a numeric id in quotes.`,
  )
}

function valueOf(given: unknown, index: number): string | undefined {
  if (given === undefined || given === null) return undefined
  if (isText(given) || typeof given === 'boolean' || Number.isSafeInteger(given)) return `${given as string}`
  throw invalidField(
    `'rules.${index}.value' is not a text of 1 to ${TEXT_LENGTH_MAX} characters, a boolean or a small integer.`,
    'Put a long numeric id in quotes, because it would be rounded. For several values, write several rules.',
  )
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value.length > 0 && value.length <= TEXT_LENGTH_MAX
}

function checkLogin({ login, audience, audienceClaim }: JwtIssuerSpec): void {
  if (login === undefined) return
  const { clientId, useIdToken, parameters = {} } = login
  const own = Object.keys(parameters).find((name) => OWN_PARAMETER.test(name))
  if (own !== undefined)
    throw invalidField(
      `'login.parameters' cannot set '${own}'.`,
      'Use `login.clientId` and `login.scope`. The console is a public client without a secret.',
    )
  if (JSON.stringify(parameters).length > PARAMETERS_LENGTH_MAX)
    throw invalidField(
      `'login.parameters' has more than ${PARAMETERS_LENGTH_MAX} characters.`,
      'Remove some.',
    )
  if (useIdToken === true && audienceClaim === undefined && ![audience].flat().includes(clientId))
    throw invalidField(
      "'login.useIdToken' cannot work: an ID token is meant for its client.",
      `Add '${clientId}' to \`audience\`.`,
    )
}

function issuerJson({ name, version: _version, rules, blocked, issuedAfterMs, ...trust }: Issuer) {
  const issuedAfter = issuedAfterMs === undefined ? undefined : timeText(issuedAfterMs)
  return { name, ...trust, rules, blocked, issuedAfter } as IssuerJson & { name: string }
}
