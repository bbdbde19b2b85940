import { html } from './html.ts'
import type { Link, Page, Sidebar } from './layout.ts'
import { manual, type ManualPage } from './manual.ts'

export function manualPage({ title, headings, markdown, html: body }: ManualPage): Page {
  return {
    title,
    headings,
    article: () =>
      html`<h1>${title}</h1>
        <div class="prose">${{ html: body }}</div>`,
    markdown,
    json: { title, headings, markdown },
  }
}

export function chapters(): Sidebar['groups'] {
  const links = new Map<string, Link[]>()
  for (const { chapter, name, label } of manual().pages)
    links.set(chapter, [...(links.get(chapter) ?? []), { href: `/docs/${name}`, label }])
  return [...links].map(([name, links]) => ({ name, links }))
}

export function manualSidebar(): Sidebar {
  const [first, ...others] = chapters()
  const home = { href: '/docs', label: 'Start here' }
  return { area: 'Manual', groups: [{ name: first!.name, links: [home, ...first!.links] }, ...others] }
}
