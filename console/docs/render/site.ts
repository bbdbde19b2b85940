/** Renders all pages of the documentation. console/bundle.mjs runs this in Node, at the root of the repository. */
import { MISSING_PAGE, pageFile, SEARCH_FILE, type Variant } from '../../../src/api/http/docs/served.ts'
import { HTTP_STATUS } from '../../../src/api/http/problem.ts'
import { ERROR_CODES, ERRORS } from '../../../src/base/error-codes.ts'
import type { SearchEntry } from '../../shell/rank-docs.ts'
import { isPublic, readApi, readSessionApi, type Api, type SessionApi } from './api.ts'
import { framesPage } from './frames-page.ts'
import { html } from './html.ts'
import { layout, type Page, type Sidebar } from './layout.ts'
import { chaptersOf, manualPages, type ManualPage } from './manual.ts'
import { operationPage, textsOf } from './operation-page.ts'
import { problemIndex, problemPage, problemSidebar } from './problem-pages.ts'
import { FRAMES_PATH, operationPath, referenceIndex, referenceSidebar } from './reference.ts'
import { homePage, startPage } from './start-page.ts'

type Entry = readonly [path: string, page: Page, variant?: Variant]

/**
 * Returns the text of each page and of the search index, by name. The `template` is template.html with the names of the styles and
 * scripts, which esbuild builds in the meantime.
 */
export async function renderSite(template: Promise<string>): Promise<Map<string, string>> {
  const [manual, api, session] = [manualPages(), readApi(), readSessionApi()]
  const areas = [manualArea(manual), referenceArea(api, session), problemArea()]
  // The index comes directly before the manual, whose text it repeats, so that both are compressed together.
  const pages = new Map([[SEARCH_FILE, JSON.stringify(searchIndex(manual, api, session))]])
  const frame = await template
  for (const { sidebar, entries } of areas)
    for (const [path, page, variant] of entries) {
      const parts = { title: html`${page.title}`, body: layout(page, sidebar, path === '/' ? '/docs' : path) }
      const whole = frame.replaceAll(/\{(title|body)\}/g, (_, name: keyof typeof parts) => parts[name].html)
      pages.set(pageFile('text/html', path, variant), whole)
      pages.set(pageFile('text/markdown', path, variant), page.markdown)
      pages.set(pageFile('application/json', path, variant), JSON.stringify(page.json))
    }
  return pages
}

const MISSING: Page = {
  title: 'No such page',
  article: html`<h1>No such page</h1>
    <div class="prose">
      <p>
        The manual has no page at this address. Press <kbd>/</kbd> to search it, or begin with
        <a href="/docs">the list of all pages</a>.
      </p>
    </div>`,
  markdown: '',
  json: null,
}

interface Area {
  readonly sidebar: Sidebar
  readonly entries: readonly Entry[]
}

function manualArea(pages: readonly ManualPage[]): Area {
  const chapters = chaptersOf(pages)
  const [first, ...others] = chapters
  const home = { href: '/docs', label: 'Start here' }
  return {
    sidebar: { area: 'Manual', groups: [{ name: first!.name, links: [home, ...first!.links] }, ...others] },
    entries: [
      ['/', startPage(chapters, true)],
      ['/', startPage(chapters, false), 'explicit-topics'],
      ['/docs', homePage(chapters, true)],
      ['/docs', homePage(chapters, false), 'explicit-topics'],
      [MISSING_PAGE, MISSING],
      ...pages.map((page): Entry => [page.link.href, page]),
    ],
  }
}

function referenceArea(api: Api, session: SessionApi): Area {
  return {
    sidebar: referenceSidebar(api),
    entries: [
      ['/docs/api', referenceIndex(api)],
      [FRAMES_PATH, framesPage(session)],
      ...api.operations.map((each): Entry => [operationPath(each), operationPage(each, api, false)]),
      ...api.operations
        .filter((each) => !isPublic(each))
        .map((each): Entry => [operationPath(each), operationPage(each, api, true), 'keys']),
    ],
  }
}

function problemArea(): Area {
  return {
    sidebar: problemSidebar(),
    entries: [
      ['/problems', problemIndex()],
      ...ERROR_CODES.map((code): Entry => [`/problems/${code}`, problemPage(code)]),
    ],
  }
}

/** Everything that the console's finder searches in the documentation. */
function searchIndex(manual: readonly ManualPage[], api: Api, session: SessionApi): SearchEntry[] {
  const entries: SearchEntry[] = [
    ...manual.flatMap(({ sections }) => sections),
    ...api.operations.map((operation) => ({
      kind: 'API' as const,
      title: operation.summary,
      alias: operation.operationId,
      context: `${operation.method} ${operation.path}`,
      href: operationPath(operation),
      text: textsOf(operation).description,
    })),
    ...[...session.clientFrames, ...session.brokerFrames].map(({ name, schema }) => ({
      kind: 'API' as const,
      title: `The ${name} frame`,
      context: 'WebSocket',
      href: `${FRAMES_PATH}#${name}`,
      text: schema.description ?? '',
    })),
    ...ERROR_CODES.map((code) => ({
      kind: 'Error' as const,
      title: code,
      context: `${HTTP_STATUS[code]} ${ERRORS[code].title}`,
      href: `/problems/${code}`,
      text: ERRORS[code].cause,
    })),
  ]
  return entries.map((entry) => ({ ...entry, text: entry.text.replaceAll('`', '') }))
}
