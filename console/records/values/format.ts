import { hexLines, textOf } from './bytes.ts'
import type { Token } from './json.ts'

/** Only this many bytes of a value are shown, until the user asks for all of it. */
export const HEAD_BYTES = 64 * 1024
/** The most tokens that are coloured. Each becomes a DOM element, and the page must create all of them in one short task. */
const COLOURED_TOKENS_MAX = 2_000
const BLOCK_CHARACTERS = 4_096

/** A part of a value. The browser lays out only the blocks that are in view. */
export type Block = readonly Token[]

/** Formats the first `bytesMax` bytes of a value. */
export function formatValue(value: Uint8Array, notation: 'text' | 'hex', bytesMax: number): Block[] {
  const blocks: Token[][] = [[]]
  let characters = 0
  let count = 0
  const add = (token: Token) => {
    const block = blocks.at(-1)!
    const kind = count++ < COLOURED_TOKENS_MAX ? token.kind : 'plain'
    const last = block.at(-1)
    if (last?.kind === kind) block[block.length - 1] = { kind, text: last.text + token.text }
    else block.push({ kind, text: token.text })
    characters += token.text.length
  }
  for (const { kind, text } of tokensOf(value, notation, bytesMax)) {
    // End blocks at line breaks where possible, because the browser starts each block on a new line.
    for (const [piece] of text.matchAll(/[^\n]{1,4096}\n?|\n/gu)) {
      add({ kind, text: piece })
      if (characters < BLOCK_CHARACTERS * (piece.endsWith('\n') ? 1 : 2)) continue
      blocks.push([])
      characters = 0
    }
  }
  return blocks.filter((block) => block.length > 0)
}

function* tokensOf(value: Uint8Array, notation: 'text' | 'hex', bytesMax: number): Generator<Token> {
  if (notation === 'text') yield { kind: 'plain', text: textOf(value, bytesMax) }
  else
    for (const [offset, rest] of hexLines(value.subarray(0, bytesMax))) {
      yield { kind: 'punctuation', text: offset }
      yield { kind: 'plain', text: rest }
    }
}
