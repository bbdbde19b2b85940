import { plural } from '../../../src/base/display/words.ts'
import { jsonTokens, type Field, type Token } from './json.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'

/** A longer string is cut, until the user asks for the whole value. */
const STRING_CHARACTERS_MAX = 2_000
/** In a value with more lines than this, the large inner parts begin folded, so that all of its fields are in sight. */
const SHORT_LINES = 40
const LARGE_PART_LINES = 20

/** One line of indented JSON. */
export interface Line {
  /** The line's index among all lines, including those hidden by folding. */
  readonly index: number
  readonly depth: number
  readonly tokens: readonly Token[]
  readonly field?: Field
  /** Set if the line opens an object or an array. */
  readonly isFolded?: boolean
}

interface Built {
  readonly depth: number
  readonly tokens: Token[]
  field?: Field
  remark?: string
  /** If the line opens an object or array: the index of its closing line. `count` is the number of its members. */
  end?: number
  count: number
}

/** Valid JSON as indented lines, whose objects and arrays can be collapsed. */
export class Tree {
  readonly #lines: Built[] = []

  constructor(text: string) {
    const open: { readonly line: Built; readonly names: Map<string, Built> }[] = []
    let previous = ''
    for (const { kind, text: piece, path } of jsonTokens(text)) {
      if (kind === 'plain') continue
      const opened = previous === '{' || previous === '['
      const closes = piece === '}' || piece === ']'
      if (opened && !closes) open.push({ line: this.#lines.at(-1)!, names: new Map() })
      if (closes && !opened) open.pop()!.line.end = this.#lines.length
      const parent = open.at(-1)
      if (opened !== closes || previous === ',' || previous === '') {
        this.#lines.push({ depth: open.length, tokens: [], count: 0 })
        if (parent && !closes) parent.line.count++
      }
      const line = this.#lines.at(-1)!
      line.tokens.push({ kind, text: piece === ':' ? ': ' : piece })
      if (path && !closes) line.field = { kind, text: piece, path }
      if (kind === 'number' && /^-?\d{16,}$/.test(piece) && !Number.isSafeInteger(Number(piece)))
        line.remark = 'beyond 2^53'
      if (kind === 'name') {
        // Flag a name that occurs twice in an object, because JSON parsers differ in which value they keep.
        const twin = parent!.names.get(unquoted(piece))
        if (twin) twin.remark = line.remark = 'repeated name'
        parent!.names.set(unquoted(piece), line)
      }
      previous = piece
    }
  }

  /** The lines that are not inside a fold. `toggled` has the indexes that the user has folded or unfolded. */
  *visible(toggled: readonly number[], isWhole: boolean): Generator<Line> {
    const lines = this.#lines
    for (let index = 0; index < lines.length; index++) {
      const { depth, field, remark, end, count } = lines[index]!
      const tokens = lines[index]!.tokens.flatMap((token) => (isWhole ? token : shortened(token)))
      const isLarge = lines.length > SHORT_LINES && depth > 0 && (end ?? 0) - index > LARGE_PART_LINES
      const isFolded = isLarge !== toggled.includes(index)
      if (end !== undefined && isFolded) {
        const noun = tokens.at(-1)!.text === '[' ? 'item' : 'field'
        tokens.push({ kind: 'remark', text: plural(count, noun) }, ...lines[end]!.tokens)
      }
      if (remark !== undefined) tokens.push({ kind: 'remark', text: remark })
      const isShort = field !== undefined && field.text.length <= STRING_CHARACTERS_MAX
      yield { index, depth, tokens, ...(isShort && { field }), ...(end !== undefined && { isFolded }) }
      if (end !== undefined && isFolded) index = end
    }
  }

  get hasLongString(): boolean {
    return this.#lines.some(({ tokens }) => tokens.some(({ text }) => text.length > STRING_CHARACTERS_MAX))
  }
}

function shortened(token: Token): Token[] {
  if (token.text.length <= STRING_CHARACTERS_MAX) return [token]
  const text = token.text.slice(0, STRING_CHARACTERS_MAX).replace(/\p{Cs}$/u, '')
  return [
    { ...token, text },
    { kind: 'remark', text: `and ${plural(token.text.length - text.length, 'more character')}` },
  ]
}
