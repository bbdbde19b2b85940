import assert from 'node:assert/strict'
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { createInterface } from 'node:readline'
import { within } from '../../support/eventually.ts'
import { PATIENCE_MS } from './group-worker.ts'

export type Action = 'produce' | 'feed' | 'subscribe' | 'follow' | 'work' | 'token'

export interface CallerOptions {
  /** One URL, or several with commas between them. */
  readonly url: string
  readonly caFile: string | undefined
  readonly key?: string
  readonly certFile?: string
  readonly keyFile?: string
  /** Answers the client's token function, whose calls count from 1. The text `throw` makes it fail. */
  readonly token?: (call: number) => string | Promise<string>
  /** How many records `produce` stores. */
  readonly count?: number
  /** The key that `produce` writes and `subscribe` selects. */
  readonly recordKey?: string
  /** The subscriptions of `follow`, each as `TOPIC/KEY`. */
  readonly feeds?: readonly string[]
}

/** A client process of any language. See "The caller" in clients/CONFORMANCE-ACCESS.md. */
export class Caller {
  readonly offsets: number[] = []
  /** All that the process has written. */
  readonly transcript: string[] = []
  tokenCalls = 0
  /** The token and its expiry, from the action `token`. */
  created: readonly string[] = []
  readonly #child: ChildProcessWithoutNullStreams
  #end: string | undefined
  #isClosed = false

  constructor(program: string, topic: string, action: Action, options: CallerOptions) {
    const { url, caFile, certFile, keyFile, key, token, count, recordKey, feeds } = options
    const variables = {
      KEY: key,
      CA_FILE: caFile,
      CERT_FILE: certFile,
      KEY_FILE: keyFile,
      TOKENS: token === undefined ? undefined : '1',
      RECORD_KEY: recordKey,
      FEEDS: feeds?.join(),
      COUNT: count?.toString(),
    }
    this.#child = spawn('sh', [program, 'caller', url, topic, action], {
      env: { ...process.env, ...variables },
    })
    const kill = (): void => this.kill()
    process.once('exit', kill)
    this.#child.once('close', () => {
      this.#isClosed = true
      process.off('exit', kill)
    })
    this.#child.stdin.on('error', () => undefined)
    createInterface({ input: this.#child.stderr }).on('line', (line) => this.transcript.push(`! ${line}`))
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      const [event, detail = '', ...rest] = line.split(' ')
      if (event === 'created') return void (this.created = [detail, ...rest])
      this.transcript.push(`< ${line}`)
      if (event === 'record') this.offsets.push(Number(detail))
      else if (event === 'end') this.#end = detail
      else if (event === 'token') void this.#answer(token?.(++this.tokenCalls))
    })
  }

  /** Waits for this many records, and checks that each came once and in order. */
  async receives(count: number): Promise<void> {
    await within(PATIENCE_MS, () =>
      assert.ok(
        this.offsets.length >= count || this.#isClosed,
        `${this.offsets.length} of ${count} records arrived.`,
      ),
    )
    assert.deepEqual(
      this.offsets,
      Array.from({ length: count }, (_, offset) => offset),
    )
  }

  /** Waits for the exit, and checks the code of the error, if any. */
  async ends(code = ''): Promise<void> {
    await within(PATIENCE_MS, () => assert.ok(this.#isClosed, 'The caller did not end.'))
    assert.equal(this.#end, code)
  }

  logs(pattern: RegExp): Promise<void> {
    return within(PATIENCE_MS, () => assert.match(this.transcript.join('\n'), pattern))
  }

  /** Gives the action `feed` a record to store. */
  feed(text: string): void {
    this.#child.stdin.write(`${text}\n`)
  }

  kill(): void {
    this.#child.kill('SIGKILL')
  }

  async #answer(token: string | Promise<string> | undefined): Promise<void> {
    const line = await Promise.resolve(token).catch((error: unknown) => {
      this.transcript.push(`The runner could not create a token: ${String(error)}`)
    })
    this.#child.stdin.write(`${line ?? 'throw'}\n`)
  }
}
