import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync, renameSync, statSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { jsonFieldsOf } from '../../base/json.ts'
import { CommandError, EXIT } from '../process/errors.ts'

/** How one broker's process is started. */
export interface BrokerSpec {
  readonly id: string
  readonly command: string
  readonly args: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  /** Receives the standard error of the process. Default: the standard error of this one. */
  readonly logFile?: string
}

export type BrokerEvent =
  | {
      readonly kind: 'ready'
      readonly id: string
      readonly pid: number
      readonly url: string
      readonly isRestart: boolean
    }
  /** A removed broker is not restarted. */
  | { readonly kind: 'removed'; readonly id: string; readonly pid: number }
  | { readonly kind: 'ended'; readonly id: string; readonly pid: number; readonly reason: string }

export interface SupervisorOptions {
  /** Undefined disables restarts. */
  readonly restartDelayMs: number | undefined
  /** The time between SIGTERM and SIGKILL. */
  readonly killAfterMs: number
  readonly onEvent: (event: BrokerEvent) => void
  /** Called with each new process, which then has an IPC channel. */
  readonly onSpawn?: (id: string, child: ChildProcess) => void
}

interface Broker {
  readonly spec: BrokerSpec
  child?: ChildProcess | undefined
  /** Set while the broker is ready. */
  addresses?: Addresses | undefined
  isRemoved: boolean
  /** A client has asked for this broker's process to be killed. */
  isKillRequested?: boolean
  ended: Promise<void>
  restartTimer?: NodeJS.Timeout
}

interface Addresses {
  readonly url: string
  /** `host:port` for Kafka clients. */
  readonly kafka?: string | undefined
}

export interface RunningProcess extends Addresses {
  readonly id: string
  readonly pid: number
}

const KILLED_ON_REQUEST = 'it was killed by SIGKILL, as requested in the console or the API'
const LOG_FILE_BYTES_MAX = 16 * 1024 * 1024

/**
 * Runs each broker as a child process and restarts it when it exits. No child outlives this process: a broker stops
 * when its standard input closes.
 */
export class Supervisor {
  readonly #options: SupervisorOptions
  readonly #brokers: readonly Broker[]
  #isStopping = false

  constructor(specs: readonly BrokerSpec[], options: SupervisorOptions) {
    this.#options = options
    this.#brokers = specs.map((spec) => ({ spec, isRemoved: false, ended: Promise.resolve() }))
  }

  /** The running brokers that have reported ready. */
  get running(): readonly RunningProcess[] {
    return this.#brokers.flatMap(({ spec, child, addresses }) =>
      child?.pid === undefined || addresses === undefined
        ? []
        : [{ id: spec.id, ...addresses, pid: child.pid }],
    )
  }

  /** Starts the brokers that have no process, and resolves when they are ready. Rejects with the first startup failure. */
  async start(): Promise<void> {
    const down = this.#brokers.filter(({ child, isRemoved }) => child === undefined && !isRemoved)
    if (!this.#isStopping) await Promise.all(down.map((broker) => this.#launch(broker, false)))
  }

  /** Resolves when the broker's process is gone. Rejects if it has none. */
  async killBroker(id: string): Promise<void> {
    const broker = this.#brokers.find(({ spec }) => spec.id === id)
    if (broker?.child === undefined) {
      const others = this.running.map((each) => each.id).join(', ')
      throw new Error(`Broker ${id} is not running. Running brokers: ${others || 'none'}.`)
    }
    broker.isKillRequested = broker.child.kill('SIGKILL')
    await broker.ended
  }

  /** Stops all brokers, gracefully if possible. Resolves when all have exited. */
  async stop(): Promise<void> {
    this.#isStopping = true
    const ending = this.#brokers.map(async (broker) => {
      clearTimeout(broker.restartTimer)
      const child = broker.child
      if (child === undefined) return
      child.kill('SIGTERM')
      const timer = setTimeout(() => child.kill('SIGKILL'), this.#options.killAfterMs)
      await broker.ended
      clearTimeout(timer)
    })
    await Promise.all(ending)
  }

  kill(): void {
    this.#isStopping = true
    for (const { child } of this.#brokers) child?.kill('SIGKILL')
  }

  /** Resolves when the process reports ready. */
  #launch(broker: Broker, isRestart: boolean): Promise<void> {
    const { spec } = broker
    const { onSpawn } = this.#options
    const log = spec.logFile === undefined ? 'inherit' : openLog(spec.logFile)
    const child = spawn(spec.command, spec.args, {
      env: spec.env,
      stdio: ['pipe', 'pipe', log, ...(onSpawn === undefined ? [] : ['ipc' as const])],
      // With a separate process group, Ctrl-C reaches only the supervisor, which then stops the brokers.
      detached: process.platform !== 'win32',
    })
    if (log !== 'inherit') closeSync(log)
    onSpawn?.(spec.id, child)
    // Ignore errors of the child's stdin: nothing is written to it, and 'close' already reports the exit.
    child.stdin?.on('error', () => undefined)
    broker.child = child

    return new Promise((resolve, reject) => {
      let failure: CommandError | undefined
      broker.ended = new Promise((ended) => {
        const onEnd = (reason: string): void => {
          // Handle the exit only once: a failed spawn emits both 'error' and 'close'.
          if (broker.child !== child) return
          const pid = child.pid ?? 0
          broker.child = undefined
          broker.addresses = undefined
          ended()
          const sentence = broker.isKillRequested === true ? KILLED_ON_REQUEST : (failure?.message ?? reason)
          broker.isKillRequested = false
          // A removal is not a startup failure.
          if (broker.isRemoved) resolve()
          reject(
            failure ??
              new CommandError(
                EXIT.unavailable,
                `Broker ${spec.id} did not start: ${reason}; see ${spec.logFile ?? 'the log above'}.`,
              ),
          )
          if (!this.#isStopping) this.#onEnded(broker, pid, sentence)
        }
        child.once('error', (error) => onEnd(error.message))
        child.once('close', (code, signal) =>
          onEnd(signal === null ? `it exited with code ${code}` : `it was killed by ${signal}`),
        )
      })
      // If file descriptors have run out, the child has no pipes. Its 'error' event reports the failure.
      if (!child.stdout) return
      createInterface({ input: child.stdout }).on('line', (text) => {
        const line = parseReadyLine(text)
        if (line === undefined) return
        if ('removed' in line) broker.isRemoved = true
        else if ('kill' in line) this.killBroker(line.kill).catch(() => undefined)
        else if ('url' in line) {
          broker.addresses = line
          this.#options.onEvent({ kind: 'ready', id: spec.id, pid: child.pid ?? 0, url: line.url, isRestart })
          resolve()
        } else {
          failure = new CommandError(line.exitCode, `Broker ${spec.id}: ${line.error}`, { hint: line.hint })
        }
      })
    })
  }

  #onEnded(broker: Broker, pid: number, reason: string): void {
    if (broker.isRemoved) return this.#options.onEvent({ kind: 'removed', id: broker.spec.id, pid })
    this.#options.onEvent({ kind: 'ended', id: broker.spec.id, pid, reason })
    if (this.#options.restartDelayMs === undefined) return
    broker.restartTimer = setTimeout(() => {
      // A failed start emits 'ended' with the reason and schedules the next attempt.
      this.#launch(broker, true).catch(() => undefined)
    }, this.#options.restartDelayMs)
  }
}

type ChildLine =
  | Addresses
  | { readonly removed: true }
  | { readonly kill: string }
  | { readonly error: string; readonly hint: string | undefined; readonly exitCode: number }

/** Returns undefined for other output, for example from a library. */
function parseReadyLine(text: string): ChildLine | undefined {
  const line = jsonFieldsOf(text)
  if (line['removed'] === true) return { removed: true }
  if (typeof line['kill'] === 'string') return { kill: line['kill'] }
  if (line['ready'] === true)
    return { url: String(line['url']), ...(typeof line['kafka'] === 'string' && { kafka: line['kafka'] }) }
  if (line['ready'] !== false) return undefined
  const hint = typeof line['hint'] === 'string' ? line['hint'] : undefined
  return { error: String(line['error']), hint, exitCode: Number(line['exitCode']) || EXIT.internal }
}

/** Opens the log for appending. A large log is first rotated to `.old`. */
function openLog(path: string): number {
  const size = statSync(path, { throwIfNoEntry: false })?.size ?? 0
  if (size > LOG_FILE_BYTES_MAX) renameSync(path, `${path}.old`)
  return openSync(path, 'a', 0o600)
}
