import { EXPIRY_WARNING_MS, type Certificates } from '../../base/listener/certificates.ts'
import type { HandshakeOutcome, ListenerTls } from '../../base/listener/tls-front.ts'
import type { Port } from '../../base/listener/tls-options.ts'
import type { Logger } from '../../base/observability/logger.ts'
import type { ClusterSecrets } from '../../base/cluster-secrets.ts'
import type { WatchedFiles } from './watched-files.ts'

const WARNING_INTERVAL_MS = 86_400_000

/** The TLS state of one port: its current certificates, and the count of its handshakes. */
export class PortTls implements ListenerTls {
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

  /** Call it periodically. It logs once a day, and again after the certificates have changed. */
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
