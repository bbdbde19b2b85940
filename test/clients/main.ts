import { appendFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { FAILURES_FILE } from '../support/runner/report.ts'
import { runAccessCases } from './runner/access-cases.ts'
import type { CaseResult } from './runner/cases.ts'
import { ConformanceCluster } from './runner/conformance-cluster.ts'
import { runGroupCases } from './runner/group-cases.ts'
import {
  execute,
  isLanguage,
  LANGUAGES,
  scriptOf,
  TOOLCHAIN_MISSING,
  type Language,
} from './runner/languages.ts'
import { runScript } from './runner/run-script.ts'
import { startStubBroker } from './runner/stub-broker.ts'

const USAGE = `npm run test:clients -- [${LANGUAGES.join('] [')}] [PART ...] [--only PATTERN] [--repeat N] [--all-required]
Builds and tests each client, or those that are named. All parts run, unless some are named:
  --checks    formatting, unit tests, and whether the generated code is up to date
  --script    the conformance script
  --groups    the cases of consumer groups
  --access    the cases of keys, tokens, TLS and limits
  --examples  examples/, the snippets of the console, and the Python in the manual
--only PATTERN: only the group and access cases whose names match.
--repeat N: runs the script and the cases so often, each time with new brokers.
--all-required: a language whose toolchain cannot be installed fails, instead of being skipped.`

/** Longer than any case waits for anything, on a busy machine too. */
const SILENCE_MS = 180_000
const PARTS = ['checks', 'script', 'groups', 'access', 'examples'] as const

type Subject = Language | 'examples'

const flag = { type: 'boolean', default: false } as const
const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    checks: flag,
    script: flag,
    groups: flag,
    access: flag,
    examples: flag,
    only: { type: 'string' },
    repeat: { type: 'string', default: '1' },
    'all-required': flag,
  },
})
const repeats = Number(options.repeat)
if (!positionals.every(isLanguage) || !(Number.isInteger(repeats) && repeats > 0)) {
  console.error(USAGE)
  process.exit(2)
}
const languages = LANGUAGES.filter((language) => positionals.length === 0 || positionals.includes(language))
const named = PARTS.filter((part) => options[part])
const parts: readonly (typeof PARTS)[number][] =
  named.length > 0 ? named : options.only === undefined ? PARTS : ['groups', 'access']
const only = new RegExp(options.only ?? '')

const results = new Map<Subject, CaseResult[]>()
const skipped = new Map<Subject, string>()

function report(subject: Subject, result: CaseResult): void {
  results.set(subject, [...(results.get(subject) ?? []), result])
  const outcome = result.isPassed ? `passed (${Math.round(result.tookMs)} ms)` : `FAILED: ${result.detail}`
  console.log(`${subject.padEnd(12)}${result.name.padEnd(28)}${outcome}`)
  // Programs print the cause of a failure last.
  if (!result.isPassed)
    appendFileSync(
      FAILURES_FILE,
      `✖ ${result.name} (clients, ${subject})\n${outcome.split('\n').slice(-40).join('\n')}\n`,
    )
}

/** Installers need NODE_EXTRA_CA_CERTS. The cases stay on loopback, and Node 20 starts twice as fast without it. */
const installerEnv = { NODE_EXTRA_CA_CERTS: process.env['NODE_EXTRA_CA_CERTS'] }
delete process.env['NODE_EXTRA_CA_CERTS']
// The scripts start the same Node as this one.
process.env['PATH'] = `${dirname(process.execPath)}:${process.env['PATH']}`

/** Reports a command like a case. Returns whether it has succeeded. */
async function step(
  subject: Subject,
  name: string,
  ...command: Parameters<typeof execute>
): Promise<boolean> {
  const startMs = performance.now()
  const { status, output } = await execute(...command)
  if (status === TOOLCHAIN_MISSING && !options['all-required'])
    skipped.set(subject, output.split('\n').at(-1)!)
  else
    report(subject, {
      name,
      isPassed: status === 0,
      detail: `It ended with ${String(status)}.\n${output}`,
      tookMs: performance.now() - startMs,
    })
  return status === 0
}

/** A script kills brokers and has fixed topics, so each language gets a new cluster. */
const runScripts: typeof runGroupCases = async (built, folder, onCase) => {
  for await (const language of built) {
    const cluster = await ConformanceCluster.start(join(folder, language))
    const stub = await startStubBroker()
    try {
      const command = ['sh', scriptOf(language, 'conformance/run'), cluster.urls.join(','), stub.url] as const
      const { cases, faults } = await runScript({ command, deeds: cluster, silenceMs: SILENCE_MS })
      for (const result of cases) onCase(language, result)
      for (const detail of faults) onCase(language, { name: 'script', isPassed: false, detail, tookMs: 0 })
    } finally {
      stub.stop()
      await cluster.stop()
    }
  }
}

/** The clients are built one after the other, while the first ones are already being tested. */
const builds = new Map<Language, Promise<boolean>>()
for (const language of languages) {
  const earlier = Promise.all(builds.values())
  builds.set(
    language,
    earlier.then(() =>
      step(language, 'build', 'sh', [scriptOf(language, 'conformance/prepare')], installerEnv),
    ),
  )
}

async function* builtLanguages(): AsyncGenerator<Language> {
  for (const [language, isBuilt] of builds) if (await isBuilt) yield language
}

/** Each round gets a folder for its brokers, which is kept if a case has failed. */
async function runPart(part: (typeof PARTS)[number], run: typeof runGroupCases): Promise<void> {
  if (!parts.includes(part)) return
  for (let round = 0; round < repeats; round++) {
    const folder = mkdtempSync(join(tmpdir(), 'synod-clients-'))
    let hasFailed = false
    const onCase: typeof report = (subject, result) => {
      hasFailed ||= !result.isPassed
      report(subject, result)
    }
    await run(builtLanguages(), folder, onCase, only)
    if (hasFailed) console.log(`The brokers' logs and data are in ${folder}.`)
    else rmSync(folder, { recursive: true, force: true })
  }
}

async function runCommands(): Promise<void> {
  const isBuilt = await Promise.all(builds.values())
  const built = languages.filter((_, index) => isBuilt[index])
  if (parts.includes('checks'))
    for (const language of built)
      await step(language, 'checks', 'sh', [scriptOf(language, 'check')], installerEnv)
  if (!parts.includes('examples') || built.length === 0) return
  const tests = {
    programs: '../system/examples/examples.test.js',
    snippets: '../system/examples/snippets.test.js',
    ...(built.includes('python') && { recipes: 'recipes.js' }),
  }
  for (const [name, file] of Object.entries(tests)) {
    const args = ['--test-reporter=spec', fileURLToPath(new URL(file, import.meta.url))]
    await step('examples', name, process.execPath, args, { CLIENT_LANGUAGES: built.join(',') })
  }
}

// Each broker and worker has an exit handler.
process.setMaxListeners(100)
// Run the exit handlers on a signal too, so that no broker or script outlives this process.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))

// The cases mostly wait, so they run side by side. The commands get the CPU time that is left.
await Promise.all([
  runPart('groups', runGroupCases),
  runPart('script', runScripts).then(() => runPart('access', runAccessCases)),
  runCommands(),
])

console.log('')
for (const [subject, sentence] of skipped) console.log(`${subject.padEnd(12)}not run: ${sentence}`)
for (const [subject, all] of results) {
  const failed = all.filter(({ isPassed }) => !isPassed).map(({ name }) => name)
  console.log(
    `${subject.padEnd(12)}${all.length - failed.length} of ${all.length} passed${failed.length === 0 ? '' : `. FAILED: ${failed.join(', ')}`}`,
  )
  if (failed.length > 0) process.exitCode = 1
}
