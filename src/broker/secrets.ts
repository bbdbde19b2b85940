import { createHash } from 'node:crypto'
import { EventEmitter } from 'node:events'
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import type { BrokerConfig } from './config/config.ts'
import { internalNetwork, tlsFilesOf, type InternalNetwork } from './config/network-rules.ts'
import { readSecrets } from './config/values.ts'
import { loadCertificates, type Certificates, EXPIRY_WARNING_MS } from '../base/listener/certificates.ts'
import type { Port } from '../base/listener/tls-options.ts'
import type { LogFields, Logger } from '../base/observability/logger.ts'
import { SYSTEM_CLOCK } from '../base/time/clock.ts'
import { Ticker } from '../base/time/ticker.ts'
import { fixedSecrets, type ClusterSecrets } from '../base/cluster-secrets.ts'
import type { HandshakeOutcome, ListenerTls } from '../base/listener/tls-front.ts'

const RELOAD_MS = 10_000

/** A file with secrets or certificates has changed. The broker has already logged it, with `audit: true`. */
export interface SecretChange {
  readonly event: 'cluster-secrets-changed' | 'certificates-changed'
  /** 'failed': the new files cannot be used, so the broker keeps the previous contents. */
  readonly outcome: 'done' | 'failed'
  /** The setting whose files have changed, such as `public.tls`. */
  readonly target: string
  /** Fingerprints and dates, or the reason of a failure. Never a secret. */
  readonly changes: LogFields
}

/** The secrets and certificates that a broker reads from files. After `start` it follows changes to these files. */
export class BrokerSecrets extends EventEmitter<{ change: [SecretChange] }> {
  readonly cluster: ClusterSecrets
  readonly network: InternalNetwork
  /** The TLS state of each listener. Undefined for one that has no TLS settings of its own. */
  readonly tls: Readonly<Record<Port, PortTls | undefined>>
  readonly #logger: Logger
  readonly #watched: WatchedFiles<unknown>[] = []
  readonly #ticker: Ticker

  /** Loads the configured secrets and certificates. Throws 'invalid-config' if they cannot be used. */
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
    const kafkaFiles = this.#watchCertificates('kafka.second', config)
    const secrets = accepts.includes('secret') ? this.cluster : undefined
    this.tls = {
      public: publicFiles && new PortTls('public', publicFiles, config.insecurePlaintext),
      internal:
        (internalFiles ?? secrets) &&
        new PortTls('internal', internalFiles, accepts.includes('plaintext'), secrets),
      'kafka.second': kafkaFiles && new PortTls('kafka.second', kafkaFiles, false),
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
    const tls = tlsFilesOf(config, port)
    const { certFile, keyFile, caFile, clientCaFile } = tls
    if (certFile === undefined) return undefined
    return this.#watch({
      event: 'certificates-changed',
      target: `${port}.tls`,
      noun: 'certificates',
      files: [certFile, keyFile, caFile, clientCaFile].filter((file) => file !== undefined),
      load: () => loadCertificates(port, tls, dialledHost),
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
      describe: (secrets) => ({ fingerprints: secrets.map(secretFingerprint) }),
    })
    return { all: () => watched.current }
  }

  #watch<T>(
    subject: Pick<SecretChange, 'event' | 'target'> &
      Pick<WatchedFilesOptions<T>, 'files' | 'load'> & { noun: string; describe(value: T): LogFields },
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
export function secretFingerprint(secret: Buffer): string {
  return createHash('sha256').update('synod/fingerprint').update(secret).digest('hex').slice(0, 8)
}

const WARNING_INTERVAL_MS = 86_400_000

/** The TLS state of one port: its current certificates, and the count of its handshakes. */
class PortTls implements ListenerTls {
  readonly port: Port
  readonly allowsPlaintext: boolean
  readonly secrets: ClusterSecrets | undefined
  readonly handshakes: Record<HandshakeOutcome, number> = {
    completed: 0,
    failed: 0,
    dropped: 0,
    plaintext: 0,
  }
  readonly #files: WatchedFiles<Certificates> | undefined
  #warned: { readonly about: Certificates; readonly atMs: number } | undefined

  constructor(
    port: Port,
    files: WatchedFiles<Certificates> | undefined,
    allowsPlaintext: boolean,
    secrets?: ClusterSecrets,
  ) {
    this.port = port
    this.#files = files
    this.allowsPlaintext = allowsPlaintext
    this.secrets = secrets
  }

  certificates(): Certificates | undefined {
    return this.#files?.current
  }

  onHandshake(outcome: HandshakeOutcome): void {
    this.handshakes[outcome]++
  }

  /** Logs a warning if the certificate expires soon: once a day, and again after it has changed. Call it periodically. */
  warnOfExpiry(logger: Logger, nowMs: number): void {
    const certificates = this.certificates()
    if (certificates === undefined) return
    const leftMs = certificates.expiresAtMs - nowMs
    if (leftMs > EXPIRY_WARNING_MS) return
    if (this.#warned?.about === certificates && nowMs - this.#warned.atMs < WARNING_INTERVAL_MS) return
    this.#warned = { about: certificates, atMs: nowMs }
    const setting = `${this.port}.tls.certFile`
    const facts = { setting, expiresAt: new Date(certificates.expiresAtMs).toISOString() }
    if (leftMs > 0) logger.warn(facts, 'A certificate expires soon. Replace its files; no restart is needed.')
    else logger.error(facts, 'A certificate has expired, so new connections fail. Replace its files.')
  }
}

interface WatchedFilesOptions<T> {
  readonly files: readonly string[]
  /** Reads the files. Throws if they cannot be used. */
  load(): T
  onChange(value: T): void
  /** Called once for each unusable state of the files. The previous value stays in use. */
  onError(error: Error): void
}

/**
 * A value that is reloaded when its files change. It polls their contents, because `fs.watch` and modification times miss the symbolic
 * links that Kubernetes swaps.
 */
class WatchedFiles<T> {
  readonly #options: WatchedFilesOptions<T>
  #contents: string
  #current: T

  /** Throws if the first load fails. */
  constructor(options: WatchedFilesOptions<T>) {
    this.#options = options
    this.#contents = options.files.map(contentsNow).join('\0')
    this.#current = options.load()
  }

  get current(): T {
    return this.#current
  }

  /** Reloads the value if the files have changed, which is the only time that it blocks the event loop. Call it periodically. */
  async check(): Promise<void> {
    const each = this.#options.files.map((file) => readFile(file, 'latin1').catch(() => UNREADABLE))
    const contents = (await Promise.all(each)).join('\0')
    if (contents === this.#contents) return
    this.#contents = contents
    try {
      this.#current = this.#options.load()
    } catch (error) {
      return this.#options.onError(error as Error)
    }
    this.#options.onChange(this.#current)
  }
}

/** A placeholder for the contents of an unreadable file when looking for changes. The actual error is reported by `load`. */
const UNREADABLE = '(unreadable)'

function contentsNow(file: string): string {
  try {
    return readFileSync(file, 'latin1')
  } catch {
    return UNREADABLE
  }
}
