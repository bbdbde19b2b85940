import { useLayoutEffect, useRef } from 'preact/hooks'
import { highlight } from '../snippets/highlight.ts'
import type { Progress } from './exchange.ts'

export function Outcome({ isOpen, status, summary, tookMs, headers, body, isCut }: Progress) {
  const output = useRef<HTMLPreElement>(null)
  useLayoutEffect(() => void (isOpen && output.current?.scrollTo(0, output.current.scrollHeight)), [body])
  const isJson = headers.some(([name, value]) => name === 'content-type' && /[/+]json\b/.test(value))
  const tokens = highlight(
    isJson ? indented(body) : body,
    /^(?:[<>] )?\{|^data: \{/m.test(body) ? 'json' : '',
  )
  return (
    <div class="outcome">
      <p role="status">
        <b class={(status ?? 0) >= 400 ? 'trouble' : ''}>
          {status} {summary}
        </b>{' '}
        <span class="faint">
          {tookMs !== undefined && `after ${tookMs} ms`}
          {isOpen && status !== undefined && ', still open'}
          {isCut && ', shortened'}
        </span>
      </p>
      {body !== '' && (
        <pre ref={output} tabIndex={0}>
          {tokens.map(({ kind, text }) => (kind === '' ? text : <span class={kind}>{text}</span>))}
        </pre>
      )}
      {headers.length > 0 && (
        <details open={body === '' && !isOpen}>
          <summary>Headers</summary>
          <pre>{headers.map(([name, value]) => `${name}: ${value}\n`)}</pre>
        </details>
      )}
    </div>
  )
}

/** Indents JSON, unless that would change it, for example by rounding a number. */
export function indented(text: string): string {
  try {
    const parsed: unknown = JSON.parse(text)
    return JSON.stringify(parsed) === text.trim() ? JSON.stringify(parsed, null, 2) : text
  } catch {
    return text
  }
}
