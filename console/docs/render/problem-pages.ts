import { ERROR_CODES, ERRORS } from '../../../src/base/error-codes.ts'
import { SynodError, type ErrorCode } from '../../../src/base/errors.ts'
import { HTTP_STATUS, toProblem } from '../../../src/api/http/problem.ts'
import { anchorOf, codeBlock, heading, html, prose, table, type Html } from './html.ts'
import type { Page, Sidebar } from './layout.ts'
import { EXAMPLES } from './problem-examples.ts'

const SORTED_CODES = ERROR_CODES.toSorted((a, b) => HTTP_STATUS[a] - HTTP_STATUS[b] || a.localeCompare(b))
const GROUPS = [
  {
    name: 'Invalid requests',
    has: (status: number) => [400, 405, 406, 408, 413, 415, 422, 426, 431].includes(status),
  },
  { name: 'Access and limits', has: (status: number) => [401, 403, 429].includes(status) },
  { name: 'Missing or conflicting', has: (status: number) => status < 500 },
  { name: 'Cluster trouble', has: () => true },
]

function problemLink(code: string): Html {
  return html`<a href="/problems/${code}"><code>${code}</code></a>`
}

export function problemPage(code: ErrorCode): Page {
  const { title, cause, retryable, sideEffects } = ERRORS[code]
  const kind = { status: HTTP_STATUS[code], title, retryable, sideEffects }
  const [options, target, detail, facts = {}] = EXAMPLES[code] ?? ['', '/v1/…', `${title}.`]
  const request = `${`curl ${options}`.trim()} 'http://localhost:8080${target}'`
  const problem = toProblem(new SynodError(code, detail, { facts }), 'kZ3x-1', target.replace(/\?.*/, ''))
  const response = JSON.stringify(problem, null, 2)
  const texts = { happened: cause, todo: problem.hint, retry: retryAdvice(code) }
  const sections = Object.entries({
    'What happened': texts.happened,
    'What to do': texts.todo,
    'Is it safe to retry?': texts.retry,
  })
  const summary = `${kind.title}. Status ${kind.status}.`
  return {
    title: code,
    headings: [],
    article: html`<h1>${code}</h1>
      <p class="intro">${summary}</p>
      <div class="prose">
        ${sections.map(
          ([name, text]) =>
            html`${heading(2, anchorOf(name), name)}
              <p>${prose(text)}</p>`,
        )}
        ${heading(2, 'example', 'Example')} ${codeBlock(request, 'sh')} ${codeBlock(response, 'json')}
      </div>`,
    markdown: [
      `# ${code}`,
      summary,
      ...sections.map(([name, text]) => `## ${name}\n\n${text}`),
      `## Example\n\n\`\`\`\n${request}\n\`\`\`\n\n\`\`\`json\n${response}\n\`\`\`\n`,
    ].join('\n\n'),
    json: { code, ...kind, ...texts, example: { request, problem } },
  }
}

export function problemIndex(): Page {
  const items = SORTED_CODES.map((code) => ({
    code,
    status: HTTP_STATUS[code],
    title: ERRORS[code].title,
  }))
  const lines = items.map(
    ({ code, status, title }) => `- ${status} \`${code}\`: ${title} (/problems/${code})\n`,
  )
  const groups = groupedCodes()
  return {
    title: 'Error codes',
    headings: groups.map(({ name }) => ({ level: 2, id: anchorOf(name), text: name })),
    article: html`<h1>Error codes</h1>
      <p class="intro">
        Every error is an <code>application/problem+json</code> document (RFC 9457) with one of these codes.
        Its <code>hint</code> says what to try next, and <code>sideEffects</code> says whether a write may
        have happened.
      </p>
      <div class="prose">
        ${groups.map(({ name, codes }) => html`${heading(2, anchorOf(name), name)}${problemTable(codes)}`)}
      </div>`,
    markdown: `# Error codes\n\n${lines.join('')}`,
    json: { items },
  }
}

export function problemTable(codes: readonly ErrorCode[]): Html {
  const rows = SORTED_CODES.filter((code) => codes.includes(code)).map((code) => [
    HTTP_STATUS[code],
    problemLink(code),
    ERRORS[code].title,
  ])
  return html`<div class="problems">${table(['Status', 'Code', 'Meaning'], rows)}</div>`
}

export function problemSidebar(): Sidebar {
  const linkOf = (code: ErrorCode) => ({
    href: `/problems/${code}`,
    label: code,
    badge: html`<span class="method">${HTTP_STATUS[code]}</span>`,
  })
  return {
    area: 'Error codes',
    groups: groupedCodes().map(({ name, codes }) => ({ name, links: codes.map(linkOf) })),
  }
}

function groupedCodes(): { name: string; codes: ErrorCode[] }[] {
  const groupOf = (code: ErrorCode) => GROUPS.find(({ has }) => has(HTTP_STATUS[code]))
  return GROUPS.map((group) => ({
    name: group.name,
    codes: SORTED_CODES.filter((code) => groupOf(code) === group),
  }))
}

function retryAdvice(code: ErrorCode): string {
  const { retryable, sideEffects } = ERRORS[code]
  if (sideEffects === 'possible')
    return (
      'Only if the first attempt had an `Idempotency-Key` (remembered for 10 minutes by default) or ' +
      '`Producer-Id`, `-Epoch` and `-Seq`. Then `retryable` is true. Otherwise a retry may store the records ' +
      'twice.'
    )
  if (!retryable) return 'Nothing was stored or changed, but the same request will fail again.'
  const wait = HTTP_STATUS[code] === 503 ? ' Wait for the time in `Retry-After`.' : ''
  return `Yes. Nothing was stored or changed, and the same request may succeed later.${wait}`
}
