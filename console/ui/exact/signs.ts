/*
 * A producer chooses every byte of a record. Some characters are invisible, some reorder the text around them, and some
 * look like others. Each of these is replaced by a sign, such as U+202E.
 */

export interface Piece {
  readonly text: string
  readonly isSign: boolean
}

export interface Revealing {
  /** Leaves line feeds and tabs as they are. */
  readonly keepsLines?: boolean
  /** Whether the text is at the start, and at the end, of the whole value. Leading or trailing spaces there are shown as ␣. */
  readonly edges?: readonly [start: boolean, end: boolean]
}

/** The most escapes per text that get their own styled DOM element. Further ones are written as plain text in brackets. */
const SIGNS_MAX = 100
const NAMED: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t', ' ': '␣' }
const INVISIBLE = String.raw`(?! )[\p{Cc}\p{Cf}\p{Cs}\p{Co}\p{Z}\p{Default_Ignorable_Code_Point}\u2800]`
/** Matches joiners and variation selectors that are part of an emoji, and so are not escaped. */
const IN_EMOJI = String.raw`(?<=(?![©®™])[\p{Extended_Pictographic}\p{Emoji_Modifier}])\ufe0f|(?<=[\p{Extended_Pictographic}\p{Emoji_Modifier}]\ufe0f?)\u200d(?=\p{Extended_Pictographic})`
/** A Cyrillic or Greek letter that looks like the Latin ones next to it. */
const TWIN = '[аеорсухіјѕАВЕКМНОРСТХοΑΒΕΖΗΙΚΜΝΟΡΤΥΧ]'
const SUSPECT = `(?!${IN_EMOJI})${INVISIBLE}|(?<=[A-Za-z])${TWIN}|${TWIN}(?=[A-Za-z])`
const ON_ONE_LINE = new RegExp(SUSPECT, 'gu')
const ON_LINES = new RegExp(`(?![\\n\\t])(?:${SUSPECT})`, 'gu')

/** Splits a text into pieces that are safe to show, and visible escapes ("signs") for the misleading characters. */
export function revealed(
  text: string,
  { keepsLines = false, edges = [true, true] }: Revealing = {},
): Piece[] {
  let [start, end] = [0, text.length]
  while (edges[0] && text[start] === ' ') start++
  while (edges[1] && end > start && text[end - 1] === ' ') end--
  const inner = text.slice(start, end)
  const pieces: Piece[] = []
  const add = (part: string, isWanted: boolean): void => {
    if (part === '') return
    const last = pieces.at(-1)
    const isSign = isWanted && pieces.length < 2 * SIGNS_MAX
    const shown = isWanted && !isSign ? `⟨${part}⟩` : part
    if (last?.isSign === isSign) pieces[pieces.length - 1] = { text: last.text + shown, isSign }
    else pieces.push({ text: shown, isSign })
  }
  add('␣'.repeat(start), true)
  let at = 0
  if (/[^ -~]/.test(inner))
    for (const { 0: found, index } of inner.matchAll(keepsLines ? ON_LINES : ON_ONE_LINE)) {
      add(inner.slice(at, index), false)
      add(signOf(found), true)
      at = index + found.length
    }
  add(inner.slice(at), false)
  add('␣'.repeat(text.length - end), true)
  return pieces
}

/** The approximate width of the text in characters, once its misleading characters are escaped. */
export function shownLength(text: string): number {
  return revealed(text).reduce((sum, piece) => sum + piece.text.length + Number(piece.isSign), 0)
}

function signOf(character: string): string {
  const code = character.codePointAt(0)!
  const hex = code.toString(16).toUpperCase()
  if (code >= 0xdc80 && code <= 0xdcff) return `\\x${hex.slice(2)}`
  return NAMED[character] ?? (code < 0x80 ? `\\x${hex.padStart(2, '0')}` : `U+${hex.padStart(4, '0')}`)
}

const UTF8 =
  /([^\x80-\xff]+|[\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|\xf4[\x80-\x8f]|[\xf1-\xf3][\x80-\xbf])[\x80-\xbf]{2})|./gs
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** Decodes base64 to text. A byte that is not valid UTF-8 becomes a lone surrogate, which is displayed as an escape like `\xFF`. */
export function textOfBase64(base64: string): string {
  return atob(base64).replaceAll(UTF8, (found, valid: string | undefined) =>
    valid === undefined
      ? String.fromCharCode(0xdc00 + found.charCodeAt(0))
      : decoder.decode(Uint8Array.from(valid, (byte) => byte.charCodeAt(0))),
  )
}
