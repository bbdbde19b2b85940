// `synod/testing`. It uses no timers, which tests often fake, and imports only Node's modules, so that its types stand alone.
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export interface TestClusterOptions {
  /** 1 to 7. Default: 3. One broker starts faster, but the cluster does not survive its death. */
  readonly brokers?: number | undefined
  /** The path of a synod.yaml. The cluster starts with what it declares. */
  readonly apply?: string | undefined
  /** A folder or `s3://bucket/prefix` for topics with `archive`. Default: `archive` in the cluster's folder. */
  readonly archiveTarget?: string | undefined
}

/** A broker keeps its addresses when it restarts. */
export interface TestBroker {
  readonly id: string
  /** For example `http://127.0.0.1:15042`. */
  readonly url: string
  /** `host:port` for Kafka clients. */
  readonly kafka: string
}

/** Real brokers, on free ports and in a temporary folder. Calls run one after the other, except for `stop`. */
export interface TestCluster {
  readonly brokers: readonly TestBroker[]
  /** The URLs of all brokers, for `createSynodClient`. */
  readonly urls: string[]
  /** The Kafka addresses of all brokers, separated by commas as in `bootstrap.servers`. */
  readonly kafka: string
  /** Holds the data, and a log for each broker, until the cluster stops. */
  readonly folder: string
  /** The secrets of the API keys that the file in `apply` declares, by name. With any of them, the cluster needs credentials. */
  readonly apiKeys: Readonly<Record<string, string>>
  /** The id of the running broker that leads a partition (default: 0). Rejects if the topic is missing, or has had no leader for 10 s. */
  leaderOf(topic: string, partition?: number): Promise<string>
  /** Kills a broker with SIGKILL, and resolves when its process is gone. Rejects if it is not running. */
  kill(brokerId: string | number): Promise<void>
  /** Starts all killed brokers again, with their data. Resolves when they are ready. */
  restart(): Promise<void>
  /** Ends all brokers and deletes their data. That also happens when this process ends, unless SIGKILL hits its whole group. */
  stop(): Promise<void>
}

/** Starts a cluster, and resolves when it takes records. See docs/guides/testing.md. */
export async function startCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  if (typeof options !== 'object') throw new TypeError('startCluster takes options, such as { brokers: 1 }.')
  const apply = options.apply === undefined ? [] : ['--apply', options.apply]
  const archive = options.archiveTarget === undefined ? [] : ['--archive-target', options.archiveTarget]
  const dev = new DevProcess([
    'dev',
    '--for-tests',
    '--brokers',
    String(options.brokers ?? 3),
    ...apply,
    ...archive,
  ])
  const { brokers, folder, apiKeys } = await dev.ask<Pick<TestCluster, 'brokers' | 'folder' | 'apiKeys'>>()
  return {
    brokers,
    urls: brokers.map(({ url }) => url),
    kafka: brokers.map(({ kafka }) => kafka).join(','),
    folder,
    apiKeys,
    leaderOf: async (topic, partition) =>
      (await dev.ask<{ broker: string }>({ command: 'leader', topic, partition })).broker,
    kill: async (broker) => void (await dev.ask({ command: 'kill', broker })),
    restart: async () => void (await dev.ask({ command: 'restart' })),
    stop: () => dev.stop(),
  }
}

/** `synod dev --for-tests`, which prints one line when it is ready, and one for each request. */
class DevProcess {
  readonly #child: ChildProcessWithoutNullStreams
  readonly #lines: AsyncIterator<string, undefined>
  readonly #closed: Promise<unknown>
  #errors = ''
  #waitingCount = 0

  constructor(args: readonly string[]) {
    const node = 'bun' in process.versions || 'deno' in process.versions ? 'node' : process.execPath
    // Keeps the loaders, the debugger and the coverage of the test runner out of the brokers.
    const env = { ...process.env, NODE_OPTIONS: '', NODE_V8_COVERAGE: '' }
    const child = (this.#child = spawn(node, [join(import.meta.dirname, 'main.js'), ...args], { env }))
    this.#closed = new Promise((resolve) => child.once('close', resolve))
    child.on('error', (error) => (this.#errors += `${error.message}. Brokers need Node on the PATH.`))
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.#errors += text))
    // A write fails only if the process has ended, which `ask` reports.
    child.stdin.on('error', () => {})
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  }

  /** Resolves with the response. Without a request, that is the first line. */
  ask<Response>(request?: object): Promise<Response> {
    if (request !== undefined) this.#child.stdin.write(`${JSON.stringify(request)}\n`)
    return this.#keepingAlive(async () => {
      const { value: line } = await this.#lines.next()
      if (line === undefined) {
        await this.#closed
        throw new Error(this.#errors.trim() || 'The cluster has stopped.')
      }
      const response = JSON.parse(line) as Response & { readonly error?: string }
      if (response.error !== undefined) throw new Error(response.error)
      return response
    })
  }

  async stop(): Promise<void> {
    this.#child.stdin.end()
    await this.#keepingAlive(() => this.#closed)
  }

  /** Only a call in progress keeps this process alive, so a test run that forgets `stop` still ends. */
  async #keepingAlive<Result>(work: () => Promise<Result>): Promise<Result> {
    const child = this.#child
    const handles = [child, ...([child.stdin, child.stdout, child.stderr] as unknown as Socket[])]
    if (this.#waitingCount++ === 0) for (const handle of handles) handle.ref?.()
    try {
      return await work()
    } finally {
      if (--this.#waitingCount === 0) for (const handle of handles) handle.unref?.()
    }
  }
}
