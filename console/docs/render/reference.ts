import { VERSION } from '../../../src/base/version.ts'
import type { Route } from '../../../src/api/http/api/endpoint.ts'
import { COMMON_CODES } from '../../../src/api/http/api/responses.ts'
import { DESCRIPTION, TAGS } from '../../../src/api/http/docs/document.ts'
import { heading, html, prose, type Html } from './html.ts'
import type { Page, Sidebar } from './layout.ts'
import { problemTable } from './problem-pages.ts'

export const FRAMES_PATH = '/docs/api/frames'

export function operationPath({ operationId }: Pick<Route, 'operationId'>): string {
  return `/docs/api/${operationId}`
}

export function methodBadge(method: string): Html {
  return html`<span class="method ${method.toLowerCase()}">${method.toUpperCase()}</span>`
}

export function referenceSidebar(routes: readonly Route[]): Sidebar {
  const general = [
    { href: '/docs/api', label: 'Overview' },
    { href: FRAMES_PATH, label: 'WebSocket frames' },
  ]
  const linkOf = (route: Route) => ({
    href: operationPath(route),
    label: labelOf(route),
    badge: methodBadge(route.method),
  })
  const tags = byTag(routes).map(({ title, own }) => ({ name: title, links: own.map(linkOf) }))
  return { area: 'API reference', groups: [{ name: 'API reference', links: general }, ...tags] }
}

/** Summaries are too long for a sidebar, so it spells out the operationId, which is also the name in the clients. */
function labelOf({ operationId }: Route): string {
  const words = operationId
    .replaceAll(/[A-Z](?!$)/g, (letter) => ` ${letter.toLowerCase()}`)
    .replace(/I$/, ' I')
  return words
    .replace(/^./, (letter) => letter.toUpperCase())
    .replaceAll(/json|yaml|paxos|openapi|asyncapi/g, (word) =>
      SPELLINGS.find((each) => each.toLowerCase() === word)!,
    )
}
const SPELLINGS = ['JSON', 'YAML', 'Paxos', 'OpenAPI', 'AsyncAPI']

export function referenceIndex(routes: readonly Route[], baseUrl: string): Page {
  const tags = byTag(routes)
  const row = (route: Route) =>
    html`<a href="${operationPath(route)}"
      >${methodBadge(route.method)}<code>${route.path}</code><span>${route.summary}</span></a
    >`
  const line = (route: Route) =>
    `- ${route.method.toUpperCase()} ${route.path}: ${route.summary} (${operationPath(route)})\n`
  return {
    title: 'API reference',
    headings: [...tags, { name: 'errors', title: 'Common errors' }].map(({ name, title }) => ({
      level: 2,
      id: name,
      text: title,
    })),
    article: () =>
      html`<h1>Synod API <span class="faint">${VERSION}</span></h1>
        <p class="intro">
          Produce with POST, read with GET, or subscribe over WebSocket. Any broker accepts any request.
        </p>
        <div class="prose">
          <ul>
            <li>This broker’s address is <code>${baseUrl}</code>.</li>
            <li>
              If the cluster has <a href="/docs/access">keys</a>, send one as
              <code>Authorization: Bearer …</code>. Each operation names the grant that it needs.
            </li>
            <li>
              In a request body, an optional field that is <code>null</code> counts as omitted, unless its
              description says otherwise.
            </li>
            <li>
              To generate a client, use <a href="/openapi.yaml">openapi.yaml</a> and
              <a href="/asyncapi.json">asyncapi.json</a>.
            </li>
          </ul>
          ${tags.map(
            ({ name, title, description, own }) =>
              html`${heading(2, name, title)}
                <p>${prose(description)}.</p>
                <div class="operations">${own.map(row)}</div>`,
          )}
          ${heading(2, 'errors', 'Common errors')}
          <p>
            Any request can fail with these <a href="/problems">error codes</a>. Each operation lists its
            other errors.
          </p>
          ${problemTable(COMMON_CODES)}
        </div>`,
    markdown: [
      `# Synod API ${VERSION}\n\n${DESCRIPTION}\n\nWebSocket frames: ${FRAMES_PATH}\n`,
      ...tags.map(({ title, own }) => `## ${title}\n\n${own.map(line).join('')}`),
    ].join('\n'),
    json: {
      version: VERSION,
      items: routes.map(({ operationId, method, path, summary }) => ({ operationId, method, path, summary })),
    },
  }
}

function byTag(routes: readonly Route[]) {
  return TAGS.map((tag) => ({
    ...tag,
    title: tag.name.replace('groups', 'consumer groups').replace(/^./, (letter) => letter.toUpperCase()),
    own: routes.filter(({ tags }) => tags[0] === tag.name),
  }))
}
