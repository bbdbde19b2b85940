/** Renders the Markdown files into the manual that brokers serve at /docs. bundle.mjs runs it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path/posix'
import { gzipSync } from 'node:zlib'
import { Marked, type Token, type Tokens } from 'marked'
import { anchorOf, codeBlock, heading, html, table } from './html.ts'
import type { Heading, Manual, ManualPage } from './manual.ts'
import type { SearchEntry } from '../../shell/search-entry.ts'
import { sources, type Source } from '../chapters.ts'

/** Files of the repository that a broker serves under another name. */
const SERVED: Readonly<Record<string, string>> = {
  openapi: '/docs/api',
  'openapi/openapi.yaml': '/openapi.yaml',
  'openapi/asyncapi.yaml': '/asyncapi.json',
}
/** The documents name the pages of a broker by the address of `npm start`. */
const OWN_PAGE = /^http:\/\/localhost:8080(?=\/(docs|console|problems))/

export function writeManual(file: string): void {
  const all = sources()
  const rendered = all.map((source) => render(source, all))
  const manual: Manual = {
    pages: rendered.map(({ page }) => page),
    sections: rendered.flatMap(({ sections }) => sections),
  }
  writeFileSync(file, gzipSync(JSON.stringify(manual), { level: 3 }))
}

function render(source: Source, all: readonly Source[]): { page: ManualPage; sections: SearchEntry[] } {
  const markdown = readFileSync(source.file, 'utf8')
  const ids = new Map<Token, string>()
  const marked = new Marked({
    renderer: {
      heading(token) {
        return heading(token.depth, ids.get(token) ?? '', { html: this.parser.parseInline(token.tokens) })
          .html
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
        // A package has no source code, so the page names the file instead of linking to it.
        const path = pathOf(href, source)
        if (!path.includes(plainText(tokens)))
          return html`${label} <small>(<code>${path}</code>)</small>`.html
        return html`<span class="source" title="${path}">${label}</span>`.html
      },
      // Text such as <pid> is meant literally.
      html: ({ text }) => (text.startsWith('<!--') ? '' : html`${text}`.html),
    },
  })
  const [first, ...body] = marked.lexer(markdown)
  const title = source.file === 'README.md' ? 'Introduction' : plainText([first!])
  const { name, chapter, label = title } = source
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
  return {
    page: {
      name,
      chapter,
      label,
      title,
      headings: headings.filter(({ level }) => level <= 3),
      html: marked.parser(body),
      markdown: linked,
    },
    sections: sections.map((section) => ({ ...section, text: section.text.replaceAll(/\s+/g, ' ').trim() })),
  }
}

/** A block without a language is a diagram, a command that the tests do not run, or the output of a command. */
function languageOf(code: string): string {
  if (/[│─]/.test(code)) return 'text'
  if (/^(?:curl|npx|npm|synod) [^\d]/.test(code)) return 'sh'
  return /^[{[]/.test(code) ? 'json-output' : 'output'
}

/** Where a link leads on a broker. Undefined for source code. */
function addressOf(target: string, source: Source, all: readonly Source[]): string | undefined {
  if (/^([a-z]+:|#)/.test(target)) return target.replace(OWN_PAGE, '')
  const path = pathOf(target, source)
  const page = all.find(({ file }) => file === path || file === `${path}/README.md`)
  return page === undefined ? SERVED[path] : `/docs/${page.name}${/#.*/.exec(target)?.[0] ?? ''}`
}

function pathOf(target: string, { file }: Source): string {
  return join(dirname(file), target.replace(/#.*/, ''))
}

/** The words of the tokens. Programs are left out, because their words would match almost any search. */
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
