import { OpenAPIHono, type RouteConfig } from '@hono/zod-openapi'
import { stringify } from 'yaml'

import { isNamedRight, type Right } from '../../../services/access/grants.ts'
import { nameFor, REQUIREMENTS } from '../../../services/access/requirements.ts'
import { VERSION } from '../../../base/version.ts'
import type { Endpoint, Route } from '../api/endpoint.ts'
import { ACCESS_CODES, withProblems } from '../api/responses.ts'
import { EVENT_SCHEMAS } from '../feeds/feeds.ts'
import { BINARY_FRAMES, CLIENT_FRAMES, frameSchemaName, SERVER_FRAMES } from '../ws/session/session-frames.ts'

const OPTIONAL_CREDENTIALS = [{ bearer: [] }, {}]

const DESCRIPTION =
  'A replicated, durable message log. Produce with POST, read with GET, or subscribe over WebSocket. Any ' +
  'broker accepts any request. Errors are `application/problem+json` documents: `code` identifies the ' +
  'error, `hint` says what to try next, and /problems/{code} explains it. Every broker serves this ' +
  'reference at /docs/api. In request bodies, an optional field that is null counts as omitted, unless its ' +
  'description gives null a meaning.'

const TAGS = [
  { name: 'topics', description: 'Topics and their partitions' },
  { name: 'records', description: 'Producing and reading' },
  { name: 'groups', description: 'Consumer groups: workers that share the records of a topic' },
  { name: 'cluster', description: 'The cluster and its brokers' },
  { name: 'operations', description: 'Long-running changes to replica placement' },
  { name: 'access', description: 'Keys, tokens, and the identity of the caller' },
  { name: 'management', description: 'Probes, metrics and this document' },
]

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
  // A cluster may be open, or give grants to anonymous callers.
  security: OPTIONAL_CREDENTIALS,
  tags: TAGS,
}

export function openapiDocument(endpoints: readonly Endpoint[]): object {
  const app = new OpenAPIHono()
  app.openAPIRegistry.registerComponent('securitySchemes', 'bearer', {
    type: 'http',
    scheme: 'bearer',
    description:
      'A key or a token. A cluster without keys that only its own machine can reach needs neither.',
  })
  for (const { route } of endpoints)
    if (route.hide !== true) app.openAPIRegistry.registerPath(withAccess(route))
  // No operation references the frames, but generated clients need their types.
  for (const [name, frame] of Object.entries({ ...CLIENT_FRAMES, ...SERVER_FRAMES, ...BINARY_FRAMES }))
    app.openAPIRegistry.register(frameSchemaName(name), frame)
  for (const [name, event] of Object.entries(EVENT_SCHEMAS)) app.openAPIRegistry.register(name, event)
  return app.getOpenAPI31Document(INFO)
}

/** Turns the route's `access` into a sentence, a security requirement and error responses. */
function withAccess({ access, ...route }: Route): RouteConfig {
  if (access === 'public') return { ...route, security: [] }
  const responses = withProblems(route.responses, ACCESS_CODES)
  if (access === 'anyone') return { ...route, responses, security: OPTIONAL_CREDENTIALS }
  return { ...route, responses, description: `${route.description} Needs ${needsText(access)}.` }
}

function needsText(access: Exclude<Route['access'], 'public' | 'anyone'>): string {
  return access === 'credentials' ? 'credentials, but no particular grant' : grantsText(REQUIREMENTS[access])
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
