import { parseFilter, type Term } from '../../../src/base/filter/parse.ts'

/** A filter's length is limited, so a longer value is found by its beginning. */
const VALUE_CHARACTERS_MAX = 160

/** No terms if the filter has a mistake. */
export function termsOf(filter: string): readonly Term[] {
  const parsed = parseFilter(filter)
  return 'terms' in parsed ? parsed.terms : []
}

/** The term that finds this value, in a field or else in the key. */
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

/** The term that finds the keys that begin with this text. */
export function prefixTerm(text: string): string {
  return termFor(undefined, text).replace(/\*?("?)$/, '*$1')
}
