import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'

import { TOOL_TAGS } from '../../../src/api/http/api/endpoint.ts'
import { ERROR_CODES } from '../../../src/base/error-codes.ts'
import { ENDPOINTS } from '../../../src/api/http/routes/index.ts'
import { openapiDocument, toYaml } from '../../../src/api/http/docs/document.ts'
import { asyncapiDocument } from '../../../src/api/http/docs/asyncapi.ts'
import {
  BINARY_FRAMES,
  CLIENT_FRAMES,
  SERVER_FRAMES,
} from '../../../src/api/http/ws/session/session-frames.ts'
import { wholeDocument } from '../http/support/document-check.ts'
import { openGateway } from '../http/support/open-gateway.ts'

interface Operation {
  readonly operationId: string
  readonly requestBody?: { readonly content: Record<string, unknown> }
  readonly responses: Record<string, { readonly content?: Record<string, unknown> }>
}

interface Document {
  readonly paths: Record<string, Record<string, Operation>>
  readonly components: {
    readonly schemas: Record<
      string,
      { readonly enum?: string[]; readonly oneOf?: unknown; readonly anyOf?: unknown }
    >
  }
}

/** Tests run at the project's root, from the sources' compiled form. */
const checkedIn = readFileSync('openapi/openapi.yaml', 'utf8')
const document = wholeDocument() as Document
const operations = Object.entries(document.paths).flatMap(([path, methods]) =>
  Object.entries(methods).map(([method, operation]) => ({ path, method: method.toUpperCase(), operation })),
)

test('the checked-in OpenAPI documents are up to date', () => {
  assert.equal(
    checkedIn + readFileSync('openapi/tools.yaml', 'utf8'),
    toYaml(openapiDocument(ENDPOINTS)) + toYaml(openapiDocument(ENDPOINTS, TOOL_TAGS)),
    'Run `npm run generate -- api` and look at the difference.',
  )
})

test('the checked-in AsyncAPI document is up to date', () => {
  const frames = readFileSync('openapi/asyncapi.yaml', 'utf8')
  assert.equal(
    frames,
    toYaml(asyncapiDocument()),
    'Run `npm run generate -- api` and look at the difference.',
  )
})

test('every frame is an AsyncAPI message, with the same schema in both documents', () => {
  const frames = asyncapiDocument() as { components: Record<'messages' | 'schemas', Record<string, unknown>> }
  const names = Object.keys({ ...CLIENT_FRAMES, ...SERVER_FRAMES, ...BINARY_FRAMES })
  assert.deepEqual(Object.keys(frames.components.messages).sort(), [...names].sort())
  for (const [name, schema] of Object.entries(frames.components.schemas))
    assert.deepEqual(document.components.schemas[name], JSON.parse(JSON.stringify(schema)), name)
})

test('the codes in the document are the codes in the program', () => {
  assert.deepEqual(
    [...(document.components.schemas['ErrorCode']?.enum ?? [])].sort(),
    [...ERROR_CODES].sort(),
  )
})

test('the document and the server have the same operations', () => {
  const declared = ENDPOINTS.filter(({ route }) => route.hide !== true).map(
    ({ route: { method, path } }) => `${method.toUpperCase()} ${path}`,
  )
  assert.deepEqual(operations.map(({ method, path }) => `${method} ${path}`).sort(), [...declared].sort())
})

test('the server accepts exactly the documented methods', async (t) => {
  const { url, ports } = await openGateway(t)
  await ports.log.put(await ports.topics.add('orders'), 0, [{ value: 'x' }])
  const fill = (path: string) =>
    path
      .replace('{topic}', 'orders')
      .replace('{partition}', '0')
      .replace('{offset}', '0')
      .replace('{broker}', '1')
  const known = new Set(operations.map(({ method, path }) => `${method} ${path}`))
  for (const path of Object.keys(document.paths)) {
    for (const method of ['GET', 'PUT', 'POST', 'PATCH', 'DELETE']) {
      const query = path.endsWith('/stream') ? '?until=latest' : path.endsWith('/fetch') ? '?wait=0' : ''
      const response = await fetch(
        `${url}${fill(path)}${query}`,
        method === 'GET' ? { method } : { method, body: '{}' },
      )
      // Events have no end.
      if (path.endsWith('/events') && response.ok) await response.body?.cancel()
      else await response.arrayBuffer()
      assert.equal(
        response.status !== 405,
        known.has(`${method} ${path}`),
        `${method} ${path} -> ${response.status}`,
      )
      if (method === 'DELETE') await ports.log.put(await ports.topics.add('orders'), 0, [{ value: 'x' }])
    }
  }
})

test('every body has one content type and no top-level union', () => {
  for (const { operation } of operations) {
    assert.ok(Object.keys(operation.requestBody?.content ?? {}).length <= 1, operation.operationId)
    for (const response of Object.values(operation.responses))
      assert.ok(Object.keys(response.content ?? {}).length <= 1, operation.operationId)
    assert.deepEqual(operation.responses['default'], { $ref: '#/components/responses/Problem' })
  }
  for (const [name, schema] of Object.entries(document.components.schemas))
    assert.ok(schema.oneOf === undefined && schema.anyOf === undefined, name)
})

test('the document has no internal endpoints', () => {
  assert.ok(!checkedIn.includes('internal/v1'))
})

test('no pattern has an escape that Ruby takes for a byte outside ASCII, which fails the whole generated client', () => {
  assert.equal(/pattern: .*\\x[89a-f].*/i.exec(readFileSync('openapi/openapi.yaml', 'utf8'))?.[0], undefined)
})
