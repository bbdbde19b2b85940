/** Quotes the text as one word of a suggested command, unless it is safe as it is. */
export function shellWord(text: string): string {
  return /^[\w%+,./:@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
