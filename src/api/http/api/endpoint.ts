import type { IncomingMessage, ServerResponse } from 'node:http'
import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import type { RouteConfig, RouteHandler } from '@hono/zod-openapi'
import type { Handler } from 'hono'

import type { ErrorCode } from '../../../base/errors.ts'
import type { ProduceParts } from '../../service/produce/plan.ts'
import type { BodyKind } from '../server/body-reader.ts'
import type { AccessRule } from '../server/credentials.ts'
import type { RequestContext } from '../server/context.ts'
import type { Query } from '../server/request.ts'

/** The OpenAPI description of an endpoint. `hide` keeps it out of the document. */
export type Route = RouteConfig & {
  readonly operationId: string
  /** The section of the API reference. */
  readonly tags: ['topics' | 'records' | 'groups' | 'cluster' | 'operations' | 'access' | 'management']
  /** What the caller needs. The first path parameter is taken as the topic, and the second as the group. */
  readonly access: AccessRule
  readonly summary: string
  readonly description: string
  /** The errors of this operation, besides those that any request can cause. Tests fail on any other. */
  readonly problems?: readonly ErrorCode[]
}

/** One request and its response. Handlers get it as `c.env`. */
export interface Exchange extends RequestContext {
  readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
  /** The client waits for `100 Continue` before it sends the body. */
  readonly awaitsContinue: boolean
  /** The text of the parameters that the route declares. */
  readonly query: Query
  /** Empty unless the endpoint has `body`. */
  readonly body: Buffer
  readonly parts: ProduceParts
}

interface Definition {
  readonly route: Route
  /** The limit on read bytes slows the response down instead of rejecting the request. */
  readonly isStream?: true
  /** Unknown query parameters are no error, and the handler gets none. */
  readonly ignoresQuery?: true
  readonly body?: BodyKind | undefined
}

/** An endpoint that validates its own input, and writes its own response. */
export interface NodeEndpoint extends Definition {
  readonly handle: (
    request: IncomingMessage,
    response: ServerResponse,
    context: RequestContext,
    input: Exchange,
  ) => Promise<void>
}

interface HonoEndpoint extends Definition {
  readonly handler: Handler
}

/** Routing, the check of the caller, validation and the OpenAPI document all derive from this one definition. */
export type Endpoint = HonoEndpoint | NodeEndpoint

/**
 * Defines an endpoint. `c.req.valid` returns what the route's schemas make of `param`, `query`, `header` and `json`, and
 * the compiler checks the handler's responses against the route. A handler reports an error by throwing a SynodError.
 */
export function endpoint<R extends Route>({
  handle,
  ...definition
}: Omit<Definition, 'route' | 'body'> & {
  readonly route: R
  readonly handle: RouteHandler<R, { Bindings: Exchange }>
}): Endpoint {
  const hasJsonBody = Object.keys(definition.route.request?.body?.content ?? {}).some((type) =>
    JSON_TYPES.includes(type),
  )
  return { ...definition, body: hasJsonBody ? 'admin' : undefined, handler: handle as Handler }
}

/** Each route documents one of these types and accepts both. */
export const JSON_TYPES = ['application/json', 'application/merge-patch+json']

/**
 * What a handler returns after it has written to `c.env.outgoing`. Streams and bulk responses do that, because a web
 * Response costs tens of microseconds and a copy of its body.
 */
export const ALREADY_SENT = RESPONSE_ALREADY_SENT as never
