import type { Socket } from 'node:net'

import { divertInput, type ReceiveInput } from '../../../base/listener/node-internals.ts'
import { disconnect } from '../../../base/listener/raw-socket.ts'
import { afterReading } from '../../../base/listener/read-pace.ts'
import type { Claim } from '../../../base/pools/pool.ts'
import type { ConnectionAccount } from '../../service/resources/connection-account.ts'
import type { Dispatcher, ProduceTarget, WholeRequest } from '../dispatch.ts'
import { CHUNK_OVERHEAD_BYTES, FREE_BYTES } from '../server/accounted-request.ts'
import type { TextResponse } from '../server/response.ts'
import { parseSimpleHead, type SimpleHead } from './simple-head.ts'

/** The part of `FastPath` that its connections use. */
export interface FastHost {
  readonly dispatcher: Pick<Dispatcher, 'produceTargetOf' | 'dispatchWhole'>
  readonly closing: AbortSignal
  textOf(response: TextResponse): string
  /** The connection waits for its first request, or for the rest of one. */
  setWaiting(connection: FastConnection, isWaiting: boolean): void
  /** The connection has closed, or has been handed over to Node's server. */
  forget(connection: FastConnection): void
}

/**
 * One connection that has carried only simple produce requests, one at a time. At the first sign of anything else, it passes
 * the socket and all unused bytes to Node's HTTP server, permanently. It is also the request that is being served.
 */
export class FastConnection implements WholeRequest {
  readonly account: ConnectionAccount
  /** The head and target of the latest request. */
  head!: SimpleHead
  target!: ProduceTarget
  /** A request has been dispatched, and has no response yet. */
  isBusy = false
  /** Sweeps since the latest response. */
  idleCount = 0
  readonly #host: FastHost
  readonly #socket: Socket
  /** Passes input to the socket's stream. */
  #push!: ReceiveInput
  readonly #serveHttp: () => void
  /** The bytes that no handler has taken yet. */
  readonly #claim: Claim
  /** The request, with room for the part of its body that has not arrived. */
  #bytes: Buffer | undefined
  #filled = 0
  #hasEarlyBytes = false
  #hasEnded = false
  #isHandedOver = false

  /** `serveHttp` passes the socket to Node's server. */
  constructor(host: FastHost, socket: Socket, account: ConnectionAccount, serveHttp: () => void) {
    this.#host = host
    this.#socket = socket
    this.account = account
    this.#serveHttp = serveHttp
    this.#claim = account.claim('pipelines')
    // On eviction, hand the connection over to Node's server, which is safe unless a request is running.
    this.#claim.unpin(() => (this.isBusy ? disconnect(socket) : this.handOver()))
    socket.on('error', ignore).once('close', this.#release)
  }

  /** Intercepts input before the socket's stream sees it, so that unused bytes and EOF can still be pushed to the stream later. */
  start(): void {
    const socket = this.#socket
    // The TLS front has looked at the first bytes of a plain connection.
    const first = socket.read() as Buffer | null
    this.#push = divertInput(socket, (chunk) => this.#receive(chunk))
    if (first !== null) this.#receive(first)
  }

  takeBody(): Buffer {
    const body = this.#bytes!.subarray(this.head.text.length)
    this.#bytes = undefined
    if (!this.#hasEarlyBytes) this.#claim.release()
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
    if (this.#hasEarlyBytes || this.#hasEnded) this.handOver()
  }

  abort(): void {
    disconnect(this.#socket)
  }

  /** Closes an idle connection, after its latest response has left. */
  close(): void {
    this.#socket.destroySoon()
  }

  /** Must not be called while the connection is busy. */
  handOver(): void {
    const socket = this.#socket
    if (this.#isHandedOver || socket.destroyed) return
    this.#isHandedOver = true
    socket.off('close', this.#release)
    divertInput(socket, this.#push)
    if (this.#bytes !== undefined) socket.push(this.#bytes.subarray(0, this.#filled))
    this.#release()
    this.#serveHttp()
    // Deliver EOF later, as the network would, so that Node's server can still send a rejection of these bytes.
    if (this.#hasEnded) afterReading(socket, () => socket.push(null))
  }

  readonly #release = (): void => {
    if (!this.isBusy) this.#bytes = undefined
    this.#claim.release()
    this.#host.forget(this)
  }

  /** Returns false to stop the socket from reading. */
  #receive(chunk: Buffer | null): boolean {
    if (chunk === null) this.#hasEnded = true
    if (this.isBusy) return chunk !== null && this.#holdEarly(chunk)
    if (chunk === null || !(this.#bytes === undefined ? this.#begin(chunk) : this.#continue(chunk)))
      this.handOver()
    else if (this.#filled < this.#bytes!.length) this.#host.setWaiting(this, true)
    else {
      this.isBusy = true
      this.#host.setWaiting(this, false)
      this.#host.dispatcher.dispatchWhole(this)
    }
    return true
  }

  /** Returns false unless the chunk is the beginning of one simple produce request, or all of it. */
  #begin(chunk: Buffer): boolean {
    this.#bytes = chunk
    this.#filled = chunk.length
    // Node's server knows what to do with a client that does not read, and tells clients of a shutdown.
    if (this.#socket.writableNeedDrain || this.#host.closing.aborted || !this.#readHead(chunk)) return false
    const length = this.head.text.length + this.head.bodyLength
    if (chunk.length > length) return false
    if (length > FREE_BYTES) {
      this.#claim.moveTo(this.account.holder)
      if (!this.#claim.take(length - FREE_BYTES)) return false
    }
    if (chunk.length < length) (this.#bytes = Buffer.allocUnsafe(length)).set(chunk)
    return true
  }

  /** Most producers repeat their head, so the latest one is tried first. */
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

  /** Returns false if the chunk goes on beyond the request. */
  #continue(chunk: Buffer): boolean {
    const bytes = this.#bytes!
    const fits = this.#filled + chunk.length <= bytes.length
    if (fits) bytes.set(chunk, this.#filled)
    else this.#bytes = Buffer.concat([bytes.subarray(0, this.#filled), chunk])
    this.#filled += chunk.length
    return fits
  }

  /** The client pipelines. Its bytes wait in the stream, and Node's server gets them after the response. */
  #holdEarly(chunk: Buffer): false {
    this.#hasEarlyBytes = true
    this.account.grow(this.#claim, chunk.length + CHUNK_OVERHEAD_BYTES)
    this.#push(chunk)
    return false
  }
}

/** A socket destroys itself after an error. */
function ignore(): void {}
