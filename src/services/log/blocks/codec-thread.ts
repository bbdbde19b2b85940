import { Worker } from 'node:worker_threads'
import { codeOf, messageOf } from '../../../base/errors.ts'
import { DamagedBlockError, type BlockCodec, type LabelledFooter, type RowGroup } from './block.ts'

export interface CodecRequest {
  readonly method: keyof BlockCodec
  readonly args: readonly unknown[]
}

export type CodecReply =
  | { readonly result: unknown }
  | { readonly failure: string; readonly isDamage: boolean }

interface Job extends CodecRequest {
  resolve(result: unknown): void
  reject(error: Error): void
}

/** Only tests change these. A job takes less than a second, unless the machine is overloaded. */
const THREAD = { program: new URL('./parquet-worker.js', import.meta.url), jobMs: 60_000, idleMs: 60_000 }
/** The row group with the most headers fits into this. A lower limit would let a producer stop the archive. */
const HEAP_BYTES_MIN = 128 * 1024 * 1024

/** A job has failed, but not because a block is damaged. The same job may succeed later. */
export class CodecFailedError extends Error {
  override readonly name = 'CodecFailedError'
}

/**
 * Runs `PARQUET` in one worker thread, one job at a time and in the order of the calls. The thread starts on first use, and ends after a
 * minute without work. Arguments must not change until their call ends. Errors: `CodecFailedError`, `DamagedBlockError`.
 */
export class CodecThread implements BlockCodec {
  readonly #heapBytes: number
  readonly #thread: typeof THREAD
  readonly #waiting: Job[] = []
  #running: Job | undefined
  #worker: Worker | undefined
  /** Ends the thread when its job, or its idle time, has lasted too long. */
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  /** `memoryBytes` limits the thread's heap, to no less than 128 MiB. The thread uses a small part of that for ordinary records. */
  constructor(memoryBytes = HEAP_BYTES_MIN, thread: Partial<typeof THREAD> = {}) {
    this.#heapBytes = Math.max(HEAP_BYTES_MIN, memoryBytes)
    this.#thread = { ...THREAD, ...thread }
  }

  encodeGroup(segments: Uint8Array, position: number): Promise<{ group: RowGroup; bytes: Uint8Array }> {
    return this.#call('encodeGroup', segments, position)
  }

  encodeFooter(groups: readonly RowGroup[], label?: string): Promise<Uint8Array> {
    return this.#call('encodeFooter', groups, label)
  }

  decodeFooter(footer: Uint8Array): Promise<RowGroup[]> {
    return this.#call('decodeFooter', footer)
  }

  decodeLabelledFooter(footer: Uint8Array): Promise<LabelledFooter> {
    return this.#call('decodeLabelledFooter', footer)
  }

  decodeGroup(bytes: Uint8Array, group: RowGroup): Promise<Uint8Array> {
    return this.#call('decodeGroup', bytes, group)
  }

  /** Ends the thread. All unfinished and later calls fail. */
  stop(): void {
    this.#isStopped = true
    for (const job of this.#waiting.splice(0)) job.reject(threadFailure('was stopped'))
    this.#endThread(threadFailure('was stopped'))
  }

  #call<Result>(method: Job['method'], ...args: unknown[]): Promise<Result> {
    if (this.#isStopped) return Promise.reject(threadFailure('was stopped'))
    return new Promise((resolve, reject) => {
      this.#waiting.push({ method, args, resolve, reject })
      if (this.#running === undefined) this.#runNext()
    })
  }

  #runNext(): void {
    const { jobMs, idleMs } = this.#thread
    clearTimeout(this.#timer)
    const job = (this.#running = this.#waiting.shift())
    if (job === undefined && this.#worker === undefined) return
    const end = () => this.#endThread(threadFailure(`has not finished a job within ${jobMs} ms`))
    this.#timer = setTimeout(end, job === undefined ? idleMs : jobMs).unref()
    if (job === undefined) return this.#worker?.unref()
    try {
      const worker = (this.#worker ??= this.#startThread())
      worker.ref()
      // The bytes are copied and the copy is moved. Moving them would detach the caller's buffer, and cloning would copy all of that.
      const args = job.args.map((arg) => (arg instanceof Uint8Array ? new Uint8Array(arg) : arg))
      const moved = args.flatMap((arg) => (arg instanceof Uint8Array ? [arg.buffer as ArrayBuffer] : []))
      worker.postMessage({ method: job.method, args } satisfies CodecRequest, moved)
    } catch (error) {
      this.#endThread(threadFailure(`cannot take a job: ${messageOf(error)}`))
    }
  }

  #startThread(): Worker {
    const resourceLimits = { maxOldGenerationSizeMb: this.#heapBytes / 2 ** 20, maxYoungGenerationSizeMb: 8 }
    const worker = new Worker(this.#thread.program, { execArgv: [], resourceLimits })
    worker.on('message', (reply: CodecReply) => {
      if (worker !== this.#worker) return
      const job = this.#running!
      if ('result' in reply) job.resolve(reply.result)
      else job.reject(new (reply.isDamage ? DamagedBlockError : CodecFailedError)(reply.failure))
      this.#runNext()
    })
    worker.on('error', (error) => {
      if (worker !== this.#worker) return
      // The thread keeps nothing between jobs, and its heap is large enough for every valid block.
      const isDamage =
        codeOf(error) === 'ERR_WORKER_OUT_OF_MEMORY' && this.#running?.method.startsWith('decode') === true
      this.#endThread(
        isDamage
          ? new DamagedBlockError('needs more memory than any valid block')
          : threadFailure(`has failed: ${messageOf(error)}`),
      )
    })
    worker.on('exit', (code) => {
      if (worker === this.#worker) this.#endThread(threadFailure(`has ended with code ${code}`))
    })
    return worker
  }

  /** Fails the running job, if there is one. The next job gets a new thread. */
  #endThread(error: Error): void {
    void this.#worker?.terminate()
    this.#worker = undefined
    this.#running?.reject(error)
    this.#runNext()
  }
}

function threadFailure(what: string): CodecFailedError {
  return new CodecFailedError(`The thread for Parquet ${what.replace(/\.$/, '')}.`)
}
