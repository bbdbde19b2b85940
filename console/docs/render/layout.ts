import { html, type Html } from './html.ts'

/** The three parts of the documentation. Each has its own sidebar. */
const AREAS = { Manual: '/docs', 'API reference': '/docs/api', 'Error codes': '/problems' } as const

export interface Sidebar {
  readonly area: keyof typeof AREAS
  readonly groups: readonly { readonly name: string; readonly links: readonly Link[] }[]
}

export interface Link {
  readonly href: string
  readonly label: string
  /** Precedes the label: an HTTP method or a status. */
  readonly badge?: Html
}

export interface Heading {
  readonly level: number
  readonly id: string
  readonly text: string
}

/** A page in its three formats. The HTML is only the article. */
export interface Page {
  readonly title: string
  readonly article: Html
  /** Listed beside the article. A page without this list has the whole width. */
  readonly headings?: readonly Heading[]
  readonly markdown: string
  readonly json: unknown
}

/** Puts the navigation around an article. On a phone the sidebar is a popover, which needs no script. */
export function layout(page: Page, { area, groups }: Sidebar, path: string): Html {
  const links = groups.flatMap((group) => group.links)
  const at = links.findIndex(({ href }) => href === path)
  const groupName = groups.find((group) => group.links.includes(links[at]!))?.name
  const neighbour = (link: Link | undefined, rel: string, text: string) =>
    link && html`<a href="${link.href}" rel="${rel}"><small>${text}</small>${link.label}</a>`
  const item = ({ href, label, badge }: Link) =>
    html`<li>
      <a href="${href}" ${href === path && html`aria-current="page"`}>${badge}<span>${label}</span></a>
    </li>`
  const areas = Object.entries(AREAS).map(
    ([name, href]) => html`<a href="${href}" ${name === area && html`aria-current="true"`}>${name}</a>`,
  )
  const contents = (page.headings ?? []).map(
    ({ level, id, text }) => html`<li class="level-${level}"><a href="#${id}">${text}</a></li>`,
  )
  return html`<nav class="docs-bar" aria-label="Documentation">
      <div class="tabs">${areas}</div>
      <button class="button small" popovertarget="sidebar">Menu</button>
    </nav>
    <div class="docs ${page.headings === undefined ? 'wide' : ''}">
      <nav id="sidebar" popover aria-label="${area}">
        ${groups.map(
          ({ name, links }) =>
            html`<p>${name}</p>
              <ul>
                ${links.map(item)}
              </ul>`,
        )}
      </nav>
      <main tabindex="-1">
        <p class="eyebrow">${groupName ?? area}</p>
        ${page.article}
        <footer>
          ${at > 0 && neighbour(links[at - 1], 'prev', 'Previous')}
          ${neighbour(links[at + 1], 'next', 'Next')}
        </footer>
      </main>
      ${
        contents.length > 1 &&
        html`<nav class="contents" aria-label="On this page">
          <p>On this page</p>
          <ul>
            ${contents}
          </ul>
        </nav>`
      }
    </div>`
}
