import type { IncomingMessage, ServerResponse } from 'node:http'
import { getRequestListener } from '@hono/node-server'
import { OpenAPIHono, z, type RouteHandler } from '@hono/zod-openapi'
import type { Handler, MiddlewareHandler } from 'hono'

import { SynodError } from '../../../base/errors.ts'
import { RequestCaller } from '../server/caller.ts'
import type { RequestContext } from '../server/context.ts'
import { checkRecordable } from '../server/request-audit.ts'
import type { Endpoint, Route } from './endpoint.ts'
import { parameterError, validateBody } from './validation.ts'

interface Env {
  readonly Bindings: RequestContext & {
    readonly body: Buffer | undefined
    /** The request comes from the broker's own machine, and no proxy has relayed it. */
    readonly isLocal: boolean
  }
}

/**
 * Defines an endpoint that Hono serves. Parameters and body are validated against the route, and the compiler checks
 * the handler's JSON responses against it. `c.env` is the request context.
 */
export function honoEndpoint<R extends Route>({
  route,
  handle,
}: {
  route: R
  handle: RouteHandler<R, Env>
}): Endpoint {
  let app: OpenAPIHono<Env> | undefined
  const serve = (request: IncomingMessage, response: ServerResponse, env: Omit<Env['Bindings'], 'isLocal'>) =>
    run((app ??= createApp(route, handle as Handler<Env>)), request, response, {
      ...env,
      isLocal: new RequestCaller(request, env.address).isLocal,
    })
  if (route.request?.body === undefined)
    return {
      route,
      handle: (request, response, context) => serve(request, response, { ...context, body: undefined }),
    }
  return {
    route,
    body: 'admin',
    handle: (request, response, context, { body }) => serve(request, response, { ...context, body }),
  }
}

function createApp(route: Route, handle: Handler<Env>): OpenAPIHono<Env> {
  const app = new OpenAPIHono<Env>({
    defaultHook: (result) => {
      if (!result.success) throw parameterError(result.error)
    },
  })
  // Rethrow, so that the dispatcher turns every error into a problem document.
  app.onError((error) => {
    throw error
  })
  app.notFound((c) => {
    throw new SynodError('not-found', `There is nothing at '${c.env.path.slice(0, 300)}'.`)
  })
  app.use(setContentLength)
  // The dispatcher has already read the body within the gateway's limits, so Hono must not read it.
  const { body, ...request } = route.request ?? {}
  const [media] = Object.values(body?.content ?? {})
  const schema = media !== undefined && 'schema' in media ? media.schema : undefined
  const validated: Handler<Env> = (c, next) => {
    if (c.env.body !== undefined && schema instanceof z.ZodObject) {
      const fields = validateBody(schema, c.env.body, body?.required === true)
      if (c.env.changes !== undefined) checkRecordable(fields)
      c.req.addValidatedData('json', fields)
      for (const [name, value] of Object.entries(fields)) c.env.changes?.set(name, value)
    }
    return handle(c, next)
  }
  app.openapi({ ...route, request }, validated)
  return app
}

/** Hono drops the body of a response to HEAD before the adapter can measure it. */
const setContentLength: MiddlewareHandler = async (c, next) => {
  await next()
  if (c.res.status === 204 || c.res.status === 304) return
  const { byteLength } = await c.res.clone().arrayBuffer()
  c.res.headers.set('Content-Length', String(byteLength))
}

/** Resolves when the handler has returned, so a slow client does not keep its request body in the memory budget. */
function run(
  app: OpenAPIHono<Env>,
  request: IncomingMessage,
  response: ServerResponse,
  env: Env['Bindings'],
): Promise<void> {
  request.url = absoluteUrl(env)
  return new Promise((resolve, reject) => {
    const fetch = async (webRequest: Request): Promise<Response> => {
      const result = await app.fetch(webRequest, env)
      // The metrics read the status before the adapter has written it.
      response.statusCode = result.status
      resolve()
      return result
    }
    // The broker can be embedded, so it must not replace the global Request and Response.
    const options = { overrideGlobalObjects: false, autoCleanupIncoming: false, errorHandler: reject }
    getRequestListener(fetch, options)(request, response).catch(reject)
  })
}

/**
 * Uses a fixed host, because the adapter rejects valid Host headers that are not in canonical form. Rejects targets
 * that URL parsing would change: a DELETE of `orders#old` must not delete `orders`.
 */
function absoluteUrl({ path, search }: RequestContext): string {
  const url = new URL(`http://broker${path}${search === '' ? '' : `?${search}`}`)
  if (url.pathname === path && !search.includes('#')) return url.href
  throw new SynodError('malformed-request', `The URL of '${path.slice(0, 300)}' is ambiguous.`, {
    hint: 'Percent-encode special characters: # is %23.',
  })
}
