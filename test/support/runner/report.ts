import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { SourceMap, type SourceMapPayload } from 'node:module'
import type { TestEvent } from 'node:test/reporters'
import { inspect } from 'node:util'
import { transformSync } from 'esbuild'
import colors from 'picocolors'

/** A terminal redraws one line of progress. A log gets a new one only if nothing else has been printed for a while. */
const PROGRESS_MS = process.stdout.isTTY ? 200 : 20_000
const OUTPUT_LINES_MAX = 40
/** Gets each failure at once, while the other tests still run. `.ci/run` repeats it before its summary. */
export const FAILURES_FILE = 'dist/failures.log'
/** The only tests that `.ci/run` may skip. None guards a promise, and many machines lack what they need. */
const MAY_BE_SKIPPED = [/^is a script that (?:zsh|fish) can read/, /^a broker on an IPv6 address/]

type Result = Extract<TestEvent, { type: 'test:pass' | 'test:fail' }>

interface Ending {
  readonly cpuMs: number
  /** The latest test. */
  readonly test: string
  /** Why the runner has ended the process, if it has. */
  readonly why: string | undefined
}

interface Options {
  readonly processCount: number
  readonly listsEachTest: boolean
}

/** Prints the progress of the tests, a line for each process, and at the end each failure with the output that preceded it. */
export class Report {
  /** The names of the tests that have passed or failed. */
  readonly ranNames: string[] = []
  readonly #options: Options
  readonly #failures: string[] = []
  readonly #progress = setInterval(() => this.#showProgress(), PROGRESS_MS)
  #passedCount = 0
  #skippedCount = 0
  #endedCount = 0
  #cpuMs = 0

  constructor(options: Options) {
    this.#options = options
  }

  /** Reports the events of one process until it has ended. */
  async follow(name: string, events: AsyncIterable<TestEvent>, endingOf: () => Ending): Promise<void> {
    const startMs = performance.now()
    let [output, testCount, failedCount] = ['', 0, 0]
    for await (const event of events) {
      if (event.type === 'test:stdout' || event.type === 'test:stderr') output += event.data.message
      // Only the runner's own totals have no file.
      else if (event.type === 'test:diagnostic' && event.data.file !== undefined) {
        output += `${event.data.message}\n`
        if (this.#options.listsEachTest) this.#print(colors.dim(`    ${event.data.message}`))
      } else if (event.type === 'test:fail') {
        const { error } = event.data.details
        this.fail(event.data.name, withSourceLines(inspect(error.cause ?? error)), name, output)
        output = ''
        failedCount++
      } else if (event.type === 'test:pass' && isUnlistedSkip(event)) {
        const reason = `CI must run this test, but it was skipped: ${event.data.skip}. Install what it needs.`
        this.fail(event.data.name, reason, name)
        failedCount++
      } else if (event.type === 'test:pass' && event.data.details.type !== 'suite') {
        this.#passed(event)
        testCount++
      }
    }
    const { cpuMs, test, why } = endingOf()
    this.#cpuMs += cpuMs
    if (why !== undefined) {
      this.fail(test, `The runner ended the process of this test, because ${why}.`, name, output)
      failedCount++
    }
    this.#endedCount++
    const mark = failedCount > 0 ? colors.red('✖') : colors.green('✔')
    const figures = `${String(testCount).padStart(5)} passed ${secondsSince(startMs).padStart(7)} ${seconds(cpuMs).padStart(7)} of CPU`
    const failed = failedCount > 0 ? colors.red(`  ${failedCount} failed`) : ''
    this.#print(`${mark} ${name.padEnd(46)}${colors.dim(figures)}${failed}`)
  }

  /** Returns whether all tests have passed. */
  end(): boolean {
    for (const failure of this.#failures) this.#print(`\n${failure}`)
    this.#print(`\n${this.#totals()} in ${secondsSince(0)}, with ${seconds(this.#cpuMs)} of CPU time.`)
    clearInterval(this.#progress)
    return this.#failures.length === 0
  }

  #passed({ data: { name, skip, details } }: Result): void {
    if (skip !== undefined) {
      this.#skippedCount++
      return this.#print(colors.yellow(`  Skipped: ${name}${typeof skip === 'string' ? ` (${skip})` : ''}`))
    }
    this.#passedCount++
    this.ranNames.push(name)
    if (this.#options.listsEachTest)
      this.#print(`  ${name} ${colors.dim(`(${Math.round(details.duration_ms)} ms)`)}`)
  }

  fail(name: string, reason: string, source: string, output = ''): void {
    this.ranNames.push(name)
    const title = `${colors.red(`✖ ${name}`)} (${source})`
    const lines = output.trimEnd().split('\n').slice(-OUTPUT_LINES_MAX).join('\n')
    const printed = lines === '' ? '' : `\nIts process had printed:\n${colors.dim(lines)}`
    this.#print(`  ${title}`)
    const failure = `${title}\n${reason}${printed}`
    this.#failures.push(failure)
    appendFileSync(FAILURES_FILE, `\n${failure}\n`)
  }

  #totals(): string {
    return `${this.#passedCount} tests passed, ${this.#failures.length} failed, ${this.#skippedCount} skipped`
  }

  #showProgress(): void {
    const processes = `${this.#endedCount} of ${this.#options.processCount} processes done`
    const line = colors.dim(`  ${secondsSince(0)}: ${this.#passedCount} tests passed, ${processes}`)
    this.#print(line, process.stdout.isTTY ? '\r' : '\n')
  }

  #print(text: string, end = '\n'): void {
    if (process.stdout.isTTY) process.stdout.clearLine(0)
    process.stdout.write(text + end)
    this.#progress.refresh()
  }
}

function isUnlistedSkip({ data: { name, skip } }: Result): boolean {
  return (
    skip !== undefined && 'TOOLS_REQUIRED' in process.env && !MAY_BE_SKIPPED.some((each) => each.test(name))
  )
}

/** Points stack frames at the TypeScript sources. Only failures pay for this, whereas source maps in the build would slow every test. */
function withSourceLines(text: string): string {
  const { compilerOptions } = JSON.parse(readFileSync('tsconfig.json', 'utf8'))
  const options = {
    loader: 'ts',
    sourcemap: true,
    target: compilerOptions.target,
    tsconfigRaw: { compilerOptions },
  } as const
  return text.replaceAll(
    /file:\S*\/dist\/(\S+)\.js:(\d+):(\d+)/g,
    (frame, path: string, line: string, column: string) => {
      if (!existsSync(`${path}.ts`)) return frame
      const { map } = transformSync(readFileSync(`${path}.ts`, 'utf8'), options)
      const entry = new SourceMap(JSON.parse(map) as SourceMapPayload).findEntry(
        Number(line) - 1,
        Number(column) - 1,
      )
      return 'originalLine' in entry ? `${path}.ts:${entry.originalLine + 1}` : frame
    },
  )
}

function secondsSince(startMs: number): string {
  return seconds(performance.now() - startMs)
}

function seconds(ms: number): string {
  return `${Math.round(ms / 1_000)} s`
}
