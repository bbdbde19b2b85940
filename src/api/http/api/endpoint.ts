import { RESPONSE_ALREADY_SENT } from '@hono/node-server/utils/response'
import type { RouteConfig, RouteHandler } from '@hono/zod-openapi'
import type { Handler } from 'hono'

import type { ErrorCode } from '../../../base/errors.ts'
import type { AccessRule } from '../../service/caller.ts'
import type { BodyKind } from '../server/body-reader.ts'
import type { ApiRequest, Exchange } from '../server/context.ts'
import { sendResponse, type TextResponse } from '../server/response.ts'
import { inputReader, type RouteInput } from './validation.ts'

/** The sections of the document from which users generate clients. */
export const USER_TAGS = {
  topics: 'Topics and their partitions',
  records: 'Producing and reading',
  values: 'The latest value of each key',
  transactions: 'Writes to several topics, all or nothing',
  schedules: 'Records for later',
  groups: 'Consumer groups: workers that share the records of a topic',
  webhooks: 'Records that the brokers send to a URL',
  cluster: 'The cluster and its brokers',
  operations: 'Long-running changes to replica placement',
  access: 'API keys, tokens, and the identity of the caller',
}

/** The sections that applications do not need. They have a document of their own, openapi/tools.yaml. */
export const TOOL_TAGS = {
  tools: 'For the synod command and the console. These operations may change in any release',
  management: 'Probes, metrics and the documents of the API',
}

/** The OpenAPI description of an endpoint. `hide` keeps it out of the document. */
export type Route = RouteConfig & {
  readonly operationId: string
  /** The section of the API reference. */
  readonly tags: [keyof typeof USER_TAGS | keyof typeof TOOL_TAGS]
  /** The right that the caller needs. The first path parameter is taken as the topic, and the second as the group. */
  readonly access: AccessRule
  /** Whether the audit log records this operation. By default, its method and its `access` rule decide. */
  readonly isAudited?: boolean
  /** Marks a routine POST that acts on whatever has its name. Like a PUT, it is dropped if its client has given it up. */
  readonly isReplacing?: true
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

/** The handler of a direct endpoint. The fast path bypasses Node's server, so it has no response object to write to. */
type DirectHandler<Input extends unknown[]> =
  | {
      readonly hasFastPath?: undefined
      readonly handle: (exchange: Exchange, ...input: Input) => Promise<TextResponse | void>
    }
  | {
      readonly hasFastPath: true
      readonly body: BodyKind
      readonly handle: (request: ApiRequest, ...input: Input) => Promise<TextResponse>
    }

/** An endpoint that needs nothing from Hono. `serve` calls `handle`, and sends the response. */
type DirectEndpoint = Definition &
  DirectHandler<[]> & { readonly serve: (exchange: Exchange) => Promise<void> }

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

/** Like `endpoint`, for a handler that needs nothing from Hono. The handler returns its response, or writes it by itself. */
export function directEndpoint<R extends Route>(
  definition: Pick<Definition, 'body'> & { readonly route: R } & DirectHandler<[RouteInput<R>]>,
): DirectEndpoint {
  const readInput = inputReader(definition.route)
  const handle = (request: Exchange): Promise<TextResponse | void> =>
    definition.handle(request, readInput(request.params, request.query, request.incoming.headers))
  const serve = async (exchange: Exchange) => {
    const response = await handle(exchange)
    if (response !== undefined) sendResponse(exchange.outgoing, response)
  }
  return { ...definition, handle, serve } as DirectEndpoint
}

/** The content types of JSON request bodies. A route documents only one of them, but accepts both. */
export const JSON_TYPES = ['application/json', 'application/merge-patch+json']

/**
 * The return value of a handler that wrote its response directly to `c.env.outgoing`. Streams and bulk responses do that, because a web
 * Response costs tens of microseconds and a copy of its body.
 */
export const ALREADY_SENT = RESPONSE_ALREADY_SENT as never
