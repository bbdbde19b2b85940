// Shell quoting for the commands that Synod suggests. Administrators paste them, and their values often come from another tenant.

const PLAIN_WORD = /^[\w%+,./:@-]+$/
/** Characters that a terminal obeys or hides, so that the reader would run something other than what the screen shows. */
const HIDDEN = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]/u
const ENDS_WITH_OPTION = /(?:^|\s)-[\w-]+ $/

/**
 * The template of every suggested command: sh`synod group show ${topic} ${name}`. Each value becomes one word on one line, so write no
 * quotes around it. A list becomes one word per item, such as `['--until', time]`; an empty list also removes the space before it.
 * The lint rule `synod/suggested-commands` finds commands without this template.
 */
export function sh(
  literals: TemplateStringsArray,
  ...values: readonly (string | number | readonly (string | number)[])[]
): string {
  return values.reduce<string>((before, value, index) => {
    const after = literals[index + 1]!
    if (typeof value !== 'object') return before + shellWord(asArgument(value, before)) + after
    const words = value.map((each) => shellWord(String(each)))
    return (words.length === 0 ? before.replace(/ $/, '') : before) + words.join(' ') + after
  }, literals[0]!)
}

/** Prefixes `./` to an argument that begins with `-`, so that it is not taken for an option. Only a path can begin that way. */
function asArgument(value: string | number, before: string): string {
  const isArgument = before.endsWith(' ') && !ENDS_WITH_OPTION.test(before)
  return isArgument && typeof value === 'string' && /^-./.test(value) ? `./${value}` : String(value)
}

function shellWord(text: string): string {
  if (PLAIN_WORD.test(text)) return text
  return HIDDEN.test(text) ? escaped(text) : quotedWord(text)
}

/** Quotes text as one shell word, but keeps line feeds and tabs unescaped. For request bodies. */
export function multilineWord(text: string): string {
  return /[\t\n]/.test(text) && !HIDDEN.test(text.replaceAll(/[\t\n]/g, ''))
    ? quotedWord(text)
    : shellWord(text)
}

/** Single-quotes the text. Fish reads `\\` and `\'` as escapes inside quotes, so such backslashes go outside, where all shells agree. */
function quotedWord(text: string): string {
  return `'${text.replaceAll(/'|\\(?=['\\]|$)/g, (special) => `'\\${special}'`)}'`
}

/** Quotes the text as `$'…'`. Single quotes become hex escapes too, so the result is harmless even in a shell without that syntax. */
function escaped(text: string): string {
  const hex = (byte: number) => `\\x${byte.toString(16).padStart(2, '0')}`
  const characters = Array.from(text, (each) =>
    HIDDEN.test(each) || `'\\`.includes(each)
      ? Array.from(new TextEncoder().encode(each), hex).join('')
      : each,
  )
  return `$'${characters.join('')}'`
}
