import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import { runAccessCases } from './runner/access-cases.ts'
import type { CaseResult } from './runner/cases.ts'
import { ConformanceCluster } from './runner/conformance-cluster.ts'
import { runGroupCases } from './runner/group-cases.ts'
import { isLanguage, LANGUAGES, prepare, type Language } from './runner/languages.ts'
import { runScript, type ScriptRun } from './runner/run-script.ts'
import { startStubBroker } from './runner/stub-broker.ts'

const USAGE = `npm run test:clients -- [${LANGUAGES.join('] [')}] [--repeat 1] [--all-required] [--groups] [--only PATTERN] [--access] [--snippets]
Runs the conformance script of each client, or of those that are named, against three brokers of its own;
then the programs in their READMEs and in docs/recipes.md, and the snippets of the API reference.
--repeat N: so often, each time with new brokers.
--all-required: a language whose toolchain is not here fails, instead of being named.
--groups: only the cases of consumer groups.
--only PATTERN: only the cases of consumer groups whose names match.
--access: only the cases of keys, tokens, TLS and limits.
--snippets: only the snippets.`

/** Longer than any case waits for anything, on a busy machine too. */
const SILENCE_MS = 180_000

type Parts = Readonly<Record<'script' | 'groups' | 'access', boolean> & { only: RegExp }>

interface Row {
  readonly language: Language
  readonly text: string
  readonly isFailed: boolean
  readonly hasRun: boolean
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      repeat: { type: 'string', default: '1' },
      'all-required': { type: 'boolean', default: false },
      groups: { type: 'boolean', default: false },
      only: { type: 'string' },
      access: { type: 'boolean', default: false },
      snippets: { type: 'boolean', default: false },
    },
  })
  const languages = positionals.filter(isLanguage)
  const repeats = Number(values.repeat)
  if (languages.length < positionals.length || !(Number.isInteger(repeats) && repeats > 0)) {
    console.error(USAGE)
    return 2
  }
  const hasGroups = values.groups || values.only !== undefined
  const isAll = !hasGroups && !values.access && !values.snippets
  const parts = { script: isAll, groups: isAll || hasGroups, access: isAll || values.access, only: new RegExp(values.only ?? '') }
  const rows: Row[] = []
  for (const language of languages.length === 0 ? LANGUAGES : languages)
    rows.push(await rowOf(language, repeats, values['all-required'], parts))
  const ready = rows.filter(({ hasRun }) => hasRun).map(({ language }) => language)
  const documents = [
    ...(isAll ? ['../system/examples/examples.test.js', ...(ready.includes('python') ? ['recipes.js'] : [])] : []),
    ...(isAll || values.snippets ? ['../system/examples/snippets.test.js'] : []),
  ]
  const documentsPass = runDocuments(ready, documents)
  console.log('')
  for (const { language, text } of rows) console.log(`${language.padEnd(12)}${text}`)
  if (documents.length > 0) console.log(`documents   ${documentsPass ? 'passed' : 'FAILED'}`)
  return rows.some(({ isFailed }) => isFailed) || !documentsPass ? 1 : 0
}

function runDocuments(languages: readonly Language[], files: readonly string[]): boolean {
  if (languages.length === 0 || files.length === 0) return true
  const paths = files.map((file) => fileURLToPath(new URL(file, import.meta.url)))
  const env = { ...process.env, CLIENT_LANGUAGES: languages.join(',') }
  return spawnSync(process.execPath, ['--test', '--test-reporter=spec', ...paths], { env, stdio: 'inherit' }).status === 0
}

async function rowOf(language: Language, repeats: number, isRequired: boolean, parts: Parts): Promise<Row> {
  const prepared = prepare(language)
  if (prepared.kind !== 'ready') {
    const isFailed = prepared.kind === 'failed' || isRequired
    return { language, text: `${isFailed ? 'FAILED' : 'not run'}: ${prepared.sentence}`, isFailed, hasRun: false }
  }
  let passedCount = 0
  let caseCount = 0
  let faultCount = 0
  for (let round = 0; round < repeats; round++) {
    const { cases, faults } = await runRound(language, prepared.program, parts)
    passedCount += cases.filter(({ isPassed }) => isPassed).length
    caseCount += cases.length
    faultCount += faults.length
  }
  const isFailed = passedCount < caseCount || faultCount > 0
  const faultText = faultCount === 0 ? '' : `, ${faultCount} faults of the script`
  return { language, text: `${passedCount} of ${caseCount} cases passed${faultText}`, isFailed, hasRun: true }
}

/** Every round has brokers of its own. Their logs are kept when something failed. */
async function runRound(language: Language, program: string, parts: Parts): Promise<ScriptRun> {
  const folder = mkdtempSync(join(tmpdir(), 'synod-clients-'))
  const onCase = (result: CaseResult): void => say(language, result)
  const open = parts.script || parts.groups ? await runOnOpenCluster(program, folder, parts, onCase) : { cases: [], faults: [] }
  const secured = parts.access ? await runAccessCases(program, join(folder, 'access'), onCase) : []
  const run = { ...open, cases: [...open.cases, ...secured] }
  for (const fault of run.faults) console.log(`${language.padEnd(12)}${fault}`)
  const hasFailed = run.faults.length > 0 || run.cases.some(({ isPassed }) => !isPassed)
  if (hasFailed) console.log(`${language.padEnd(12)}The brokers' logs and data are in ${folder}.`)
  else rmSync(folder, { recursive: true, force: true })
  return run
}

async function runOnOpenCluster(
  program: string,
  folder: string,
  parts: Parts,
  onCase: (result: CaseResult) => void,
): Promise<ScriptRun> {
  const cluster = await ConformanceCluster.start(folder)
  const stub = await startStubBroker()
  try {
    const command = ['sh', program, cluster.urls.join(','), stub.url] as const
    const run = parts.script ? await runScript({ command, deeds: cluster, silenceMs: SILENCE_MS, onCase }) : { cases: [], faults: [] }
    return { ...run, cases: [...run.cases, ...(await runGroupCases(program, cluster, onCase, parts.only))] }
  } finally {
    stub.stop()
    await cluster.stop()
  }
}

function say(language: Language, { name, isPassed, detail, tookMs }: CaseResult): void {
  const outcome = isPassed ? `passed (${Math.round(tookMs)} ms)` : `FAILED: ${detail}`
  console.log(`${language.padEnd(12)}${name.padEnd(20)}${outcome}`)
}

// Each broker and worker has an exit handler.
process.setMaxListeners(50)
// Run the exit handlers on a signal too, so that no broker or script outlives this process.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
process.exitCode = await main()
