import { backoffMs, Brokers, pause } from './brokers.ts'
import { isUnreachable, NoAnswer, SynodProblem } from './problem.ts'
import type { Reachability } from './reachability.ts'
import { FrameSocket, type SessionEnd, type SocketListener, type WebSocketConstructor } from './socket.ts'

export interface ConnectorOptions {
  /** The URLs of some or all brokers, tried in order. */
  readonly urls: string | readonly string[]
  readonly topic: string
  /** Ends the subscription. */
  readonly signal?: AbortSignal | undefined
  /** The WebSocket of `ws`, where there is no global one (Node 20). */
  readonly WebSocket?: WebSocketConstructor | undefined
  readonly fetch?: typeof fetch | undefined
}

/** A live broker responds well within this time. */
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
    this.#brokers = new Brokers(options.urls, { fetch: options.fetch, tryMs: TRY_MS })
    const constructor = options.WebSocket ?? (globalThis as { WebSocket?: WebSocketConstructor }).WebSocket
    if (constructor === undefined)
      throw new TypeError('There is no global WebSocket: pass the one from the package `ws` as an option.')
    this.#WebSocket = constructor
  }

  get url(): string {
    return this.#brokers.current
  }

  open(listener: SocketListener): FrameSocket {
    return new FrameSocket(this.#WebSocket, this.url, listener)
  }

  resetBackoff(): void {
    this.#failures = 0
  }

  /** Switches to the next broker and backs off. Throws if reconnecting cannot help. */
  async recover(end: SessionEnd): Promise<void> {
    const { url } = this
    if (end.kind === 'failed' && !isWorthAnother(end.error)) throw end.error
    if (end.kind === 'never-open') await this.#diagnose(url)
    this.#brokers.moveOn(url)
    await pause(backoffMs(++this.#failures), this.#options.signal).catch(() => undefined)
  }

  /** A browser hides why a handshake was refused; a plain request is refused for the same reason. */
  async #diagnose(url: string): Promise<void> {
    const path = `/v1/topics/${encodeURIComponent(this.#options.topic)}`
    const { signal } = this.#options
    try {
      await this.#brokers.request({ method: 'GET', path, isRepeatable: true, timeoutMs: TRY_MS, triesMax: 1, signal })
      this.#reachability.failed(url, `${url} answers HTTP requests, but the WebSocket handshake failed.`)
    } catch (error) {
      if (signal?.aborted === true) return
      if (!isWorthAnother(error)) throw error
      if (isUnreachable(error)) this.#reachability.failed(url, error.message)
    }
  }
}

/** A subscriber retries transient errors indefinitely. */
function isWorthAnother(error: unknown): boolean {
  return (
    error instanceof NoAnswer ||
    (error instanceof SynodProblem && (error.problem.retryable || error.problem.status >= 500))
  )
}
