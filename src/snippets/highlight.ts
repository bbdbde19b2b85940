export interface Token {
  /** The CSS class that colours the text, or '' for plain text. */
  readonly kind: '' | (typeof KINDS)[number]
  readonly text: string
}

/** Each grammar has one group per kind, in this order. */
const KINDS = ['code-comment', 'code-name', 'code-string', 'code-number', 'code-keyword'] as const
const NEVER = /(?!)/
const QUOTED = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'/
const NUMBER = /(?<![\w./:-])-?\d[\d_]*(?:\.\d+)?L?(?![\w./:-])/
const HASH_COMMENT = /(?<=^|\s)#.*/
const KEYWORDS =
  /(?<![.\w])(?:as|async|await|break|class|const|continue|def|defer|else|export|false|False|for|from|func|function|if|import|in|let|new|nil|None|null|of|package|public|range|return|static|throws?|true|True|try|var|void|while|with|yield)\b(?!:|=[^=])/

const GRAMMARS: Readonly<Record<string, readonly RegExp[]>> = {
  'sh curl': [
    HASH_COMMENT,
    NEVER,
    /"(?:[^"\\]|\\.)*"|(?<!\\)'[^']*'/,
    NEVER,
    /(?<=^|\| +)(?:curl|npx|npm|synod)\b/,
  ],
  'json json-output': [NEVER, /"(?:[^"\\\n]|\\.)*"(?=:)/, QUOTED, /-?\b\d[\d.]*/, /\b(?:true|false|null)\b/],
  yaml: [HASH_COMMENT, /[\w.-]+(?=:(?:\s|$))/, QUOTED, NUMBER, /\b(?:true|false|null)\b/],
  'nginx caddy haproxy': [HASH_COMMENT, NEVER, QUOTED, NUMBER, NEVER],
  python: [HASH_COMMENT, NEVER, new RegExp(`"""[^]*?"""|${QUOTED.source}`), NUMBER, KEYWORDS],
  'js ts typescript go java html': [
    /(?<=^|\s)\/\/.*/,
    NEVER,
    new RegExp(`\`[^\`]*\`|${QUOTED.source}`),
    NUMBER,
    KEYWORDS,
  ],
}

/** Splits code into pieces to colour. Joined, they are always the code itself. An unknown language stays plain. */
export function highlight(code: string, language: string): Token[] {
  const grammar = Object.entries(GRAMMARS).find(([names]) => names.split(' ').includes(language))?.[1]
  if (grammar === undefined) return [{ kind: '', text: code }]
  const pattern = new RegExp(grammar.map(({ source }) => `(${source})`).join('|'), 'gm')
  const tokens: Token[] = []
  let end = 0
  for (const { 0: text, index, ...groups } of code.matchAll(pattern)) {
    const kind = KINDS.find((_, at) => groups[at + 1] !== undefined) ?? ''
    tokens.push({ kind: '', text: code.slice(end, index) }, { kind, text })
    end = index + text.length
  }
  return [...tokens, { kind: '', text: code.slice(end) }]
}
