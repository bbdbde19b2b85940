import type { FilterSteps } from './steps.ts'

/** Text with wildcards. It is not a regular expression, which could backtrack for minutes. */
export class Pattern {
  /** The pattern's text, normalized (no case or accents) and split at each `*`. */
  readonly parts: readonly string[]
  /** The whole text without the spaces around it, for comparisons. */
  readonly text: string
  readonly #needles: readonly Needle[]
  readonly #innerNeedles: readonly Needle[]

  constructor(parts: readonly string[]) {
    this.parts = parts
    this.text = parts.join('*').trim()
    const needles = parts.map((part) => (part === '' ? [] : [new Needle(part)]))
    this.#needles = needles.flat()
    this.#innerNeedles = needles.slice(1, -1).flat()
  }

  isIn(text: string, steps: FilterSteps): boolean {
    return endOfAll(this.#needles, text, 0, steps) >= 0
  }

  /** Whether a pattern with a wildcard covers the whole text. */
  fits(text: string, steps: FilterSteps): boolean {
    const [first, last] = [this.parts[0]!, this.parts.at(-1)!]
    if (first.length + last.length > text.length) return false
    steps.take(first.length + last.length)
    if (!text.startsWith(first) || !text.endsWith(last)) return false
    const end = endOfAll(this.#innerNeedles, text, first.length, steps)
    return end >= 0 && end <= text.length - last.length
  }
}

/** The position after the last needle if they all occur in order, or else -1. */
function endOfAll(needles: readonly Needle[], text: string, from: number, steps: FilterSteps): number {
  let at = from
  for (let index = 0; index < needles.length && at >= 0; index++) at = needles[index]!.endIn(text, at, steps)
  return at
}

/** A substring search in linear time (Knuth-Morris-Pratt). In the worst case, `indexOf` takes the product of both lengths. */
class Needle {
  readonly #text: string
  /** For each number of matched characters, how many still match after a mismatch. */
  readonly #fallbacks = [0, 0]

  constructor(text: string) {
    this.#text = text
    for (let at = 1, matched = 0; at < text.length; at++) {
      while (matched > 0 && text[at] !== text[matched]) matched = this.#fallbacks[matched]!
      if (text[at] === text[matched]) matched++
      this.#fallbacks.push(matched)
    }
  }

  /** The position after the first occurrence, or -1. */
  endIn(text: string, from: number, steps: FilterSteps): number {
    const needle = this.#text
    let at = from
    for (let matched = 0; matched < needle.length;) {
      steps.take(1)
      if (matched === 0) {
        const start = text.indexOf(needle[0]!, at)
        steps.takeNative((start < 0 ? text.length : start) - at)
        if (start < 0) return -1
        at = start
      }
      if (at === text.length) return -1
      if (text.charCodeAt(at) === needle.charCodeAt(matched)) {
        at++
        matched++
      } else matched = this.#fallbacks[matched]!
    }
    return at
  }
}
