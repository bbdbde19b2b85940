const LINE_MAX = 64

/** A double-quoted string literal that is valid in TypeScript, Python, Go and Java. */
export function doubleQuoted(text: string, alsoEscaped = /[\u007f-\u009f\u2028\u2029\ufeff]/g): string {
  return JSON.stringify(text).replaceAll(
    alsoEscaped,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}

export function singleQuoted(text: string): string {
  const inner = doubleQuoted(text).slice(1, -1)
  return `'${inner.replaceAll(/\\.|'/g, (found) => (found === '\\"' ? '"' : found === "'" ? "\\'" : found))}'`
}

/** Lists the items on one line if they fit, else one per line. `pad` goes inside the brackets of a single line. */
export function list(
  open: string,
  items: readonly string[],
  close: string,
  indent: string,
  pad = '',
): string {
  if (items.length === 0) return open + close
  const line = `${open}${pad}${items.join(', ')}${pad}${close}`
  if (line.length <= LINE_MAX && !line.includes('\n')) return line
  return `${open}\n${indented(items.map((item) => `${item},`).join('\n'), indent)}\n${close}`
}

export function indented(text: string, indent: string): string {
  return text.replaceAll(/^(?=.)/gm, indent)
}
