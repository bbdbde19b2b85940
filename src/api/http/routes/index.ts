import { existsSync, readFileSync } from 'node:fs'
import { z } from '@hono/zod-openapi'

import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { jsonResponse, textResponse } from '../api/responses.ts'
import { asyncapiDocument } from '../docs/asyncapi.ts'
import { openapiDocument, toYaml } from '../docs/document.ts'
import { WEBSOCKET_ENDPOINTS } from '../ws/endpoints.ts'
import { APPLY_ENDPOINTS } from './apply.ts'
import { ARCHIVE_ENDPOINTS } from './archive.ts'
import { BROKER_ENDPOINTS } from './brokers.ts'
import { CLUSTER_ENDPOINTS } from './cluster.ts'
import { CONSOLE_ENDPOINTS } from './console.ts'
import { GROUP_COPY_ENDPOINTS } from './copies/groups.ts'
import { KEY_COPY_ENDPOINTS } from './copies/keys.ts'
import { RECORD_COPY_ENDPOINTS } from './copies/records.ts'
import { TRANSACTION_CUT_ENDPOINT } from './copies/transactions.ts'
import { ROLE_ENDPOINTS } from './copies/role.ts'
import { CREDENTIAL_ENDPOINTS } from './access/credentials.ts'
import { GROUP_RECORD_ENDPOINTS } from './groups/records.ts'
import { GROUP_STATUS_ENDPOINTS } from './groups/status.ts'
import { GROUP_ENDPOINTS } from './groups/admin.ts'
import { ISSUER_ENDPOINTS } from './access/issuers.ts'
import { KEY_ENDPOINTS } from './access/keys.ts'
import { LATEST_VALUE_ENDPOINTS } from './latest-values.ts'
import { LINES_ENDPOINT } from './lines.ts'
import { OPEN_TRANSACTION_ENDPOINTS } from './open-transactions.ts'
import { OPERATION_ENDPOINTS } from './operations.ts'
import { OWNER_ENDPOINTS } from './access/owners.ts'
import { PAGE_ENDPOINTS } from './pages.ts'
import { PARTITION_ENDPOINTS } from './partitions.ts'
import { PROBE_ENDPOINTS } from './probes.ts'
import { PRODUCE_ENDPOINTS } from './produce.ts'
import { RECORD_PAGE_ENDPOINTS } from './record-pages.ts'
import { STREAM_ENDPOINTS } from './record-streams.ts'
import { SCHEDULE_ENDPOINTS } from './schedules.ts'
import { STATISTICS_ENDPOINTS } from './statistics.ts'
import { LIST_TOPICS_ENDPOINT } from './topic-list.ts'
import { TOPIC_ENDPOINTS } from './topics.ts'
import { TRANSACTION_ENDPOINT } from './transactions.ts'
import { WEBHOOK_ENDPOINTS } from './groups/webhooks.ts'
import { WORKER_ENDPOINTS } from './groups/workers.ts'

// The cached OpenAPI and AsyncAPI documents. Each is built on first use.
let openapi: Record<string, unknown> | undefined
let asyncapi: Record<string, unknown> | undefined
let yaml: string | undefined

/** All endpoints of the gateway, in the order of the OpenAPI document. */
export const ENDPOINTS: readonly Endpoint[] = [
  LIST_TOPICS_ENDPOINT,
  ...TOPIC_ENDPOINTS,
  ...PRODUCE_ENDPOINTS,
  LINES_ENDPOINT,
  TRANSACTION_ENDPOINT,
  ...OPEN_TRANSACTION_ENDPOINTS,
  ...SCHEDULE_ENDPOINTS,
  ...RECORD_PAGE_ENDPOINTS,
  ...LATEST_VALUE_ENDPOINTS,
  ...STREAM_ENDPOINTS,
  ...WEBSOCKET_ENDPOINTS,
  ...PARTITION_ENDPOINTS,
  ...ARCHIVE_ENDPOINTS,
  ...RECORD_COPY_ENDPOINTS,
  ...ROLE_ENDPOINTS,
  TRANSACTION_CUT_ENDPOINT,
  ...WORKER_ENDPOINTS,
  ...GROUP_STATUS_ENDPOINTS,
  ...GROUP_ENDPOINTS,
  ...GROUP_RECORD_ENDPOINTS,
  ...GROUP_COPY_ENDPOINTS,
  ...WEBHOOK_ENDPOINTS,
  ...CLUSTER_ENDPOINTS,
  ...BROKER_ENDPOINTS,
  ...PROBE_ENDPOINTS,
  ...STATISTICS_ENDPOINTS,
  ...OPERATION_ENDPOINTS,
  ...CREDENTIAL_ENDPOINTS,
  ...KEY_ENDPOINTS,
  ...KEY_COPY_ENDPOINTS,
  ...ISSUER_ENDPOINTS,
  ...OWNER_ENDPOINTS,
  ...APPLY_ENDPOINTS,
  endpoint({
    route: {
      method: 'get',
      path: '/openapi.json',
      operationId: 'getOpenapiJson',
      tags: ['management'],
      access: 'public',
      summary: 'Show this document as JSON',
      description: 'For tools that read JSON.',
      responses: { 200: jsonResponse('The document.', z.record(z.string(), z.unknown())) },
    },
    handle: (c) => c.json((openapi ??= { ...openapiDocument(ENDPOINTS) }), 200),
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/openapi.yaml',
      operationId: 'getOpenapiYaml',
      tags: ['management'],
      access: 'public',
      summary: 'Show this document as YAML',
      description: 'For tools and people that read YAML.',
      responses: { 200: textResponse('The document.', 'application/yaml') },
    },
    handle: (c) => c.body((yaml ??= openapiYaml()), 200, { 'Content-Type': 'application/yaml' }),
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/asyncapi.json',
      operationId: 'getAsyncapiJson',
      tags: ['management'],
      access: 'public',
      summary: 'Show the AsyncAPI document of WebSocket sessions',
      description: 'Describes the frames of `/v1/ws`.',
      responses: { 200: jsonResponse('The document.', z.record(z.string(), z.unknown())) },
    },
    handle: (c) => c.json((asyncapi ??= { ...asyncapiDocument() }), 200),
  }),
  ...CONSOLE_ENDPOINTS,
  ...PAGE_ENDPOINTS,
]

/** The OpenAPI document as YAML. The bundled copy is used if there is one, because generating it blocks the broker for 250 ms. */
function openapiYaml(): string {
  const copy = new URL('openapi.yaml', import.meta.url)
  return existsSync(copy) ? readFileSync(copy, 'utf8') : toYaml(openapiDocument(ENDPOINTS))
}
