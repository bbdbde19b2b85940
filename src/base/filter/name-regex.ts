import { compileRegex, type Regex } from './regex-matcher.ts'
import type { FilterSteps } from './steps.ts'

const NAME_REGEX_CHARS_MAX = 4_096
const DEPTH_MAX = 100
const REPEAT_MAX = 1_000
const PIECES_MAX = 20_000
const QUANTIFIER = /[*+?]|\{(\d+)(,(\d*))?\}/y
const GROUP_START = /\((?:\?(?:P?<\w+>|([imsU]*)(?:-([imsU]+))?([:)])))?/y
const CLASS_NAME = /\[:(\w+):\]/y
/** The named character classes, as pairs of a range's first and last character: '09AZ' means [0-9A-Z]. */
// prettier-ignore
const CLASSES = new Map(Object.entries({
  d: '09', w: '09AZ__az', s: '\t\r  ', digit: '09', word: '09AZ__az', alpha: 'AZaz', alnum: '09AZaz', lower: 'az', upper: 'AZ',
  xdigit: '09AFaf',
}))

export class RegexSyntaxError extends Error {}

/** Compiles a regular expression in RE2's syntax that must cover a whole name of ASCII characters. Error: `RegexSyntaxError`. */
export function compileNameRegex(text: string): (name: string, steps: FilterSteps) => boolean {
  if (text.length > NAME_REGEX_CHARS_MAX)
    throw new RegexSyntaxError(`it has more than ${NAME_REGEX_CHARS_MAX} characters`)
  const parts: Regex[] = [{ kind: 'start' }, new RegexParser(text).parse(), { kind: 'end' }]
  let pieceCount = 0
  const grow = () => {
    if (++pieceCount > PIECES_MAX) throw new RegexSyntaxError('it has too many repetitions')
  }
  return compileRegex({ kind: 'sequence', parts }, grow, true)
}

class RegexParser {
  readonly #text: string
  #at = 0
  #ignoresCase = false

  constructor(text: string) {
    this.#text = text
  }

  parse(): Regex {
    const part = this.#alternatives(0)
    if (this.#at < this.#text.length) throw new RegexSyntaxError("a ')' has no '('")
    return part
  }

  #alternatives(depth: number): Regex {
    if (depth > DEPTH_MAX) throw new RegexSyntaxError('it is nested too deeply')
    const branches: Regex[][] = [[]]
    while (this.#at < this.#text.length && this.#text[this.#at] !== ')') {
      if (this.#take('|')) branches.push([])
      else branches.at(-1)!.push(this.#repeated(this.#atom(depth)))
    }
    return { kind: 'choice', parts: branches.map((parts) => ({ kind: 'sequence', parts })) }
  }

  #repeated(part: Regex): Regex {
    const [sign, from, comma, to] = this.#match(QUANTIFIER) ?? []
    if (sign === undefined) return part
    // A lazy quantifier matches the same names as a greedy one.
    this.#take('?')
    const min = Number(from ?? sign === '+')
    const max = sign === '?' ? 1 : from !== undefined && comma === undefined ? min : Number(to || Infinity)
    if (min > Math.min(max, REPEAT_MAX)) throw new RegexSyntaxError(`'${sign}' is not a valid repetition`)
    return { kind: 'repeat', part, min, max }
  }

  #atom(depth: number): Regex {
    if (this.#match(QUANTIFIER)) throw new RegexSyntaxError('a repetition has nothing to repeat')
    if (this.#take('^') || this.#take('\\A')) return { kind: 'start' }
    if (this.#take('$') || this.#take('\\z')) return { kind: 'end' }
    const [opening, on = '', off = '', end] = this.#match(GROUP_START) ?? []
    if (opening === undefined) return { kind: 'set', ascii: this.#characters(), has: () => false, cost: 1 }
    const before = this.#ignoresCase
    this.#ignoresCase = (before || on.includes('i')) && !off.includes('i')
    if (end === ')') return { kind: 'sequence', parts: [] }
    const part = this.#alternatives(depth + 1)
    if (!this.#take(')')) throw new RegexSyntaxError("a '(' has no ')'")
    this.#ignoresCase = before
    return part
  }

  #characters(): Uint8Array {
    if (this.#take('.')) return new Uint8Array(128).fill(1)
    const isList = this.#take('[')
    const isNegated = isList && this.#take('^')
    const table = new Uint8Array(128)
    do {
      const ranges = this.#ranges(isList)
      for (let at = 0; at < ranges.length; at += 2)
        table.fill(1, ranges.charCodeAt(at), ranges.charCodeAt(at + 1) + 1)
    } while (isList && !this.#take(']'))
    if (this.#ignoresCase)
      for (let upper = 65; upper <= 90; upper++)
        table[upper] = table[upper + 32] = table[upper]! | table[upper + 32]!
    return isNegated ? table.map((bit) => 1 - bit) : table
  }

  /** Parses a character, a range or a named class. Returns ranges as pairs of first and last character, such as '09AZ'. */
  #ranges(isList: boolean): string {
    const [, className] = (isList && this.#match(CLASS_NAME)) || []
    const [, letter] = this.#match(/\\([a-z\d])/iy) ?? []
    if ((className ?? letter) !== undefined) {
      const ranges = CLASSES.get(className ?? letter!.toLowerCase())
      if (ranges === undefined) throw new RegexSyntaxError(`'${className ?? `\\${letter}`}' is not supported`)
      return letter === letter?.toLowerCase() ? ranges : complementOf(ranges)
    }
    const first = this.#character()
    const last = isList && this.#match(/-(?!\])/y) ? this.#character() : first
    if (last < first) throw new RegexSyntaxError(`the range '${first}-${last}' runs backwards`)
    return first + last
  }

  #character(): string {
    this.#take('\\')
    const character = this.#text[this.#at++]
    if (character === undefined) throw new RegexSyntaxError('it ends too early')
    return character
  }

  #take(token: string): boolean {
    const isNext = this.#text.startsWith(token, this.#at)
    if (isNext) this.#at += token.length
    return isNext
  }

  #match(token: RegExp): (string | undefined)[] | undefined {
    token.lastIndex = this.#at
    const found = token.exec(this.#text) ?? undefined
    if (found !== undefined) this.#at = token.lastIndex
    return found
  }
}

/** The ASCII characters outside the given ranges. Ranges are ascending pairs of first and last character, such as '09AZ'. */
function complementOf(ranges: string): string {
  const inner = Array.from(ranges, (edge, at) => edge.charCodeAt(0) + (at % 2 === 0 ? -1 : 1))
  return String.fromCharCode(0, ...inner, 127)
}
