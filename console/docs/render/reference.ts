import { BASE_URL } from '../../../src/api/http/docs/served.ts'
import type { Operation } from '../openapi.ts'
import type { Api } from './api.ts'
import { heading, html, prose, type Html } from './html.ts'
import type { Page, Sidebar } from './layout.ts'
import { problemTable } from './problem-pages.ts'

export const FRAMES_PATH = '/docs/api/frames'

export function operationPath({ operationId }: Operation): string {
  return `/docs/api/${operationId}`
}

export function methodBadge(method: string): Html {
  return html`<span class="method ${method.toLowerCase()}">${method}</span>`
}

export function referenceSidebar(api: Api): Sidebar {
  const general = [
    { href: '/docs/api', label: 'Overview' },
    { href: FRAMES_PATH, label: 'WebSocket frames' },
  ]
  const linkOf = (operation: Operation) => ({
    href: operationPath(operation),
    label: labelOf(operation),
    badge: methodBadge(operation.method),
  })
  const tags = byTag(api).map(({ title, own }) => ({ name: title, links: own.map(linkOf) }))
  return { area: 'API reference', groups: [{ name: 'API reference', links: general }, ...tags] }
}

/** The sidebar label of an operation: its operationId in words, which is also its name in the clients. Summaries are too long. */
function labelOf({ operationId }: Operation): string {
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

export function referenceIndex(api: Api): Page {
  const tags = byTag(api)
  const row = (operation: Operation) =>
    html`<a href="${operationPath(operation)}"
      >${methodBadge(operation.method)}<code>${operation.path}</code><span>${operation.summary}</span></a
    >`
  const line = (operation: Operation) =>
    `- ${operation.method} ${operation.path}: ${operation.summary} (${operationPath(operation)})\n`
  return {
    title: 'API reference',
    headings: [...tags, { name: 'errors', title: 'Common errors' }].map(({ name, title }) => ({
      level: 2,
      id: name,
      text: title,
    })),
    article: html`<h1>Synod API <span class="faint">${api.info.version}</span></h1>
      <p class="intro">
        Produce with POST, read with GET, or subscribe over WebSocket. Any broker accepts any request.
      </p>
      <div class="prose">
        <ul>
          <li>This broker’s address is <code>${BASE_URL}</code>.</li>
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
          Any request can fail with these <a href="/problems">error codes</a>. Each operation lists its other
          errors.
        </p>
        ${problemTable(api.commonCodes)}
      </div>`,
    markdown: [
      `# Synod API ${api.info.version}\n\n${api.info.description}\n\nWebSocket frames: ${FRAMES_PATH}\n`,
      ...tags.map(({ title, own }) => `## ${title}\n\n${own.map(line).join('')}`),
    ].join('\n'),
    json: {
      version: api.info.version,
      items: api.operations.map(({ operationId, method, path, summary }) => ({
        operationId,
        method: method.toLowerCase(),
        path,
        summary,
      })),
    },
  }
}

function byTag({ tags, operations }: Api) {
  return tags.map((tag) => ({
    ...tag,
    title: tag.name.replace('groups', 'consumer groups').replace(/^./, (letter) => letter.toUpperCase()),
    own: operations.filter((operation) => operation.tags[0] === tag.name),
  }))
}
