export type Scalar = string | number | boolean

/** One HTTP call to a broker. Entries that are undefined are left out. */
export interface Call {
  /** Such as http://localhost:8080, without a final slash. */
  readonly baseUrl: string
  readonly method: string
  /** A finished path, or a template such as /v1/topics/{topic} that `params` fills. */
  readonly path: string
  readonly params?: Readonly<Record<string, Scalar>>
  readonly query?: Readonly<Record<string, Scalar | undefined>>
  readonly headers?: Readonly<Record<string, string | undefined>>
  readonly body?: string | Uint8Array | undefined
  /** Only for curl, instead of `body`: the path of a file to send. */
  readonly file?: string
  /** The snippet reads a key from the environment variable SYNOD_API_KEY. It never contains the key itself. */
  readonly needsKey?: boolean
  /** The response arrives piece by piece, and may never end. */
  readonly isStream?: boolean
}

export const KEY_VARIABLE = 'SYNOD_API_KEY'

export function urlOf({ baseUrl, path, params = {}, query }: Call): string {
  const filled = path.replaceAll(/\{(\w+)\}/g, (_, name: string) => encoded(params[name] ?? ''))
  const pairs = given(query).map(([name, value]) => `${encoded(name)}=${encoded(value)}`)
  return `${baseUrl}${filled}${pairs.length === 0 ? '' : '?'}${pairs.join('&')}`
}

/** Percent-encodes a value, but leaves `:`, `@` and `,` readable, as in 0@17. An apostrophe is escaped, as browsers do. */
function encoded(value: Scalar): string {
  return encodeURIComponent(value)
    .replaceAll("'", '%27')
    .replaceAll(/%(3A|40|2C)/g, (escape) => decodeURIComponent(escape))
}

/** The entries that have a value. */
export function given<Value>(entries: Readonly<Record<string, Value | undefined>> = {}): [string, Value][] {
  return Object.entries(entries).filter((entry): entry is [string, Value] => entry[1] !== undefined)
}

export function headerOf({ headers }: Call, name: string): string | undefined {
  return given(headers).find(([each]) => each.toLowerCase() === name)?.[1]
}

/** Returns the text that the bytes encode, or the bytes themselves if they are not UTF-8. */
export function decoded(value: string | Uint8Array): string | Uint8Array {
  if (typeof value === 'string') return value
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(value)
  } catch {
    return value
  }
}

export function base64Of(value: string | Uint8Array): string {
  const bytes = typeof value === 'string' ? new TextEncoder().encode(value) : value
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
}
