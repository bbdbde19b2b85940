import type { Socket } from 'node:net'

import type { ServeHttp } from '../../../base/listener/listener.ts'
import { divertInput } from '../../../base/listener/node-internals.ts'
import { CHUNK_OVERHEAD_BYTES } from '../../../base/listener/paced-socket.ts'
import { disconnect } from '../../../base/listener/raw-socket.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../../service/resources/connection-account.ts'
import type { ApiService } from '../../service/service.ts'
import type { Dispatcher, ProduceTarget, WholeRequest } from '../dispatch.ts'
import { FREE_BYTES } from '../server/accounted-request.ts'
import type { TextResponse } from '../server/response.ts'
import { parseSimpleHead, type SimpleHead } from './simple-head.ts'

/** The part of `FastPath` that its connections use. */
export interface FastHost {
  readonly dispatcher: Pick<Dispatcher, 'produceTargetOf' | 'dispatchWhole'>
  readonly service: Pick<ApiService, 'closing' | 'isolation'>
  textOf(response: TextResponse): string
  /** Reports whether the connection is waiting for its first request, or for the rest of an incomplete request. */
  setWaiting(connection: FastConnection, isWaiting: boolean): void
  /** Stops tracking a connection that has closed, or has been handed over to Node's HTTP server. */
  forget(connection: FastConnection): void
}

/**
 * Serves simple produce requests directly on one socket, one at a time. On any other input, it permanently hands the socket and all unused
 * bytes to Node's HTTP server. The object also represents the current request to the dispatcher.
 */
export class FastConnection implements WholeRequest {
  readonly account: ConnectionAccount
  /** The parsed HTTP head of the latest request, and the endpoint that it addresses. */
  head!: SimpleHead
  target!: ProduceTarget
  /** A request has been dispatched, and has no response yet. */
  isBusy = false
  /** How many periodic idle checks have run since the latest response. */
  idleCount = 0
  readonly #host: FastHost
  readonly #socket: Socket
  readonly #serveHttp: ServeHttp
  /** The bytes that no handler has taken yet. */
  readonly #claim: Claim
  /** The buffer for the current request, sized to include the part of its body that has not arrived yet. */
  #bytes: Buffer | undefined
  #filled = 0
  /** What the client has sent behind the running request. */
  readonly #early: Buffer[] = []
  #hasEnded = false
  #isHandedOver = false

  constructor(host: FastHost, socket: Socket, account: ConnectionAccount, serveHttp: ServeHttp) {
    this.#host = host
    this.#socket = socket
    this.account = account
    this.#serveHttp = serveHttp
    this.#claim = account.claim('pipelines')
    // If a full memory pool takes this reservation back, hand the socket to Node's HTTP server, or disconnect if a request is running.
    this.#claim.unpin(() => (this.isBusy ? disconnect(socket) : this.handOver()))
    socket.on('error', ignore).on('end', this.#onEnd).once('close', this.#release)
  }

  start(): void {
    divertInput(this.#socket, (chunk) => this.#receive(chunk))
  }

  takeBody(): Buffer {
    const body = this.#bytes!.subarray(this.head.text.length)
    this.#bytes = undefined
    if (this.#early.length === 0) this.#claim.release()
    return body
  }

  respond(response: TextResponse): void {
    const socket = this.#socket
    if (this.#bytes !== undefined) this.takeBody()
    this.isBusy = false
    this.idleCount = 0
    if (socket.destroyed) return
    const text = this.#host.textOf(response)
    socket.write(text)
    this.account.wrote(text)
    if (this.#early.length > 0 || this.#hasEnded) this.handOver()
  }

  abort(): void {
    disconnect(this.#socket)
  }

  /** Closes an idle connection, after its latest response has left. */
  close(): void {
    this.#socket.destroySoon()
  }

  /** Passes the socket and its unused bytes to Node's HTTP server. Must not be called while a request is running. */
  handOver(): void {
    const socket = this.#socket
    if (this.#isHandedOver || socket.destroyed) return
    this.#isHandedOver = true
    socket.off('end', this.#onEnd).off('close', this.#release)
    const unused = this.#bytes === undefined ? this.#early.splice(0) : [this.#bytes.subarray(0, this.#filled)]
    this.#release()
    this.#serveHttp(unused)
  }

  readonly #release = (): void => {
    if (!this.isBusy) this.#bytes = undefined
    this.#claim.release()
    this.#host.forget(this)
  }

  readonly #onEnd = (): void => {
    this.#hasEnded = true
    if (!this.isBusy) this.handOver()
  }

  /** Returns false to stop the socket from reading. */
  #receive(chunk: Buffer): boolean {
    if (this.isBusy) return this.#holdEarly(chunk)
    if (!(this.#bytes === undefined ? this.#begin(chunk) : this.#continue(chunk))) this.handOver()
    else if (this.#filled < this.#bytes!.length) this.#host.setWaiting(this, true)
    else {
      this.isBusy = true
      this.#host.setWaiting(this, false)
      this.#host.dispatcher.dispatchWhole(this)
    }
    return !this.#isHandedOver
  }

  /** Starts a new request. Returns false unless the chunk is exactly one simple produce request, or the beginning of one. */
  #begin(chunk: Buffer): boolean {
    this.#bytes = chunk
    this.#filled = chunk.length
    // Leave a client that does not read its responses, or a request during shutdown, to Node's server, which handles both.
    // Only Node's server can close the connection after a response, which sends the client to another broker.
    const { closing, isolation } = this.#host.service
    if (closing.aborted || isolation.isCutOff) return false
    if (this.#socket.writableNeedDrain || !this.#readHead(chunk)) return false
    const length = this.head.text.length + this.head.bodyLength
    if (chunk.length > length) return false
    if (length > FREE_BYTES) {
      this.#claim.moveTo(this.account.holder)
      if (!this.#claim.take(length - FREE_BYTES)) return false
    }
    if (chunk.length < length) (this.#bytes = Buffer.allocUnsafe(length)).set(chunk)
    return true
  }

  /** Parses the HTTP head, unless it equals the previous one, as it usually does. False if the fast path cannot serve it. */
  #readHead(chunk: Buffer): boolean {
    const latest = this.head as SimpleHead | undefined
    if (latest !== undefined && chunk.toString('latin1', 0, latest.text.length) === latest.text) return true
    const head = parseSimpleHead(chunk, this.#socket)
    const target =
      head && (head.url === latest?.url ? this.target : this.#host.dispatcher.produceTargetOf(head.url))
    if (head === undefined || target === undefined) return false
    this.head = head
    this.target = target
    return true
  }

  /** Appends a chunk to the current request. Returns false if the chunk extends past the request's end. */
  #continue(chunk: Buffer): boolean {
    const bytes = this.#bytes!
    const fits = this.#filled + chunk.length <= bytes.length
    if (fits) bytes.set(chunk, this.#filled)
    else this.#bytes = Buffer.concat([bytes.subarray(0, this.#filled), chunk])
    this.#filled += chunk.length
    return fits
  }

  /** The client pipelines. Node's server gets its bytes after the response. */
  #holdEarly(chunk: Buffer): false {
    this.#early.push(chunk)
    this.account.grow(this.#claim, chunk.length + CHUNK_OVERHEAD_BYTES)
    return false
  }
}

/** An empty error listener. Nothing needs doing, because a socket destroys itself after an error. */
function ignore(): void {}
