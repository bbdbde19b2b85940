/** A code block that a reader would copy, with its documented output. */
export interface Snippet {
  readonly language: string
  readonly code: string
  /** Of the first line of the code, from 1. */
  readonly line: number
  /** The block without a language right below it. */
  readonly shown: string | undefined
}

/** All blocks in the given languages, in order. Blocks without a language are not run. */
export function snippetsOf(
  markdown: string,
  languages: readonly string[] = ['sh', 'js'],
): readonly Snippet[] {
  const snippets: Snippet[] = []
  const fence = /^```(\w*)\n([^]*?)^```$/gm
  let endOfLast = -1
  for (const match of markdown.matchAll(fence)) {
    const [whole, language = '', code = ''] = match
    const before = markdown.slice(0, match.index)
    const last = snippets.at(-1)
    if (languages.includes(language)) {
      snippets.push({ language, code, line: before.split('\n').length + 1, shown: undefined })
      endOfLast = match.index + whole.length
    } else if (language === '' && last !== undefined && before.slice(endOfLast).trim() === '') {
      snippets[snippets.length - 1] = { ...last, shown: code }
    }
  }
  return snippets
}

/** Compares real and documented output. `…` matches any text; alone on a line, it matches any number of lines. */
export function isAsShown(answer: string, shown: string): boolean {
  const literal = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&')
  // Column widths depend on the content.
  const pattern = shown
    .trim()
    .replaceAll(/^…\n/gm, '…')
    .split('…')
    .map(literal)
    .join('[^]*?')
    .replaceAll(/ {2,}/g, ' +')
  return new RegExp(`^${pattern}$`).test(answer.trim())
}
