import { compareToOperand } from './compare.ts'
import { PATH_START, type PathProgress } from './field-path.ts'
import { unquoted, walkFields } from './fields.ts'
import { folded } from './fold.ts'
import type { Term } from './parse.ts'
import type { Searchable } from './searchable.ts'
import { TooManySteps, type FilterSteps } from './steps.ts'

const COMPARISON_STEPS = 64

/**
 * Whether the record meets all terms. A record that takes more than RECORD_STEPS_MAX counts as a match, because a false negative is worse
 * than a false positive. So a filter must never decide who may see a record.
 */
export function matchesFilter(terms: readonly Term[], record: Searchable): boolean {
  try {
    return terms.every((term) => isMet(term, record) !== term.isNegated)
  } catch (error) {
    if (error instanceof TooManySteps) return true
    throw error
  }
}

function isMet(term: Term, record: Searchable): boolean {
  const { steps } = record
  return (
    someValue(term, record, (value) => valueMeets(term, value, steps)) ||
    term.texts.some((pattern) => record.texts(term.keepsInvisible).some((text) => pattern.isIn(text, steps)))
  )
}

/** Whether the key or field that the term names passes the test. If the exact path is absent, more deeply nested matches count. */
export function someValue(
  { subject, path }: Term,
  record: Searchable,
  test: (value: string) => boolean,
): boolean {
  if (path === undefined) return subject === 'key' && record.keys.some(test)
  const { steps } = record
  let hasExact = false
  let passesDeeper = false
  const enter = (parent: PathProgress, name: string) => path.enter(parent, name, steps)
  const passes = ({ found }: PathProgress, value: string): boolean => {
    if (found === 'deeper' && !hasExact) passesDeeper ||= test(value)
    if (found !== 'exact') return false
    hasExact = true
    return test(value)
  }
  const visit = (at: PathProgress, source: string) =>
    at.found !== undefined && passes(at, unquoted(source, steps))
  return (
    record.headers.some(([name, value]) => passes(enter(PATH_START, `header.${name}`), value)) ||
    walkFields(record.value, PATH_START, { enter, visit }, steps) ||
    (passesDeeper && !hasExact)
  )
}

export function valueMeets(
  { comparison, patterns, keepsInvisible }: Term,
  found: string,
  steps: FilterSteps,
): boolean {
  const value = folded(found, keepsInvisible, steps)
  const trimmed = value.trim()
  return patterns.some((pattern) => {
    steps.take(COMPARISON_STEPS)
    if (comparison === ':' && pattern.parts.length > 1)
      return pattern.fits(value, steps) || (trimmed.length < value.length && pattern.fits(trimmed, steps))
    // Count the operand's length eightfold towards the filter's work limit: a long operand may be a time, which is costly to compare.
    steps.take(trimmed.length + 8 * pattern.text.length)
    const order = compareToOperand(trimmed, pattern.text, comparison === '>')
    if (comparison === ':') return order === 0
    return (comparison.startsWith('>') ? order > 0 : order < 0) || (order === 0 && comparison.endsWith('='))
  })
}
