import { SynodError } from '../../../../base/errors.ts'
import type { PresentedCredentials } from '../../../../services/access/authenticator.ts'
import { CLUSTER_SECRET } from '../../../../services/access/principal.ts'
import { auditSecretUse } from '../../../service/audit.ts'
import type { Caller, Need } from '../../../service/caller.ts'
import { FEEDS } from '../../feeds/feeds.ts'
import type { RequestContext } from '../../server/context.ts'
import { CLOSE_CODE, findsNoQuorum } from '../socket/close-code.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import type { FrameCost } from '../socket/frame-pace.ts'
import { SERVER_FRAME_BYTES_MAX } from '../socket/frame-size.ts'
import type { ServedSocket } from '../socket/subscribers.ts'
import { SUBPROTOCOLS, TEXT_CODEC, type SessionCodec } from './codecs.ts'
import { SessionAccess } from './session-access.ts'
import { AUTH_BYTES_MAX, type ClientFrame, type ClientFrameOf } from './session-frames.ts'
import { SessionLink, type ErrorSubject, type SessionControl } from './session-link.ts'
import { SessionProduces } from './session-produces.ts'
import { SUBSCRIPTIONS_MAX, SubscriptionTable } from './subscription-table.ts'
import { subscribeNeed } from './subscriptions.ts'

const HEARTBEAT_MS = 15_000

interface FrameTerms<Frame> {
  readonly cost: FrameCost
  /**
   * The right that the frame needs besides an authenticated session. With 'subscription', it needs the right of the subscription
   * that it addresses. That takes no check of its own, because a subscription is removed as soon as it loses its right.
   */
  readonly needs: 'nothing' | 'subscription' | ((frame: Frame) => Need)
}

/** The rate-limit cost and the required right of each client frame. The compiler demands an entry for every frame type. */
const FRAME_TERMS: { readonly [Type in ClientFrame['type']]: FrameTerms<ClientFrameOf<Type>> } = {
  auth: { cost: 'request', needs: 'nothing' },
  ping: { cost: 'small', needs: 'nothing' },
  subscribe: { cost: 'request', needs: ({ topic, group }) => subscribeNeed(topic, group?.name) },
  watch: { cost: 'request', needs: ({ feed, topic }) => ({ rule: FEEDS[feed].rule, topic }) },
  produce: { cost: 'produce', needs: ({ topic }) => ({ rule: 'produce-keys', topic }) },
  credit: { cost: 'small', needs: 'subscription' },
  seek: { cost: 'request', needs: 'subscription' },
  unsubscribe: { cost: 'small', needs: 'subscription' },
  ack: { cost: 'small', needs: 'subscription' },
  release: { cost: 'small', needs: 'subscription' },
  drain: { cost: 'small', needs: 'subscription' },
  // `pause` costs a full request, because it restarts the reading of all partitions, as a seek does.
  pause: { cost: 'request', needs: 'subscription' },
}

/** Multiplexes subscriptions and produces on one socket. See docs/reference/sessions.md. */
export class Session implements ServedSocket, SessionControl {
  readonly #link: SessionLink
  readonly #connection: WebSocketConnection
  readonly #isProtocolUnknown: boolean
  readonly #access: SessionAccess
  readonly #subscriptions: SubscriptionTable
  readonly #produces: SessionProduces
  #hasFailed = false
  #heartbeatAtMs: number

  /**
   * `codec` is undefined if the client offered only unsupported subprotocols; it then gets an error in a text frame. `origin` describes the
   * connection (such as its address), for checking the credentials of later `auth` frames.
   */
  constructor(
    caller: RequestContext,
    connection: WebSocketConnection,
    codec: SessionCodec | undefined,
    origin: PresentedCredentials,
  ) {
    const link = (this.#link = new SessionLink(caller, connection, codec ?? TEXT_CODEC))
    this.#connection = connection
    this.#isProtocolUnknown = codec === undefined
    this.#heartbeatAtMs = caller.options.timers.nowMs()
    this.#access = new SessionAccess(link, this, origin)
    this.#subscriptions = new SubscriptionTable(link, this)
    this.#produces = new SessionProduces(link, this)
    connection.account.onEvicted = (error) => {
      this.#giveUp(error, CLOSE_CODE.TRY_LATER)
      connection.evict()
    }
  }

  async run(): Promise<void> {
    const closed = this.#connection.closed()
    if (this.#isProtocolUnknown) {
      const error = new SynodError('not-acceptable', 'None of the offered subprotocols is supported.', {
        hint: `Offer ${SUBPROTOCOLS.join(' or ')}, or none.`,
      })
      this.#connection.limitInput(AUTH_BYTES_MAX, () => {})
      this.fail(error, {}, CLOSE_CODE.SUBPROTOCOL)
      await closed
      return
    }
    this.#connection.onMessage((data, isBinary) => this.#take(data, isBinary))
    this.#access.start()
    const hasLeft = await closed
    this.#access.end()
    // A client that closes deliberately leaves its consumer groups, except during shutdown, when it is moving to another broker.
    await this.#subscriptions.endAll(
      hasLeft && !this.#link.caller.service.closing.aborted ? 'leave' : 'detach',
    )
  }

  sweep(nowMs: number): void {
    this.#connection.sweep(nowMs)
    // Time out a partly received message, so that it cannot hold pooled memory forever.
    const { bodyTimeoutMs } = this.#link.caller.options
    if (this.#connection.unfinished.isLate(nowMs, bodyTimeoutMs)) {
      const detail = `A frame did not end within ${bodyTimeoutMs} ms.`
      this.#giveUp(new SynodError('request-timeout', detail), CLOSE_CODE.FAILED)
    }
    if (this.#access.isAdmitted && nowMs - this.#heartbeatAtMs >= HEARTBEAT_MS) this.sendHeartbeat()
  }

  announceClose(closeInMs: number): boolean {
    this.#subscriptions.announceClose()
    this.#link.send({ type: 'goaway', closeInMs })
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

  welcome(): void {
    const { requestId, options, ports } = this.#link.caller
    this.#link.send({
      type: 'welcome',
      session: requestId,
      broker: String(ports.cluster.broker),
      heartbeatMs: HEARTBEAT_MS,
      limits: {
        subscriptions: SUBSCRIPTIONS_MAX,
        frameBytes: options.sessionFrameBytesMax,
        serverFrameBytes: SERVER_FRAME_BYTES_MAX,
        recordBytes: options.maxRecordBytes,
      },
    })
  }

  sendHeartbeat(): void {
    const { caller, codec } = this.#link
    this.#heartbeatAtMs = caller.options.timers.nowMs()
    this.#connection.writeHeartbeat(codec.frame({ type: 'heartbeat', subs: this.#subscriptions.states() }))
  }

  fail(error: unknown, about: ErrorSubject, code: number): void {
    this.#hasFailed = true
    this.#link.sendError(error, about)
    const reason = error instanceof SynodError ? error.code : 'internal'
    if (this.#access.isAdmitted) this.close(code, reason)
    else this.#connection.giveUp(code, reason)
  }

  /** Closes a session without valid credentials. Subscriptions end at once, because the client may never send its close frame. */
  lockOut(error: unknown, code: number, id?: string): void {
    this.#link.auditError(error, 'openSession')
    this.fail(error, { id }, code)
    void this.#subscriptions.endAll('detach')
  }

  /** Closes an otherwise idle session whose last subscription or produce found no quorum, so that the client tries another broker. */
  workFailed(error: unknown): void {
    if (this.#subscriptions.size > 0 || !this.#produces.isIdle || !findsNoQuorum(error)) return
    this.close(CLOSE_CODE.NO_QUORUM, 'no-quorum')
  }

  #giveUp(error: SynodError, code: number): void {
    if (!this.#connection.isOpen) return
    this.#hasFailed = true
    this.#link.sendError(error, {})
    this.#subscriptions.stopAll()
    this.#connection.giveUp(code, error.code)
  }

  #take(data: Buffer, isBinary: boolean): FrameCost {
    const frame = this.#read(data, isBinary)
    if (frame === undefined) return 'small'
    const { cost, needs } = FRAME_TERMS[frame.type] as FrameTerms<ClientFrame>
    if (!this.#access.isAdmitted && frame.type !== 'auth') this.#access.rejectFirstFrame(frameIdOf(frame))
    // An ack that was in flight when the broker sent its close frame is still applied, so that the work is not repeated.
    else if (this.#connection.isOpen || frame.type === 'ack') {
      const need = typeof needs === 'function' ? needs(frame) : undefined
      if (need === undefined || this.#isAllowed(frame, need)) this.#handle(frame, data, need)
    }
    return cost
  }

  /** Parses a client frame. Returns undefined if the session has already failed, or fails because of this frame. */
  #read(data: Buffer, isBinary: boolean): ClientFrame | undefined {
    if (this.#hasFailed || this.#produces.isFenced) return undefined
    try {
      if (this.#access.isAdmitted || data.length <= AUTH_BYTES_MAX)
        return this.#link.codec.read(data, isBinary)
      this.#access.rejectOversized()
    } catch (error) {
      this.fail(error, {}, CLOSE_CODE.BAD_FRAME)
    }
    return undefined
  }

  /** Checks the caller's right to send this frame, before any resources are reserved for it. A denial is audited and sent as an error. */
  #isAllowed(frame: ClientFrame, need: Need): boolean {
    const { caller } = this.#link
    try {
      caller.authorize(need)
    } catch (error) {
      this.#link.auditError(error, `frame:${frame.type}`, pathOf(need, caller))
      // Include the subscription id only if it is not in use. Otherwise the error would end a running subscription with the same id.
      const isNew = 'sid' in frame && !this.#subscriptions.has(frame.sid)
      this.#link.sendError(error, { id: frameIdOf(frame), sid: isNew ? frame.sid : undefined })
      return false
    }
    if (caller.principal.id === CLUSTER_SECRET)
      auditSecretUse(caller, { operationId: `frame:${frame.type}`, path: pathOf(need, caller) })
    return true
  }

  #handle(frame: ClientFrame, data: Buffer, need: Need | undefined): void {
    switch (frame.type) {
      case 'auth':
        return this.#access.authenticate(frame)
      case 'subscribe':
      case 'watch':
        return this.#subscriptions.subscribe(frame, need!)
      case 'credit':
        return this.#subscriptions.grant(frame)
      case 'produce':
        return void this.#produces.store(frame, data)
      case 'seek':
        return this.#subscriptions.seek(frame)
      case 'unsubscribe':
        return void this.#subscriptions.unsubscribe(frame)
      case 'ack':
      case 'release':
      case 'drain':
      case 'pause':
        return this.#subscriptions.toGroup(frame, data.length)
      case 'ping':
        return this.#link.send({ type: 'pong', id: frame.id })
    }
  }
}

function pathOf({ topic }: Need, caller: Caller): string {
  return topic === undefined ? caller.path : `/v1/topics/${topic}`
}

function frameIdOf(frame: ClientFrame): string | undefined {
  return 'id' in frame ? frame.id : undefined
}
