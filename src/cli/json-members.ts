/**
 * The source text of each member of a JSON object. Parsing and serializing would change long numbers and whitespace.
 * `text` must be a valid JSON object. If a name occurs twice, the last one wins.
 */
export function memberSources(text: string): Map<string, string> {
  const members = new Map<string, string>()
  let at = afterBlank(text, text.indexOf('{') + 1)
  while (at < text.length && text[at] !== '}') {
    const nameEnd = afterString(text, at)
    const name = JSON.parse(text.slice(at, nameEnd)) as string
    const start = afterBlank(text, afterBlank(text, nameEnd) + 1)
    const end = afterValue(text, start)
    members.set(name, text.slice(start, end))
    at = afterBlank(text, end)
    if (text[at] === ',') at = afterBlank(text, at + 1)
  }
  return members
}

/** The source text of each item of a valid JSON array of objects. */
export function itemSources(text: string): string[] {
  const items: string[] = []
  for (let start = text.indexOf('{'); start !== -1;) {
    const end = afterValue(text, start)
    items.push(text.slice(start, end))
    start = text.indexOf('{', end)
  }
  return items
}

/** The maximum nesting depth of objects and arrays. */
export function depthOf(text: string): number {
  let depth = 0
  let deepest = 0
  let at = 0
  while (at < text.length) {
    const character = text[at] ?? ''
    if (character === '"') {
      at = afterString(text, at)
      continue
    }
    if (character === '{' || character === '[') deepest = Math.max(deepest, ++depth)
    else if (character === '}' || character === ']') depth--
    at++
  }
  return deepest
}

function afterBlank(text: string, from: number): number {
  let at = from
  while (at < text.length && ' \t\n\r'.includes(text[at] ?? '')) at++
  return at
}

/** `from` is the index of the opening quote. */
function afterString(text: string, from: number): number {
  for (let at = from + 1; at < text.length; at++) {
    if (text[at] === '\\') at++
    else if (text[at] === '"') return at + 1
  }
  return text.length
}

function afterValue(text: string, from: number): number {
  let depth = 0
  let at = from
  while (at < text.length) {
    const character = text[at] ?? ''
    if (character === '"') {
      at = afterString(text, at)
      if (depth === 0) return at
      continue
    }
    if (depth === 0 && ',} \t\n\r'.includes(character)) return at
    if (character === '{' || character === '[') depth++
    else if ((character === '}' || character === ']') && --depth === 0) return at + 1
    at++
  }
  return at
}
