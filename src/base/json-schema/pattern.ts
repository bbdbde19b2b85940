// Parses the regular expressions of JSON Schema.
import regjsparser, { type AstNode, type CharacterClassBody, type RootNode } from 'regjsparser'
import { compileRegex, type CharacterSet, type Regex } from '../filter/regex-matcher.ts'

const FEATURES = { lookbehind: true, namedGroups: true, unicodePropertyEscape: true } as const
type Node = RootNode<typeof FEATURES>

const ESCAPES = { d: /\d/, D: /\D/, w: /\w/, W: /\W/, s: /\s/, S: /\S/ }
// prettier-ignore
const PROPERTIES = new Map([
  /\p{L}/u, /\p{Lu}/u, /\p{Ll}/u, /\p{M}/u, /\p{N}/u, /\p{Nd}/u, /\p{P}/u, /\p{S}/u, /\p{Z}/u, /\p{C}/u, /\p{Cc}/u, /\p{Letter}/u,
  /\p{Alphabetic}/u, /\p{ASCII}/u, /\p{Emoji}/u, /\p{Emoji_Component}/u, /\p{Extended_Pictographic}/u, /\p{Regional_Indicator}/u,
].map((each) => [each.source.slice(3, -1), each]))

/**
 * Compiles a pattern of ECMA-262, which may match anywhere in a text. It calls `grow` for each piece that it builds, so that the caller can
 * stop it by throwing. Throws an Error that says why the pattern is invalid or not supported.
 */
export function compilePattern(source: string, grow: () => void) {
  return compileRegex(regexOf(parse(source), grow), grow)
}

function parse(source: string): Node {
  try {
    return regjsparser.parse(source, 'u', FEATURES)
  } catch (error) {
    // The older syntax would take these escapes for plain letters.
    if (/\\[pPu]\{/.test(source)) throw error
    // Many patterns have needless escapes, such as \_, which only the older syntax allows.
    return regjsparser.parse(source, '', FEATURES)
  }
}

function regexOf(node: Node, grow: () => void): Regex {
  if (node.type === 'anchor') return { kind: node.kind }
  if (node.type === 'reference') throw new Error('backreferences are not supported')
  if (node.type === 'characterClass') return setOf(node.body, node.negative, grow)
  if (!('body' in node)) return setOf([node], false, grow)
  const parts = node.body.map((each) => regexOf(each, grow))
  if (node.type === 'quantifier')
    return { kind: 'repeat', part: parts[0]!, min: node.min, max: node.max ?? Infinity }
  if (node.type === 'disjunction') return { kind: 'choice', parts }
  const kind = node.type === 'group' ? node.behavior : 'ignore'
  if (kind === 'lookbehind' || kind === 'negativeLookbehind') throw new Error('lookbehind is not supported')
  return { kind: kind === 'normal' || kind === 'ignore' ? 'sequence' : kind, parts }
}

type Character = CharacterClassBody | Extract<AstNode, { type: 'dot' }>

function setOf(members: readonly Character[], isNegated: boolean, grow: () => void): CharacterSet {
  if (members.length === 0) grow()
  const tests = members.map((each) => (grow(), testOf(each)))
  const has = (code: number) => tests.some((test) => test(code)) !== isNegated
  // An escape runs a regular expression, while a character or a range only compares numbers.
  const cost = members.reduce((sum, { type }) => sum + (type.endsWith('Escape') ? 4 : 1), 0)
  return { kind: 'set', ascii: new Uint8Array(128).map((_, code) => Number(has(code))), has, cost }
}

function testOf(node: Character): (code: number) => boolean {
  if (node.type === 'value') return (code) => code === node.codePoint
  if (node.type === 'dot') return (code) => code !== 10 && code !== 13 && code !== 0x2028 && code !== 0x2029
  if (node.type === 'characterClassRange')
    return (code) => code >= node.min.codePoint && code <= node.max.codePoint
  const isProperty = node.type === 'unicodePropertyEscape'
  const members = isProperty ? PROPERTIES.get(node.value) : ESCAPES[node.value]
  if (members === undefined) throw new Error(`${node.raw} is not supported`)
  return (code) => members.test(String.fromCodePoint(code)) !== (isProperty && node.negative)
}
