import { FilterSteps } from './steps.ts'

const INVISIBLE = /[\0\p{Default_Ignorable_Code_Point}]/gu
const ACCENTS = /[\u0300-\u036f]/g
/** Matches 8 combining marks in a row. Normalizing such a run takes quadratic time, so it is split with a temporary U+034F. */
const MANY_MARKS = /[\p{M}\uff9e\uff9f]{8}/gu
const WHITE_SPACE = /[^\S\ufeff]{2,}|[^\S\ufeff ]/g
/** Long texts are normalized in pieces of this size, checking the work limit after each: one character can expand to 18. */
const PIECE_CHARACTERS = 4_096

/**
 * The form in which a filter compares texts: without case, accents, kinds of white space and invisible characters. It
 * does not depend on the locale.
 */
export function folded(text: string, keepsInvisible = false, steps = new FilterSteps()): string {
  steps.takeNative(3 * text.length)
  if (!/[^ -~]| {2}/.test(text)) return text.toLowerCase()
  let result = ''
  for (let start = 0, end; start < text.length; start = end) {
    end = start + PIECE_CHARACTERS
    if ((text.codePointAt(end - 1) ?? 0) > 0xffff) end++
    const piece = text.slice(start, end).replaceAll(MANY_MARKS, '$&\u034f').normalize('NFKD')
    steps.take(64 + 12 * piece.length)
    // Converting to upper case and back turns ß into ss.
    const plain = piece.replaceAll(ACCENTS, '').toLowerCase().toUpperCase().toLowerCase().replaceAll('ς', 'σ')
    result += keepsInvisible ? plain : plain.replaceAll(INVISIBLE, '')
  }
  return result.replaceAll(WHITE_SPACE, ' ')
}

export function hasInvisible(text: string): boolean {
  return text.search(INVISIBLE) >= 0
}
