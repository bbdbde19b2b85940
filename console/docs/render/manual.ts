/** Renders the Markdown files of the repository as the manual. */
import { readFileSync } from 'node:fs'
import { dirname, extname, join } from 'node:path/posix'
import { Marked, type Token, type Tokens } from 'marked'
import type { SearchEntry } from '../../shell/rank-docs.ts'
import { sources, type Source } from './chapters.ts'
import { anchorOf, codeBlock, heading, html, table } from './html.ts'
import type { Heading, Link, Page, Sidebar } from './layout.ts'

export interface ManualPage extends Page {
  readonly chapter: string
  readonly link: Link
  readonly sections: readonly SearchEntry[]
}

/** Maps files of the repository to the URL paths at which a broker serves them. */
const SERVED: Readonly<Record<string, string>> = {
  'docs/README.md': '/docs',
  openapi: '/docs/api',
  'openapi/openapi.yaml': '/openapi.yaml',
  'openapi/asyncapi.yaml': '/asyncapi.json',
}
/** Matches the localhost origin with which the Markdown files link to a broker's own pages, so that it can be removed. */
const OWN_PAGE = /^http:\/\/localhost:8080(?=\/(docs|console|problems))/

/** A line that is only a link to a file of examples/. */
const EXAMPLE_LINK = /^\[[^\]]+\]\(((?:\.\.\/)*examples\/[\w/-]+\.\w+)\)$/gm
/** Matches screenshots, which are removed because the reader of these pages has the console itself. */
const PICTURE = /^!\[.*\n\n/gm
const FENCES: Readonly<Record<string, string>> = { mjs: 'js', py: 'python' }

/** Renders all pages of the manual, in reading order. */
export function manualPages(): ManualPage[] {
  const all = sources()
  return all.map((source) => render(source, all))
}

export function chaptersOf(pages: readonly ManualPage[]): Sidebar['groups'] {
  return [...new Set(pages.map(({ chapter }) => chapter))].map((name) => ({
    name,
    links: pages.filter(({ chapter }) => chapter === name).map(({ link }) => link),
  }))
}

/** Reads a page, and replaces links to example programs with their code, because the released package has no examples/ folder. */
function withExamples(source: Source): string {
  return readFileSync(source.file, 'utf8').replaceAll(EXAMPLE_LINK, (_, target: string) => {
    const extension = extname(target).slice(1)
    return `\`\`\`${FENCES[extension] ?? extension}\n${readFileSync(pathOf(target, source), 'utf8')}\`\`\``
  })
}

function render(source: Source, all: readonly Source[]): ManualPage {
  const markdown = withExamples(source).replaceAll(PICTURE, '')
  const ids = new Map<Token, string>()
  const marked = parserFor(source, all, (token) => ids.get(token) ?? '')
  const [first, ...body] = marked.lexer(markdown)
  const title = source.file === 'README.md' ? 'Introduction' : plainText([first!])
  const { name, chapter, label } = source
  const href = `/docs/${name}`
  const headings: Heading[] = []
  const sections = [{ kind: 'Manual' as const, title, context: chapter, href, text: '' }]
  for (const token of body) {
    const text = plainText([token])
    if (token.type !== 'heading') {
      sections.at(-1)!.text += ` ${text}`
      continue
    }
    const repeats = headings.filter((each) => each.text === text).length
    const id = anchorOf(text) + (repeats === 0 ? '' : `-${repeats}`)
    ids.set(token, id)
    headings.push({ level: (token as Tokens.Heading).depth, id, text })
    sections.push({ kind: 'Manual', title: text, context: label, href: `${href}#${id}`, text: '' })
  }
  const linked = markdown.replaceAll(
    /(?<=\]\()[^)\s]+(?=\))/g,
    (target) => addressOf(target, source, all) ?? pathOf(target, source),
  )
  const shown = headings.filter(({ level }) => level <= 3)
  return {
    chapter,
    link: { href, label },
    title,
    headings: shown,
    article: html`<h1>${title}</h1>
      <div class="prose">${{ html: marked.parser(body) }}</div>`,
    markdown: linked,
    json: { title, headings: shown, markdown: linked },
    sections: sections.map((section) => ({ ...section, text: section.text.replaceAll(/\s+/g, ' ').trim() })),
  }
}

function parserFor(source: Source, all: readonly Source[], idOf: (heading: Token) => string): Marked {
  return new Marked({
    renderer: {
      heading(token) {
        return heading(token.depth, idOf(token), { html: this.parser.parseInline(token.tokens) }).html
      },
      code: ({ text, lang = '' }) => codeBlock(text, lang || languageOf(text)).html,
      table({ header, rows }) {
        const cell = ({ tokens }: Tokens.TableCell) => ({ html: this.parser.parseInline(tokens) })
        return table(
          header.map(cell),
          rows.map((row) => row.map(cell)),
        ).html
      },
      link({ href, tokens }) {
        const label = { html: this.parser.parseInline(tokens) }
        const address = addressOf(href, source, all)
        if (address !== undefined) return html`<a href="${address}">${label}</a>`.html
        // The released package has no source code, so the page names the file instead of linking to it.
        const path = pathOf(href, source)
        if (!path.includes(plainText(tokens)))
          return html`${label} <small>(<code>${path}</code>)</small>`.html
        return html`<span class="source" title="${path}">${label}</span>`.html
      },
      // Escape raw HTML, because text such as <pid> is meant literally. HTML comments are dropped.
      html: ({ text }) => (text.startsWith('<!--') ? '' : html`${text}`.html),
    },
  })
}

/** Guesses the language of an untagged code block: it is a diagram, a command that the tests do not run, or a command's output. */
function languageOf(code: string): string {
  if (/[│─]/.test(code)) return 'text'
  if (/^(?:curl|npx|npm|synod) [^\d]/.test(code)) return 'sh'
  return /^[{[]/.test(code) ? 'json-output' : 'output'
}

/** Converts the target of a Markdown link to its URL on a broker. Undefined for a link to source code. */
function addressOf(target: string, source: Source, all: readonly Source[]): string | undefined {
  if (/^([a-z]+:|#)/.test(target)) return target.replace(OWN_PAGE, '')
  const path = pathOf(target, source)
  const page = all.find(({ file }) => file === path || file === `${path}/README.md`)
  return page === undefined ? SERVED[path] : `/docs/${page.name}${/#.*/.exec(target)?.[0] ?? ''}`
}

function pathOf(target: string, { file }: Source): string {
  return join(dirname(file), target.replace(/#.*/, ''))
}

/** The plain text of Markdown tokens, for the search index. Programs are left out, because they would match almost any search. */
function plainText(tokens: readonly Token[]): string {
  const texts = tokens.map((given) => {
    const token = given as Partial<Pick<Tokens.Table, 'rows'> & Pick<Tokens.Paragraph, 'tokens' | 'text'>> & {
      items?: Tokens.ListItem[]
    }
    const parts = token.items ?? token.rows?.flat()
    if (parts !== undefined) return parts.map((part) => plainText(part.tokens)).join(token.rows ? ' · ' : ' ')
    if (token.tokens !== undefined) return plainText(token.tokens)
    return given.type === 'code' && !['sh', 'yaml'].includes((given as Tokens.Code).lang ?? '')
      ? ''
      : (token.text ?? ' ')
  })
  return texts.join('')
}
