import type { Meter } from '../../../services/access/limits/meter.ts'
import { checkRule, type Need } from '../server/credentials.ts'
import { describeError, reportSafely, type ErrorSource } from '../server/rejection.ts'
import type { LongRequests } from '../../service/shared/long-requests.ts'
import { closeCodeOf, isUnconfirmed } from './socket/close-code.ts'
import type { WebSocketConnection } from './socket/connection.ts'
import { textFrame } from './socket/frame.ts'

/** The source of a simple subscription's records. */
export interface SimpleFeed {
  /** Starts sending. A rejection ends the subscription. */
  run(): Promise<void>
  stop(): void
  /** Cleans up after the socket has closed. Never rejects. */
  end?(): Promise<void>
}

export interface SimpleSessionOptions {
  readonly openFeed: (connection: WebSocketConnection, onFailed: (error: unknown) => void) => SimpleFeed
  readonly source: ErrorSource
  readonly longRequests: LongRequests
  readonly meter: Meter
  readonly need: Need
}

/** The server's view of an open socket. */
export interface ServedSocket {
  /** Serves until the socket is closed and its groups have been left. Never rejects. */
  run(): Promise<void>
  /** Checks timeouts and sends keepalives. Called every few seconds. */
  sweep(nowMs: number): void
  /** Sends `goaway`. Returns false if the protocol has no such frame or the socket is closing. */
  announceClose(closeInMs: number): boolean
  close(code: number, reason: string): void
  terminate(): void
}

/** A socket with one subscription and no credit. Records are sent as fast as the client reads them. */
export class SimpleSession implements ServedSocket {
  readonly #connection: WebSocketConnection
  readonly #options: SimpleSessionOptions
  readonly #feed: SimpleFeed

  constructor(connection: WebSocketConnection, options: SimpleSessionOptions) {
    this.#connection = connection
    this.#options = options
    this.#feed = options.openFeed(connection, (error) => this.#fail(error))
    connection.account.onEvicted = (error) => {
      this.#fail(error)
      connection.evict()
    }
  }

  async run(): Promise<void> {
    const closed = this.#connection.closed()
    const unwatch = this.#start()
    await closed
    unwatch?.()
    this.#feed.stop()
    await this.#feed.end?.()
  }

  sweep(nowMs: number): void {
    this.#connection.sweep(nowMs)
  }

  announceClose(): boolean {
    return false
  }

  close(code: number, reason: string): void {
    this.#feed.stop()
    this.#connection.close(code, reason)
  }

  terminate(): void {
    this.#connection.terminate()
  }

  #start(): (() => void) | undefined {
    const { longRequests, meter, need } = this.#options
    try {
      const unwatch = longRequests.add(meter.principal, {
        kind: 'stream',
        meter,
        check: (current) => void checkRule(current, need.requirement, need.target),
        end: (error) => {
          this.#fail(error)
          // A client that ignores the close frame must not keep its share of a group.
          void this.#feed.end?.()
        },
      })
      this.#feed.run().catch((error: unknown) => this.#fail(error))
      return unwatch
    } catch (error) {
      this.#fail(error)
      return undefined
    }
  }

  /** Sends a final frame {"problem": …} and closes the socket. */
  #fail(error: unknown): void {
    if (!this.#connection.isOpen) return
    const { source } = this.#options
    reportSafely(
      source,
      () => this.terminate(),
      () => {
        const problem = describeError(source, error, isUnconfirmed(error))
        this.#connection.write([textFrame(JSON.stringify({ problem }))])
        this.close(closeCodeOf(error), problem.code)
      },
    )
  }
}
