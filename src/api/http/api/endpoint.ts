import type { IncomingMessage, ServerResponse } from 'node:http'
import type { RouteConfig } from '@hono/zod-openapi'

import type { ProduceParts } from '../records/append.ts'
import type { BodyKind } from '../server/body-reader.ts'
import type { AccessRule } from '../server/caller.ts'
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
}

/**
 * The single definition of an endpoint. Routing, the accepted query parameters, dispatch and the OpenAPI document all
 * derive from it.
 */
export type Endpoint = {
  readonly route: Route
  /** The limit on read bytes slows the response down instead of rejecting the request. */
  readonly isStream?: true
  /** Unknown query parameters are no error, and the handler gets none. */
  readonly ignoresQuery?: true
} & (
  | { readonly body?: undefined; readonly handle: Handler<HandlerInput> }
  | { readonly body: BodyKind; readonly handle: Handler<HandlerInput & { readonly body: Buffer }> }
)

/** Writes the response, or throws a SynodError that the dispatcher sends as a problem document. */
type Handler<Input> = (
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  input: Input,
) => Promise<void>

interface HandlerInput {
  /** Contains only parameters that the route declares. The handler validates their values. */
  readonly query: Query
  readonly parts: ProduceParts
  /** The client waits for `100 Continue` before it sends the body. */
  readonly awaitsContinue: boolean
}
