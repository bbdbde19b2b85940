import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { parseSize } from '../../src/base/sizes.ts'
import { DEFAULT_MEMORY } from '../../src/broker/config/memory.ts'
import { brokerProcess } from '../../src/cli/process/broker-process.ts'
import { MAIN } from './dev-cluster.ts'

/** How a process ended. */
export interface Ending {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  readonly stderr: string
}

/** A single-broker cluster started with `synod serve`. */
export interface ServedBroker {
  readonly url: string
  readonly pid: number
  /** The log output so far. */
  readonly stderr: () => string
  readonly ended: Promise<Ending>
  /** Returns false if the process has already exited. */
  kill(signal: NodeJS.Signals): boolean
  stop(): Promise<Ending>
}

/** The flags of Node and the variables with which `synod serve ARGS` would restart itself. Passing them saves that restart. */
export function processOptionsFor(args: readonly string[]): ReturnType<typeof brokerProcess> {
  const memory = args.find((_, at) => args[at - 1] === '--memory') ?? DEFAULT_MEMORY
  return brokerProcess({ execArgv: [], env: {} }, parseSize(memory)!)
}

/** Starts a broker on free ports with this data folder. The caller must stop it. */
export async function launchBroker(folder: string, args: readonly string[] = []): Promise<ServedBroker> {
  const settings = ['--broker-id', '1', '--data-folder', folder, '--public-port', '0', '--internal-port', '0']
  const child = spawn(process.execPath, [MAIN, 'serve', '--ready-json', ...settings, ...args], {
    stdio: ['pipe', 'pipe', 'pipe'],
  })
  let stderr = ''
  child.stderr.on('data', (data: Buffer) => (stderr += data.toString()))
  const ended = (once(child, 'close') as Promise<[number | null, NodeJS.Signals | null]>).then(
    ([code, signal]) => ({ code, signal, stderr }),
  )
  const url = await Promise.race([
    new Promise<string>((resolve) => {
      createInterface({ input: child.stdout }).on('line', (text) => {
        const line = JSON.parse(text) as { readonly ready: boolean; readonly url: string }
        if (line.ready) resolve(line.url)
      })
    }),
    ended.then(({ code, signal }) => {
      throw new Error(`The broker ended before it was ready, with code ${code}, signal ${signal}:\n${stderr}`)
    }),
  ])
  return {
    url,
    pid: child.pid ?? 0,
    stderr: () => stderr,
    ended,
    kill: (signal) => child.kill(signal),
    stop() {
      child.kill('SIGTERM')
      return ended
    },
  }
}
