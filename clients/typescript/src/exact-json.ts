// JSON whose integers may be bigints. Node 20 has neither `JSON.rawJSON` nor the source text in a reviver, so such an integer passes
// through the runtime's functions as a string with a random prefix.

export type ParseJson = (text: string) => unknown

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
/** Longer ones stay numbers, because converting them takes quadratic time. */
const LONG_INTEGER = /^-?\d{16,100}$/
const PREFIXED = /"(bigint[\dx]+:)(-?\d+)"/g

/** No value can guess it, because it never leaves the process. */
const drawPrefix = (): string => `bigint${crypto.getRandomValues(new Uint32Array(4)).join('x')}:`

export function parserOf({ bigints }: { readonly bigints?: boolean | undefined }): ParseJson {
  return bigints === true ? parseWithBigints : JSON.parse
}

function parseWithBigints(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text)
  const prefix = drawPrefix()
  const marked = text.replace(STRING_OR_NUMBER, (token) =>
    LONG_INTEGER.test(token) && !Number.isSafeInteger(Number(token)) ? `"${prefix}${token}"` : token,
  )
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(prefix) ? BigInt(value.slice(prefix.length)) : value,
  )
}

/** Like `JSON.stringify`, but writes a bigint as its digits. */
export function stringifyJson(value: unknown): string {
  try {
    return JSON.stringify(value)
  } catch {
    const prefix = drawPrefix()
    return JSON.stringify(value, (_, each: unknown) =>
      typeof each === 'bigint' ? `${prefix}${each}` : each,
    ).replace(PREFIXED, (token, found: string, digits: string) => (found === prefix ? digits : token))
  }
}
