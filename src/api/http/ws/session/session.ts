import { CLUSTER_SECRET } from '../../../../services/access/principal.ts'
import { SynodError } from '../../../../base/errors.ts'
import { checkRule, type Need } from '../../server/credentials.ts'
import type { RequestContext } from '../../server/context.ts'
import { describeError, reportSafely } from '../../server/rejection.ts'
import { auditError, auditSecretUse } from '../../../service/audit.ts'
import type { Timers } from '../../../../base/time/clock.ts'
import { CLOSE_CODE, findsNoQuorum, isUnconfirmed } from '../socket/close-code.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import type { FrameCost } from '../socket/frame-pace.ts'
import { SERVER_FRAME_BYTES_MAX } from '../socket/frame-size.ts'
import { AUTH_BYTES_MAX } from './access-frames.ts'
import { costOf, needOf } from './frame-access.ts'
import { SessionAccess, type SessionAccessOptions } from './session-access.ts'
import type { SessionCodec } from './session-codec.ts'
import type { ClientFrame, ServerFrame } from './session-frames.ts'
import { SessionProduces, type SessionParts } from './session-produces.ts'
import { SUBPROTOCOLS } from './session-protocol.ts'
import { SUBSCRIPTIONS_MAX, SubscriptionTable } from './subscription-table.ts'
import type { ServedSocket } from '../simple-session.ts'

export const SESSION_PATH = '/v1/ws'
const HEARTBEAT_MS = 15_000

export interface SessionOptions extends Pick<SessionAccessOptions, 'meter' | 'caller'> {
  readonly parts: SessionParts
  readonly codec: SessionCodec
  /** The client offered only unsupported subprotocols. It gets an error as a text frame. */
  readonly isProtocolUnknown: boolean
  readonly timers: Timers
  /** Identifies the session in `welcome` and in the broker's log. */
  readonly requestId: string
  readonly host: string
  readonly address: string
  readonly peer: string
}

/** Multiplexes subscriptions and produces on one socket. See docs/sessions.md. */
export class Session implements ServedSocket {
  readonly #connection: WebSocketConnection
  readonly #options: SessionOptions
  readonly #access: SessionAccess
  readonly #subscriptions: SubscriptionTable
  readonly #produces: SessionProduces
  #latestContext: RequestContext | undefined
  #hasFailed = false
  #heartbeatAtMs: number

  constructor(connection: WebSocketConnection, options: SessionOptions) {
    this.#connection = connection
    this.#options = options
    this.#heartbeatAtMs = options.timers.nowMs()
    const { parts, codec, timers, meter, caller } = options
    connection.account.onEvicted = (error) => {
      this.#giveUp(error, CLOSE_CODE.TRY_LATER)
      connection.evict()
    }
    this.#access = new SessionAccess({
      gateway: parts.gateway,
      connection,
      timers,
      meter,
      caller,
      send: (frame) => this.#send(frame),
      sendError: (error, about) => {
        this.#auditError('frame:auth', error)
        this.#sendError(error, about)
      },
      onAdmitted: () => {
        auditSecretUse(this.#context(), 'openSession')
        this.#sendWelcome()
      },
      onRenewed: () => auditSecretUse(this.#context(), 'frame:auth'),
      onChanged: (current) => this.#subscriptions.authorize(current),
      onLost: (error, code, id) => this.#lockOut(error, { id }, code),
    })
    this.#subscriptions = new SubscriptionTable({
      parts,
      codec,
      timers,
      connection,
      context: () => this.#context(),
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
      sendError: (error, about, isIdempotent) => this.#sendError(error, about, isIdempotent),
      onIdle: () => {
        if (this.#produces.isFenced) this.close(CLOSE_CODE.FENCED, 'producer-fenced')
      },
    })
  }

  async run(): Promise<void> {
    const { parts } = this.#options
    const closed = this.#connection.closed()
    if (this.#options.isProtocolUnknown) {
      const hint = `Offer ${SUBPROTOCOLS.join(' or ')}, or none.`
      const error = new SynodError('not-acceptable', 'None of the offered subprotocols is supported.', {
        hint,
      })
      this.#connection.limitInput(AUTH_BYTES_MAX, () => {})
      this.#fail(error, {}, CLOSE_CODE.SUBPROTOCOL)
      await closed
      return
    }
    this.#connection.onMessage((data, isBinary) => this.#take(data, isBinary))
    this.#access.start()
    const hasLeft = await closed
    this.#access.end()
    // After `goaway`, a client closes in order to continue on another broker.
    await this.#subscriptions.endAll(hasLeft && !parts.gateway.closing.aborted ? 'leave' : 'detach')
  }

  sweep(nowMs: number): void {
    this.#connection.sweep(nowMs)
    this.#checkUnfinished(nowMs)
    if (this.#access.isAdmitted && nowMs - this.#heartbeatAtMs >= HEARTBEAT_MS) this.#sendHeartbeat()
  }

  announceClose(closeInMs: number): boolean {
    this.#subscriptions.stopGroups()
    this.#send({ type: 'goaway', closeInMs })
    return this.#connection.isOpen
  }

  close(code: number, reason: string): void {
    this.#subscriptions.stopAll()
    if (code === CLOSE_CODE.GOING_AWAY) this.#produces.finish(() => this.#connection.close(code, reason))
    else this.#connection.close(code, reason)
  }

  terminate(): void {
    this.#connection.terminate()
  }

  #context(): RequestContext {
    const { principal } = this.#access
    if (this.#latestContext?.principal === principal) return this.#latestContext
    const { parts, requestId, host, address, peer, meter } = this.#options
    const request = {
      requestId,
      path: SESSION_PATH,
      search: '',
      params: [],
      host,
      address,
      peer,
      principal,
      meter,
      account: this.#connection.account,
    }
    return (this.#latestContext = { ...parts.gateway, ...request, rule: 'anyone' })
  }

  #sendWelcome(): void {
    const { parts, requestId } = this.#options
    const { options, ports } = parts.gateway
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
  }

  #sendHeartbeat(): void {
    const { timers, codec } = this.#options
    this.#heartbeatAtMs = timers.nowMs()
    this.#connection.writeHeartbeat(codec.frame({ type: 'heartbeat', subs: this.#subscriptions.states() }))
  }

  #send(frame: ServerFrame): void {
    if (this.#connection.isOpen) this.#connection.write([this.#options.codec.frame(frame)])
  }

  /** A stalled message must not occupy its pool forever. */
  #checkUnfinished(nowMs: number): void {
    const timeoutMs = this.#options.parts.gateway.options.bodyTimeoutMs
    if (!this.#connection.unfinished.isLate(nowMs, timeoutMs)) return
    const detail = `A frame did not end within ${timeoutMs} ms.`
    this.#giveUp(new SynodError('request-timeout', detail), CLOSE_CODE.FAILED)
  }

  #giveUp(error: SynodError, code: number): void {
    if (!this.#connection.isOpen) return
    this.#hasFailed = true
    this.#sendError(error, {})
    this.#subscriptions.stopAll()
    this.#connection.giveUp(code, error.code)
  }

  #take(data: Buffer, isBinary: boolean): FrameCost {
    const frame = this.#read(data, isBinary)
    if (frame === undefined) return 'small'
    if (!this.#access.isAdmitted && frame.type !== 'auth') this.#access.rejectFirstFrame(idOf(frame))
    // An ack that crosses the broker's close frame still saves its work from being repeated.
    else if (this.#connection.isOpen || frame.type === 'ack') this.#handle(frame, data)
    return costOf(frame)
  }

  /** Undefined if the session has failed, before this frame or because of it. */
  #read(data: Buffer, isBinary: boolean): ClientFrame | undefined {
    if (this.#hasFailed || this.#produces.isFenced) return undefined
    try {
      if (this.#access.isAdmitted || data.length <= AUTH_BYTES_MAX)
        return this.#options.codec.read(data, isBinary)
      this.#access.rejectOversized()
    } catch (error) {
      this.#fail(error, {}, CLOSE_CODE.BAD_FRAME)
    }
    return undefined
  }

  #handle(frame: ClientFrame, data: Buffer): void {
    const need = needOf(frame)
    try {
      if (need !== undefined) checkRule(this.#access.principal, need.requirement, need.target)
    } catch (error) {
      this.#auditError(`frame:${frame.type}`, error, pathOf(need))
      // With a sid, the error would end a running subscription that happens to have the same one.
      const isNew =
        (frame.type === 'subscribe' || frame.type === 'watch') && !this.#subscriptions.has(frame.sid)
      return this.#sendError(error, { id: idOf(frame), sid: isNew ? frame.sid : undefined })
    }
    if (need !== undefined && this.#access.principal.id === CLUSTER_SECRET)
      auditSecretUse({ ...this.#context(), path: pathOf(need) }, `frame:${frame.type}`)
    switch (frame.type) {
      case 'auth':
        return this.#access.authenticate(frame)
      case 'subscribe':
      case 'watch':
        return this.#subscriptions.subscribe(frame)
      case 'credit':
        return this.#subscriptions.grant(frame)
      case 'produce':
        return void this.#produces.store(frame, data, this.#context())
      case 'seek':
        return void this.#subscriptions.seek(frame)
      case 'unsubscribe':
        return void this.#subscriptions.unsubscribe(frame)
      case 'ack':
      case 'release':
      case 'drain':
      case 'pause':
        return this.#subscriptions.toGroup(frame, data.length)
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
    this.#report(() => {
      this.#send({
        type: 'error',
        ...about,
        problem: { ...describeError(this.#context(), error, isIdempotent) },
      })
    })
  }

  #auditError(event: string, error: unknown, path = SESSION_PATH): void {
    this.#report(() => auditError({ ...this.#context(), path }, event, error))
  }

  #report(report: () => void): void {
    reportSafely(this.#context(), () => this.terminate(), report)
  }

  /** Does not wait for the client's close frame, which a caller without rights may never send. */
  #lockOut(error: unknown, about: { readonly id: string | undefined }, code: number): void {
    this.#auditError('openSession', error)
    this.#fail(error, about, code)
    void this.#subscriptions.endAll('detach')
  }

  #fail(error: unknown, about: { readonly id?: string | undefined }, code: number): void {
    this.#hasFailed = true
    this.#sendError(error, about)
    const reason = error instanceof SynodError ? error.code : 'internal'
    if (this.#access.isAdmitted) this.close(code, reason)
    else this.#connection.giveUp(code, reason)
  }
}

function pathOf(need: Need | undefined): string {
  const topic = need?.target.topic
  return topic === undefined ? SESSION_PATH : `/v1/topics/${topic}`
}

function idOf(frame: ClientFrame): string | undefined {
  return 'id' in frame ? frame.id : undefined
}
