// Hints and documents may name only commands and options that the program has.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import type { Command } from 'commander'
import { buildProgram } from '../../src/cli/commands/program.ts'
import { collectOutput } from '../cli/run-command.ts'

const ROOT = join(import.meta.dirname, '../../..')
const FOLDERS = ['src', 'console', 'docs', 'packaging']
const FILES = [
  'README.md',
  'CONTRIBUTING.md',
  'compose.yaml',
  ...['go', 'java', 'python', 'typescript'].map((name) => `clients/${name}/README.md`),
]
/** From `synod` to the end of the command: a quote, a pipe, the end of a sentence or of the line. */
const MENTION = /(?<![\w/.@:$=-])synod (?!command\b)([a-z][^`'"|;&#()\n]*?)(?=[`'"|;&#()\n]|[.,:] | -- )/g
/** Lines in which `synod` is a user, a package, a release or a label. */
const OTHER_USE =
  /\b(helm|kubectl|docker|systemctl|journalctl|chown|adduser|addgroup|getent|install|import|sudo -u|_describe)\b[^`]*$/

function wholeProgram(): Promise<Command> {
  return buildProgram(['completion'], collectOutput().output)
}

/** The first word of the text after `synod` that the program does not know. */
function unknownWord(program: Command, text: string): string | undefined {
  const words = text.split(/\s+/)
  let command = program
  const known = new Set(['--help'])
  for (const word of words) {
    if (command.commands.length === 0 || word === 'help' || !/^[a-z][a-z-]*$/.test(word)) break
    const next = command.commands.find((each) => each.name() === word)
    if (next === undefined) return word
    command = next
    for (const { long = '' } of command.options) known.add(long)
  }
  // A placeholder stands for a subcommand, so its options are unknown.
  if (command.commands.length > 0) return undefined
  return words
    .map((word) => /^--[a-z-]+/.exec(word)?.[0])
    .find((flag) => flag !== undefined && !known.has(flag))
}

test('the check finds an unknown command, subcommand and option', async () => {
  const program = await wholeProgram()
  const texts = [
    'status shows',
    'topic describe orders',
    'tail orders --form earliest',
    'tail orders --from earliest',
  ]
  assert.deepEqual(
    texts.map((text) => unknownWord(program, text)),
    ['status', 'describe', '--form', undefined],
  )
})

test('every synod command in a hint or a document exists, with its options', async () => {
  const program = await wholeProgram()
  const inFolders = FOLDERS.flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
  )
  const unknown: string[] = []
  let count = 0
  for (const file of [...FILES, ...inFolders.filter((name) => /\.(tsx?|md|ya?ml|txt)$/.test(name))]) {
    const text = readFileSync(join(ROOT, file), 'utf8')
    for (const { 0: whole, 1: words = '', index } of text.matchAll(MENTION)) {
      const before = text.slice(text.lastIndexOf('\n', index) + 1, index)
      const word = OTHER_USE.test(before) ? undefined : unknownWord(program, words)
      if (word !== undefined) unknown.push(`${file}: '${word}' in '${whole}'`)
      count++
    }
  }
  assert.deepEqual(unknown, [])
  assert.ok(count > 200, `Only ${count} commands were found.`)
})
