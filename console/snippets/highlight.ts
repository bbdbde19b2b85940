export interface Token {
  /** The CSS class that colours the text, or '' for plain text. */
  readonly kind: '' | `code-${Kind}`
  readonly text: string
}

type Kind = 'comment' | 'name' | 'string' | 'number' | 'keyword'

const QUOTED = /"""[^]*?"""|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`]*`/g
const NUMBER = /(?<![\w./:-])-?\d[\d_]*(?:\.\d+)?L?(?![\w./:-])/g
const HASH_COMMENT = /(?<=^|\s)#.*/g
const LITERALS = /\b(?:true|false|null)\b/g
const KEYWORDS =
  /(?<![.\w])(?:as|async|await|break|class|const|continue|def|defer|else|export|false|False|for|from|func|function|if|import|in|let|new|nil|None|null|of|package|public|range|return|static|throws?|true|True|try|var|void|while|with|yield)\b(?!:|=[^=])/g

/** If two patterns match at the same place, the first one wins. */
const GRAMMARS: Readonly<Record<string, Partial<Record<Kind, RegExp>>>> = {
  'sh curl': {
    comment: HASH_COMMENT,
    string: /"(?:[^"\\]|\\.)*"|(?<!\\)'[^']*'/g,
    keyword: /(?<=^|\| +)(?:curl|npx|npm|synod)\b/gm,
  },
  'json json-output': {
    name: /"(?:[^"\\\n]|\\.)*"(?=:)/g,
    string: /"(?:[^"\\\n]|\\.)*"/g,
    number: /-?\b\d[\d.]*/g,
    keyword: LITERALS,
  },
  yaml: {
    comment: HASH_COMMENT,
    name: /[\w.-]+(?=:(?:\s|$))/g,
    string: QUOTED,
    number: NUMBER,
    keyword: LITERALS,
  },
  'nginx caddy haproxy': { comment: HASH_COMMENT, string: QUOTED, number: NUMBER },
  python: { comment: HASH_COMMENT, string: QUOTED, number: NUMBER, keyword: KEYWORDS },
  'js ts typescript go java html': {
    comment: /(?<=^|\s)\/\/.*/g,
    string: QUOTED,
    number: NUMBER,
    keyword: KEYWORDS,
  },
}

/** Splits code into pieces to colour. Joined, they are always the code itself. An unknown language stays plain. */
export function highlight(code: string, language: string): Token[] {
  const grammar = Object.entries(GRAMMARS).find(([names]) => names.split(' ').includes(language))?.[1] ?? {}
  const tokens: Token[] = []
  let end = 0
  const find = (kind: Kind, pattern: RegExp) => {
    pattern.lastIndex = end
    const match = pattern.exec(code)
    return match === null ? [] : [{ kind, pattern, index: match.index, text: match[0] }]
  }
  // Cache each pattern's next match, and search again only when the tokenizer has passed the start of that match.
  let matches = Object.entries(grammar).flatMap(([kind, pattern]) => find(kind as Kind, pattern))
  while (matches.length > 0) {
    const { kind, index, text } = matches.reduce((first, each) => (each.index < first.index ? each : first))
    tokens.push({ kind: '', text: code.slice(end, index) }, { kind: `code-${kind}`, text })
    end = index + text.length
    matches = matches.flatMap((each) => (each.index < end ? find(each.kind, each.pattern) : each))
  }
  return [...tokens, { kind: '', text: code.slice(end) }]
}
