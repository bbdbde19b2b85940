// Runs the compiled tests and prints the time of each process.
// Usage: node dist/test/run.js [--long] [--concurrency N] [PATH_PREFIX ...]
import { readdirSync, writeFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { run } from 'node:test'
import { spec, type TestEvent } from 'node:test/reporters'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'

/** Tests that start other processes. `npm test` runs only the smoke tests among them. */
const SYSTEM = 'system/'
const SMOKE = 'system/smoke/'
/** Slow files start first, so that the run does not end with one file running alone. */
const START_ORDER = [
  'sim/core/sim',
  'sim/',
  'system/browser/',
  'system/cluster/',
  'system/abuse/',
  'system/f',
  SYSTEM,
  'broker/',
  'api/',
  '',
]
/** Loading and warming up the code takes longer than most tests, so the files of a folder share a process, except these. */
const OWN_PROCESS = /^sim\/|^system\/(?!browser\/)|\.solo\.test\.ts$/

const { values: options, positionals } = parseArgs({
  options: { long: { type: 'boolean' }, concurrency: { type: 'string' } },
  allowPositionals: true,
})
const prefixes = positionals.map((path) => path.replace(/^test\//, ''))
const isShortSuite = options.long !== true && prefixes.length === 0
if (isShortSuite) process.env['SIM_SEEDS'] = 'few'
// Tests stay on loopback, and with this variable every process of Node 20 needs more than twice as long to start.
delete process.env['NODE_EXTRA_CA_CERTS']

function isSelected(name: string): boolean {
  if (prefixes.length > 0) return prefixes.some((prefix) => name.startsWith(prefix))
  return isShortSuite !== (name.startsWith(SYSTEM) && !name.startsWith(SMOKE))
}

const rank = (name: string): number => START_ORDER.findIndex((prefix) => name.startsWith(prefix))
const names = readdirSync('test', { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.test.ts') && !name.includes('node_modules') && isSelected(name))
  .toSorted((a, b) => rank(a) - rank(b) || a.localeCompare(b))
const unmatched = prefixes.find((prefix) => !names.some((name) => name.startsWith(prefix)))
if (unmatched !== undefined) throw new Error(`No test file starts with test/${unmatched}.`)

const compiled = (name: string): string => resolve('dist/test', name.replace(/ts$/, 'js'))
const namesByProcess = new Map<string, string[]>()
for (const name of names) {
  const key = OWN_PROCESS.test(name) ? name : `${dirname(name)}/`
  namesByProcess.set(key, [...(namesByProcess.get(key) ?? []), name])
}

/** The module that a process runs, and its name in the output. */
function entryOf([key, members]: [string, string[]]): [file: string, name: string] {
  if (members.length === 1) return [compiled(members[0]!), members[0]!]
  const file = compiled(`${key}all-tests.ts`)
  const modules = ['support/async-hooks.ts', ...members].map((name) => pathToFileURL(compiled(name)).href)
  writeFileSync(file, modules.map((url) => `import ${JSON.stringify(url)}\n`).join(''))
  return [file, `${key} (${members.length} files)`]
}
const nameByFile = new Map([...namesByProcess].map(entryOf))

/** Passes the events on, sets the exit code, and inserts the file times before the summary. */
async function* withFileTimes(events: AsyncIterable<TestEvent>): AsyncGenerator<TestEvent> {
  const times: { name: string; ms: number }[] = []
  for await (const event of events) {
    if (event.type === 'test:fail') process.exitCode = 1
    if (event.type === 'test:complete') {
      const name = nameByFile.get(event.data.name)
      if (name !== undefined) times.push({ name, ms: event.data.details.duration_ms })
    }
    if (event.type === 'test:plan' && event.data.nesting === 0) {
      for (const { name, ms } of times.toSorted((a, b) => a.ms - b.ms)) {
        const message = `${(ms / 1_000).toFixed(1).padStart(7)} s  test/${name}\n`
        yield { type: 'test:stdout', data: { file: name, message } }
      }
    }
    yield event
  }
}

// Many tests wait for timers, so two cores can run more than two files. A long test starts several processes.
const concurrency = Number(options.concurrency ?? (isShortSuite ? 4 : 3))
await pipeline(
  run({ files: [...nameByFile.keys()], concurrency, timeout: 1_800_000 }),
  withFileTimes,
  new spec(),
  process.stdout,
)
