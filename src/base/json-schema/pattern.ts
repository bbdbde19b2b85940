// The regular expressions of JSON Schema. The runtime's `RegExp` can backtrack for hours, and nothing interrupts it. RE2 lacks the
// lookaheads that zod and pydantic write. So this matcher backtracks too, but counts its steps.
import regjsparser, { type AstNode, type CharacterClassBody, type RootNode } from 'regjsparser'
import { TooManySteps, type FilterSteps } from '../filter/steps.ts'

const FEATURES = { lookbehind: true, namedGroups: true, unicodePropertyEscape: true } as const
type Node = RootNode<typeof FEATURES>

/** Bounds the memory for alternatives that are still to be tried. */
const PENDING_MAX = 2 ** 21
const ASCII = Array.from({ length: 128 }, (_, code) => code)
const WORD = /\w/
const WORD_CODES = ASCII.map((code) => WORD.test(String.fromCharCode(code)))
const ESCAPES = { d: /\d/, D: /\D/, w: WORD, W: /\W/, s: /\s/, S: /\S/ }
// prettier-ignore
const PROPERTIES = new Map([
  /\p{L}/u, /\p{Lu}/u, /\p{Ll}/u, /\p{M}/u, /\p{N}/u, /\p{Nd}/u, /\p{P}/u, /\p{S}/u, /\p{Z}/u, /\p{C}/u, /\p{Cc}/u, /\p{Letter}/u,
  /\p{Alphabetic}/u, /\p{ASCII}/u, /\p{Emoji}/u, /\p{Emoji_Component}/u, /\p{Extended_Pictographic}/u, /\p{Regional_Indicator}/u,
].map((each) => [each.source.slice(3, -1), each]))

/** One character out of many. `cost` is the steps that `has` takes. */
interface CharacterSet {
  readonly ascii: Uint8Array
  readonly has: (code: number) => boolean
  readonly cost: number
}

type State =
  | { readonly kind: 'match' }
  | { readonly kind: 'run'; readonly set: CharacterSet; min: number; max: number; readonly next: State }
  | { readonly kind: 'fork' | 'loop'; first: State; readonly next: State }
  | { readonly kind: 'start' | 'end' | 'boundary' | 'not-boundary'; readonly next: State }
  | { readonly kind: 'lookahead' | 'negativeLookahead'; readonly first: State; readonly next: State }

const MATCH: State = { kind: 'match' }

/**
 * Compiles a pattern of ECMA-262, which may match anywhere in a text. It calls `grow` for each piece that it builds, so that the caller can
 * stop it by throwing. Throws an Error that says why the pattern is invalid or not supported.
 */
export function compilePattern(source: string, grow: () => void) {
  const start = new PatternCompiler(grow).stateOf(parse(source), MATCH)
  return (text: string, steps: FilterSteps): boolean =>
    matches(start, text, 0, start.kind === 'start' ? 0 : text.length, steps)
}

function parse(source: string): Node {
  try {
    return regjsparser.parse(source, 'u', FEATURES)
  } catch (error) {
    // The older syntax would take these escapes for plain letters.
    if (/\\[pPu]\{/.test(source)) throw error
    // Many patterns have needless escapes, such as \_, which only the older syntax allows.
    return regjsparser.parse(source, '', FEATURES)
  }
}

class PatternCompiler {
  readonly #grow: () => void
  readonly #sets = new Map<Node, CharacterSet>()

  constructor(grow: () => void) {
    this.#grow = grow
  }

  /** The state that matches the node, and then continues with `next`. */
  stateOf(node: Node, next: State): State {
    this.#grow()
    const inOrder = (nodes: Node[], last: State) =>
      nodes.reduceRight((after, each) => this.stateOf(each, after), last)
    if (node.type === 'alternative') return inOrder(node.body, next)
    if (node.type === 'anchor') return { kind: node.kind, next }
    if (node.type === 'reference') throw new Error('backreferences are not supported')
    if (node.type === 'quantifier') return this.#repeated(node.body[0], node.min, node.max ?? Infinity, next)
    if (node.type === 'disjunction')
      return node.body
        .map((each) => this.stateOf(each, next))
        .reduceRight((others, first) => ({ kind: 'fork', first, next: others }))
    if (node.type !== 'group') return this.#repeated(node, 1, 1, next)
    const kind = node.behavior
    if (kind === 'normal' || kind === 'ignore') return inOrder(node.body, next)
    if (kind === 'lookbehind' || kind === 'negativeLookbehind') throw new Error('lookbehind is not supported')
    return { kind, first: inOrder(node.body, MATCH), next }
  }

  /** A lazy quantifier accepts the same texts as a greedy one. */
  #repeated(node: Node, min: number, max: number, next: State): State {
    if (node.type === 'characterClass' || isCharacter(node))
      return { kind: 'run', set: this.#setOf(node), min, max, next }
    let state = next
    if (max === Infinity) {
      state = { kind: 'loop', first: next, next }
      state.first = this.stateOf(node, state)
    } else
      for (let count = min; count < max; count++)
        state = { kind: 'fork', first: this.stateOf(node, state), next }
    for (let count = 0; count < min; count++) state = this.stateOf(node, state)
    return state
  }

  #setOf(node: Character | Extract<Node, { type: 'characterClass' }>): CharacterSet {
    const known = this.#sets.get(node as Node)
    if (known !== undefined) return known
    const isClass = node.type === 'characterClass'
    const members = isClass ? node.body : [node]
    const tests = members.map((each) => (this.#grow(), testOf(each)))
    const has = (code: number) => tests.some((test) => test(code)) !== (isClass && node.negative)
    // An escape runs a regular expression, while a character or a range only compares numbers.
    const cost = members.reduce((sum, { type }) => sum + (type.endsWith('Escape') ? 4 : 1), 0)
    const set = { ascii: Uint8Array.from(ASCII, (code) => Number(has(code))), has, cost }
    this.#sets.set(node as Node, set)
    return set
  }
}

type Character = CharacterClassBody | Extract<AstNode, { type: 'dot' }>

function isCharacter(node: Node): node is Node & Character {
  return ['value', 'dot', 'characterClassEscape', 'unicodePropertyEscape'].includes(node.type)
}

function testOf(node: Character): (code: number) => boolean {
  if (node.type === 'value') return (code) => code === node.codePoint
  if (node.type === 'dot') return (code) => code !== 10 && code !== 13 && code !== 0x2028 && code !== 0x2029
  if (node.type === 'characterClassRange')
    return (code) => code >= node.min.codePoint && code <= node.max.codePoint
  const isProperty = node.type === 'unicodePropertyEscape'
  const members = isProperty ? PROPERTIES.get(node.value) : ESCAPES[node.value]
  if (members === undefined) throw new Error(`${node.raw} is not supported`)
  return (code) => members.test(String.fromCodePoint(code)) !== (isProperty && node.negative)
}

/** Whether a match begins at a position from `from` to `lastFrom`. */
function matches(start: State, text: string, from: number, lastFrom: number, steps: FilterSteps): boolean {
  /** Pairs of a state and a position. */
  const pending: (State | number)[] = []
  /** The positions at which each loop has been tried. Trying one again could not succeed, and an empty loop would never end. */
  let tried: Map<State, Uint8Array> | undefined
  let state: State | undefined = start
  let at = from
  for (;;) {
    steps.take(1)
    if (state === undefined) {
      if (pending.length === 0 && from >= lastFrom) return false
      if (pending.length === 0) pending.push(start, (from += text.codePointAt(from)! > 0xffff ? 2 : 1))
      at = pending.pop() as number
      state = pending.pop() as State
    }
    const now: State = state
    switch (now.kind) {
      case 'match':
        return true
      case 'run':
        at = endOfRun(now, text, at, pending, steps)
        state = at === -1 ? undefined : now.next
        break
      case 'loop':
      case 'fork':
        if (now.kind === 'loop' && isTried((tried ??= new Map()), now, text, at, steps)) state = undefined
        else {
          if (pending.push(now.next, at) > 2 * PENDING_MAX) throw new TooManySteps()
          state = now.first
        }
        break
      case 'lookahead':
      case 'negativeLookahead':
        steps.take(4)
        state = matches(now.first, text, at, at, steps) === (now.kind === 'lookahead') ? now.next : undefined
        break
      default:
        state = isAnchored(now.kind, text, at) ? now.next : undefined
    }
  }
}

/** Takes as many characters as it can, and notes the shorter runs in `pending`. Returns -1 if there are too few. */
function endOfRun(
  { set, min, max, next }: Extract<State, { kind: 'run' }>,
  text: string,
  at: number,
  pending: (State | number)[],
  steps: FilterSteps,
): number {
  const mayBeShorter = next.kind !== 'end' && next.kind !== 'match'
  let count = 0
  for (; count < max && at < text.length; count++) {
    const code = text.codePointAt(at)!
    if (code >= 128) steps.take(set.cost)
    if (code < 128 ? set.ascii[code] === 0 : !set.has(code)) break
    if (mayBeShorter && count >= min) pending.push(next, at)
    at += code > 0xffff ? 2 : 1
  }
  steps.take(count)
  return count < min ? -1 : at
}

function isTried(tried: Map<State, Uint8Array>, loop: State, text: string, at: number, steps: FilterSteps) {
  let positions = tried.get(loop)
  if (positions === undefined) {
    steps.take(32 + text.length)
    tried.set(loop, (positions = new Uint8Array(text.length + 1)))
  }
  steps.take(2)
  if (positions[at] === 1) return true
  positions[at] = 1
  return false
}

function isWordAt(text: string, at: number): boolean {
  const code = at >= 0 && at < text.length ? text.charCodeAt(at) : 0
  return code < 128 && WORD_CODES[code]!
}

function isAnchored(kind: 'start' | 'end' | 'boundary' | 'not-boundary', text: string, at: number): boolean {
  if (kind === 'start') return at === 0
  if (kind === 'end') return at === text.length
  return (isWordAt(text, at - 1) !== isWordAt(text, at)) === (kind === 'boundary')
}
