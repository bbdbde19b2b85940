import { PATH_START } from '../../../src/base/filter/field-path.ts'
import { unquoted } from '../../../src/base/filter/fields.ts'
import { folded } from '../../../src/base/filter/fold.ts'
import { valueMeets } from '../../../src/base/filter/match.ts'
import type { Term } from '../../../src/base/filter/parse.ts'
import { FilterSteps } from '../../../src/base/filter/steps.ts'
import type { JsonToken, Token } from './json.ts'

/** Marks the parts of a token that made its record match. */
export function marked(terms: readonly Term[], token: JsonToken, isKey = false): Token[] {
  const { kind, text, path } = token
  const wanted = terms.filter((term) => !term.isNegated)
  const steps = new FilterSteps()
  const isAbout = (term: Term) =>
    isKey
      ? term.subject === 'key'
      : kind !== 'punctuation' &&
        path !== undefined &&
        term.path?.enter(PATH_START, path, steps).found !== undefined
  const whole = [{ kind, text, isMarked: true }]
  if (wanted.some((term) => isAbout(term) && valueMeets(term, unquoted(text), steps))) return whole
  for (const { texts, keepsInvisible } of wanted)
    for (const pattern of texts) {
      const { parts } = pattern
      if (parts.join('') === '') continue
      const lower = text.toLowerCase()
      // Locate the match only if lowercasing has kept the text's length. Otherwise the index would not fit the original.
      const start = parts.length === 1 && lower.length === text.length ? lower.indexOf(parts[0]!) : -1
      if (start < 0 && pattern.isIn(folded(unquoted(text), keepsInvisible), steps)) return whole
      if (start < 0) continue
      const end = start + parts[0]!.length
      const pieces = [
        { kind, text: text.slice(0, start) },
        { kind, text: text.slice(start, end), isMarked: true },
        { kind, text: text.slice(end) },
      ]
      return pieces.filter((piece) => piece.text !== '')
    }
  return [{ kind, text }]
}
