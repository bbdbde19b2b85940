const WARNING_INTERVAL_MS = 30_000
/** Warn at the latest when this many brokers have failed. With backoff, trying more would delay the warning beyond two seconds. */
const FAILED_BROKERS_MAX = 5

const REASONS: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'connection refused',
  ECONNRESET: 'connection reset',
  ENOTFOUND: 'unknown host',
  EAI_AGAIN: 'host name lookup failed',
}

/** Warns when no broker can be reached. A failover stays quiet, because the next broker answers. */
export class Reachability {
  readonly #threshold: number
  readonly warn: (message: string) => void
  /** The last failure of each URL since any broker answered. */
  readonly #failures = new Map<string, string>()
  #quietUntilMs = 0
  #quietOfTokensUntilMs = 0

  // oxlint-disable-next-line no-console -- A library has no other default place for a warning.
  constructor(urls: string | readonly string[], warn = (message: string): void => console.warn(message)) {
    this.#threshold = Math.min(new Set([urls].flat()).size, FAILED_BROKERS_MAX)
    this.warn = warn
  }

  reached(): void {
    this.#failures.clear()
  }

  /** Warns at once, because another broker would not help. */
  lacksToken({ message }: Error): void {
    if (performance.now() < this.#quietOfTokensUntilMs) return
    this.#quietOfTokensUntilMs = performance.now() + WARNING_INTERVAL_MS
    this.warn(`Cannot get a valid token, still trying. ${message}`)
  }

  failed(url: string, message: string): void {
    this.#failures.set(url, message)
    if (this.#failures.size < this.#threshold || performance.now() < this.#quietUntilMs) return
    this.#quietUntilMs = performance.now() + WARNING_INTERVAL_MS
    this.warn(`Cannot reach Synod, still trying. ${[...this.#failures.values()].join(' ')}`)
  }
}

/** Why a fetch failed. Node keeps the reason in the innermost cause; browsers do not reveal it. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  if (error.cause !== undefined) return reasonOf(error.cause)
  const code = 'code' in error ? String(error.code) : ''
  return REASONS[code] ?? (error.message || code)
}

/** Node's codes for a connection that was not established. */
const NOT_CONNECTED = /^(?:ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/
/** Node's codes for a TLS handshake that the client has aborted, for example because it does not trust the certificate. */
const NOT_TRUSTED =
  /^(?:UNABLE_TO_|CERT_|INVALID_(?:CA|PURPOSE)$|ERR_TLS_CERT_|ERR_SSL_(?:WRONG_VERSION|PACKET_LENGTH))|SELF_SIGNED/
/** Deno gives no code, so only its message says that the connection was not established. */
const NOT_CONNECTED_IN_DENO = '): client error (Connect)'

/** Whether a fetch failed before it sent its request. A browser does not reveal that. */
export function isNotConnected(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  if (error.message.includes(NOT_CONNECTED_IN_DENO)) return true
  const { code = '', syscall } = error as { code?: string; syscall?: string }
  return (
    syscall === 'connect' || NOT_CONNECTED.test(code) || NOT_TRUSTED.test(code) || isNotConnected(error.cause)
  )
}
