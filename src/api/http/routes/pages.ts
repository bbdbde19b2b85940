/** Serves the documentation, which the build has rendered (console/docs/DESIGN.md). */
import { basename } from 'node:path/posix'
import { etag } from 'hono/etag'
import { parseAccept, type Accept } from 'hono/utils/accept'

import { suggestName } from '../../../base/did-you-mean.ts'
import { SynodError } from '../../../base/errors.ts'
import { hintUrl } from '../../service/caller.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { builtFiles, unzipped } from '../docs/built-files.ts'
import { MISSING_PAGE, PAGE_TYPES, pageFile, SEARCH_FILE } from '../docs/served.ts'
import { clusterName, type RequestContext } from '../server/context.ts'
import {
  CONSOLE_PATH,
  escapeHtml,
  pagePolicy,
  pageRoute,
  rootFrom,
  sendBuiltFile,
  servedOf,
  withRelativeLinks,
} from './console.ts'

type PageType = (typeof PAGE_TYPES)[number]

/** Unlike the console, these pages may connect to any host, so that their examples work in a browser's developer tools. */
const POLICY = pagePolicy(['http:', 'https:', 'ws:', 'wss:'])
const PLACEHOLDERS = /\{served\}|\{clusterName\}|(?:http|ws):\/\/\{broker\}/g
/** How to escape a placeholder's value in each page format, because values may contain quotes and angle brackets. */
const ESCAPES: Readonly<Record<PageType, (text: string) => string>> = {
  'text/markdown': (text) => text,
  'text/html': escapeHtml,
  'application/json': (text) => JSON.stringify(text).slice(1, -1),
}
/** Only this many characters of an Accept header are parsed. A browser's has fewer than 200. */
const ACCEPT_LENGTH_MAX = 1_024
/** Maps each path prefix to the noun with which a 404 response names the missing page, such as 'error code'. */
const NOUNS: ReadonlyMap<string, string> = new Map([
  ['/docs', 'page'],
  ['/docs/api', 'operation'],
  ['/problems', 'error code'],
])

/** The documentation pages. They are hidden from the OpenAPI document, because generated clients do not need them. */
export const PAGE_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: pageRoute(SEARCH_FILE),
    handle: ({ env }) => sendBuiltFile(env, SEARCH_FILE, required(builtFiles().get(SEARCH_FILE))),
  }),
  ...['/', '/docs/*', '/problems/*'].map(page),
]

function page(route: string): Endpoint {
  return endpoint({
    route: { ...pageRoute(route), middleware: etag() },
    handle: (c) => {
      const { path } = c.env
      const accept = c.req.header('accept')
      const exists = builtFiles().has(pageFile('text/html', path))
      if (!exists) {
        if (accept?.startsWith('text/html') !== true) throw missingPage(path)
        // People type the path of a page's file, such as /docs/tutorials/groups.md.
        const meant = `/docs/${basename(path, '.md')}`
        if (builtFiles().has(pageFile('text/html', meant))) return c.redirect(rootFrom(path) + meant.slice(1))
      }
      const type = exists ? preferredType(accept, PAGE_TYPES) : 'text/html'
      if (type === 'text/html' && path === '/' && c.env.options.console !== 'off')
        return c.redirect(`.${CONSOLE_PATH}`)
      return c.body(textOf(type, exists ? path : MISSING_PAGE, c.env), exists ? 200 : 404, {
        'Content-Type': type === 'application/json' ? type : `${type}; charset=utf-8`,
        'Content-Security-Policy': POLICY,
        'Referrer-Policy': 'no-referrer',
        // After an upgrade, a cached page would ask for styles and scripts that no longer exist.
        'Cache-Control': 'no-cache',
        // Cross-origin responses have additional headers, so caches must keep them apart.
        Vary: 'Origin, Accept',
      })
    },
  })
}

/** The 404 error for a documentation page. Its hint suggests a page with a similar name, if there is one. */
function missingPage(path: string): SynodError {
  const parent = path.slice(0, path.lastIndexOf('/'))
  const name = path.slice(parent.length + 1)
  const noun = NOUNS.get(parent)
  if (noun === undefined) return new SynodError('not-found', `There is nothing at '${path.slice(0, 300)}'.`)
  const prefix = pageFile('text/html', `${parent}/`)
  const names = [...builtFiles().keys()]
    .filter((file) => file.startsWith(prefix) && !file.includes('/', prefix.length))
    .map((file) => file.slice(prefix.length))
  const suggestion = suggestName(name.replace(/\.md$/, ''), names)
  return new SynodError('not-found', `There is no ${noun} '${name.slice(0, 80)}'.`, {
    hint:
      suggestion === undefined ? `See ${parent} for all ${noun}s.` : `Did you mean ${parent}/${suggestion}?`,
  })
}

/** The text of a documentation page: the version that suits this cluster's settings, with placeholders such as the broker URL filled in. */
function textOf(type: PageType, path: string, context: RequestContext): string {
  const files = builtFiles()
  const gzipped =
    (context.principal.isOpen === true ? undefined : files.get(pageFile(type, path, 'keys'))) ??
    (context.options.autoCreateTopics ? undefined : files.get(pageFile(type, path, 'explicit-topics'))) ??
    required(files.get(pageFile(type, path)))
  const text = unzipped(gzipped).toString()
  const linked = type === 'text/html' ? withRelativeLinks(text, context.path) : text
  return linked.replaceAll(PLACEHOLDERS, (placeholder) => ESCAPES[type](valueOf(placeholder, context)))
}

function valueOf(placeholder: string, context: RequestContext): string {
  if (placeholder === '{served}') return JSON.stringify(servedOf(context))
  if (placeholder === '{clusterName}') return clusterName(context)
  return placeholder.startsWith('ws') ? hintUrl(context).replace('http', 'ws') : hintUrl(context)
}

function required<Content>(content: Content | undefined): Content {
  if (content === undefined) throw new Error('The documentation is missing from this installation.')
  return content
}

/**
 * The offered type that the Accept header prefers (RFC 9110, 12.5.1). The first one wins a tie. Errors:
 * 'not-acceptable'.
 */
export function preferredType<Type extends string>(
  accept: string | undefined,
  offered: readonly Type[],
): Type {
  const ranges = parseAccept((accept ?? '*/*').slice(0, ACCEPT_LENGTH_MAX).toLowerCase())
  let best: Type | undefined
  let bestWeight = 0
  for (const type of offered) {
    const weight = weightOf(type, ranges)
    if (weight <= bestWeight) continue
    best = type
    bestWeight = weight
  }
  if (best !== undefined) return best
  throw new SynodError('not-acceptable', `This page is not available as '${(accept ?? '').slice(0, 100)}'.`, {
    hint: `Accept one of: ${offered.join(', ')}.`,
  })
}

/** The `q` weight that an Accept header gives this type, taken from the most specific matching media range. 0 if none matches. */
function weightOf(type: string, ranges: readonly Accept[]): number {
  const group = `${type.split('/', 1)[0]}/*`
  for (const wanted of [type, group, '*/*']) {
    const range = ranges.find((each) => each.type === wanted)
    if (range === undefined) continue
    // Parse `q` here, because Hono would treat an invalid weight as 1.
    const weight = Number(range.params['q'] ?? 1)
    return weight <= 1 ? weight : 0
  }
  return 0
}
