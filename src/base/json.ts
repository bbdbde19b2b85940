const SEPARATORS = /[\u0085\u2028\u2029]/g

/**
 * Escapes U+0085, U+2028 and U+2029. JSON allows them inside strings, but many line readers (Python's `splitlines`, Java's
 * `Scanner`) end a line at them. The result parses to the same value.
 */
export function escapeLineSeparators(json: string): string {
  // Three plain searches are faster than the regular expression, and almost no line has a match.
  if (!json.includes('\u2028') && !json.includes('\u2029') && !json.includes('\u0085')) return json
  return json.replaceAll(SEPARATORS, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** The value as JSON that every reader sees as one line, with the line feed. */
export function jsonLine(value: object): string {
  return `${escapeLineSeparators(JSON.stringify(value))}\n`
}

/** Replaces line breaks in JSON with spaces. That is safe, because JSON forbids raw line breaks inside strings. */
export function onOneLine(json: string): string {
  return json.includes('\n') || json.includes('\r') ? json.replaceAll(/[\r\n]/g, ' ') : json
}

export function isJsonObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Returns undefined if the text is not JSON. */
export function parseJsonIfValid(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/** The fields of a JSON object. Any other text has none. */
export function jsonFieldsOf(text: string): Record<string, unknown> {
  const value = parseJsonIfValid(text)
  return isJsonObject(value) ? value : {}
}

/** Whether two values of JSON are equal. The order of an object's members does not count. */
export function isSameJson(one: unknown, other: unknown): boolean {
  return JSON.stringify(one, inNameOrder) === JSON.stringify(other, inNameOrder)
}

function inNameOrder(_name: string, value: unknown): unknown {
  return isJsonObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
    : value
}

export function isJsonType(contentType: string | undefined): boolean {
  if (contentType === undefined || !/json/i.test(contentType)) return false
  const essence = (contentType.split(';', 1)[0] ?? '').trim().toLowerCase()
  return essence === 'application/json' || (essence.endsWith('+json') && essence.includes('/'))
}
