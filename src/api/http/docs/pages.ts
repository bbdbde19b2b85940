import { gzipSync } from 'node:zlib'
import { etag } from 'hono/etag'

import { ERROR_CODES } from '../../../base/error-codes.ts'
import { SynodError } from '../../../base/errors.ts'
import { suggestName } from '../../../base/did-you-mean.ts'
import { endpoint, type Endpoint } from '../api/endpoint.ts'
import { CONSOLE_PATH, pageRoute } from '../console/endpoints.ts'
import { builtFile, unzipped } from '../console/files.ts'
import { pagePolicy, sendBuiltFile, servedOf, withRelativeLinks } from '../console/page.ts'
import { clusterName, hintUrl, type RequestContext } from '../server/context.ts'
import { preferredType } from './accept.ts'
import { framesPage } from '../../../../console/docs/render/frames-page.ts'
import { html } from '../../../../console/docs/render/html.ts'
import { layout, type Page, type Sidebar } from '../../../../console/docs/render/layout.ts'
import { manualPage, manualSidebar } from '../../../../console/docs/render/manual-pages.ts'
import { manual } from '../../../../console/docs/render/manual.ts'
import { operationPage } from '../../../../console/docs/render/operation-page.ts'
import { problemIndex, problemPage, problemSidebar } from '../../../../console/docs/render/problem-pages.ts'
import { FRAMES_PATH, referenceIndex, referenceSidebar } from '../../../../console/docs/render/reference.ts'
import { searchIndex } from '../../../../console/docs/render/search-index.ts'
import { homePage, startPage } from '../../../../console/docs/render/start-page.ts'

/** The first type is the default for clients that accept anything, such as curl. */
const TYPES = ['text/markdown', 'text/html', 'application/json'] as const
/** Unlike the console, these pages may connect to any host, so that their examples work in a browser's developer tools. */
const POLICY = pagePolicy(['http:', 'https:', 'ws:', 'wss:'])

/** The pages for people. They are hidden from the OpenAPI document, because generated clients do not need them. */
export function pageEndpoints(all: () => readonly Endpoint[]): Endpoint[] {
  const documented = () => all().filter(({ route }) => route.hide !== true)
  const routes = () => documented().map(({ route }) => route)
  const apiSidebar = () => referenceSidebar(routes())
  let index: Buffer | undefined
  return [
    page('/', manualSidebar, startPage),
    page('/docs', manualSidebar, homePage),
    {
      route: pageRoute('/docs/search.json'),
      handle: async (request, response, context) => {
        index ??= gzipSync(JSON.stringify(searchIndex(routes())))
        sendBuiltFile(request, response, context, { name: 'search.json', gzipped: index })
      },
    },
    page('/docs/api', apiSidebar, (context) => referenceIndex(routes(), hintUrl(context))),
    page('/docs/{page}', manualSidebar, (context) =>
      manualPage(find(context, manual().pages, ({ name }) => name, 'page', '/docs')),
    ),
    page(FRAMES_PATH, apiSidebar, framesPage),
    page('/docs/api/{operation}', apiSidebar, (context) => {
      const found = find(context, documented(), ({ route }) => route.operationId, 'operation', '/docs/api')
      return operationPage(found, hintUrl(context), context.principal.isOpen !== true)
    }),
    page('/problems', problemSidebar, problemIndex),
    page('/problems/{code}', problemSidebar, (context) =>
      problemPage(find(context, ERROR_CODES, (code) => code, 'error code', '/problems')),
    ),
  ]
}

/** The item that the path names. Errors: 'not-found', with a similar name if there is one. */
function find<Item>(
  { params: [name = ''] }: RequestContext,
  items: readonly Item[],
  nameOf: (item: Item) => string,
  noun: string,
  parent: string,
): Item {
  const item = items.find((each) => nameOf(each) === name)
  if (item !== undefined) return item
  const suggestion = suggestName(name.replace(/\.md$/, ''), items.map(nameOf))
  throw new SynodError('not-found', `There is no ${noun} '${name.slice(0, 80)}'.`, {
    hint:
      suggestion === undefined ? `See ${parent} for all ${noun}s.` : `Did you mean ${parent}/${suggestion}?`,
  })
}

function page(path: string, sidebar: () => Sidebar, render: (context: RequestContext) => Page): Endpoint {
  return endpoint({
    route: { ...pageRoute(path), middleware: etag(), responses: { 200: { description: 'The page.' } } },
    handle: (c) => {
      const content = render(c.env)
      const type = preferredType(c.req.header('accept'), TYPES)
      if (type === 'text/html' && path === '/' && c.env.options.console !== 'off')
        return c.redirect(`.${CONSOLE_PATH}`)
      const body =
        type === 'text/html'
          ? withRelativeLinks(documentOf(content, sidebar(), c.env), c.env.path)
          : type === 'text/markdown'
            ? content.markdown
            : JSON.stringify(content.json)
      return c.body(body, 200, {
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

/** Fills console/docs/template.html, in which the bundler has put the names of the styles and scripts. */
function documentOf(content: Page, sidebar: Sidebar, context: RequestContext): string {
  const template = builtFile('docs.template.html')
  if (template === undefined) throw new Error('The console’s files are missing from this installation.')
  const parts = {
    served: html`${JSON.stringify(servedOf(context))}`,
    name: html`${clusterName(context)}`,
    title: html`${content.title}`,
    body: layout(content, sidebar, context.path === '/' ? '/docs' : context.path),
  }
  return unzipped(template)
    .toString()
    .replaceAll(/\{(served|name|title|body)\}/g, (_, name: keyof typeof parts) => parts[name].html)
}
