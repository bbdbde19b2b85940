import { SynodError } from '../../base/errors.ts'
import type { Claim } from '../../base/pools/pool.ts'
import { isChange } from '../service/audit.ts'
import type { Policy } from '../service/gate.ts'
import { checkWriteCapacity } from '../service/produce/write.ts'
import { JSON_TYPES, type Endpoint, type Route } from './api/endpoint.ts'
import { listNamesOf, queryNamesOf } from './api/validation.ts'
import { LINE_BATCH_BYTES } from './lines/line-batches.ts'
import { namedContentType } from './records/record-draft.ts'
import type { BodyKind, BodyReader } from './server/body-reader.ts'
import { NO_BODY, type ApiRequest, type Exchange } from './server/context.ts'
import { admitRequest } from './server/credentials.ts'
import { gunzipBody, looksGzipped } from './server/gzip-body.ts'
import { checkEncoding, isGzipped, parseQuery, type RequestHead } from './server/request.ts'

const COPY_VALUES_MAX = 20_000

/** The work between routing and the handler: authorization, parsing the query and buffering the body. Used with and without Hono. */
export class Steps {
  readonly #bodies: BodyReader
  readonly #endpoint: Endpoint
  readonly #queryNames: readonly string[]
  readonly #listNames: readonly string[]
  readonly #limit: Policy['limit']
  readonly #audit: Policy['audit']

  constructor(endpoint: Endpoint, bodies: BodyReader) {
    this.#bodies = bodies
    this.#endpoint = endpoint
    this.#queryNames = queryNamesOf(endpoint.route)
    this.#listNames = listNamesOf(endpoint.route)
    this.#limit = limitOf(endpoint)
    this.#audit = isChange(endpoint.route) ? 'change' : 'secret-use'
  }

  /**
   * Checks the caller's rights and limits. Nothing is parsed or looked up before this, so a rejected caller learns nothing.
   * Returns a promise only if it has to wait.
   */
  admit(request: ApiRequest, params: readonly string[]): Promise<void> | undefined {
    const { route } = this.#endpoint
    request.operationId = route.operationId
    request.params = params
    const need = (request.need = { rule: route.access, topic: params[0], group: params[1] })
    return admitRequest(request, request.incoming, { need, limit: this.#limit, audit: this.#audit })
  }

  /** Rejects unknown query parameters and a compressed body, then buffers the body if the endpoint wants it, and calls `next`. */
  read(exchange: Exchange, next: () => Promise<void>): Promise<void> {
    const { body } = this.#endpoint
    if (this.#limit === 'readBytesPerSecond') payWhenSent(exchange)
    this.#checkHead(exchange)
    return body === undefined ? next() : this.#withBody(exchange, body, next)
  }

  /** Checks a request whose body has already arrived. Returns the body's memory reservation; release it when the handler has ended. */
  accept(request: ApiRequest, kind: BodyKind, bytes: Buffer): Claim {
    this.#checkHead(request)
    const claim = this.#bodies.accept(kind, request.meter, bytes.length)
    try {
      this.#setBody(request, kind, bytes)
      return claim
    } catch (error) {
      claim.release()
      throw error
    }
  }

  #checkHead(request: ApiRequest): void {
    const { route, body, ignoresQuery } = this.#endpoint
    const { incoming } = request
    request.query = parseQuery(ignoresQuery ? '' : request.search, this.#queryNames, this.#listNames)
    if (route.request?.body !== undefined && !(body === 'lines' && isGzipped(incoming)))
      checkEncoding(incoming)
    if (body === undefined || body === 'admin') return
    const byteCount = Number(incoming.headers['content-length'] ?? 0)
    // A `lines` body is stored one batch at a time, so the write queue needs space for only one batch.
    checkWriteCapacity(request, body === 'lines' ? Math.min(byteCount, LINE_BATCH_BYTES) : byteCount)
  }

  #setBody(request: ApiRequest, kind: BodyKind, bytes: Buffer): void {
    request.authorize(request.need)
    if (kind === 'copy') checkCopyBody(request.incoming, this.#endpoint.route, bytes)
    else if (kind === 'batch' || kind === 'admin')
      checkJsonType(request.incoming, this.#endpoint.route, bytes)
    request.body = bytes
  }

  /** Buffers the body, then calls `next`. The body counts against the memory budget until `next` has ended. */
  async #withBody(exchange: Exchange, kind: BodyKind, next: () => Promise<void>): Promise<void> {
    const { incoming, outgoing, meter, awaitsContinue, need } = exchange
    // Authorize again while the body arrives: a client could send the headers early, and the body after its key was revoked.
    const recheck = (): void => exchange.authorize(need)
    const body = await this.#bodies.read(incoming, outgoing, { kind, meter, awaitsContinue, recheck })
    try {
      const isPacked = kind === 'lines' && (isGzipped(incoming) || looksGzipped(body.bytes))
      this.#setBody(exchange, kind, isPacked ? await gunzipBody(exchange, body) : body.bytes)
      await next()
    } finally {
      body.claim.release()
      // Drop the body now, because a slow client keeps the request object in memory.
      exchange.body = NO_BODY
    }
  }
}

/** The byte rate limit to check before a request runs. Streaming reads and uploads have none: they are slowed down, not rejected. */
function limitOf({ route: { access }, body, isStream }: Endpoint): Policy['limit'] {
  if (body !== undefined && body !== 'admin') return 'produceBytesPerSecond'
  const isRead = ['read', 'read-keys', 'consume'].includes(access) && body === undefined && isStream !== true
  return isRead ? 'readBytesPerSecond' : undefined
}

/** Counts the response's Content-Length against the caller's read rate limit once the response is ready. HEAD costs the same as GET. */
function payWhenSent({ meter, principal, outgoing }: Exchange): void {
  if (principal.limits.readBytesPerSecond === undefined) return
  outgoing.once('prefinish', () => {
    if (outgoing.statusCode === 200)
      meter.pay('readBytesPerSecond', Number(outgoing.getHeader('content-length') ?? 0))
  })
}

/** Limits the number of JSON values in a restore request. Its byte limit is high, and a body full of tiny values would parse slowly. */
function checkCopyBody(request: RequestHead, route: Route, body: Buffer): void {
  if (route.request?.body?.content['application/json'] === undefined) return
  checkJsonType(request, route, body)
  let count = 0
  for (const mark of ',[{')
    for (let at = body.indexOf(mark); at >= 0; at = body.indexOf(mark, at + 1))
      if (++count > COPY_VALUES_MAX)
        throw new SynodError('batch-too-large', `The body has more than ${COPY_VALUES_MAX} JSON values.`, {
          hint: 'Send the copy as you have received it.',
        })
}

/** Throws 'unsupported-media-type' unless the content type is JSON. A missing type, or curl's default, counts as JSON. */
function checkJsonType(request: RequestHead, route: Route, body: Buffer): void {
  const type = namedContentType(request.headers['content-type'])
  if (type === undefined || (body.length === 0 && route.request?.body?.required !== true)) return
  if (JSON_TYPES.includes((type.split(';', 1)[0] ?? '').trim().toLowerCase())) return
  const [documented] = Object.keys(route.request?.body?.content ?? {})
  throw new SynodError(
    'unsupported-media-type',
    `The content type '${type.slice(0, 100)}' is not supported.`,
    { hint: `Send JSON with Content-Type: ${documented}.` },
  )
}
