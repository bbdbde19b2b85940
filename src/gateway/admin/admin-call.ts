import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../errors.ts'
import { parseJson, withoutBom } from '../records/json-slices.ts'
import { namedContentType } from '../records/record-draft.ts'
import { withoutUnsetFields } from '../records/unset-fields.ts'
import type { RequestContext } from '../server/context.ts'
import { sendResponse } from '../server/response.ts'
import type { Route } from '../server/route-table.ts'
import type { createAdmin } from './admin.ts'

/** The types under which JSON may come. One is documented for each operation, the other is understood as well. */
const JSON_TYPES = ['application/json', 'application/merge-patch+json']

/**
 * Hands a request to the administration and its answer back. The body was read before, within bounds; the path is known
 * to exist. Errors: 'malformed-request', 'unsupported-media-type' and all that the operation throws.
 */
export async function callAdmin(
  admin: ReturnType<typeof createAdmin>,
  request: IncomingMessage,
  response: ServerResponse,
  call: { readonly context: RequestContext; readonly route: Route; readonly body: Buffer | undefined },
): Promise<void> {
  const { context, route, body } = call
  const headers = new Headers()
  const ifMatch = request.headers['if-match']
  if (ifMatch !== undefined) headers.set('If-Match', ifMatch)
  const [type, media] = Object.entries(route.operation.request?.body?.content ?? {})[0] ?? []
  let json: string | null = null
  if (
    body !== undefined &&
    type !== undefined &&
    (body.byteLength > 0 || route.operation.request?.body?.required === true)
  ) {
    checkJsonType(request.headers['content-type'], type)
    headers.set('Content-Type', type)
    const schema = media !== undefined && 'schema' in media ? media.schema : undefined
    json = JSON.stringify(withoutUnsetFields(schema, parseJson(withoutBom(body))), keepInfinity)
  }
  const url = urlOf(context)
  const method = request.method === 'HEAD' ? 'GET' : (request.method ?? 'GET')
  const made = new Request(url, { method, headers, body: json })
  const answer = await admin.fetch(made, { context })
  const text = await answer.text()
  sendResponse(response, { status: answer.status, headers: Object.fromEntries(answer.headers), body: text })
}

/**
 * Only path and query matter here: names on the wire are checked by the route table and the query parser. The framework reads
 * them from a URL, which ends at a '#' and resolves dots: it must not delete `orders` for who wrote `orders#old`.
 */
function urlOf({ path, search }: RequestContext): URL {
  const url = new URL(`http://broker${path}${search === '' ? '' : `?${search}`}`)
  if (url.pathname === path && !search.includes('#')) return url
  throw new SynodError(
    'malformed-request',
    `'${path.slice(0, 300)}' is another address when it is read as a URL.`,
    {
      hint: 'Percent-encode what is no letter or digit: # is %23.',
    },
  )
}

/** A number such as 1e999 parses as Infinity. It must fail validation, and not turn into `null`, which some settings accept. */
function keepInfinity(_name: string, value: unknown): unknown {
  return typeof value === 'number' && !Number.isFinite(value) ? Math.sign(value) * Number.MAX_VALUE : value
}

/** A body without a type, or with the one that curl adds by itself, is taken for what it has to be. */
export function checkJsonType(contentType: string | undefined, documented: string): void {
  const named = namedContentType(contentType)
  if (named === undefined) return
  const essence = (named.split(';', 1)[0] ?? '').trim().toLowerCase()
  if (essence === documented || JSON_TYPES.includes(essence)) return
  throw new SynodError('unsupported-media-type', `The body is '${named.slice(0, 100)}'.`, {
    hint: `Send it as JSON, with Content-Type: ${documented}.`,
  })
}
