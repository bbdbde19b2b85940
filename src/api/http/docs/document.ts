import { OpenAPIHono, type RouteConfig } from '@hono/zod-openapi'
import { stringify } from 'yaml'

import { groupBy } from '../../../base/collections.ts'
import { isNamedRight, type Right } from '../../../services/access/grants.ts'
import { acceptsKeyGrants, nameFor, REQUIREMENTS } from '../../../services/access/requirements.ts'
import { ERROR_CODES } from '../../../base/error-codes.ts'
import { VERSION } from '../../../base/version.ts'
import { USER_TAGS, type Endpoint, type Route } from '../api/endpoint.ts'
import { COMMON_CODES } from '../api/responses.ts'
import { problemSchema } from '../api/schemas.ts'
import { EVENT_SCHEMAS } from '../feeds/feeds.ts'
import { HTTP_STATUS } from '../problem.ts'
import { BINARY_FRAMES, CLIENT_FRAMES, frameSchemaName, SERVER_FRAMES } from '../ws/session/session-frames.ts'

const OPTIONAL_CREDENTIALS = [{ bearer: [] }, {}]

const DESCRIPTION =
  'A replicated, durable message log. Produce with POST, read with GET, or subscribe over WebSocket. Any ' +
  'broker accepts any request. Errors are `application/problem+json` documents: `code` identifies the ' +
  'error, `hint` says what to try next, and /problems/{code} explains it. Every broker serves this ' +
  'reference at /docs/api. In request bodies, an optional field that is null counts as omitted, unless its ' +
  'description gives null a meaning. Every response has the headers `Request-Id`, which identifies the request ' +
  'in the broker’s log, and `Synod-Broker`, the id of the responding broker.'

const INFO = {
  openapi: '3.1.0',
  info: {
    title: 'Synod',
    version: VERSION,
    description: DESCRIPTION,
    license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    contact: { name: 'Synod' },
  },
  servers: [{ url: '/', description: 'The broker that serves this document' }],
  // Credentials are optional, because a cluster may require none, or give grants to anonymous callers.
  security: OPTIONAL_CREDENTIALS,
}

const codeList = (codes: readonly string[]) => codes.map((code) => `\`${code}\``).join(', ')

const PROBLEM_RESPONSE = {
  description: [
    'An error. Any request can fail with the codes in this response’s `x-problems`, and each operation lists its other ' +
      'codes in its own. The code determines the status, except that `partial-append` has that of its worst result, and that `produceLines` has 503 for every error that may pass:\n',
    ...Array.from(
      new Set(Object.values(HTTP_STATUS)),
      (status) => `- ${status}: ${codeList(ERROR_CODES.filter((code) => HTTP_STATUS[code] === status))}`,
    ),
  ].join('\n'),
  content: { 'application/problem+json': { schema: { $ref: '#/components/schemas/Problem' } } },
  'x-problems': COMMON_CODES,
}

/** The document of the endpoints that have one of the tags. */
export function openapiDocument(
  endpoints: readonly Endpoint[],
  tags: Readonly<Record<string, string>> = USER_TAGS,
): object {
  const app = new OpenAPIHono()
  app.openAPIRegistry.registerComponent('securitySchemes', 'bearer', {
    type: 'http',
    scheme: 'bearer',
    description:
      'An API key or a token. A cluster without API keys that only its own machine can reach needs neither.',
  })
  app.openAPIRegistry.register('Problem', problemSchema)
  app.openAPIRegistry.registerComponent('responses', 'Problem', PROBLEM_RESPONSE)
  for (const { route } of endpoints)
    if (route.hide !== true && route.tags[0] in tags) app.openAPIRegistry.registerPath(operationOf(route))
  if ('records' in tags) registerFrames(app)
  const info = { ...INFO, tags: Object.entries(tags).map(([name, description]) => ({ name, description })) }
  return withSharedParts(app.getOpenAPI31Document(info) as unknown as Document)
}

/** Registers the frames and events of WebSocket sessions. No operation references them, but generated clients need their types. */
function registerFrames(app: OpenAPIHono): void {
  for (const [name, frame] of Object.entries({ ...CLIENT_FRAMES, ...SERVER_FRAMES, ...BINARY_FRAMES }))
    app.openAPIRegistry.register(frameSchemaName(name), frame)
  for (const [name, event] of Object.entries(EVENT_SCHEMAS)) app.openAPIRegistry.register(name, event)
}

/** Converts a route to an OpenAPI operation: `problems` becomes `x-problems`, and `access` a sentence or a security requirement. */
function operationOf({
  access,
  isAudited: _isAudited,
  isReplacing: _isReplacing,
  problems = [],
  ...route
}: Route): RouteConfig {
  const codes = [...new Set(problems)].filter((code) => !COMMON_CODES.includes(code))
  const operation = {
    ...route,
    ...(codes.length > 0 && { 'x-problems': codes }),
    responses: { ...route.responses, default: { $ref: '#/components/responses/Problem' } },
  }
  if (access === 'public') return { ...operation, security: [] }
  if (access === 'anyone') return { ...operation, security: OPTIONAL_CREDENTIALS }
  return { ...operation, description: `${route.description} Needs ${needsText(access)}.` }
}

interface Document {
  readonly paths: Record<string, Record<string, Operation>>
  readonly components: Record<string, Record<string, unknown>>
}

interface Operation {
  readonly parameters?: Record<number, { readonly name: string; readonly in: string }>
  readonly responses: Record<string, { readonly headers?: Record<string, unknown> }>
}

/** One definition of a parameter or response header in the OpenAPI document, and the name that it would get under `components`. */
interface Use {
  readonly parent: Record<string, unknown>
  readonly key: string
  readonly name: string
}

/** Moves the parameters and response headers that several operations have in common to `components`. */
function withSharedParts(document: Document): Document {
  const operations = Object.values(document.paths).flatMap((methods) => Object.values(methods))
  const parameters = operations.flatMap(({ parameters: parent = {} }) =>
    Object.entries(parent).map(([key, { name, in: where }]) => ({ parent, key, name: `${name}-${where}` })),
  )
  const headers = operations
    .flatMap(({ responses }) => Object.values(responses))
    .flatMap(({ headers: parent = {} }) => Object.keys(parent).map((key) => ({ parent, key, name: key })))
  document.components['parameters'] = share('parameters', parameters)
  document.components['headers'] = share('headers', headers)
  return document
}

/** For each parameter or header name, replaces its most common definition with a `$ref` if it repeats. Returns the shared definitions. */
function share(section: string, uses: readonly Use[]): Record<string, unknown> {
  const alike = groupBy(uses, (use) => JSON.stringify([use.name, use.parent[use.key]]))
  const shared: Record<string, unknown> = {}
  for (const group of [...alike.values()].sort((a, b) => b.length - a.length)) {
    const { name, parent, key } = group[0]!
    if (group.length === 1 || name in shared) continue
    shared[name] = parent[key]
    for (const use of group) use.parent[use.key] = { $ref: `#/components/${section}/${name}` }
  }
  return shared
}

function needsText(access: Exclude<Route['access'], 'public' | 'anyone'>): string {
  if (access === 'credentials') return 'credentials, but no particular grant'
  if (access === 'writer')
    return `${needsText('produce-keys')}, for each topic, and ${needsText('consume')} for each group`
  const text = grantsText(REQUIREMENTS[access])
  return acceptsKeyGrants(access)
    ? `${text}, or ${text.replace('{topic}', '{topic}/{key}')} for some keys`
    : text
}

function grantsText(alternatives: readonly (readonly Right[])[]): string {
  const placeholders = { topic: '{topic}', group: '{group}' }
  const grantOf = (right: Right) =>
    isNamedRight(right) ? `\`${right}:${nameFor(right, placeholders)}\`` : `\`${right}\``
  return alternatives.map((rights) => rights.map(grantOf).join(' and ')).join(', or ')
}

export function toYaml(document: object): string {
  return stringify(document, { lineWidth: 0, aliasDuplicateObjects: false })
}
