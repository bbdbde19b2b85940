import { parseFilter, type Term } from '../../../src/base/filter/parse.ts'

/** A longer value is matched by its prefix in a generated filter term, because the length of a filter is limited. */
const VALUE_CHARACTERS_MAX = 160

/** Parses a filter into its terms. An invalid filter has none. */
export function termsOf(filter: string): readonly Term[] {
  const parsed = parseFilter(filter)
  return 'terms' in parsed ? parsed.terms : []
}

/** Builds a filter term that matches this value in the field at `path` or, without a path, in the record's key. */
export function termFor(path: string | undefined, value: string): string {
  const isBare = (text: string) => /^\w[\w.@/+-]*$/.test(text)
  const quoted = (text: string) =>
    JSON.stringify(text).replaceAll(/[*\p{C}]|(?! )\p{Z}/gu, (found) =>
      found.replaceAll(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
    )
  const name =
    path === undefined ? 'key' : isBare(path) && !/^(key$|value\.)/i.test(path) ? path : quoted(path)
  if (value.length > VALUE_CHARACTERS_MAX)
    return `${name}:${quoted(
      Array.from(value)
        .slice(0, VALUE_CHARACTERS_MAX / 2)
        .join(''),
    ).slice(0, -1)}*"`
  return `${name}:${isBare(value) ? value : quoted(value)}`
}

/** Builds a filter term that matches the keys that begin with this text. */
export function prefixTerm(text: string): string {
  return termFor(undefined, text).replace(/\*?("?)$/, '*$1')
}
