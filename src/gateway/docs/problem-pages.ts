import { ERROR_CODES, SynodError, type ErrorCode } from '../../errors.ts'
import { PROBLEMS, toProblem, type ProblemKind } from '../problem.ts'
import { html, page, prose, table, type Html, type PageFormats } from './html.ts'
import { CAUSES, EXAMPLES } from './problem-texts.ts'

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(PROBLEMS, text)
}

export function problemLink(code: string): Html {
  return html`<a href="/problems/${code}"><code>${code}</code></a>`
}

export function problemPage(code: ErrorCode): PageFormats {
  const kind = PROBLEMS[code]
  const [options, target, detail, facts = {}] = EXAMPLES[code]
  const request = `${`curl ${options}`.trim()} 'http://localhost:8080${target}'`
  const problem = toProblem(new SynodError(code, detail, { facts }), 'kZ3x-1', target.replace(/\?.*/, ''))
  const response = JSON.stringify(problem, null, 2)
  const texts = { happened: CAUSES[code], todo: problem.hint, retry: retryAdvice(kind) }
  const sections = Object.entries({
    'What happened': texts.happened,
    'What to do': texts.todo,
    'Is it safe to retry?': texts.retry,
  })
  const summary = `${kind.title}. Status ${kind.status}.`
  return {
    html: page(
      `${code} · Synod`,
      html`<h1><code>${code}</code></h1>
        <p>${summary}</p>
        ${sections.map(
          ([heading, text]) =>
            html`<h2>${heading}</h2>
              <p>${prose(text)}</p>`,
        )}
        <h2>Example</h2>
        <pre><code>${request}</code></pre>
        <pre><code>${response}</code></pre>`,
    ),
    markdown: [
      `# ${code}`,
      summary,
      ...sections.map(([heading, text]) => `## ${heading}\n\n${text}`),
      `## Example\n\n\`\`\`\n${request}\n\`\`\`\n\n\`\`\`json\n${response}\n\`\`\`\n`,
    ].join('\n\n'),
    json: JSON.stringify({ code, ...kind, ...texts, example: { request, problem } }),
  }
}

export function problemIndex(): PageFormats {
  const items = ERROR_CODES.map((code) => ({
    code,
    status: PROBLEMS[code].status,
    title: PROBLEMS[code].title,
  }))
  items.sort((a, b) => a.status - b.status || a.code.localeCompare(b.code))
  const rows = items.map(({ code, status, title }) => [status, problemLink(code), title])
  const lines = items.map(
    ({ code, status, title }) => `- ${status} \`${code}\`: ${title} (/problems/${code})\n`,
  )
  return {
    html: page(
      'Problems · Synod',
      html`<h1>Problems</h1>
        <p>
          Every error is an <code>application/problem+json</code> document (RFC 9457) with one of these codes.
        </p>
        ${table(['Status', 'Code', 'Meaning'], rows)}`,
    ),
    markdown: `# Problems\n\n${lines.join('')}`,
    json: JSON.stringify({ items }),
  }
}

function retryAdvice({ retryable, sideEffects, status }: ProblemKind): string {
  if (sideEffects === 'possible')
    return (
      'Only if the first attempt had an `Idempotency-Key` (remembered for 10 minutes by default) or ' +
      '`Producer-Id`, `-Epoch` and `-Seq`. Then `retryable` is true. Otherwise a retry may store the records ' +
      'twice.'
    )
  if (!retryable) return 'Nothing was stored or changed, but the same request will fail again.'
  const wait = status === 503 ? ' Wait for the time in `Retry-After`.' : ''
  return `Yes. Nothing was stored or changed, and the same request may succeed later.${wait}`
}
