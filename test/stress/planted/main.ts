// Plants each bug of bugs.yaml in a copy of the checkout, and expects the quick tier to fail. Arguments select bugs by their names.
import assert from 'node:assert/strict'
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { parse } from 'yaml'
import { tempDir } from '../../support/temp-dir.ts'

interface Bug {
  readonly file: string
  readonly from: string
  readonly to: string
  /** A path prefix of tests. They must start no broker process, because the bundle does not get the bug. */
  readonly caughtBy: string
}

const COPIED = ['src', 'dist']
const bugs = Object.entries(
  parse(readFileSync('test/stress/planted/bugs.yaml', 'utf8')) as Record<string, Bug>,
)
const words = process.argv.slice(2)
const chosen = bugs.filter(([name]) => words.length === 0 || words.some((word) => name.includes(word)))
assert.ok(chosen.length > 0, 'No bug has such a name.')

const cwd = tempDir({ after() {} })
for (const name of COPIED) cpSync(name, join(cwd, name), { recursive: true })
for (const name of readdirSync('.')) if (!COPIED.includes(name)) symlinkSync(resolve(name), join(cwd, name))

/** The first failure of these tests, with the source as it is now. */
function failureOf(prefixes: readonly string[]): string | undefined {
  execFileSync(process.execPath, ['scripts/transpile.mjs'], { cwd })
  const { stdout } = spawnSync(process.execPath, ['dist/test/run.js', '--quick', ...prefixes], { cwd })
  return /✖.*/.exec(stdout.toString())?.[0]
}

assert.equal(failureOf(chosen.map(([, bug]) => bug.caughtBy)), undefined, 'The tests fail without a bug.')
for (const [name, { file, from, to, caughtBy }] of chosen) {
  const source = readFileSync(file, 'utf8')
  const parts = source.split(from)
  assert.equal(parts.length, 2, `${file} must contain this text once: ${from}`)
  writeFileSync(join(cwd, file), parts.join(to))
  const failure = failureOf([caughtBy])
  console.log(failure === undefined ? `MISSED  ${name}` : `caught  ${name}\n        ${failure}`)
  if (failure === undefined) process.exitCode = 1
  writeFileSync(join(cwd, file), source)
}
