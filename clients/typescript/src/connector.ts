import type { Access } from './access.ts'
import { backoffMs, Brokers, isLimited, pause, retryAfterMsOf } from './brokers.ts'
import { isConfirmation } from './frames.ts'
import { onPageChange } from './page.ts'
import {
  isBadCredential,
  isExpired,
  isForbidden,
  isUnreachable,
  NoResponse,
  NoToken,
  SynodProblem,
} from './problem.ts'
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
  #hasSubscribed = false
  /** The last broker could not serve this subscription, so it must not rejoin the client's other subscriptions there. */
  #isPinned = false
  /** The subscription has got `forbidden`, and has one more attempt. */
  #needsNewToken = false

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
    const onFrame: SocketListener['onFrame'] = (frame) => {
      if (isConfirmation(frame)) {
        this.#hasSubscribed = true
        this.#isPinned = false
        this.#needsNewToken = false
        access.accepted()
      }
      listener.onFrame(frame)
    }
    const watched = { ...listener, onFrame }
    const needs = { isPinned: this.#isPinned, needsNewToken: this.#needsNewToken }
    const channel = sockets?.open(options, watched, needs) ?? new FrameSocket(options, watched)
    this.#brokers.moveTo(channel.url)
    return channel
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
    if (error !== undefined && !this.#triesNewToken(error) && !isWorthAnother(error)) throw error
    this.#isPinned ||= end.kind === 'failed' && error instanceof SynodProblem && error.problem.status >= 500
    // A broker reports this only after it has retried for a while, and other brokers are unlikely to do better.
    if (error instanceof SynodProblem && error.code === 'archive-unavailable')
      this.#reachability.warn(`Cannot read archived records, still trying. ${error.message}`)
    this.#brokers.moveOn(url)
    if (isLimited(error)) await pause(retryAfterMsOf(error), this.#options.signal).catch(() => undefined)
    await this.#backOff()
  }

  /** Whether the subscription goes on after this error with another token. See "Tokens" in clients/DESIGN.md. */
  #triesNewToken(error: unknown): boolean {
    const { access } = this.#options
    if (!access.canRenew || (isExpired(error) && !this.#hasSubscribed)) return false
    if (isBadCredential(error) || error instanceof NoToken) this.#reachability.lacksToken(error as Error)
    else if (isForbidden(error) && !this.#needsNewToken) {
      this.#needsNewToken = true
      access.forget()
    } else return false
    return true
  }

  /** Waits for this subscription's backoff, and for that of the client's tokens. A page that is back does not wait. */
  async #backOff(): Promise<void> {
    const { signal, access } = this.#options
    if (signal?.aborted === true) return
    const wait = new AbortController()
    const stop = (): void => wait.abort()
    const unwatch = onPageChange(stop)
    signal?.addEventListener('abort', stop)
    for (let leftMs = backoffMs(++this.#failures); leftMs > 0 && !wait.signal.aborted;) {
      await pause(leftMs, wait.signal).catch(() => undefined)
      const { count, atMs } = access.failures
      leftMs = count === 0 ? 0 : atMs + backoffMs(count) - performance.now()
    }
    signal?.removeEventListener('abort', stop)
    unwatch()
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
        mayLackGrant: true,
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
