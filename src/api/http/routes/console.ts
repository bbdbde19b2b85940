/** Serves the files that console/bundle.mjs has built. */
import { createHash } from 'node:crypto'

import { SynodError } from '../../../base/errors.ts'
import { ALREADY_SENT, endpoint, type Endpoint, type Route } from '../api/endpoint.ts'
import { builtFiles, unzipped } from '../docs/built-files.ts'
import type { Provider, Served } from '../docs/served.ts'
import { clusterName, type Exchange, type RequestContext } from '../server/context.ts'
import { sendResponse } from '../server/response.ts'
import { sentNotModified } from './record-pages.ts'

export const CONSOLE_PATH = '/console/'
/** Matches a static file's name, such as `app.js`. A console route with a dotted topic or group name has a slash, so it cannot match. */
const FILE_NAME = /^[\w-]+\.\w+$/

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
  json: 'application/json',
}
/** The most `../` segments in a relative link. No real page is deeper, and a very long path must not inflate the response. */
const DEPTH_MAX = 16
/** Matches origins that are safe in a Content-Security-Policy: no IPv6 addresses, and no characters that could end a directive. */
const POLICY_ORIGIN = /^https?:\/\/[\w.-]+(?::\d+)?(?=\/|$)/

/** The route of a page for people. It is hidden from the OpenAPI document, and holds no data that needs a grant. */
export function pageRoute(path: string): Route {
  return {
    method: 'get',
    path,
    hide: true,
    operationId: path,
    tags: ['management'],
    access: 'public',
    summary: 'Show a page',
    description: 'The console or the documentation.',
    responses: { 200: { description: 'The page, or one of its files.' } },
  }
}

export const CONSOLE_ENDPOINTS: readonly Endpoint[] = [
  endpoint({ route: pageRoute('/console'), handle: (c) => c.redirect(`.${CONSOLE_PATH}`, 308) }),
  endpoint({
    route: pageRoute(`${CONSOLE_PATH}*`),
    // Allow any query: after a login, the identity provider redirects here with parameters of its own, which only the page reads.
    ignoresQuery: true,
    handle: ({ env }) => {
      const rest = env.path.slice(CONSOLE_PATH.length)
      const name = FILE_NAME.test(rest) ? rest : 'index.html'
      // Turning the console off blocks only its HTML page, because the manual shares its styles and scripts.
      if (name === 'index.html' && env.options.console === 'off')
        throw new SynodError('not-found', 'This broker does not serve the console.', {
          hint: 'Start it with --console on.',
        })
      const gzipped = builtFiles().get(name)
      if (gzipped !== undefined) return sendBuiltFile(env, name, gzipped)
      throw new SynodError('not-found', `This version of the console has no file '${name.slice(0, 100)}'.`, {
        hint: 'Reload the page.',
      })
    },
  }),
]

export function servedOf(context: RequestContext): Served {
  const { options } = context
  const { cluster, access } = context.direct
  // Omit the broker list if the console is off. Only the console needs it, and anyone can load these pages.
  const brokers = options.console === 'off' ? [] : cluster.brokers().toSorted((a, b) => a.id - b.id)
  const issuers = options.console === 'off' ? [] : access.issuers().filter((issuer) => issuer.kind === 'jwt')
  return {
    cluster: cluster.clusterId,
    clusterName: clusterName(context),
    broker: String(cluster.broker),
    mode: options.console,
    brokers: brokers.map(({ id, publicUrl }) => ({ id: String(id), url: publicUrl })),
    providers: issuers.flatMap(({ name, login }) =>
      login === undefined ? [] : ({ name, ...login } as Provider),
    ),
  }
}

/**
 * The relative path from the page at `path` to the broker's root. Pages and their redirects use only relative addresses, so they
 * work below any prefix that a proxy removes, and the broker need not know it.
 */
export function rootFrom(path: string): string {
  return '../'.repeat(Math.min(DEPTH_MAX, path.split('/').length - 2)) || './'
}

/** Rewrites `href="/…"` and `src="/…"` in HTML to be relative to `path`. Visible text is unaffected, because its quotes are escaped. */
export function withRelativeLinks(page: string, path: string): string {
  return page.replaceAll(/(?<=\s(?:href|src)=")\/(?!\/)/g, rootFrom(path))
}

/** The console's Content-Security-Policy: load only this broker's files, and connect only to brokers and issuers' token endpoints. */
function policyOf({ brokers, providers }: Served): string {
  const origins = brokers.flatMap(({ url }) => POLICY_ORIGIN.exec(url) ?? [])
  const issuers = providers.flatMap(({ tokenUrl }) => POLICY_ORIGIN.exec(tokenUrl) ?? [])
  return pagePolicy([...origins, ...origins.map((origin) => origin.replace('http', 'ws')), ...issuers])
}

export function pagePolicy(connectSources: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "worker-src 'self'",
    "img-src 'self' blob:",
    ["connect-src 'self'", ...connectSources].join(' '),
    "frame-ancestors 'none'",
    "base-uri 'none'",
    "form-action 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ')
}

/**
 * Sends a static file. Browsers may cache files with a hash in their name, but must revalidate HTML pages and the web worker, whose
 * responses list the brokers. It bypasses Hono's responses and `etag` middleware, which copy the body.
 */
export function sendBuiltFile(context: Exchange, name: string, gzipped: Buffer) {
  const { incoming: request, outgoing: response } = context
  const extension = name.slice(name.lastIndexOf('.') + 1)
  const served = servedOf(context)
  const isPage = extension === 'html'
  const isHashed = /-\w{8}\./.test(name)
  const isGzipped =
    !isPage && /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/.test(request.headers['accept-encoding'] ?? '')
  const facts = escapeHtml(JSON.stringify(served))
  const etag = `W/"${createHash('sha1')
    .update(isHashed ? name : gzipped)
    .update(facts)
    .digest('base64url')}"`
  const headers = {
    'Content-Type': TYPES[extension],
    'Content-Security-Policy': policyOf(served),
    'Referrer-Policy': 'no-referrer',
    'Cache-Control': !isHashed || name.startsWith('worker-') ? 'no-cache' : 'max-age=31536000, immutable',
    ETag: etag,
    Vary: 'Origin, Accept-Encoding',
    ...(isGzipped ? { 'Content-Encoding': 'gzip' } : {}),
  }
  if (sentNotModified(context, request.headers['if-none-match'], headers)) return ALREADY_SENT
  const content = isGzipped ? gzipped : unzipped(gzipped)
  const body = isPage
    ? withRelativeLinks(content.toString(), context.path).replace('{served}', () => facts)
    : content
  sendResponse(response, { status: 200, headers, body })
  return ALREADY_SENT
}

export function escapeHtml(text: string): string {
  return text.replaceAll(/["&<>]/g, (character) => `&#${character.charCodeAt(0)};`)
}
