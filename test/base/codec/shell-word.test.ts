import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { multilineWord, sh } from '../../../src/base/codec/shell-word.ts'

const VISIBLE = [
  '',
  'a b',
  "x'`id`'",
  '$(id)',
  '"; id #',
  '\\',
  "\\'; id #",
  'a\\\\b',
  '*',
  '~',
  '=ls',
  '{a,b}',
  '!!',
  'é…',
]
const HIDDEN = ["a\nid #'", '\r', '\u001b[2K', '\u009b', '\u202eabc', "\t\\';id #"]

const wordsIn = (shell: string, words: string): string[] =>
  execFileSync(shell, ['-c', `printf '%s\\0' ${words}`], { encoding: 'utf8' })
    .split('\0')
    .slice(0, -1)

test('a shell reads each value of a suggested command as exactly that word', () => {
  assert.deepEqual(wordsIn('sh', sh`${VISIBLE}`), VISIBLE)
  assert.deepEqual(wordsIn('bash', sh`${VISIBLE} ${HIDDEN}`), [...VISIBLE, ...HIDDEN])
  assert.deepEqual(wordsIn('sh', multilineWord("{\n\t'a'\n}")), ["{\n\t'a'\n}"])
})

test('a suggested command is one line without control characters, and harmless in a plain POSIX shell', () => {
  assert.match(sh`${HIDDEN}`, /^[ -~]+$/)
  assert.equal(wordsIn('sh', sh`${HIDDEN}`).length, HIDDEN.length)
})

test('plain values stay plain, an empty list leaves no trace, and a path does not become an option', () => {
  assert.equal(sh`synod group park ${'jobs'} ${0}@${7} ${[]} --yes`, 'synod group park jobs 0@7 --yes')
  assert.equal(
    sh`chmod 600 ${'-R'} --header ${'-x'} ${['--data', '-d']}`,
    'chmod 600 ./-R --header -x --data -d',
  )
})
