import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { MODELS } from '../spec/models.ts'
import { SWITCHES } from '../spec/mutants.ts'
import { readRun } from '../spec/traces.ts'
import { Rules } from '../src/consensus/paxos/rules.ts'
import { MUTANTS } from './sim/core/mutants/mutants.ts'
import { runSeed } from './sim/core/world.ts'
import { tempDir } from './support/temp-dir.ts'

// These tests need no TLC. They keep spec/ in step with the code; `npm run spec` checks the specification itself.

/** Mutants of the parts that the specification leaves out: the storage engine, heartbeats and consistency checks. */
const LEFT_OUT = [
  'ignores-index-gap',
  'index-before-journal',
  'collects-live-state',
  'deletes-without-floor',
  'early-lsn',
  'forgets-starts',
  'no-consistency-checks',
]
/** The simulator has no mutant for `rules.votesIn`, because the bug needs a precise schedule. */
const ONLY_IN_SPECIFICATION = ['recreated-replica-votes']
/** These rules protect only the availability of a leader, which the specification does not promise. */
const TRANSFER_RULES = ['matchesTransfer', 'mustOutdateTransfer']

const readme = readFileSync('spec/README.md', 'utf8')
const modules = readdirSync('spec')
  .filter((name) => name.endsWith('.tla'))
  .map((name) => readFileSync(join('spec', name), 'utf8'))
  .join('\n')
const named = (pattern: RegExp) => new Set([...modules.matchAll(pattern)].map(([, name]) => name))
const rulesNow = () => Object.values(Object.getOwnPropertyDescriptors(Rules.prototype))

test('the specification has a switch for each mutant of the simulator', () => {
  const mutants = MUTANTS.map(({ name }) => name).filter((name) => !name.endsWith('-downstream'))
  const switches = Object.keys(SWITCHES)
  assert.deepEqual(named(/\bMutant [=#] "([\w-]+)"/g), new Set(switches))
  assert.deepEqual([...switches, ...LEFT_OUT].toSorted(), [...mutants, ...ONLY_IN_SPECIFICATION].toSorted())
})

test('no mutant of rules.ts is left out', () => {
  const changesRules = (name: string): boolean => {
    const before = rulesNow()
    const uninstall = MUTANTS.find((mutant) => mutant.name === name)?.install?.()
    const isChanged = rulesNow().some(({ value }, index) => value !== before[index]?.value)
    uninstall?.()
    return isChanged
  }
  assert.ok(changesRules('half-quorum'))
  assert.deepEqual(LEFT_OUT.filter(changesRules), [])
})

test('the specification states each rule of rules.ts', () => {
  assert.deepEqual(
    new Set([...named(/\brules\.(?!ts)(\w+)/g), ...TRANSFER_RULES, 'constructor']),
    new Set(Object.getOwnPropertyNames(Rules.prototype)),
  )
})

test('its README describes each model and mutant', () => {
  const names = [...MODELS.map(({ name }) => name), ...Object.keys(SWITCHES), ...LEFT_OUT]
  assert.deepEqual(
    names.filter((name) => !readme.includes(`\`${name}\``)),
    [],
  )
})

test('a recorded run is the same run, and its file has only steps that Trace.tla knows', async (t) => {
  const path = join(tempDir(t), 'run.ndjson')
  const known = named(/"(\w+)"/g)
  for (const seed of [4, 7]) {
    const { hash, recording } = await runSeed(seed, { isRecorded: true })
    assert.equal(hash, (await runSeed(seed)).hash)
    recording?.save(path)
    const steps = new Set(readRun(path).events.map(({ step }) => step))
    assert.ok(steps.has('Commit'))
    assert.deepEqual(
      [...steps].filter((step) => !known.has(step)),
      [],
    )
  }
})

test('without the TLA+ tools, the checker fails and says how to get them', () => {
  const env = { PATH: '' }
  const { status, stderr } = spawnSync(process.execPath, ['dist/spec/main.js'], { env, encoding: 'utf8' })
  assert.equal(status, 2)
  assert.match(stderr, /github\.com\/tlaplus\/tlaplus\/releases[^]*TLA2TOOLS_JAR=/)
})
