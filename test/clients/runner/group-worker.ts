import assert from 'node:assert/strict'
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { createInterface } from 'node:readline'
import { within } from '../../support/eventually.ts'

export const PATIENCE_MS = 45_000

type Verb =
  | 'return'
  | 'throw'
  | 'done'
  | 'fail'
  | 'report'
  | 'park'
  | 'release'
  | 'block'
  | 'produce'
  | 'transact'
/** A command without its record. */
type Command = Verb | `${Verb} ${string}`
/** Undefined leaves the handler waiting. */
type Rule = (id: string) => Command | undefined

/** A worker process of any language. See "The worker" in clients/CONFORMANCE.md. */
export class GroupWorker {
  /** Each record that a handler got, as `0@17 ATTEMPT`. */
  readonly started: string[] = []
  readonly lost: string[] = []
  readonly warnings: string[] = []
  /** The records whose handlers wait for a command. */
  readonly running = new Set<string>()
  /** Both directions and standard error, to explain a failure. */
  readonly transcript: string[] = []
  readonly #child: ChildProcessWithoutNullStreams
  readonly #outputs: string[] = []
  readonly #batches: string[] = []
  #rule: Rule | undefined
  #end: string | undefined

  constructor(args: readonly string[], env: NodeJS.ProcessEnv, onStart: (id: string) => void) {
    this.#child = spawn('sh', args, { env: { ...process.env, ...env } })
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
      else if (event === 'warning') this.warnings.push(line.slice('warning '.length))
      else if (event === 'batch') this.#batches.push(line.slice('batch '.length))
      else if (event === 'end') this.#end = id
      else if (event === 'start') {
        onStart(id)
        this.started.push(`${id} ${detail}`)
        this.running.add(id)
        this.#applyRule(id)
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

  warns(pattern: RegExp): Promise<void> {
    return within(PATIENCE_MS, () =>
      assert.ok(
        this.warnings.some((each) => pattern.test(each)),
        `No warning matches ${pattern}.`,
      ),
    )
  }

  /** Returns its records with their attempts, as in `0@17:1 0@18:1`. */
  nextBatch(): Promise<string> {
    return within(PATIENCE_MS, () => this.#batches.shift() ?? assert.fail('No batch came.'))
  }

  tell(id: string, command: Command): void {
    const [verb, ...rest] = command.split(' ')
    this.#send([verb, id, ...rest].join(' '))
  }

  finish(id: string, ending: Command = 'return'): void {
    assert.ok(this.running.delete(id), `No handler has ${id}.`)
    this.tell(id, ending)
  }

  /** Finishes the running records and all later ones. */
  finishAll(rule: Rule = () => 'return'): void {
    this.#rule = rule
    for (const id of this.running) this.#applyRule(id)
  }

  /** Returns 'stored', 'duplicate' or 'refused'. A transaction can also give the code of a problem. */
  produce(id: string, verb: 'produce' | 'transact' = 'produce'): Promise<string> {
    this.tell(id, verb)
    return within(
      PATIENCE_MS,
      () => this.#outputs.shift() ?? assert.fail(`The produce from ${id} did not end.`),
    )
  }

  stop(): void {
    this.#send('stop')
  }

  /** Waits for the exit, and checks the code of the error, if any. */
  async ends(code = ''): Promise<void> {
    await within(PATIENCE_MS, () =>
      assert.ok(this.#end !== undefined && this.#child.exitCode !== null, 'The worker did not end.'),
    )
    assert.deepEqual([this.#end, this.#child.exitCode], [code, 0])
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  #applyRule(id: string): void {
    const ending = this.#rule?.(id)
    if (ending !== undefined) this.finish(id, ending)
  }

  #send(line: string): void {
    this.transcript.push(`> ${line}`)
    this.#child.stdin.write(`${line}\n`)
  }
}
