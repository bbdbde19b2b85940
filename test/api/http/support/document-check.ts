import assert from 'node:assert/strict'

import { TOOL_TAGS, USER_TAGS, type Route } from '../../../../src/api/http/api/endpoint.ts'
import { openapiDocument } from '../../../../src/api/http/docs/document.ts'
import { HTTP_STATUS } from '../../../../src/api/http/problem.ts'
import { ENDPOINTS } from '../../../../src/api/http/routes/index.ts'
import { COMMON_CODES } from '../../../../src/api/http/api/responses.ts'
import { problemSchema } from '../../../../src/api/http/api/schemas.ts'

const PAGES = /^\/(?:(?:docs|problems)(?:\/[\w.-]+)*)?$/

interface SeenResponse {
  readonly status: number
  readonly headers: Headers
  readonly text: string
}

interface DocumentedResponse {
  readonly content?: Readonly<Record<string, { readonly schema: { parse(value: unknown): unknown } }>>
}

/** Fails if the OpenAPI document does not describe this response. */
export function checkAgainstDocument(method: string, path: string, response: SeenResponse): void {
  const where = `${method} ${path} -> ${response.status}`
  assert.ok(response.headers.get('request-id'), `${where} names its request.`)
  assert.ok(response.headers.get('synod-broker'), `${where} names its broker.`)
  assert.equal(response.headers.get('x-content-type-options'), 'nosniff', where)
  assert.ok(response.headers.get('cache-control'), `${where} says what caches may do with it.`)
  if (method === 'OPTIONS' || method === 'HEAD') return
  const route = routeOf(method, path)
  if (response.headers.get('content-type') === 'application/problem+json')
    return checkProblem(where, response, route)
  if (PAGES.test(path) || path.startsWith('/console')) return
  assert.ok(route !== undefined, `${where} is in the document.`)
  const documented = route.responses[response.status] as DocumentedResponse | undefined
  assert.ok(documented !== undefined, `${where} is a documented status.`)
  checkBody(where, response, documented)
}

function routeOf(method: string, path: string): Route | undefined {
  return ENDPOINTS.map((endpoint) => endpoint.route).find(
    (each) =>
      each.method === method.toLowerCase() &&
      each.hide !== true &&
      new RegExp(`^${each.path.replaceAll(/\{\w+\}/g, '[^/?]+')}(?:\\?|$)`).test(path),
  )
}

function checkProblem(where: string, response: SeenResponse, route: Route | undefined): void {
  const problem = problemSchema.parse(JSON.parse(response.text))
  assert.equal(problem.status, response.status, where)
  const isForShippers = route?.operationId === 'produceLines' && response.status === 503
  if (problem.code !== 'partial-append' && !isForShippers)
    assert.equal(response.status, HTTP_STATUS[problem.code], where)
  assert.equal(response.headers.get('cache-control'), 'no-store', where)
  assert.equal(problem.requestId, response.headers.get('request-id'), where)
  assert.ok(problem.hint.length > 0 && problem.detail.length > 0, `${where} says what to try.`)
  assert.ok(
    !response.text.includes('.ts:') && !response.text.includes('.js:'),
    `${where} leaks no stack trace.`,
  )
  if (route === undefined || COMMON_CODES.includes(problem.code)) return
  assert.ok(route.problems?.includes(problem.code), `${where} documents ${problem.code}.`)
}

function checkBody(where: string, response: SeenResponse, documented: DocumentedResponse): void {
  if (documented.content === undefined) return assert.equal(response.text, '', `${where} has no body.`)
  const [type = '', media] = Object.entries(documented.content)[0] ?? []
  const essence = (response.headers.get('content-type') ?? '').split(';', 1)[0]
  // A raw value has the type that its producer named.
  if (type !== 'application/octet-stream') assert.equal(essence, type, where)
  if (type !== 'application/json' || media === undefined) return
  const body: unknown = JSON.parse(response.text)
  // zod drops what a schema does not name: a difference is an undocumented field.
  assert.deepEqual(media.schema.parse(body), body, where)
}

/** The OpenAPI document of all operations, including those for Synod's own tools, as a client would parse it. */
export function wholeDocument(): object {
  return JSON.parse(JSON.stringify(openapiDocument(ENDPOINTS, { ...USER_TAGS, ...TOOL_TAGS }))) as object
}
