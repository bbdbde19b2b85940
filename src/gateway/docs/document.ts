import { OpenAPIHono } from '@hono/zod-openapi'
import { stringify } from 'yaml'

import { VERSION } from '../../version.ts'
import type { Endpoint } from '../api/endpoint.ts'
import { BINARY_FRAMES, CLIENT_FRAMES, frameSchemaName, SERVER_FRAMES } from '../ws/session/session-frames.ts'

const INFO = {
  openapi: '3.1.0',
  info: {
    title: 'Synod',
    version: VERSION,
    description:
      'A replicated, durable message log. Produce with POST, read with GET, or subscribe over WebSocket. Any ' +
      'broker accepts any request. Errors are `application/problem+json` documents: `code` identifies the ' +
      'error, `hint` says what to try next, and /problems/{code} explains it. Every broker serves this ' +
      'reference at /docs. In request bodies, an optional field that is null counts as omitted, unless its ' +
      'description gives null a meaning.',
    license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    contact: { name: 'Synod' },
  },
  servers: [{ url: '/', description: 'The broker that serves this document' }],
  security: [],
  tags: [
    { name: 'topics', description: 'Topics and their partitions' },
    { name: 'records', description: 'Producing and reading' },
    { name: 'groups', description: 'Consumer groups: workers that share the records of a topic' },
    { name: 'cluster', description: 'The cluster and its brokers' },
    { name: 'operations', description: 'Long-running changes to replica placement' },
    { name: 'management', description: 'Probes, metrics and this document' },
  ],
}

export function openapiDocument(endpoints: readonly Endpoint[]): object {
  const app = new OpenAPIHono()
  for (const { route } of endpoints) if (route.hide !== true) app.openAPIRegistry.registerPath(route)
  // No operation references the frames, but generated clients need their types.
  for (const [name, frame] of Object.entries({ ...CLIENT_FRAMES, ...SERVER_FRAMES, ...BINARY_FRAMES }))
    app.openAPIRegistry.register(frameSchemaName(name), frame)
  return app.getOpenAPI31Document(INFO)
}

export function toYaml(document: object): string {
  return stringify(document, { lineWidth: 0, aliasDuplicateObjects: false })
}
