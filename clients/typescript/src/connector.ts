import type { Access } from './access.ts'
import { backoffMs, Brokers, isLimited, pause, retryAfterMsOf } from './brokers.ts'
import { isExpired, isUnreachable, NoResponse, SynodProblem } from './problem.ts'
import type { Reachability } from './reachability.ts'
import type { SharedSockets } from './shared-sockets.ts'
import {
  FrameSocket,
  type Channel,
  type SessionEnd,
  type SocketListener,
  type WebSocketConstructor,
} from './socket.ts'

export interface ConnectorOptions {
  /** The URLs of some or all brokers, tried in order. */
  readonly urls: string | readonly string[]
  readonly topic: string
  /** Ends the subscription. */
  readonly signal?: AbortSignal | undefined
  /** The WebSocket of `ws`, where there is no global one (Node 20). */
  readonly WebSocket?: WebSocketConstructor | undefined
  readonly fetch?: typeof fetch | undefined
  /** See `ClientOptions`. */
  readonly bigints?: boolean | undefined
  readonly access: Access
  /** That of the client, if the subscription has one. */
  readonly liveness?: Brokers['liveness'] | undefined
  /** A pool of WebSockets to share with other subscriptions. Without it, the subscription opens its own socket. */
  readonly sockets?: SharedSockets | undefined
}

/** The timeout of an HTTP request that probes a broker. A live broker responds well within this time. */
const TRY_MS = 3_000

/** Opens the successive sockets of one subscription, each at the next broker. */
export class Connector {
  readonly #options: ConnectorOptions
  readonly #reachability: Reachability
  readonly #brokers: Brokers
  readonly #WebSocket: WebSocketConstructor
  #failures = 0

  constructor(options: ConnectorOptions, reachability: Reachability) {
    this.#options = options
    this.#reachability = reachability
    this.#brokers = new Brokers(options.urls, {
      fetch: options.fetch,
      tryMs: TRY_MS,
      access: options.access,
      liveness: options.liveness,
    })
    this.#WebSocket = webSocketOf(options)
  }

  get url(): string {
    return this.#brokers.current
  }

  open(listener: SocketListener): Channel {
    const { access, sockets, bigints } = this.#options
    const options = {
      WebSocket: this.#WebSocket,
      url: this.url,
      liveness: this.#brokers.liveness.get(this.url)!,
      access,
      bigints,
      warn: this.#reachability.warn,
    }
    return sockets?.open(options, listener) ?? new FrameSocket(options, listener)
  }

  resetBackoff(): void {
    this.#failures = 0
  }

  /** Switches to the next broker and backs off. Throws if reconnecting cannot help. */
  async recover(end: SessionEnd): Promise<void> {
    const { url } = this
    let error: unknown = end.kind === 'failed' ? end.error : undefined
    if (end.kind === 'never-open') error = await this.#diagnose(url, end.credential)
    else if (isExpired(error)) error = await this.#probe()
    if (error !== undefined && !isWorthAnother(error)) throw error
    // A broker reports this only after it has retried for a while, and other brokers are unlikely to do better.
    if (error instanceof SynodProblem && error.code === 'archive-unavailable')
      this.#reachability.warn(`Cannot read archived records, still trying. ${error.message}`)
    this.#brokers.moveOn(url)
    const pauseMs = Math.max(backoffMs(++this.#failures), isLimited(error) ? retryAfterMsOf(error) : 0)
    await pause(pauseMs, this.#options.signal).catch(() => undefined)
  }

  /** Finds out why a WebSocket handshake failed, which browsers hide, by sending an HTTP request that fails for the same reason. */
  async #diagnose(url: string, sent: string | undefined): Promise<unknown> {
    const error = await this.#probe()
    if (isUnreachable(error)) this.#reachability.failed(url, error.message)
    if (error !== undefined || this.#options.signal?.aborted === true) return error
    const isRenewed = sent !== (await this.#options.access.credential().catch(() => undefined))
    if (!isRenewed)
      this.#reachability.failed(url, `${url} answers HTTP requests, but the WebSocket handshake failed.`)
    return undefined
  }

  /** Sends an HTTP request to the broker, and returns its error, if any. Like any request, this also renews an expired token. */
  async #probe(): Promise<unknown> {
    const { topic, signal } = this.#options
    const path = topic.includes('*') ? '/v1/whoami' : `/v1/topics/${encodeURIComponent(topic)}`
    try {
      await this.#brokers.request({
        method: 'GET',
        path,
        isRepeatable: true,
        timeoutMs: TRY_MS,
        maxTries: 1,
        signal,
      })
      return undefined
    } catch (error) {
      // Ignore a missing grant: one that is limited to some record keys allows the subscription, but not this probe request.
      const lacksGrant =
        error instanceof SynodProblem && error.code === 'forbidden' && 'scope' in error.problem
      return signal?.aborted === true || lacksGrant ? undefined : error
    }
  }
}

export function webSocketOf(options: Pick<ConnectorOptions, 'WebSocket'>): WebSocketConstructor {
  const constructor = options.WebSocket ?? (globalThis as { WebSocket?: WebSocketConstructor }).WebSocket
  if (constructor !== undefined) return constructor
  throw new TypeError('There is no global WebSocket: pass the one from the package `ws` as an option.')
}

/** Whether the error is transient. A subscriber retries such errors indefinitely. */
export function isWorthAnother(error: unknown): boolean {
  return (
    error instanceof NoResponse ||
    (error instanceof SynodProblem && (error.problem.retryable || error.problem.status >= 500))
  )
}
