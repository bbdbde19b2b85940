import type { IncomingMessage } from 'node:http'

import { SynodError } from '../../base/errors.ts'
import { JSON_TYPES, type Endpoint, type Exchange, type Route } from './api/endpoint.ts'
import type { Arrival, Gate } from '../service/gate.ts'
import { namedContentType } from './records/record-draft.ts'
import type { BodyKind, BodyReader } from './server/body-reader.ts'
import { admitAgain } from './server/credentials.ts'
import { isChange } from '../service/audit.ts'
import { limitRequest } from './server/request-limits.ts'
import { checkEncoding, parseQuery } from './server/request.ts'

/** An exchange while the steps fill it in. */
export type OpenExchange = Writable<Exchange & Arrival>
type Writable<Fields> = { -readonly [Name in keyof Fields]: Fields[Name] }

/** What happens to a request between routing and its handler. The Hono app and the produce requests both use these steps. */
export class Steps {
  readonly #gate: Gate
  readonly #bodies: BodyReader
  readonly #endpoint: Endpoint
  readonly #queryNames: readonly string[]
  readonly #isProduce: boolean

  constructor(endpoint: Endpoint, { gate, bodies }: { readonly gate: Gate; readonly bodies: BodyReader }) {
    this.#gate = gate
    this.#bodies = bodies
    this.#endpoint = endpoint
    const query = endpoint.route.request?.query
    this.#queryNames = query !== undefined && 'shape' in query ? Object.keys(query.shape) : []
    this.#isProduce = endpoint.body === 'record' || endpoint.body === 'batch'
  }

  /**
   * Checks the caller's rights and limits. Nothing is parsed or looked up before this, so a rejected caller learns nothing.
   * Returns a promise only if it has to wait.
   */
  admit(exchange: OpenExchange, params: readonly string[]): Promise<void> | undefined {
    const { route } = this.#endpoint
    exchange.operationId = route.operationId
    exchange.params = params
    exchange.rule = route.access
    return this.#gate.admit(exchange.incoming, exchange, {
      rule: route.access,
      target: { topic: params[0], group: params[1] },
      limit: (meter) => limitRequest(meter, this.#endpoint, exchange.outgoing),
      audit: !this.#isProduce && isChange(route) ? 'change' : 'secret-use',
    })
  }

  /** Rejects unknown query parameters and a compressed body, then buffers the body if the endpoint wants it, and calls `next`. */
  read(exchange: OpenExchange, next: (exchange: Exchange) => Promise<void>): Promise<void> {
    const { route, body, ignoresQuery } = this.#endpoint
    exchange.query = parseQuery(ignoresQuery ? '' : exchange.search, this.#queryNames)
    if (route.request?.body !== undefined) checkEncoding(exchange.incoming)
    return body === undefined ? next(exchange) : this.#withBody(exchange, body, next)
  }

  /** The body counts against the memory budget until `next` has ended. */
  async #withBody(
    exchange: OpenExchange,
    kind: BodyKind,
    next: (exchange: Exchange) => Promise<void>,
  ): Promise<void> {
    const { incoming, outgoing, meter, awaitsContinue, longRequests, parts } = exchange
    if (this.#isProduce) parts.admission.check(meter.writer, Number(incoming.headers['content-length'] ?? 0))
    const { changeCount } = longRequests
    // A client could send the headers early, and the body after its key was revoked.
    const recheck = (): void => {
      if (longRequests.changeCount !== changeCount) admitAgain(exchange)
    }
    const body = await this.#bodies.read(incoming, outgoing, { kind, meter, awaitsContinue, recheck })
    let leave: (() => void) | undefined
    try {
      recheck()
      if (this.#isProduce) leave = parts.admission.enter(meter.writer, body.bytes.length)
      if (kind !== 'record') checkJsonType(incoming, this.#endpoint.route, body.bytes)
      exchange.body = body.bytes
      await next(exchange)
    } finally {
      leave?.()
      body.claim.release()
      // A slow client keeps the exchange alive.
      exchange.body = NO_BODY
    }
  }
}

export const NO_BODY: Buffer = Buffer.alloc(0)

/** A body without a content type, or with curl's default type, counts as JSON. */
function checkJsonType(request: IncomingMessage, route: Route, body: Buffer): void {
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
