import { Remark, withSigns } from '../ui/exact/exact-text.tsx'
import type { Revealing } from '../ui/exact/signs.ts'
import type { Token } from './values/json.ts'

/** Renders a record's text, only ever as text nodes. Invisible or misleading characters are replaced by visible escapes. */
export function Tokens({
  tokens,
  keepsLines = false,
  edges: [isStart, isEnd] = [true, true],
}: Revealing & { tokens: readonly Token[] }) {
  return (
    <>
      {tokens.map(({ kind, text, isMarked }, index) => {
        if (kind === 'remark') return <Remark>{text}</Remark>
        const isEdge = (neighbour: Token | undefined) =>
          kind !== 'punctuation' && (neighbour === undefined || neighbour.text === '·')
        const edges = [isStart && isEdge(tokens[index - 1]), isEnd && isEdge(tokens[index + 1])] as const
        const shown = withSigns(text, { keepsLines, edges })
        if (kind === 'plain' && !isMarked && tokens.length === 1) return shown
        return isMarked ? <mark>{shown}</mark> : <span class={`json-${kind}`}>{shown}</span>
      })}
    </>
  )
}
