import type { Socket } from 'node:net'

import type { ServeHttp } from '../../../base/listener/listener.ts'
import type { ConnectionAccount } from '../../service/resources/connection-account.ts'
import type { Dispatcher } from '../dispatch.ts'
import type { GatewayOptions } from '../options.ts'
import { responseHead } from '../server/http-connection.ts'
import type { TextResponse } from '../server/response.ts'
import { FastConnection, type FastHost } from './fast-connection.ts'

/** How often to look for incomplete requests. One that is seen twice in a row is handed to Node's server, which enforces timeouts. */
const WAITING_CHECK_MS = 100

/** Serves simple produce requests without Node's HTTP server. See DESIGN.md. */
export class FastPath implements FastHost {
  readonly dispatcher: Dispatcher
  readonly service: FastHost['service']
  readonly #options: GatewayOptions
  readonly #connections = new Set<FastConnection>()
  /** Connections that wait for request bytes. The value is true if the previous periodic check already saw the connection waiting. */
  readonly #waiting = new Map<FastConnection, boolean>()
  #timer: NodeJS.Timeout | undefined
  /** The cached Date and keep-alive headers that end every response head, and the Unix second for which they are valid. */
  #headEnd = { second: 0, text: '' }

  constructor(dispatcher: Dispatcher, service: FastHost['service'], options: GatewayOptions) {
    this.dispatcher = dispatcher
    this.service = service
    this.#options = options
  }

  /** Whether a produce still waits for its response. */
  get hasPendingWrite(): boolean {
    for (const { isBusy } of this.#connections) if (isBusy) return true
    return false
  }

  /** Takes a new connection. `serveHttp` passes it to Node's server. */
  take(socket: Socket, account: ConnectionAccount, serveHttp: ServeHttp): void {
    const connection = new FastConnection(this, socket, account, serveHttp)
    this.#connections.add(connection)
    this.setWaiting(connection, true)
    connection.start()
  }

  /** Serializes a response as Node's server would. Header values need no check: fast-path requests cannot bring in a line break. */
  textOf({ status, headers, body }: TextResponse): string {
    const second = Math.floor(Date.now() / 1_000)
    if (second !== this.#headEnd.second) {
      const date = new Date(second * 1_000).toUTCString()
      const timeout = Math.floor(this.#options.keepAliveMs / 1_000)
      this.#headEnd = {
        second,
        text: `Date: ${date}\r\nConnection: keep-alive\r\nKeep-Alive: timeout=${timeout}\r\n\r\n`,
      }
    }
    return `${responseHead(status, headers)}Content-Length: ${Buffer.byteLength(body)}\r\n${this.#headEnd.text}${body}`
  }

  setWaiting(connection: FastConnection, isWaiting: boolean): void {
    if (!isWaiting) return void this.#waiting.delete(connection)
    if (!this.#waiting.has(connection)) this.#waiting.set(connection, false)
    this.#timer ??= setInterval(() => this.#checkWaiting(), WAITING_CHECK_MS).unref()
  }

  forget(connection: FastConnection): void {
    this.#connections.delete(connection)
    this.#waiting.delete(connection)
  }

  /** Ends connections that have been idle for `keepAliveMs`. Call it every `sweepMs`. */
  sweep(): void {
    const { keepAliveMs, sweepMs } = this.#options
    for (const connection of this.#connections) {
      const isIdle = !connection.isBusy && !this.#waiting.has(connection)
      if (isIdle && connection.idleCount++ * sweepMs > keepAliveMs) connection.abort()
    }
  }

  /** Closes idle connections at shutdown. Those with an incomplete request are handed to Node's server. */
  closeIdleConnections(): void {
    for (const connection of this.#waiting.keys()) connection.handOver()
    for (const connection of this.#connections) if (!connection.isBusy) connection.close()
  }

  closeAllConnections(): void {
    for (const connection of this.#connections) connection.abort()
  }

  #checkWaiting(): void {
    for (const [connection, wasSeen] of this.#waiting) {
      if (wasSeen) connection.handOver()
      else this.#waiting.set(connection, true)
    }
    if (this.#waiting.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}
