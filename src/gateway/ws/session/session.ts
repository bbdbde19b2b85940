import { SynodError } from '../../../errors.ts'
import { toProblem } from '../../problem.ts'
import type { Timers } from '../../../time/clock.ts'
import { CLOSE_CODE, findsNoQuorum } from '../close-code.ts'
import type { WebSocketConnection } from '../connection.ts'
import { SERVER_FRAME_BYTES_MAX } from '../frame-size.ts'
import type { SessionCodec } from './session-codec.ts'
import type { ClientFrame, ClientFrameOf, ServerFrame } from './session-frames.ts'
import { SessionProduces, type SessionParts } from './session-produces.ts'
import { SUBPROTOCOLS } from './session-protocol.ts'
import { findStart, SessionSubscription } from './session-subscription.ts'
import type { ServedSocket } from '../simple-session.ts'
import type { UnfinishedMessage } from '../unfinished-message.ts'

export const SESSION_PATH = '/v1/ws'
/** Concurrent subscriptions per session. */
export const SUBSCRIPTIONS_MAX = 64
/** Pending start lookups, including those of subscriptions that have since ended. */
const STARTS_MAX = SUBSCRIPTIONS_MAX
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
}

/** Multiplexes subscriptions and produces on one socket. See docs/sessions.md. */
export class Session implements ServedSocket {
  readonly #connection: WebSocketConnection
  readonly #options: SessionOptions
  readonly #subscriptions = new Map<string, SessionSubscription>()
  /** Subscriptions with a pending seek. */
  readonly #seeking = new Set<SessionSubscription>()
  readonly #produces: SessionProduces
  #unfinished: UnfinishedMessage | undefined
  #startCount = 0
  #heartbeatAtMs: number

  constructor(connection: WebSocketConnection, options: SessionOptions) {
    this.#connection = connection
    this.#options = options
    this.#heartbeatAtMs = options.timers.nowMs()
    const { parts, codec, requestId, host } = options
    this.#produces = new SessionProduces({
      parts,
      codec,
      connection,
      context: { ...parts.gateway, requestId, path: SESSION_PATH, search: '', params: [], host },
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
      return closed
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
    await closed
    this.#stop()
  }

  sweep(nowMs: number): void {
    this.#connection.sweep(nowMs)
    this.#checkUnfinished(nowMs)
    if (nowMs - this.#heartbeatAtMs < HEARTBEAT_MS) return
    this.#heartbeatAtMs = nowMs
    const subs = [...this.#subscriptions.values()].flatMap((subscription) => subscription.state() ?? [])
    this.#connection.writeHeartbeat(this.#options.codec.frame({ type: 'heartbeat', subs }))
  }

  announceClose(closeInMs: number): boolean {
    this.#send({ type: 'goaway', closeInMs })
    return this.#connection.isOpen
  }

  close(code: number, reason: string): void {
    this.#stop()
    this.#connection.close(code, reason)
  }

  terminate(): void {
    this.#connection.terminate()
  }

  #stop(): void {
    for (const subscription of this.#subscriptions.values()) subscription.stop()
    this.#subscriptions.clear()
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
    this.#sendError(error, {})
    this.#stop()
    this.#connection.giveUp(code, error.code)
  }

  #take(data: Buffer, isBinary: boolean): void {
    if (!this.#connection.isOpen || this.#produces.isFenced) return
    let frame: ClientFrame
    try {
      frame = this.#options.codec.read(data, isBinary)
    } catch (error) {
      this.#fail(error, {}, CLOSE_CODE.BAD_FRAME)
      return
    }
    this.#handle(frame, data)
  }

  #handle(frame: ClientFrame, data: Buffer): void {
    switch (frame.type) {
      case 'subscribe':
        return this.#subscribe(frame)
      case 'credit':
        // Ignore an unknown sid: the grant may have been in flight when the subscription ended.
        return this.#subscriptions.get(frame.sid)?.grant(frame)
      case 'produce':
        return void this.#produces.store(frame, data)
      case 'seek':
        return void this.#seek(frame)
      case 'unsubscribe':
        return this.#unsubscribe(frame)
      case 'ping':
        return this.#send({ type: 'pong', id: frame.id })
    }
  }

  #subscribe(frame: ClientFrameOf<'subscribe'>): void {
    const { id, sid } = frame
    if (this.#subscriptions.has(sid)) {
      const detail = `The subscription '${sid}' already exists.`
      this.#sendError(new SynodError('invalid-field', detail, { hint: 'Choose another sid.' }), { id })
      return
    }
    if (this.#subscriptions.size === SUBSCRIPTIONS_MAX) {
      const detail = `The session has reached its limit of ${SUBSCRIPTIONS_MAX} subscriptions.`
      const error = new SynodError('overloaded', detail, { hint: 'Open another session for more.' })
      this.#fail(error, { id }, CLOSE_CODE.TOO_MANY_SUBSCRIPTIONS)
      return
    }
    if (this.#startCount === STARTS_MAX) return this.#rejectTooManyStarts(id)
    const { parts, timers, codec } = this.#options
    const subscription = new SessionSubscription({
      ports: parts.gateway.ports,
      timers,
      sid,
      connection: this.#connection,
      credit: frame.credit,
      send: (answer) => this.#send(answer),
      encode: (chunk, head) => codec.records(chunk, head),
      fanOut: parts.gateway.options.stages.fanOut,
      onFailed: (error) => {
        this.#drop(sid, subscription, error)
        this.#closeIfNoQuorum(error)
      },
    })
    this.#subscriptions.set(sid, subscription)
    void this.#begin(subscription, frame, frame.topic, frame.partitions)
  }

  async #seek(frame: ClientFrameOf<'seek'>): Promise<void> {
    const { id, sid } = frame
    const subscription = this.#subscriptions.get(sid)
    const target = subscription?.target
    if (subscription === undefined || target === undefined) return this.#rejectUnknownSid(id, sid)
    if (this.#seeking.has(subscription)) {
      const detail = `The subscription '${sid}' already has a pending seek.`
      return this.#sendError(new SynodError('overloaded', detail), { id })
    }
    if (this.#startCount === STARTS_MAX) return this.#rejectTooManyStarts(id)
    this.#seeking.add(subscription)
    await this.#begin(subscription, frame, target.topicName, target.partitions)
    this.#seeking.delete(subscription)
  }

  /** A failed `subscribe` ends the subscription. A failed `seek` leaves it unchanged. */
  async #begin(
    subscription: SessionSubscription,
    { type, id, sid, from, cursor }: ClientFrameOf<'subscribe' | 'seek'>,
    topicName: string,
    partitions: readonly number[] | undefined,
  ): Promise<void> {
    const { parts, timers, host } = this.#options
    this.#startCount++
    try {
      const request = { topicName, partitions, from, cursor, host }
      const start = await findStart({ ports: parts.gateway.ports, timers }, request)
      if (this.#subscriptions.get(sid) === subscription) subscription.begin(start, id)
    } catch (error) {
      if (this.#subscriptions.get(sid) !== subscription) return
      if (type === 'seek') this.#sendError(error, { id })
      else this.#drop(sid, subscription, error, id)
    } finally {
      this.#startCount--
    }
  }

  /**
   * Closes an otherwise idle session whose last subscription found no quorum, so that the client tries another broker.
   */
  #closeIfNoQuorum(error: unknown): void {
    if (this.#subscriptions.size > 0 || !this.#produces.isIdle || !findsNoQuorum(error)) return
    this.close(CLOSE_CODE.NO_QUORUM, 'no-quorum')
  }

  #unsubscribe({ id, sid }: ClientFrameOf<'unsubscribe'>): void {
    const subscription = this.#subscriptions.get(sid)
    if (subscription === undefined) return this.#rejectUnknownSid(id, sid)
    subscription.stop()
    this.#subscriptions.delete(sid)
    this.#send({ type: 'end', id, sid })
  }

  #drop(sid: string, subscription: SessionSubscription, error: unknown, id?: string): void {
    if (this.#subscriptions.get(sid) !== subscription) return
    subscription.stop()
    this.#subscriptions.delete(sid)
    this.#sendError(error, { id, sid })
  }

  #rejectTooManyStarts(id: string): void {
    const detail = `The session already has ${STARTS_MAX} pending subscribe or seek requests.`
    this.#sendError(new SynodError('overloaded', detail, { hint: 'Wait for a response first.' }), { id })
  }

  #rejectUnknownSid(id: string, sid: string): void {
    const detail = `There is no active subscription '${sid}'.`
    this.#sendError(new SynodError('not-found', detail, { hint: 'Subscribe first.' }), { id })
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
    this.#sendError(error, about)
    this.close(code, error instanceof SynodError ? error.code : 'internal')
  }
}
