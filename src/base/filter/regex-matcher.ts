// The matcher for all regular expressions of callers. The runtime's `RegExp` can backtrack for hours, and nothing interrupts it. RE2
// lacks the lookaheads that zod and pydantic write. So this matcher backtracks too, but counts its steps.
import { TooManySteps, type FilterSteps } from './steps.ts'

/** Bounds the memory for alternatives that are still to be tried. */
const PENDING_MAX = 2 ** 21
const WORD_CODES = Array.from({ length: 128 }, (_, code) => /\w/.test(String.fromCharCode(code)))

/** One character out of many. `ascii` has a 1 for each member below 128. `has` decides on the others, and takes `cost` steps. */
export interface CharacterSet {
  readonly kind: 'set'
  readonly ascii: Uint8Array
  readonly has: (code: number) => boolean
  readonly cost: number
}

type Anchor = 'start' | 'end' | 'boundary' | 'not-boundary'
type Lookahead = 'lookahead' | 'negativeLookahead'

/** A parsed regular expression. It has no lazy quantifier, which accepts the same texts as a greedy one. */
export type Regex =
  | CharacterSet
  | { readonly kind: Anchor }
  | { readonly kind: 'sequence' | 'choice' | Lookahead; readonly parts: readonly Regex[] }
  | { readonly kind: 'repeat'; readonly part: Regex; readonly min: number; readonly max: number }

type State =
  | { readonly kind: 'match' }
  | { readonly kind: 'run'; readonly set: CharacterSet; min: number; max: number; readonly next: State }
  | { readonly kind: 'fork' | 'loop'; first: State; readonly next: State }
  | { readonly kind: Anchor; readonly next: State }
  | { readonly kind: Lookahead; readonly first: State; readonly next: State }

const MATCH: State = { kind: 'match' }

/**
 * Returns the test whether the expression matches anywhere in a text. That test throws `TooManySteps`. This function calls `grow` for each
 * piece that it builds, so that the caller can stop it by throwing. `isLinear` tries each fork only once at each position, as loops always
 * are. That takes a byte for each fork and position, so it suits short texts.
 */
export function compileRegex(regex: Regex, grow: () => void, isLinear = false) {
  const fork = (first: State, next: State): State => ({ kind: isLinear ? 'loop' : 'fork', first, next })
  /** The state that matches the node, and then continues with `next`. */
  const stateOf = (next: State, node: Regex): State => {
    grow()
    if (node.kind === 'set') return { kind: 'run', set: node, min: 1, max: 1, next }
    if (node.kind === 'repeat') return repeated(next, node.part, node.min, node.max)
    if (!('parts' in node)) return { kind: node.kind, next }
    const { kind, parts } = node
    if (kind === 'sequence') return parts.reduceRight(stateOf, next)
    if (kind !== 'choice') return { kind, first: parts.reduceRight(stateOf, MATCH), next }
    const branches = parts.map((part) => stateOf(next, part))
    return branches.reduceRight((others, first) => fork(first, others))
  }
  const repeated = (next: State, part: Regex, min: number, max: number): State => {
    if (part.kind === 'set' && !isLinear) return { kind: 'run', set: part, min, max, next }
    let state = next
    if (max === Infinity) {
      state = { kind: 'loop', first: next, next }
      state.first = stateOf(state, part)
    } else for (let count = min; count < max; count++) state = fork(stateOf(state, part), next)
    for (let count = 0; count < min; count++) state = stateOf(state, part)
    return state
  }
  const start = stateOf(MATCH, regex)
  return (text: string, steps: FilterSteps): boolean =>
    matches(start, text, 0, start.kind === 'start' ? 0 : text.length, steps)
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

function isAnchored(kind: Anchor, text: string, at: number): boolean {
  if (kind === 'start') return at === 0
  if (kind === 'end') return at === text.length
  return (isWordAt(text, at - 1) !== isWordAt(text, at)) === (kind === 'boundary')
}
