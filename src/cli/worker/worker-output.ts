import { fstatSync, writeFileSync } from 'node:fs'
import { codeOf, messageOf } from '../../base/errors.ts'
import { durationText } from '../../base/time/duration.ts'
import type { GroupConfig } from '../../services/groups/port/settings.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { STOP_SIGNALS, stopRequest } from '../process/signals.ts'

/** Stops a worker: on a signal, or after an error of the worker itself, which must not count against any record. */
export class WorkerStop {
  /** The first error. The worker exits with it after releasing its records. */
  trouble: CommandError | undefined
  readonly #abort = new AbortController()
  readonly signal = this.#abort.signal

  /** `onRepeated` is called for each signal after the first. */
  listen(onRepeated: () => void = () => process.exit(EXIT.interrupted)): void {
    void stopRequest(onRepeated, [...STOP_SIGNALS, 'SIGHUP']).then(() => this.request())
  }

  request(trouble?: CommandError): void {
    this.trouble ??= trouble
    this.#abort.abort()
  }
}

const TICK_MS = 100
/** How long a stopping worker waits if the program that reads its output has stalled. */
const STOP_TIMEOUT_MS = 5_000
const CAUSES: Readonly<Record<string, string>> = {
  EPIPE: 'its reader has ended',
  ECONNRESET: 'its reader has ended',
  ENOSPC: 'the disk is full',
  EIO: 'its terminal or disk is gone',
}

/** Standard output and standard error of a worker. If one cannot be written, the worker stops. */
export class WorkerOutput {
  readonly out: OutputStream
  readonly err: OutputStream
  /** The group's limits as last seen. Stalled output stops the worker at half of `timeoutMs`, before records begin to time out. */
  limits: Pick<GroupConfig, 'timeoutMs' | 'maxAttempts'> = { timeoutMs: null, maxAttempts: null }

  constructor(stop: WorkerStop) {
    const onBroken = (trouble: CommandError): void => stop.request(trouble)
    this.out = new OutputStream(process.stdout, 'standard output', onBroken)
    this.err = new OutputStream(process.stderr, 'standard error', onBroken)
    setInterval(() => {
      const timeoutMs = Math.min(
        (this.limits.timeoutMs ?? Infinity) / 2,
        stop.signal.aborted ? STOP_TIMEOUT_MS : Infinity,
      )
      this.out.tick(timeoutMs)
      this.err.tick(timeoutMs)
    }, TICK_MS).unref()
  }

  readonly note = (text: string): void => void this.err.write(`${text}\n`)

  /** Waits for the writes so far. */
  async flushed(): Promise<void> {
    await Promise.all([this.out.lastWrite, this.err.lastWrite])
  }

  /** Flushes, then forces an exit shortly after, because output that a stalled reader has not taken would keep the process alive. */
  async close(): Promise<void> {
    await this.flushed()
    setTimeout(() => process.exit(), TICK_MS).unref()
  }
}

export class OutputStream {
  lastWrite = Promise.resolve(true)
  readonly #stream: NodeJS.WriteStream & { readonly fd: number }
  readonly #name: string
  readonly #onBroken: (trouble: CommandError) => void
  readonly #isFile: boolean
  readonly #pending = new Set<(isWritten: boolean) => void>()
  #stalledMs = 0
  #isBroken = false

  constructor(
    stream: NodeJS.WriteStream & { readonly fd: number },
    name: string,
    onBroken: (trouble: CommandError) => void,
  ) {
    this.#stream = stream
    this.#name = name
    this.#onBroken = onBroken
    this.#isFile = fstatSync(stream.fd).isFile()
    stream.on('error', (error) => this.#fail(error))
  }

  /** Resolves with whether the data was written. After one failure, nothing more is written. */
  write(data: string | Uint8Array): Promise<boolean> {
    this.lastWrite = new Promise((resolve) => {
      if (this.#isBroken) return resolve(false)
      this.#pending.add(resolve)
      const onWritten = (error?: unknown): void => {
        if (error !== undefined && error !== null) return this.#fail(error)
        this.#stalledMs = 0
        this.#pending.delete(resolve)
        resolve(true)
      }
      if (!this.#isFile) return void this.#stream.write(data, onWritten)
      try {
        // Write files directly, because Node's stream reports success even if a full disk has taken only part of the data.
        writeFileSync(this.#stream.fd, data)
        onWritten()
      } catch (error) {
        onWritten(error)
      }
    })
    return this.lastWrite
  }

  /** Fails the output if writes have been blocked for `timeoutMs`. It counts timer calls, so time spent suspended does not count. */
  tick(timeoutMs: number): void {
    if (this.#pending.size === 0) return
    if (this.#stalledMs >= timeoutMs)
      this.#break(`its reader has taken nothing for ${durationText(timeoutMs)}`)
    this.#stalledMs += TICK_MS
  }

  #fail(error: unknown): void {
    this.#break(CAUSES[codeOf(error)] ?? messageOf(error), error)
  }

  #break(why: string, cause?: unknown): void {
    this.#isBroken = true
    this.#onBroken(
      new CommandError(EXIT.tryAgain, `Cannot write to ${this.#name}: ${why}.`, {
        hint: 'The worker has stopped. Its unfinished records were released, and have used no attempt.',
        cause,
      }),
    )
    for (const resolve of this.#pending) resolve(false)
    this.#pending.clear()
  }
}
