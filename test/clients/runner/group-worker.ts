import assert from 'node:assert/strict'
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { createInterface } from 'node:readline'
import { within } from '../../support/eventually.ts'

export const PATIENCE_MS = 45_000

export type Ending = 'return' | 'throw' | 'done' | 'fail' | 'release'

/** A worker process of any language. See "The worker" in clients/CONFORMANCE.md. */
export class GroupWorker {
  /** Each record that a handler got, as `0@17 ATTEMPT`. */
  readonly started: string[] = []
  readonly lost: string[] = []
  /** The records whose handlers wait for a command. */
  readonly running = new Set<string>()
  /** Both directions and standard error, to explain a failure. */
  readonly transcript: string[] = []
  readonly #child: ChildProcessWithoutNullStreams
  readonly #outputs: string[] = []
  #rule: ((id: string) => Ending) | undefined
  #end: string | undefined

  constructor(args: readonly string[], onStart: (id: string) => void) {
    this.#child = spawn('sh', args)
    const kill = (): void => this.signal('SIGKILL')
    process.once('exit', kill)
    this.#child.once('exit', () => process.off('exit', kill))
    this.#child.stdin.on('error', () => undefined)
    createInterface({ input: this.#child.stderr }).on('line', (line) => this.transcript.push(`! ${line}`))
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      this.transcript.push(`< ${line}`)
      const [event, id = '', detail = ''] = line.split(' ')
      if (event === 'lost') this.lost.push(id)
      else if (event === 'output') this.#outputs.push(detail)
      else if (event === 'end') this.#end = id
      else if (event === 'start') {
        onStart(id)
        this.started.push(`${id} ${detail}`)
        this.running.add(id)
        if (this.#rule !== undefined) this.finish(id, this.#rule(id))
      }
    })
  }

  /** Waits until exactly this many handlers run, and returns their records. */
  holds(count: number): Promise<string[]> {
    return within(PATIENCE_MS, () => {
      assert.equal(this.running.size, count, `${this.running.size} handlers run instead of ${count}.`)
      return [...this.running].toSorted()
    })
  }

  loses(id: string): Promise<void> {
    return within(PATIENCE_MS, () => assert.ok(this.lost.includes(id), `The loss of ${id} was not reported.`))
  }

  finish(id: string, ending: Ending = 'return'): void {
    assert.ok(this.running.delete(id), `No handler has ${id}.`)
    this.#send(`${ending} ${id}`)
  }

  /** Finishes the running records and all later ones. */
  finishAll(rule: (id: string) => Ending = () => 'return'): void {
    this.#rule = rule
    for (const id of this.running) this.finish(id, rule(id))
  }

  /** Returns 'stored', 'duplicate' or 'refused'. */
  produce(id: string): Promise<string> {
    this.#send(`produce ${id}`)
    return within(PATIENCE_MS, () => this.#outputs.shift() ?? assert.fail(`The produce from ${id} did not end.`))
  }

  stop(): void {
    this.#send('stop')
  }

  /** Waits for the exit, and checks the code of the error, if any. */
  async ends(code = ''): Promise<void> {
    await within(PATIENCE_MS, () => assert.ok(this.#end !== undefined && this.#child.exitCode !== null, 'The worker did not end.'))
    assert.deepEqual([this.#end, this.#child.exitCode], [code, 0])
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  #send(line: string): void {
    this.transcript.push(`> ${line}`)
    this.#child.stdin.write(`${line}\n`)
  }
}
