import assert from 'node:assert/strict'

import { ENDPOINTS } from '../../../../src/api/http/docs/endpoints.ts'
import { COMMON_CODES } from '../../../../src/api/http/api/responses.ts'
import { problemSchema } from '../../../../src/api/http/api/schemas.ts'

const PAGES = /^\/(?:(?:docs|problems)(?:\/[\w.-]+)*)?$/

interface SeenResponse {
  readonly status: number
  readonly headers: Headers
  readonly text: string
}

interface DocumentedResponse {
  readonly description: string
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
  const responses = responsesOf(method, path)
  if (response.headers.get('content-type') === 'application/problem+json')
    return checkProblem(where, response, responses)
  if (PAGES.test(path) || path.startsWith('/console')) return
  assert.ok(responses !== undefined, `${where} is in the document.`)
  const documented = responses.get(String(response.status))
  assert.ok(documented !== undefined, `${where} is a documented status.`)
  checkBody(where, response, documented)
}

function responsesOf(method: string, path: string): ReadonlyMap<string, DocumentedResponse> | undefined {
  const route = ENDPOINTS.map((endpoint) => endpoint.route).find(
    (each) =>
      each.method === method.toLowerCase() &&
      each.hide !== true &&
      new RegExp(`^${each.path.replaceAll(/\{\w+\}/g, '[^/?]+')}(?:\\?|$)`).test(path),
  )
  return route && new Map(Object.entries(route.responses as Record<string, DocumentedResponse>))
}

function checkProblem(
  where: string,
  response: SeenResponse,
  responses: ReadonlyMap<string, DocumentedResponse> | undefined,
): void {
  const problem = problemSchema.parse(JSON.parse(response.text))
  assert.equal(problem.status, response.status, where)
  assert.equal(response.headers.get('cache-control'), 'no-store', where)
  assert.equal(problem.requestId, response.headers.get('request-id'), where)
  assert.ok(problem.hint.length > 0 && problem.detail.length > 0, `${where} says what to try.`)
  assert.ok(
    !response.text.includes('.ts:') && !response.text.includes('.js:'),
    `${where} leaks no stack trace.`,
  )
  if (responses === undefined || COMMON_CODES.includes(problem.code)) return
  const named = [...responses.values()].some(({ description }) => description.includes(`\`${problem.code}\``))
  assert.ok(named, `${where} documents ${problem.code}.`)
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
