import { getRequestListener } from '@hono/node-server'
import { z } from '@hono/zod-openapi'
import { Hono, type Handler, type MiddlewareHandler } from 'hono'
import { RegExpRouter } from 'hono/router/reg-exp-router'

import { SynodError } from '../../base/errors.ts'
import { invariant } from '../../base/invariant.ts'
import { auditSuccess, checkRecordable, isChange } from '../service/audit.ts'
import { paceUnauthenticated } from '../service/gate.ts'
import { ALREADY_SENT, type Endpoint, type Route } from './api/endpoint.ts'
import { inputReader, paramNamesOf, validateBody } from './api/validation.ts'
import { CONSOLE_PATH } from './routes/console.ts'
import type { BodyReader } from './server/body-reader.ts'
import type { Exchange } from './server/context.ts'
import { sendOptions } from './server/cors.ts'
import { decodePath } from './server/request.ts'
import { setCommonHeaders } from './server/response.ts'
import { Steps } from './steps.ts'

interface Env {
  readonly Bindings: Exchange
}

export type App = Hono<Env>

/** A late request with one of these methods could undo a later change, even if it is too routine for the audit log. */
const REPLACING_METHODS = ['put', 'patch', 'delete']

/** Builds the Hono app. Every endpoint runs the same chain: authorize, read the query and body, audit, validate, handle. */
export function createApp(endpoints: readonly Endpoint[], bodies: BodyReader): App {
  const app = new Hono<Env>({
    // RegExpRouter throws if one route has a parameter where another has a fixed segment. Hono's default router would instead fall back to
    // a slower one, which costs page reads 4%.
    router: new RegExpRouter(),
    // Route on the undecoded path. Otherwise `/%761/…` would reach the API but escape the origin checks, which look for `/v1/`.
    getPath: (_, options) => options!.env!.path,
  })
  const methodsByPath = new Map<string, string[]>()
  for (const endpoint of endpoints) {
    const { route } = endpoint
    const path = route.path.replaceAll(/\{(\w+)\}/g, ':$1')
    const method = route.method.toUpperCase()
    const methods = methodsByPath.get(path) ?? []
    invariant(!methods.includes(method), 'Two endpoints have the same method and path.')
    methodsByPath.set(path, [...methods, method])
    for (const handler of chainOf(endpoint, new Steps(endpoint, bodies))) app.on(method, path, handler)
  }
  for (const [path, methods] of methodsByPath) app.all(path, otherMethods(methods))
  app.notFound((c) => {
    const { path } = c.env
    const isKey = /^\/v1\/topics\/[^/]+\/values\/.*\//.test(path)
    throw new SynodError(
      'not-found',
      `There is nothing at '${path.slice(0, 300)}'.`,
      isKey ? { hint: 'In a key, write / as %2F.' } : {},
    )
  })
  // Rethrow to the dispatcher. It reports the errors of all requests, including those of the fast path.
  app.onError((error) => {
    throw error
  })
  return app
}

function chainOf(endpoint: Endpoint, steps: Steps): Handler<Env>[] {
  const { route } = endpoint
  const paramNames = paramNamesOf(route)
  const admit: MiddlewareHandler<Env> = ({ req, env }, next) => {
    // The fast path has no response object, so its handlers return these headers with their own.
    if (!('hasFastPath' in endpoint)) setCommonHeaders(env.outgoing, env)
    const params = paramNames.map((name) => req.param(name) ?? '')
    return steps.admit(env, params)?.then(() => steps.read(env, next)) ?? steps.read(env, next)
  }
  const common = [admit]
  if (isChange(route) || route.isReplacing === true || REPLACING_METHODS.includes(route.method))
    common.push(unlessAbandoned)
  if (isChange(route)) common.push(audit(route))
  if ('handler' in endpoint)
    return [...common, validation(endpoint), headLength, ...[route.middleware ?? []].flat(), endpoint.handler]
  return [...common, ({ env }) => endpoint.serve(env).then(() => ALREADY_SENT)]
}

const unlessAbandoned: MiddlewareHandler<Env> = async ({ env }, next) => {
  await env.rejectIfAbandoned()
  env.meter.requireAwaited(() => env.checkAwaited())
  await next()
}

/** Middleware that writes a successful change to the audit log. Failures are logged by `rejectRequest`. */
function audit(route: Route): MiddlewareHandler<Env> {
  return async ({ env }, next) => {
    for (const [name, value] of env.query) env.changes?.set(name, value)
    // Do not let a PUT create a resource whose name looks like a credential: the audit log would redact that name.
    if (route.method === 'put') checkRecordable(env.params)
    await next()
    auditSuccess(env)
  }
}

/**
 * Applies the route's schemas. The validators of `@hono/zod-openapi` would parse the query a second time and read the body
 * outside the gateway's limits, and they take three times as long as the rest of the app.
 */
function validation({ route, hidesBody }: Endpoint): MiddlewareHandler<Env> {
  const readInput = inputReader(route)
  const body = route.request?.body
  const [media] = Object.values(body?.content ?? {})
  const schema = media !== undefined && 'schema' in media ? media.schema : undefined
  return ({ req, env }, next) => {
    // Reject an unescaped '#' in the query, which a proxy may read as a fragment. Direct endpoints tolerate it, because shell
    // scripts often call them with unescaped record keys and failure reasons.
    if (env.search.includes('#')) throw ambiguous(env.path)
    const { params, query, headers } = readInput(env.params, env.query, env.incoming.headers)
    req.addValidatedData('param', params)
    req.addValidatedData('query', query)
    req.addValidatedData('header', headers)
    if (schema instanceof z.ZodObject) {
      const fields = validateBody(schema, env.body, body?.required === true)
      req.addValidatedData('json', fields)
      if (hidesBody === true) return next()
      if (env.changes !== undefined) checkRecordable(fields)
      for (const [name, value] of Object.entries(fields)) env.changes?.set(name, value)
    }
    return next()
  }
}

/** Sets Content-Length for HEAD requests, because Hono drops the body before its Node adapter can measure it. */
const headLength: MiddlewareHandler<Env> = (c, next) => {
  if (c.req.method !== 'HEAD') return next()
  return next().then(async () => {
    if (c.res.body !== null)
      c.res.headers.set('Content-Length', String((await c.res.clone().arrayBuffer()).byteLength))
  })
}

/** Responds to OPTIONS, and rejects any other method that a path does not have. */
function otherMethods(methods: readonly string[]): Handler<Env> {
  const allow = [...methods, ...(methods.includes('GET') ? ['HEAD'] : []), 'OPTIONS']
  return async ({ req: { method }, env }) => {
    if (method !== 'OPTIONS')
      throw new SynodError(
        'method-not-allowed',
        `'${env.path.slice(0, 300)}' does not support ${method.slice(0, 20)}.`,
        { hint: `Use one of: ${allow.join(', ')}.`, facts: { allow } },
      )
    // A CORS preflight never has credentials, so apply the rate limit for unauthenticated callers.
    await paceUnauthenticated(env.service, env)
    setCommonHeaders(env.outgoing, env)
    sendOptions(env.incoming, env.outgoing, allow)
    return ALREADY_SENT
  }
}

/** Runs the app for one request. Rejects with the error of any step or handler, without sending a problem document. */
export function serve(app: App, exchange: Exchange): Promise<void> {
  const { incoming, outgoing, path } = exchange
  checkPath(path)
  return new Promise((resolve, reject) => {
    // Give Hono's Node adapter a dummy URL and Host. It would reject a valid but non-canonical Host, and its URL is never used.
    const { url, headers } = incoming
    const { host } = headers
    incoming.url = '/'
    headers.host = 'broker'
    const fetch = (request: Request) => {
      incoming.url = url
      headers.host = host
      return app.fetch(request, exchange)
    }
    // The broker can be embedded, so it must not replace the global Request and Response.
    const options = { overrideGlobalObjects: false, autoCleanupIncoming: false, errorHandler: reject }
    getRequestListener(fetch, options)(incoming, outgoing).then(resolve, reject)
  })
}

/** A fragment, a backslash, or a segment `.` or `..`. */
const AMBIGUOUS = /[#\\]|\/(?:\.|%2e){1,2}(?:\/|$)/i

/** Rejects paths that a proxy may read differently: a DELETE of `orders#old` must not delete `orders`. */
function checkPath(path: string): void {
  if (AMBIGUOUS.test(path)) throw ambiguous(path)
  // Reject malformed percent-encoding, which Hono would let through. The console has no path parameters, and reports bad links itself.
  if (!path.startsWith(CONSOLE_PATH)) decodePath(path)
}

function ambiguous(path: string): SynodError {
  return new SynodError('malformed-request', `The URL of '${path.slice(0, 300)}' is ambiguous.`, {
    hint: 'Percent-encode special characters: # is %23.',
  })
}
