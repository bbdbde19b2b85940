import { highlight } from '../../snippets/highlight.ts'

/** HTML that is already escaped. */
export interface Html {
  readonly html: string
}

type Content = string | number | Html

const ENTITIES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;' }

/** Caches the unindented strings of each template. Templates run thousands of times, and `npm start` waits for all pages. */
const unindented = new WeakMap<TemplateStringsArray, string[]>()

/** A template tag that escapes every value that is not already `Html`. False and undefined leave nothing. */
export function html(
  parts: TemplateStringsArray,
  ...values: readonly (Content | readonly Html[] | false | undefined)[]
): Html {
  const texts = unindented.get(parts) ?? parts.map((part) => part.replaceAll(/\n */g, '\n'))
  unindented.set(parts, texts)
  return { html: texts.reduce((text, part, index) => text + htmlOf(values[index - 1]) + part) }
}

function htmlOf(value: Content | readonly Html[] | false | undefined): string {
  if (value === undefined || value === false) return ''
  if (typeof value === 'string') return escaped(value)
  if (typeof value === 'number') return String(value)
  return 'html' in value ? value.html : value.map((each) => each.html).join('')
}

function escaped(text: string): string {
  return text.replace(/[&<>"]/g, (character) => ENTITIES[character]!)
}

/** Renders text with `code` spans. */
export function prose(text: string): Html {
  const pieces = text
    .split('`')
    .map((piece, index) => (index % 2 === 1 ? html`<code>${piece}</code>` : html`${piece}`))
  return html`${pieces}`
}

/** A block of code in colours. It can be focused, so that a keyboard can scroll it. */
export function codeBlock(code: string, language: string): Html {
  const tokens = highlight(code, language).map(({ kind, text }) =>
    kind === '' ? html`${text}` : html`<span class="${kind}">${text}</span>`,
  )
  return html`<div class="code" data-language="${language}"><pre tabindex="0">${tokens}</pre></div>`
}

export function table(headings: readonly Content[], rows: readonly (readonly Content[])[]): Html {
  const row = (cells: readonly Html[]) =>
    html`<tr>
      ${cells}
    </tr>`
  const head = headings.map((each) => (htmlOf(each) === '' ? html`<td></td>` : html`<th>${each}</th>`))
  return html`<div class="table" tabindex="0">
    <table>
      <thead>
        ${row(head)}
      </thead>
      <tbody>
        ${rows.map((cells) => row(cells.map((cell) => html`<td>${cell}</td>`)))}
      </tbody>
    </table>
  </div>`
}

/** A heading that links to itself, so that readers can copy its address. */
export function heading(level: number, id: string, content: Content): Html {
  return {
    html: `<h${level} id="${escaped(id)}"><a href="#${escaped(id)}">${htmlOf(content)}</a></h${level}>`,
  }
}

/** The anchor that GitHub derives from a heading, so that links work in both places. */
export function anchorOf(text: string): string {
  return text
    .toLowerCase()
    .replaceAll(/[^\p{L}\d _-]/gu, '')
    .replaceAll(' ', '-')
}
