// Numbers and lists in English sentences. These functions avoid `Intl`, whose first use would slow the start of a command.

/** Formats a number, such as "30,780". */
export function withCommas(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',')
}

/** Formats a count with its noun, such as "1 record" or "1,200 records". */
export function plural(count: number, noun: string, nouns = `${noun}s`): string {
  return `${withCommas(count)} ${count === 1 ? noun : nouns}`
}

/** Joins the items, as in "a, b and c". */
export function listText(items: readonly string[]): string {
  return items.length < 2 ? items.join('') : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`
}

/** Cuts a text after `lengthMax` characters, and marks the cut. */
export function cutShort(text: string, lengthMax: number): string {
  return text.length > lengthMax ? `${text.slice(0, lengthMax)}…` : text
}
