import { createHash } from 'node:crypto'
import { EventEmitter } from 'node:events'
import type { BrokerConfig } from '../config/config.ts'
import { internalNetwork, type InternalNetwork } from '../config/network-rules.ts'
import { readSecrets } from '../config/values.ts'
import { loadCertificates, type Certificates, type TlsFiles } from '../../base/listener/certificates.ts'
import type { Port } from '../../base/listener/tls-options.ts'
import type { LogFacts, Logger } from '../../base/observability/logger.ts'
import { SYSTEM_CLOCK } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'
import { fixedSecrets, type ClusterSecrets } from '../../base/cluster-secrets.ts'
import { PortTls } from './port-tls.ts'
import { WatchedFiles, type WatchedFilesOptions } from './watched-files.ts'

const RELOAD_MS = 10_000

/** A file with secrets or certificates has changed. The broker has already logged it, with `audit: true`. */
export interface SecretChange {
  readonly event: 'cluster-secrets-changed' | 'certificates-changed'
  /** 'failed': the new files cannot be used, so the broker keeps the previous contents. */
  readonly outcome: 'done' | 'failed'
  /** The name of the setting. */
  readonly target: string
  /** Fingerprints and dates, or the reason of a failure. Never a secret. */
  readonly changes: LogFacts
}

/** The secrets and certificates that a broker reads from files. After `start` it follows changes to these files. */
export class BrokerSecrets extends EventEmitter<{ change: [SecretChange] }> {
  readonly cluster: ClusterSecrets
  readonly network: InternalNetwork
  /** Undefined for a port without TLS. */
  readonly tls: Readonly<Record<Port, PortTls | undefined>>
  readonly #logger: Logger
  readonly #watched: WatchedFiles<unknown>[] = []
  readonly #ticker: Ticker

  /** Errors: 'invalid-config'. */
  constructor(config: BrokerConfig, logger: Logger) {
    super()
    this.#logger = logger
    this.#ticker = new Ticker(SYSTEM_CLOCK, config.overrides?.reloadMs ?? RELOAD_MS, () => this.#check())
    const file = config.clusterSecretFile
    this.cluster = file === undefined ? fixedSecrets(...config.clusterSecrets) : this.#watchSecrets(file)
    this.network = internalNetwork(config)
    const { accepts, dialledHost } = this.network
    const publicFiles = this.#watchCertificates('public', config)
    const internalFiles = this.#watchCertificates('internal', config, dialledHost)
    const secrets = accepts.includes('secret') ? this.cluster : undefined
    this.tls = {
      public: publicFiles && new PortTls('public', publicFiles, config.insecurePlaintext),
      internal:
        (internalFiles ?? secrets) &&
        new PortTls('internal', internalFiles, accepts.includes('plaintext'), secrets),
    }
  }

  /** The ports that have TLS. */
  get ports(): readonly PortTls[] {
    return Object.values(this.tls).filter((tls) => tls !== undefined)
  }

  expiries(): { readonly listener: string; readonly expiresInMs: number }[] {
    return this.ports.flatMap((tls) => {
      const expiresAtMs = tls.certificates()?.expiresAtMs
      return expiresAtMs === undefined ? [] : { listener: tls.port, expiresInMs: expiresAtMs - Date.now() }
    })
  }

  /** How this broker connects to others. 'loopback' is plaintext within one machine. */
  get encryption(): string {
    const { connectsWith, isLocal } = this.network
    return connectsWith === 'plaintext' && isLocal ? 'loopback' : connectsWith
  }

  start(): void {
    this.#ticker.runNow()
  }

  stop(): void {
    this.#ticker.stop()
  }

  async #check(): Promise<void> {
    for (const watched of this.#watched) await watched.check()
    for (const tls of this.ports) tls.warnOfExpiry(this.#logger, Date.now())
  }

  #watchCertificates(
    port: Port,
    config: BrokerConfig,
    dialledHost?: string,
  ): WatchedFiles<Certificates> | undefined {
    const { certFile, keyFile, caFile, clientCaFile }: TlsFiles = config[port].tls
    if (certFile === undefined) return undefined
    return this.#watch({
      event: 'certificates-changed',
      target: `${port}.tls`,
      noun: 'certificates',
      files: [certFile, keyFile, caFile, clientCaFile].filter((file) => file !== undefined),
      load: () => loadCertificates(port, config[port].tls, dialledHost),
      describe: ({ own, expiresAtMs }) => ({
        fingerprint: own.fingerprint256,
        expiresAt: new Date(expiresAtMs).toISOString(),
      }),
    })
  }

  #watchSecrets(file: string): ClusterSecrets {
    const watched = this.#watch({
      event: 'cluster-secrets-changed',
      target: 'clusterSecretFile',
      noun: 'cluster secrets',
      files: [file],
      load: () =>
        readSecrets({ clusterSecretFile: file }, (problem) => {
          throw new Error(problem)
        }),
      describe: (secrets) => ({ fingerprints: secrets.map(fingerprintOf) }),
    })
    return { all: () => watched.current }
  }

  #watch<T>(
    subject: Pick<SecretChange, 'event' | 'target'> &
      Pick<WatchedFilesOptions<T>, 'files' | 'load'> & { noun: string; describe(value: T): LogFacts },
  ): WatchedFiles<T> {
    const { event, target, noun, files, load } = subject
    const watched = new WatchedFiles({
      files,
      load,
      onChange: (value) => {
        const change = { event, target, outcome: 'done', changes: subject.describe(value) } as const
        this.#logger.info({ audit: true, ...change }, `The broker reloaded its ${noun}.`)
        this.emit('change', change)
      },
      onError: ({ message: reason }) => {
        const change = { event, target, outcome: 'failed', changes: { reason } } as const
        const message = `The changed ${noun} cannot be used, so the broker keeps the previous ones.`
        this.#logger.error({ audit: true, ...change }, message)
        this.emit('change', change)
      },
    })
    this.#watched.push(watched)
    return watched
  }
}

/** Identifies a secret without revealing it. */
export function fingerprintOf(secret: Buffer): string {
  return createHash('sha256').update('synod/fingerprint').update(secret).digest('hex').slice(0, 8)
}
