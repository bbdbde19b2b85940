import { spawn, type ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { processOptionsFor } from '../../support/served-broker.ts'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { invariant } from '../../../src/base/invariant.ts'
import { MAIN } from '../../support/dev-cluster.ts'
import { within } from '../../support/eventually.ts'
import { CLIENT_ADDRESS } from '../../support/hosts/namespaces.ts'
import type { Random } from '../../support/random.ts'
import { LOCALHOST, TestCertificates } from '../../support/tls/certificates.ts'
import { call } from '../../system/api.ts'
import { closeCluster } from './credentials.ts'
import { ShimmedDisk } from './disk/disk-shim.ts'
import type { Machine } from './machine.ts'
import type { LinkFault } from './network/link.ts'
import { Network } from './network/network.ts'

interface Broker {
  readonly id: number
  readonly url: string
  /** Only in use if the cluster has the Kafka port. */
  readonly kafkaAddress: string
  readonly args: readonly string[]
  readonly logFile: string
  /** Undefined if the cluster runs without the disk shim. */
  readonly disk: ShimmedDisk | undefined
  readonly machine: Machine | undefined
  readonly dataFolder: string
  /** The broker may exit because its disk is failing. */
  mayFail: boolean
  /** Its files were damaged. It may detect that and exit at any later time. */
  isDamaged: boolean
  /** A fault is keeping the broker down. */
  isHeldDown: boolean
  child: ChildProcess | undefined
}

/** How a broker exits when its disk fails or is damaged (docs/reference/commands.md). */
const DISK_FAILED_EXIT_CODE = 73
/** Signals with which LevelDB crashes on corrupt files. */
const DAMAGE_SIGNALS: readonly (NodeJS.Signals | null)[] = ['SIGABRT', 'SIGSEGV']
const LISTENING_MS_MAX = 90_000

export interface ChaosClusterOptions {
  readonly folder: string
  readonly brokers: number
  /** The library that injects disk faults. */
  readonly diskShim?: string | undefined
  /** One for each broker. Without them, the brokers share this machine's loopback address, disk and clock. */
  readonly machines?: readonly Machine[] | undefined
  /** TLS on both ports, and a key for all clients of this process. */
  readonly isSecure?: boolean
  /** The brokers bypass the proxies, which saves CPU time. Network faults then have no effect. */
  readonly isDirect?: boolean
  readonly hasKafkaPort?: boolean
  /** The failure domain of each broker, in the order of their ids. */
  readonly domains?: readonly string[]
  /** Extra flags and their values, for all brokers. */
  readonly flags?: Readonly<Record<string, string>>
  /** A program that takes the place of the `synod` command. */
  readonly main?: string
}

/** A broker exit that the test did not cause. */
export interface UnexpectedEnd {
  readonly broker: number
  readonly reason: string
}

/**
 * Brokers as real `synod serve` processes. Unless they have their own machines, the seeds and the metadata contain the address of each
 * broker's proxy, so that all traffic between brokers is subject to network faults. Clients connect directly.
 */
export class ChaosCluster {
  readonly unexpectedEnds: UnexpectedEnd[] = []
  readonly #brokers: readonly Broker[]
  /** The proxies. Undefined if the brokers have their own machines. */
  readonly #network: Network | undefined
  readonly #holdsSinceMs = new Map<number, number>()
  readonly #secret = randomBytes(32).toString('hex')
  #isOver = false

  static async start(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const ports = await freePorts(4 * options.brokers, '127.0.0.1', new Set())
    const subject = {
      ...LOCALHOST,
      ...(options.machines && { ip: options.machines.map(({ host }) => host.address) }),
    }
    const certificates =
      options.isSecure === true
        ? await TestCertificates.create(options.folder, undefined, subject)
        : undefined
    const cluster = new ChaosCluster(options, ports, certificates)
    try {
      await Promise.all(cluster.ids.map((id) => cluster.launch(id)))
      await Promise.all(cluster.#brokers.map((broker) => readiness(broker)))
      if (certificates !== undefined) await closeCluster(cluster.urls)
    } catch (error) {
      await cluster.stop()
      throw error
    }
    return cluster
  }

  private constructor(
    {
      folder,
      brokers: count,
      diskShim,
      machines,
      isDirect = machines !== undefined,
      hasKafkaPort = false,
      domains,
      flags = {},
      main = MAIN,
    }: ChaosClusterOptions,
    ports: readonly number[],
    certificates: TestCertificates | undefined,
  ) {
    const ids = Array.from({ length: count }, (_, index) => index + 1)
    const port = (id: number, which: 0 | 1 | 2 | 3): number => ports[(id - 1) * 4 + which]!
    const tls = certificates && {
      cert: readFileSync(certificates.certFile, 'utf8'),
      key: readFileSync(certificates.keyFile, 'utf8'),
    }
    const address = (id: number): string => machines?.[id - 1]?.host.address ?? '127.0.0.1'
    this.#network = machines
      ? undefined
      : new Network(ids.map((id) => ({ id, port: port(id, 2), targetPort: port(id, 1), tls })))
    const seeds = ids.map((id) => `${id}=${address(id)}:${port(id, isDirect ? 1 : 2)}`).join(',')
    this.#brokers = ids.map((id) => {
      const machine = machines?.[id - 1]
      const dataFolder = machine?.dataFolder ?? join(folder, `broker-${id}`)
      mkdirSync(dataFolder, { recursive: true })
      const settings = {
        '--broker-id': String(id),
        '--data-folder': dataFolder,
        '--public-port': String(port(id, 0)),
        '--internal-port': String(port(id, 1)),
        '--seeds': seeds,
        '--webhooks-allow': machine ? CLIENT_ADDRESS : 'loopback',
        ...(machine && { '--public-host': address(id), '--internal-host': address(id) }),
        ...(hasKafkaPort && { '--kafka-port': String(port(id, 3)) }),
        ...(domains && { '--failure-domain': domains[id - 1]! }),
        ...flags,
      }
      return {
        id,
        url: `${tls ? 'https' : 'http'}://${address(id)}:${port(id, 0)}`,
        kafkaAddress: `${address(id)}:${port(id, 3)}`,
        args: [
          ...processOptionsFor(Object.entries(settings).flat()).execArgv,
          main,
          'serve',
          '--ready-json',
          ...Object.entries(settings).flat(),
          ...(machine ? ['--insecure', ...(tls ? [] : ['--insecure-plaintext'])] : []),
          ...(certificates ? [...certificates.flags('public'), ...certificates.flags('internal')] : []),
        ],
        logFile: join(folder, `broker-${id}.log`),
        disk: diskShim === undefined ? undefined : new ShimmedDisk(diskShim, join(folder, `shim-${id}`)),
        machine,
        dataFolder,
        mayFail: false,
        isDamaged: false,
        isHeldDown: false,
        child: undefined,
      }
    })
    process.once('exit', this.#killAll)
  }

  get ids(): readonly number[] {
    return this.#brokers.map(({ id }) => id)
  }

  get urls(): readonly string[] {
    return this.#brokers.map(({ url }) => url)
  }

  get kafkaAddresses(): readonly string[] {
    return this.#brokers.map(({ kafkaAddress }) => kafkaAddress)
  }

  urlOf(id: number): string {
    return this.#broker(id).url
  }

  dataFolderOf(id: number): string {
    return this.#broker(id).dataFolder
  }

  isRunning(id: number): boolean {
    return this.#broker(id).child !== undefined
  }

  /** Starts the process if it does not run. */
  async launch(id: number): Promise<void> {
    const broker = this.#broker(id)
    broker.isHeldDown = false
    if (broker.child !== undefined || this.#isOver) return
    this.#holdsSinceMs.set(id, performance.now())
    const others = Object.entries(process.env).filter(([name]) => !name.startsWith('SYNOD_'))
    const log = openSync(broker.logFile, 'a')
    const { machine, disk } = broker
    const [program, ...args] = machine?.host.command(process.execPath, ...broker.args) ?? [
      process.execPath,
      ...broker.args,
    ]
    const libraries = [disk, machine].flatMap((each) => each?.environment['LD_PRELOAD'] ?? [])
    const child = spawn(program, args, {
      env: {
        ...processOptionsFor(broker.args).env,
        ...Object.fromEntries(others),
        ...disk?.environment,
        ...machine?.environment,
        ...(libraries.length > 0 && { LD_PRELOAD: libraries.join(':') }),
        SYNOD_CLUSTER_SECRET: this.#secret,
      },
      stdio: ['pipe', 'pipe', log],
    })
    closeSync(log)
    child.stdin?.on('error', () => undefined)
    broker.child = child
    child.once('exit', (code, signal) => {
      broker.child = undefined
      if (!this.#isOver) this.#network?.refuse(id).catch(() => undefined)
      const isOfDisk = (broker.mayFail || broker.isDamaged) && code === DISK_FAILED_EXIT_CODE
      const isOfDamage = broker.isDamaged && DAMAGE_SIGNALS.includes(signal)
      if (!this.#isOver && !child.killed && !isOfDisk && !isOfDamage)
        this.unexpectedEnds.push({ broker: id, reason: `exit code ${code}, signal ${signal}` })
    })
    await this.#network?.open(id)
  }

  /** Restarts a broker that has exited, unless a fault is keeping it down. */
  async revive(id: number): Promise<void> {
    if (!this.#broker(id).isHeldDown) await this.launch(id)
  }

  /** The next `revive` restarts the broker. */
  askToEnd(id: number): void {
    this.#broker(id).child?.kill('SIGTERM')
  }

  /** Resolves when the process has exited. It stays down until `launch` is called. */
  async end(id: number, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const broker = this.#broker(id)
    const { child } = broker
    broker.isHeldDown = true
    if (child === undefined) return
    const gone = once(child, 'exit')
    child.kill(signal)
    await gone
  }

  pause(id: number): void {
    trySignal(this.#broker(id).child?.pid, 'SIGSTOP')
  }

  resume(id: number): void {
    trySignal(this.#broker(id).child?.pid, 'SIGCONT')
  }

  /** Waits until the public port of one of these brokers answers, and returns the milliseconds that this took. */
  async untilOneListens(ids: readonly number[]): Promise<number> {
    const startMs = performance.now()
    const ask = (id: number) => call(this.urlOf(id), '/livez', { signal: AbortSignal.timeout(3_000) })
    await within(LISTENING_MS_MAX, () => Promise.any(ids.map(ask)))
    return performance.now() - startMs
  }

  get hasMachines(): boolean {
    return this.#network === undefined
  }

  /** Requires a cluster that was started with machines. */
  machine(id: number): Machine {
    const { machine } = this.#broker(id)
    invariant(machine !== undefined, `Broker ${id} has no machine of its own.`)
    return machine
  }

  /** The brokers stop at the same moment, and lose what they have not synced. They stay down until `launch` is called. */
  async cutPower(ids: readonly number[], random: Random): Promise<void> {
    for (const id of ids) this.pause(id)
    for (const id of ids) this.machine(id).cutPower(random)
    await Promise.all(ids.map((id) => this.end(id, 'SIGKILL')))
    for (const id of ids) await this.machine(id).disk.remount()
  }

  /** Requires a cluster that was started with the shim. */
  disk(id: number): ShimmedDisk {
    const { disk } = this.#broker(id)
    invariant(disk !== undefined, `Broker ${id} runs without the disk shim.`)
    return disk
  }

  /** Sets whether the broker may exit because of its disk. */
  allowDiskFailure(id: number, isAllowed: boolean): void {
    this.#broker(id).mayFail = isAllowed
  }

  /** Call it before damaging the broker's files. The broker may then exit because of the damage. */
  allowDamage(id: number): void {
    this.#broker(id).isDamaged = true
  }

  /** Disturbs the traffic in one direction. Returns a function that ends the fault. */
  async inject(from: number, to: number, fault: LinkFault): Promise<() => Promise<void> | void> {
    const network = this.#network
    if (network === undefined) return this.machine(to).disturbFrom(this.machine(from), fault)
    await network.inject(from, to, fault)
    return () => network.repair(from, to, fault)
  }

  /** Invariant violations in the brokers' logs, such as diverged replicas. Disk damage does not excuse them. */
  get brokenInvariants(): readonly string[] {
    return this.#brokers.flatMap(({ id, logFile }) =>
      [...readFileSync(logFile, 'utf8').matchAll(/"message":"(I\d+: [^"]*)"/g)].map(
        ([, sentence]) => `Broker ${id} said: ${sentence}`,
      ),
    )
  }

  /** Resident memory in MiB. Undefined if it is unavailable or the process has exited. */
  memoryOf(id: number): { readonly pid: number; readonly mib: number } | undefined {
    const pid = this.#broker(id).child?.pid
    if (pid === undefined) return undefined
    try {
      const kib = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]
      return kib === undefined ? undefined : { pid, mib: Number(kib) / 1_024 }
    } catch {
      return undefined
    }
  }

  /** Ends every process and closes every socket. */
  async stop(): Promise<void> {
    this.#isOver = true
    process.off('exit', this.#killAll)
    for (const id of this.ids) this.resume(id)
    await Promise.all(this.ids.map((id) => this.end(id, 'SIGKILL')))
    await this.#network?.close()
  }

  readonly #killAll = (): void => {
    for (const { child } of this.#brokers) trySignal(child?.pid, 'SIGKILL')
  }

  noteNewReplicas(id: number): void {
    this.#holdsSinceMs.set(id, performance.now())
  }

  /** How long the running process has held all its replicas. */
  heldMs(id: number): number {
    return performance.now() - this.#holdsSinceMs.get(id)!
  }

  #broker(id: number): Broker {
    const broker = this.#brokers[id - 1]
    invariant(broker !== undefined, `There is no broker ${id}.`)
    return broker
  }
}

/** Resolves when the broker prints its ready line. */
async function readiness({ child, id, logFile }: Broker): Promise<void> {
  invariant(child?.stdout, 'A broker that was launched has an output.')
  let text = ''
  for await (const chunk of child.stdout) {
    text += String(chunk)
    if (text.includes('"ready":true')) return void child.stdout.resume()
  }
  throw new Error(`Broker ${id} did not start, see ${logFile}: ${text}`)
}

function trySignal(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(pid, signal)
  } catch {
    // The process has already exited, and its exit handler reports that.
  }
}
