import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import type { RouteConfig, RouteHandler } from '@hono/zod-openapi'
import type { Handler } from 'hono'

import type { ErrorCode } from '../../../base/errors.ts'
import type { AccessRule } from '../../service/caller.ts'
import type { BodyKind } from '../server/body-reader.ts'
import type { ApiRequest, Exchange } from '../server/context.ts'
import { sendResponse, type TextResponse } from '../server/response.ts'
import { inputReader, type RouteInput } from './validation.ts'

/** The OpenAPI description of an endpoint. `hide` keeps it out of the document. */
export type Route = RouteConfig & {
  readonly operationId: string
  /** The section of the API reference. */
  readonly tags: ['topics' | 'records' | 'groups' | 'cluster' | 'operations' | 'access' | 'management']
  /** The right that the caller needs. The first path parameter is taken as the topic, and the second as the group. */
  readonly access: AccessRule
  /** Records this operation in the audit log, even though operations with its `access` rule normally are not. */
  readonly isAudited?: true
  readonly summary: string
  readonly description: string
  /** The errors of this operation, besides those that any request can cause. Tests fail on any other. */
  readonly problems?: readonly ErrorCode[]
}

interface Definition {
  readonly route: Route
  /** Marks a streaming response. A caller over its read rate limit is slowed down instead of rejected. */
  readonly isStream?: true
  /** Unknown query parameters are not an error, and the handler gets none. */
  readonly ignoresQuery?: true
  /** The audit log does not copy the fields of the body. */
  readonly hidesBody?: true
  readonly body?: BodyKind | undefined
}

/** An endpoint that needs nothing from Hono, so the dispatcher can call it directly. */
export interface DirectEndpoint extends Definition {
  readonly serve: (exchange: Exchange) => Promise<void>
}

/** An endpoint that needs neither Hono nor Node's HTTP server, so the raw-socket fast path for produce requests can call it too. */
export interface ProduceEndpoint extends DirectEndpoint {
  readonly body: BodyKind
  readonly respond: (request: ApiRequest) => Promise<TextResponse>
}

interface HonoEndpoint extends Definition {
  readonly handler: Handler
}

/** A route and its handler. Routing, authorization, validation and the OpenAPI document all derive from this definition. */
export type Endpoint = HonoEndpoint | DirectEndpoint

/**
 * Defines an endpoint. `c.req.valid` returns the validated `param`, `query`, `header` and `json`, and the compiler checks the
 * handler's responses against the route. A handler reports an error by throwing a SynodError.
 */
export function endpoint<R extends Route>({
  handle,
  ...definition
}: Omit<Definition, 'route'> & {
  readonly route: R
  readonly handle: RouteHandler<R, { Bindings: Exchange }>
}): Endpoint {
  const hasJsonBody = Object.keys(definition.route.request?.body?.content ?? {}).some((type) =>
    JSON_TYPES.includes(type),
  )
  return { body: hasJsonBody ? 'admin' : undefined, ...definition, handler: handle as Handler }
}

/** Defines an endpoint that dispatch.ts can call without going through Hono. The handler writes its own response. */
export function directEndpoint<R extends Route>({
  handle,
  ...definition
}: Pick<Definition, 'body'> & {
  readonly route: R
  readonly handle: (exchange: Exchange, input: RouteInput<R>) => Promise<void>
}): DirectEndpoint {
  const readInput = inputReader(definition.route)
  return {
    ...definition,
    serve: (exchange) =>
      handle(exchange, readInput(exchange.params, exchange.query, exchange.incoming.headers)),
  }
}

/** Defines a produce endpoint. Its handler returns the response as a value, so it runs without Hono or Node's HTTP server. */
export function produceEndpoint<R extends Route>({
  handle,
  ...definition
}: {
  readonly route: R
  readonly body: BodyKind
  readonly handle: (request: ApiRequest, input: RouteInput<R>) => Promise<TextResponse>
}): ProduceEndpoint {
  const readInput = inputReader(definition.route)
  const respond = (request: ApiRequest) =>
    handle(request, readInput(request.params, request.query, request.incoming.headers))
  return {
    ...definition,
    respond,
    serve: (exchange) => respond(exchange).then((response) => sendResponse(exchange.outgoing, response)),
  }
}

/** The content types of JSON request bodies. A route documents only one of them, but accepts both. */
export const JSON_TYPES = ['application/json', 'application/merge-patch+json']

/**
 * The return value of a handler that wrote its response directly to `c.env.outgoing`. Streams and bulk responses do that, because a web
 * Response costs tens of microseconds and a copy of its body.
 */
export const ALREADY_SENT = RESPONSE_ALREADY_SENT as never
