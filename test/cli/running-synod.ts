import assert from 'node:assert/strict'
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { MAIN } from '../support/dev-cluster.ts'
import { within } from '../support/eventually.ts'

const PATIENCE_MS = 240_000

/** A command with `--json` that may keep running. It has the variables of this process, except Synod's own, and never outlives it. */
export class RunningSynod<Result> {
  /** Each line of its output, with the time of its arrival. */
  readonly results: (Result & { readonly printedMs: number })[] = []
  notes = ''
  readonly child: ChildProcessWithoutNullStreams
  readonly #closed: Promise<unknown>
  #isClosed = false

  constructor(urls: readonly string[], ...args: readonly string[]) {
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SYNOD_')))
    this.child = spawn(process.execPath, [MAIN, ...args, '--url', urls.join(), '--json'], { env })
    createInterface(this.child.stdout).on('line', (line) =>
      this.results.push({ ...(JSON.parse(line) as Result), printedMs: Date.now() }),
    )
    this.child.stderr.on('data', (text) => (this.notes += String(text)))
    const kill = (): void => void this.child.kill('SIGKILL')
    process.prependListener('exit', kill)
    this.#closed = once(this.child, 'close').then(() => {
      this.#isClosed = true
      process.off('exit', kill)
    })
  }

  /** Waits for the first such result. */
  async result(isWanted: (result: Result) => boolean = () => true) {
    const fail = () => assert.fail(`${this.#name} has not printed the awaited result.\n${this.notes}`)
    await within(PATIENCE_MS, () => this.#isClosed || this.results.some(isWanted) || fail())
    return this.results.find(isWanted) ?? fail()
  }

  /** Waits until the command ends by itself. */
  async exitsWith(code: number): Promise<this> {
    await within(PATIENCE_MS, () => assert.ok(this.#isClosed, `${this.#name} does not end.\n${this.notes}`))
    const { exitCode } = this.child
    assert.equal(exitCode, code, `${this.#name} has exited with ${exitCode}.\n${this.notes}`)
    return this
  }

  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    this.child.kill(signal)
    await this.#closed
  }

  get #name(): string {
    return `synod ${this.child.spawnargs.slice(2).join(' ')}`
  }
}
