import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import type { TestContext } from 'node:test'
import { eventually } from './eventually.ts'
import { tempDir } from './temp-dir.ts'

/** The command as users run it. */
export const MAIN = fileURLToPath(new URL('../../synod/main.js', import.meta.url))
/** The unbundled command, for profiling. */
export const MAIN_IN_MODULES = fileURLToPath(new URL('../../src/cli/main.js', import.meta.url))
/** An environment for the command without the developer's own settings. */
export const BARE_ENV = { PATH: process.env['PATH'], NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] }

export interface DevBroker {
  readonly id: string
  readonly url: string
  /** `host:port` for Kafka clients. */
  readonly kafka: string
  readonly pid: number
}

export interface ClusterAddresses<Broker = Omit<DevBroker, 'pid'>> {
  readonly folder: string
  /** Sorted by id. */
  brokers(): readonly Broker[]
  broker(id: string): Broker
}

/** A `synod dev` cluster, with one process per broker. A broker's pid changes when it restarts. */
export interface DevCluster extends ClusterAddresses<DevBroker> {
  readonly lines: readonly string[]
  /** Kills a broker without a graceful shutdown. */
  kill(id: string): void
  signal(id: string, signal: NodeJS.Signals): void
  /** Stops everything as Ctrl-C does and returns the exit code. */
  stop(): Promise<number | null>
  /** Kills only the `synod dev` process. */
  killCommand(): void
  /** Kills all brokers and the `synod dev` process. */
  killAll(): Promise<void>
}

export interface DevOptions {
  readonly brokers?: number
  readonly folder?: string
  readonly args?: readonly string[]
  readonly main?: string
}

/** Starts a cluster on free ports in a temporary folder and waits until it is ready. Stops it after the test. */
export async function startDev(t: TestContext, options: DevOptions = {}): Promise<DevCluster> {
  const started: { cluster?: DevCluster } = {}
  // Register this hook first, so that the brokers stop before their folder is removed.
  t.after(() => started.cluster?.stop())
  const folder = options.folder ?? tempDir(t)
  started.cluster = await launchDev({ ...options, folder })
  return started.cluster
}

/** Like `startDev`, but the caller stops the cluster. */
export async function launchDev(options: DevOptions & { readonly folder: string }): Promise<DevCluster> {
  try {
    return await launchOnce(options)
  } catch (error) {
    // A concurrent test may have picked the same port. The next attempt picks new ones.
    if (!String(error).includes('is taken by another process')) throw error
    return await launchOnce(options)
  }
}

async function launchOnce(options: DevOptions & { readonly folder: string }): Promise<DevCluster> {
  const { folder } = options
  const args = [
    'dev',
    '--brokers',
    String(options.brokers ?? 3),
    '--port',
    '0',
    '--data',
    folder,
    '--json',
    ...(options.args ?? []),
  ]
  const child = spawn(process.execPath, [options.main ?? MAIN, ...args], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  const lines: string[] = []
  let brokers: DevBroker[] = []
  const closed = once(child, 'close') as Promise<[number | null]>
  // An interrupted run leaves no process behind. This listener runs before those that remove the folder.
  const killAtExit = (): void => killNow(child, brokers)
  process.prependListener('exit', killAtExit)
  child.once('close', () => process.off('exit', killAtExit))
  const ready = new Promise<void>((resolve, reject) => {
    createInterface({ input: child.stdout }).on('line', (line) => {
      lines.push(line)
      const message = parse(line)
      if (message?.['brokers'] !== undefined) brokers = message['brokers'] as DevBroker[]
      if (message?.['ready'] === true) resolve()
    })
    createInterface({ input: child.stderr }).on('line', (line) => lines.push(line))
    void closed.then(() => reject(new Error(`synod dev ended before it was ready:\n${lines.join('\n')}`)))
  })
  await ready
  return handle(child, closed, folder, lines, () => brokers)
}

function handle(
  child: ChildProcess,
  closed: Promise<[number | null]>,
  folder: string,
  lines: string[],
  brokers: () => readonly DevBroker[],
): DevCluster {
  const broker = (id: string) => {
    const found = brokers().find((candidate) => candidate.id === id)
    if (found === undefined) throw new Error(`No broker ${id}.`)
    return found
  }
  return {
    folder,
    lines,
    brokers,
    broker,
    kill: (id) => process.kill(broker(id).pid, 'SIGKILL'),
    signal: (id, signal) => process.kill(broker(id).pid, signal),
    async stop() {
      for (const { pid } of brokers()) trySignal(pid, 'SIGCONT')
      if (child.exitCode === null && child.signalCode === null) child.kill('SIGTERM')
      const [code] = await closed
      return code
    },
    killCommand: () => void child.kill('SIGKILL'),
    async killAll() {
      killNow(child, brokers())
      await closed
      await eventually(() => {
        for (const { pid } of brokers())
          if (trySignal(pid, 0)) throw new Error(`Process ${pid} is still there.`)
      })
    },
  }
}

/** Kills the supervisor first, or it would restart the brokers. */
function killNow(supervisor: ChildProcess, brokers: readonly DevBroker[]): void {
  supervisor.kill('SIGKILL')
  for (const { pid } of brokers) trySignal(pid, 'SIGKILL')
}

function trySignal(pid: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, signal)
  } catch {
    return false
  }
}

function parse(line: string): Record<string, unknown> | undefined {
  try {
    return JSON.parse(line) as Record<string, unknown>
  } catch {
    return undefined
  }
}
