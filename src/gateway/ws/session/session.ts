import type { Principal } from '../../../access/principal.ts'
import { authorize } from '../../../access/requirements.ts'
import { SynodError } from '../../../errors.ts'
import { toProblem } from '../../problem.ts'
import type { Timers } from '../../../time/clock.ts'
import { CLOSE_CODE, findsNoQuorum, isUnconfirmed } from '../close-code.ts'
import type { WebSocketConnection } from '../connection.ts'
import { SERVER_FRAME_BYTES_MAX } from '../frame-size.ts'
import type { SessionCodec } from './session-codec.ts'
import type { ClientFrame, ServerFrame } from './session-frames.ts'
import { SessionProduces, type SessionParts } from './session-produces.ts'
import { SUBPROTOCOLS } from './session-protocol.ts'
import { SUBSCRIPTIONS_MAX, SubscriptionTable } from './subscription-table.ts'
import type { ServedSocket } from '../simple-session.ts'
import type { UnfinishedMessage } from '../unfinished-message.ts'

export const SESSION_PATH = '/v1/ws'
const HEARTBEAT_MS = 15_000

export interface SessionOptions {
  readonly parts: SessionParts
  readonly codec: SessionCodec
  /** The client offered only unsupported subprotocols. It gets an error as a text frame. */
  readonly isProtocolUnknown: boolean
  readonly timers: Timers
  /** Identifies the session in `welcome` and in the broker's log. */
  readonly requestId: string
  readonly host: string
  readonly principal: Principal
}

/** Multiplexes subscriptions and produces on one socket. See docs/sessions.md. */
export class Session implements ServedSocket {
  readonly #connection: WebSocketConnection
  readonly #options: SessionOptions
  readonly #subscriptions: SubscriptionTable
  readonly #produces: SessionProduces
  #unfinished: UnfinishedMessage | undefined
  #hasFailed = false
  #heartbeatAtMs: number

  constructor(connection: WebSocketConnection, options: SessionOptions) {
    this.#connection = connection
    this.#options = options
    this.#heartbeatAtMs = options.timers.nowMs()
    const { parts, codec, timers, requestId, host, principal } = options
    this.#subscriptions = new SubscriptionTable({
      parts,
      codec,
      timers,
      host,
      principal,
      connection,
      send: (frame) => this.#send(frame),
      sendError: (error, about) => this.#sendError(error, about, isUnconfirmed(error)),
      sendHeartbeat: () => this.#sendHeartbeat(),
      onFull: (error, id) => this.#fail(error, { id }, CLOSE_CODE.TOO_MANY_SUBSCRIPTIONS),
      onFailed: (error) => this.#closeIfNoQuorum(error),
    })
    this.#produces = new SessionProduces({
      parts,
      codec,
      connection,
      context: { ...parts.gateway, requestId, path: SESSION_PATH, search: '', params: [], host, principal },
      sendError: (error, about, isIdempotent) => this.#sendError(error, about, isIdempotent),
      onIdle: () => {
        if (this.#produces.isFenced) this.close(CLOSE_CODE.FENCED, 'producer-fenced')
      },
    })
  }

  async run(): Promise<void> {
    const { parts, requestId } = this.#options
    const { options, ports } = parts.gateway
    const closed = this.#connection.closed()
    if (this.#options.isProtocolUnknown) {
      const hint = `Offer ${SUBPROTOCOLS.join(' or ')}, or none.`
      const error = new SynodError('not-acceptable', 'None of the offered subprotocols is supported.', {
        hint,
      })
      this.#fail(error, {}, CLOSE_CODE.SUBPROTOCOL)
      await closed
      return
    }
    this.#unfinished = this.#connection.watchUnfinished(parts.unfinished, () => this.#closeOverloaded())
    this.#connection.onMessage((data, isBinary) => this.#take(data, isBinary))
    this.#send({
      type: 'welcome',
      session: requestId,
      broker: String(ports.cluster.broker),
      heartbeatMs: HEARTBEAT_MS,
      limits: {
        subscriptions: SUBSCRIPTIONS_MAX,
        frameBytes: options.sessionFrameBytesMax,
        serverFrameBytes: SERVER_FRAME_BYTES_MAX,
        recordBytes: options.recordBytesMax,
      },
    })
    const hasLeft = await closed
    // After `goaway`, a client closes in order to continue on another broker.
    await this.#subscriptions.endAll(hasLeft && !parts.gateway.closing.aborted ? 'leave' : 'detach')
  }

  sweep(nowMs: number): void {
    this.#connection.sweep(nowMs)
    this.#checkUnfinished(nowMs)
    if (nowMs - this.#heartbeatAtMs >= HEARTBEAT_MS) this.#sendHeartbeat()
  }

  announceClose(closeInMs: number): boolean {
    this.#subscriptions.stopGroups()
    this.#send({ type: 'goaway', closeInMs })
    return this.#connection.isOpen
  }

  close(code: number, reason: string): void {
    this.#subscriptions.stopAll()
    this.#connection.close(code, reason)
  }

  terminate(): void {
    this.#connection.terminate()
  }

  #sendHeartbeat(): void {
    const { timers, codec } = this.#options
    this.#heartbeatAtMs = timers.nowMs()
    this.#connection.writeHeartbeat(codec.frame({ type: 'heartbeat', subs: this.#subscriptions.states() }))
  }

  #send(frame: ServerFrame): void {
    if (this.#connection.isOpen) this.#connection.write([this.#options.codec.frame(frame)])
  }

  /** A stalled message must not occupy the shared budget forever. */
  #checkUnfinished(nowMs: number): void {
    const timeoutMs = this.#options.parts.gateway.options.bodyTimeoutMs
    if (this.#unfinished?.isLate(nowMs, timeoutMs) !== true) return
    const detail = `A frame did not end within ${timeoutMs} ms.`
    this.#giveUp(new SynodError('request-timeout', detail), CLOSE_CODE.FAILED)
  }

  #closeOverloaded(): void {
    const detail = `All ${this.#options.parts.unfinished.bytesMax} bytes for incoming frames are in use.`
    this.#giveUp(new SynodError('overloaded', detail), CLOSE_CODE.TRY_LATER)
  }

  #giveUp(error: SynodError, code: number): void {
    if (!this.#connection.isOpen) return
    this.#hasFailed = true
    this.#sendError(error, {})
    this.#subscriptions.stopAll()
    this.#connection.giveUp(code, error.code)
  }

  #take(data: Buffer, isBinary: boolean): void {
    const { isOpen } = this.#connection
    if (this.#hasFailed || this.#produces.isFenced) return
    let frame: ClientFrame
    try {
      frame = this.#options.codec.read(data, isBinary)
    } catch (error) {
      this.#fail(error, {}, CLOSE_CODE.BAD_FRAME)
      return
    }
    // An ack that crosses the broker's close frame still saves its work from being repeated.
    if (isOpen || frame.type === 'ack') this.#handle(frame, data)
  }

  #handle(frame: ClientFrame, data: Buffer): void {
    if (frame.type === 'subscribe' || frame.type === 'produce') {
      const group = frame.type === 'subscribe' ? frame.group?.name : undefined
      const requirement = frame.type === 'produce' ? 'produce' : group === undefined ? 'read' : 'consume'
      try {
        const principal = this.#options.parts.gateway.ports.access.resolve(this.#options.principal.identity)
        authorize(principal, requirement, { topic: frame.topic, group })
      } catch (error) {
        return this.#sendError(error, { id: frame.id })
      }
    }
    switch (frame.type) {
      case 'subscribe':
        return this.#subscriptions.subscribe(frame)
      case 'credit':
        return this.#subscriptions.grant(frame)
      case 'produce':
        return void this.#produces.store(frame, data)
      case 'seek':
        return void this.#subscriptions.seek(frame)
      case 'unsubscribe':
        return void this.#subscriptions.unsubscribe(frame)
      case 'ack':
      case 'release':
        return this.#subscriptions.ack(frame, data.length)
      case 'ping':
        return this.#send({ type: 'pong', id: frame.id })
    }
  }

  /**
   * Closes an otherwise idle session whose last subscription found no quorum, so that the client tries another broker.
   */
  #closeIfNoQuorum(error: unknown): void {
    if (this.#subscriptions.size > 0 || !this.#produces.isIdle || !findsNoQuorum(error)) return
    this.close(CLOSE_CODE.NO_QUORUM, 'no-quorum')
  }

  #sendError(
    error: unknown,
    about: { readonly id?: string | undefined; readonly sid?: string | undefined },
    isIdempotent = false,
  ): void {
    const { requestId, parts } = this.#options
    if (!(error instanceof SynodError))
      parts.gateway.options.log.error({ error, requestId }, 'A session request failed')
    const problem = toProblem(error, requestId, SESSION_PATH, isIdempotent)
    this.#send({ type: 'error', ...about, problem: { ...problem } })
  }

  #fail(error: unknown, about: { readonly id?: string }, code: number): void {
    this.#hasFailed = true
    this.#sendError(error, about)
    this.close(code, error instanceof SynodError ? error.code : 'internal')
  }
}
