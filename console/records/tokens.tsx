import type { Token } from './values/json.ts'

/** A record is only ever rendered as text nodes. */
export function Tokens({ tokens }: { tokens: readonly Token[] }) {
  return (
    <>
      {tokens.map(({ kind, text, isMarked }) =>
        isMarked ? <mark>{text}</mark> : kind === 'plain' ? text : <span class={`json-${kind}`}>{text}</span>,
      )}
    </>
  )
}
