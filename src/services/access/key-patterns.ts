// The part of a grant that names record keys. The console imports this file, so it does without Buffer.

/**
 * A record key in percent-encoding, or a prefix followed by `*`. Each byte has exactly one spelling, so patterns can be
 * compared as text, and `*` in a key (`%2A`) cannot be taken for the wildcard.
 */
export type KeyPattern = string

export const KEY_PATTERN_BYTES_MAX = 256
/** The source of a regular expression for one byte: an unreserved character of RFC 3986, or the escape of any other. */
export const ENCODED_BYTE = '(?:[\\w.~-]|%(?:[0189A-F][0-9A-F]|2[0-9A-CF]|3[A-F]|[46]0|5[B-E]|7[B-DF]))'

const SPELLINGS = Array.from({ length: 256 }, (_, byte) => {
  const character = String.fromCharCode(byte)
  return /[\w.~-]/.test(character) ? character : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`
})
const UTF8 = new TextEncoder()

/** Percent-encodes a record key. It is cut one byte past the longest pattern that a grant can have, since the rest never matters. */
export function patternOfKey(key: string | Uint8Array): KeyPattern {
  let pattern = ''
  const bytes = typeof key === 'string' ? UTF8.encode(key) : key
  for (const byte of bytes.subarray(0, KEY_PATTERN_BYTES_MAX + 1)) pattern += SPELLINGS[byte]!
  return pattern
}

/** The bytes of the key or the prefix. */
export function bytesOfPattern(pattern: KeyPattern): Uint8Array {
  return Uint8Array.from(pattern.match(/%..|[^*]/g) ?? [], (byte) =>
    byte.length === 1 ? byte.charCodeAt(0) : Number.parseInt(byte.slice(1), 16),
  )
}

/** A final `*` matches any rest. If `text` is itself a pattern, this says whether `pattern` matches all that it matches. */
export function matchesPattern(pattern: string, text: string): boolean {
  return pattern.endsWith('*') ? text.startsWith(pattern.slice(0, -1)) : text === pattern
}
