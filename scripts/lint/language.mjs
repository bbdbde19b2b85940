// Rejects wording that readers have to decode. Usage: node scripts/lint/language.mjs [FILE or FOLDER ...]
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'

const RULES = [
  [
    /(?:^|[.:;|] |\/\/ |\* |- |['`])(?:Who|who(?= (?:is|has|was|does|asks|waits)\b))\b(?![^.]*\?)|\b[Ww]hoever\b/,
    'Name the subject: the broker, the client, the follower.',
  ],
  [
    /\bWhat (?:is|was|has|does|did|may|cannot|waits|comes)\b(?![^.]*\?)(?=[^.]*\b(?:is|are)\b)/,
    'Name the subject: the entry, the request, the record.',
  ],
  [
    /(?<!http\.)\b(?:nobody|somebody|everybody|anybody)\b/i,
    'Name the component: no broker, a client, every voter.',
  ],
  [/\btold\b/i, 'Say how: sent, reported, returned, notified.'],
  [/\bstands\b(?! for\b)|\bstood\b/, 'Write "is", "is stored" or "is at".'],
  [/\banew\b|\bfor good\b|\bin vain\b/, 'Write "again", "permanently", "without success".'],
  [/\bany more\b/, 'Write "no longer".'],
  [/\b(?:after|for|within|at most|every) so (?:long|many|much)\b/i, 'Write "this long" or "this many".'],
  [
    /outsider(?!\\?\.json)|canvass|\bendors|\bwitness|\bvouch|\bcondemn|\blifeline|\bsetback|\bmend(?:s|ed|ing)?\b/i,
    'Use the term from docs/reference/glossary.md.',
  ],
  [
    /\bconsensus \d|(?<!\w)\((?:architecture|api|reliability|performance), /i,
    'Cite a page of this repository, such as docs/explanation/protocol.md#prepare.',
  ],
]
const EVERYTHING = [
  'README.md',
  'ARCHITECTURE.md',
  'CONTRIBUTING.md',
  'CHANGELOG.md',
  'docs',
  'src',
  'console',
  'test',
  'spec',
  'bench',
  'packaging',
  'examples',
  'clients',
]
const NOT_OURS = /^(?:node_modules|generated|dist|target|build|\..*)$/

function filesOf(path) {
  if (!statSync(path).isDirectory()) return /\.(?:tsx?|css|md|txt|tla|py|go|java)$/.test(path) ? [path] : []
  return readdirSync(path).flatMap((name) => (NOT_OURS.test(name) ? [] : filesOf(join(path, name))))
}

for (const file of (process.argv.length > 2 ? process.argv.slice(2) : EVERYTHING).flatMap(filesOf)) {
  for (const [index, line] of readFileSync(file, 'utf8').split('\n').entries()) {
    for (const [pattern, advice] of RULES) {
      const match = pattern.exec(line)
      if (match === null) continue
      console.log(`${file}:${index + 1}: "${match[0].trim()}": ${advice}`)
      process.exitCode = 1
    }
  }
}
