// Chooses the test files of a tier, and divides them among processes. docs/internals/testing.md describes the tiers.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { run } from 'node:test'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import { mapConcurrently } from '../src/base/collections.ts'
import { GUARDS, missedGuards } from './support/runner/guards.ts'
import { Report } from './support/runner/report.ts'
import { watchTests } from './support/runner/watchdog.ts'

/** These belong to the long tier unless they are guards. They need processes, or a fault in their subject makes no broker lose a record or admit a stranger. */
const LONG_FILES = [
  /^system\/|\.solo\./,
  /^(?:bench|cli|console|docs|spec|tidy)\b/,
  /^clients\/(?!typescript-(?:calls|groups))/,
  /^api\/(?:conformance|http\/(?:admin|console|docs|lines\/produce)|kafka\/(?:admin|leaders|metadata|records\/client-rack))\b/,
  /^(?:consensus\/trace|services\/(?:insight|metadata\/placement)|support\/history)\//,
]
/** The planted bugs of the simulators belong to neither tier. `npm test -- sim/` runs them. */
const PLANTED_BUGS = /^sim\/.*mutants\.test\.ts$/
/**
 * Loading and warming up the code takes longer than most tests, so the files of each row share one process. The first matching
 * row applies. Slow rows come first, so that the run does not end with one process running alone.
 */
const SHARED_PROCESSES: readonly (readonly [name: string, files: RegExp])[] = [
  ['system/cluster', /^system\/cluster\//],
  ['system/browser', /^system\/browser\//],
  ['system/commands', /^system\/commands\//],
  ['system/access/matrix', /^system\/access\/matrix/],
  ['system/access', /^system\/access\//],
  ['system/clients, interop, upgrade', /^system\/(?:clients|interop|upgrade)\//],
  ['api/kafka', /^api\/kafka\/(?!hostile\/)/],
  ['api/http', /^api\/http\/(?!ws\/)/],
  ['services', /^services\//],
  ['base, consensus, replication', /^(?:base|consensus|replication)\//],
  ['api/http/ws, the rest of api', /^api\//],
  ['broker, cli', /^(?:broker|cli)\//],
  ['sim', /^sim\/(?!workload\/)/],
  ['the rest', /^(?!sim\/|system\/)/],
]
/** The files with a process of their own start in this order, for the same reason. */
const START_ORDER = [
  'sim/workload/workload',
  'sim/brokers/',
  'sim/',
  'system/abuse/',
  'system/stress/',
  'system/',
  '',
]

function exitWithUsage(problem: string): never {
  console.error(
    `${problem}\nUsage: npm test -- [--quick | --long] [PATH_PREFIX ...] [--concurrency N] [--no-timeout]`,
  )
  process.exit(2)
}

function readArguments() {
  try {
    return parseArgs({
      options: {
        quick: { type: 'boolean' },
        long: { type: 'boolean' },
        concurrency: { type: 'string' },
        'no-timeout': { type: 'boolean' },
      },
      allowPositionals: true,
    })
  } catch (error) {
    return exitWithUsage((error as Error).message)
  }
}

const { values: options, positionals } = readArguments()
const prefixes = positionals.map((path) => path.replace(process.cwd(), '.').replace(/^(?:\.\/)?test\//, ''))
const tier = options.long ? 'long' : options.quick || prefixes.length === 0 ? 'quick' : undefined
process.env['TEST_TIER'] = tier ?? ''
// Tests stay on loopback, and with this variable every process of Node 20 needs more than twice as long to start.
delete process.env['NODE_EXTRA_CA_CERTS']

function isSelected(name: string): boolean {
  if (prefixes.length > 0 && !prefixes.some((prefix) => name.startsWith(prefix))) return false
  if (tier === undefined) return true
  const isLong = LONG_FILES.some((files) => files.test(name)) && !GUARDS.some(({ file }) => file === name)
  if (tier === 'quick') return !isLong && !PLANTED_BUGS.test(name)
  if (name.startsWith('sim/')) return false
  const hasTags = readFileSync(`test/${name}`, 'utf8').includes("/tiers.ts'")
  if (hasTags && isLong)
    throw new Error(`No tier would run the untagged tests of ${name}. Import test from node:test there.`)
  return hasTags || isLong
}

const rank = (name: string): number => START_ORDER.findIndex((prefix) => name.startsWith(prefix))
const names = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules') && isSelected(name))
  .toSorted((a, b) => rank(a) - rank(b) || a.localeCompare(b))
const unmatched = prefixes.find((prefix) => !names.some((name) => name.startsWith(prefix)))
if (unmatched !== undefined) exitWithUsage(`No test file starts with test/${unmatched}.`)

const filesByProcess = new Map<string, string[]>(SHARED_PROCESSES.map(([name]) => [name, []]))
for (const name of names) {
  // With all their seeds, the simulators run long enough to gain from several cores.
  const isAlone = name.includes('.solo.') || (name.startsWith('sim/') && tier === undefined)
  const shared = isAlone ? undefined : SHARED_PROCESSES.find(([, files]) => files.test(name))
  if (shared === undefined) filesByProcess.set(name.replace(/(?:\.solo)?\.test\.ts$/, ''), [name])
  else filesByProcess.get(shared[0])!.push(name)
}

const compiled = (name: string): string => resolve('dist/test', name.replace(/ts$/, 'js'))

/** The path of a module that defines the tests of all these files. */
function entryOf(name: string, files: readonly string[]): string {
  const url = (file: string) => pathToFileURL(compiled(file)).href
  const load = (file: string) => `import ${JSON.stringify(url(file))}`
  // Once no test is left to run, Node runs the `after` hooks of all files. So the first test lasts until all files have loaded.
  const shared = [
    "import { test } from 'node:test'",
    `import { pauseAsyncHooks } from ${JSON.stringify(url('support/runner/async-hooks.ts'))}`,
    `const loading = (async () => { for (const url of ${JSON.stringify(files.map(url))}) await import(url) })()`,
    `test('all files load', () => loading.then(${name === 'system/browser' ? '' : 'pauseAsyncHooks'}))`,
  ]
  const lines = [load('support/runner/running-test.ts'), ...(files.length === 1 ? files.map(load) : shared)]
  const entry = compiled(`${name.replaceAll(/\W+/g, '-')}.${tier ?? 'named'}.ts`)
  writeFileSync(entry, lines.join('\n'))
  return entry
}

const processes = [...filesByProcess].filter(([, files]) => files.length > 0)
const report = new Report({ processCount: processes.length, listsEachTest: tier === undefined })

/** Runs a process, and ends it if it takes too long, or if one of its tests uses too much CPU time. */
async function runProcess(name: string, files: readonly string[]): Promise<void> {
  const limits = name.startsWith('sim/') ? { minutes: 60, cpuMinutes: 20 } : { minutes: 30, cpuMinutes: 5 }
  const msOf = (minutes: number) => (options['no-timeout'] === true ? Infinity : minutes * 60_000)
  const entry = entryOf(name, files)
  const endWatch = watchTests(entry, msOf(limits.cpuMinutes))
  const startMs = performance.now()
  await report.follow(name, run({ files: [entry], timeout: msOf(limits.minutes) }), () => {
    const { isKilled, ...ending } = endWatch()
    if (isKilled) return { ...ending, why: `it had used ${limits.cpuMinutes} minutes of CPU time` }
    const isLate = performance.now() - startMs >= msOf(limits.minutes)
    return { ...ending, why: isLate ? `the process had run for ${limits.minutes} minutes` : undefined }
  })
}

// The test processes inherit this. A larger young generation saves them about a tenth of their CPU time.
if (tier === 'quick' || names.every((name) => name.startsWith('sim/')))
  process.execArgv.push('--min-semi-space-size=32', '--max-semi-space-size=32')
// Node 20 spends a fifth of their time on optimizing code that hardly runs again. Later versions lack this option.
if (tier !== undefined && process.version.startsWith('v20.'))
  process.execArgv.push('--interrupt-budget=1500000')
// Each `run` listens to this process.
process.setMaxListeners(0)
// Many tests wait for timers, so two cores can run more than two processes. A long test starts several more.
const concurrency = Number(options.concurrency ?? (tier === 'quick' ? 4 : 3))
// One `run` for all processes would hold back the events of each until the earlier ones have ended.
await mapConcurrently(processes, concurrency, ([name, files]) => runProcess(name, files))
if (tier === 'quick' && prefixes.length === 0)
  for (const { file, name = file } of missedGuards(names, report.ranNames))
    report.fail(name, 'test/guards.txt lists this test, but the quick tier has not run it.', file)
process.exitCode = report.end() ? 0 : 1
