import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../../src/cli/dev/ports.ts'
import { Authority } from '../../../src/cli/tls/authority.ts'
import { launchBroker, type ServedBroker } from '../served-broker.ts'
import { replaceFile, TestCertificates } from './certificates.ts'

/** One `synod serve` process with its own certificate and its own copy of the cluster secret. */
export class TlsBroker {
  readonly id: string
  readonly publicPort: number
  readonly internalPort: number
  readonly certificates: TestCertificates
  readonly secretFile: string
  readonly #folder: string
  readonly #seeds: string
  #process: ServedBroker | undefined

  constructor(place: Place, seeds: string, certificates: TestCertificates) {
    this.id = place.id
    this.publicPort = place.publicPort
    this.internalPort = place.internalPort
    this.certificates = certificates
    this.secretFile = join(place.folder, 'secret')
    this.#folder = place.folder
    this.#seeds = seeds
  }

  get process(): ServedBroker {
    if (this.#process === undefined) throw new Error(`Broker ${this.id} is not running.`)
    return this.#process
  }

  get url(): string {
    return this.process.url
  }

  /** Resolves when the broker is ready. `flags` must include the TLS flags that it should have. */
  async start(flags: readonly string[]): Promise<void> {
    const settings = {
      '--broker-id': this.id,
      '--public-port': String(this.publicPort),
      '--internal-port': String(this.internalPort),
      '--seeds': this.#seeds,
      '--cluster-secret-file': this.secretFile,
    }
    this.#process = await launchBroker(join(this.#folder, 'data'), [
      ...Object.entries(settings).flat(),
      ...flags,
    ])
  }

  async stop(): Promise<void> {
    await this.#process?.stop()
  }
}

interface Place {
  readonly id: string
  readonly folder: string
  readonly publicPort: number
  readonly internalPort: number
}

export interface TlsCluster {
  readonly brokers: readonly TlsBroker[]
  readonly authority: Authority
  /** In hex. */
  readonly secret: string
  stop(): Promise<void>
}

export interface TlsClusterOptions {
  readonly folder: string
  readonly brokers?: number
  /** Default: TLS on both ports. */
  readonly flags?: (certificates: TestCertificates) => readonly string[]
}

export function bothPorts(certificates: TestCertificates): string[] {
  return [...certificates.flags('public'), ...certificates.flags('internal')]
}

/** Starts three brokers on loopback, with certificates of one CA. The caller must stop them. */
export async function launchTlsCluster(options: TlsClusterOptions): Promise<TlsCluster> {
  const { folder, brokers: count = 3, flags = bothPorts } = options
  const ports = await freePorts(2 * count, '127.0.0.1', new Set())
  const places = Array.from({ length: count }, (_, index) => ({
    id: String(index + 1),
    folder: join(folder, `broker-${index + 1}`),
    publicPort: ports[index]!,
    internalPort: ports[count + index]!,
  }))
  const seeds = places.map(({ id, internalPort }) => `${id}=127.0.0.1:${internalPort}`).join(',')
  const authority = await Authority.create()
  const secret = randomBytes(32).toString('hex')
  const brokers = await Promise.all(
    places.map(async (place) => {
      mkdirSync(place.folder, { recursive: true })
      return new TlsBroker(place, seeds, await TestCertificates.create(place.folder, authority))
    }),
  )
  for (const { secretFile } of brokers) replaceFile(secretFile, secret)
  await Promise.all(brokers.map((broker) => broker.start(flags(broker.certificates))))
  const stop = async () => void (await Promise.all(brokers.map((broker) => broker.stop())))
  return { brokers, authority, secret, stop }
}
