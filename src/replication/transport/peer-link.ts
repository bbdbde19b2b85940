import { MalformedBytesError } from '../../base/codec/bytes.ts'
import type { Heartbeat } from '../../consensus/detector/heartbeat.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import type { Digest } from '../digest.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import type { Clock } from '../../base/time/clock.ts'
import {
  decodePayload,
  encodeFrame,
  FRAME,
  encodeMessageFrame,
  framesOf,
  laneOf,
  type EncodedFrame,
  type ReceivedFrame,
} from './codec/frames.ts'
import { GOODBYE_ID } from './codec/request-codec.ts'
import type { LaneContext } from './lanes/lane-context.ts'
import type { FrameRank } from './lanes/lane-queue.ts'
import type { SessionEnd } from './lanes/lane-session.ts'
import { OutgoingLane } from './lanes/outgoing-lane.ts'
import { LANES, SILENCE_MS_MAX, type LaneName } from './limits.ts'
import { PendingRequests } from './pending-requests.ts'
import { isSameAddress, type PeerAddress, type PeerLocation, type PeerRequest } from './transport.ts'

export interface PeerLinkOptions {
  readonly peer: BrokerId
  readonly location: PeerLocation
  readonly context: LaneContext
  onHeard(): void
  onRefused(): void
  onBlocked(isBlocked: boolean): void
  onDuplicateBrokerId(detail: string): void
}

/**
 * While connecting fails, one attempt in this many uses the peer's fallback address. The main address still gets consecutive attempts,
 * because it takes two refused connections in a row to declare a process dead.
 */
const FALLBACK_PERIOD = 4
/** The link counts as blocked once a lane has failed this many times in a row while the control lane was open. */
const BLOCKED_AFTER_ENDS = 3
const BLOCKED_WARNING =
  'A broker gets heartbeats, but a connection for records cannot be opened, so the link counts as down. Check the MTU and the firewalls between the two.'

/**
 * The four lanes from this broker to one peer. The control lane (`ctl`) always reconnects. The others connect only while it is open, so an
 * unreachable peer costs one attempt at a time.
 */
export class PeerLink {
  readonly #options: PeerLinkOptions
  readonly #clock: Clock
  readonly #lanes: Readonly<Record<LaneName, OutgoingLane>>
  readonly #requests: PendingRequests
  readonly #refusals = new RefusalWatch()
  #location: PeerLocation
  /** Failed attempts to open the control lane. Losing an open connection does not count, so the next attempt uses the same address. */
  #failures = 0
  #isReached = false
  /** How often each lane except the control lane has failed since it was last opened. */
  readonly #ends = new Map<LaneName, number>()
  #isBlocked = false
  #controlHeardAtMs = 0
  #controlSentAtMs = 0

  constructor(options: PeerLinkOptions) {
    this.#location = options.location
    this.#options = options
    this.#clock = options.context.clock
    this.#lanes = {
      ctl: this.#lane('ctl'),
      data: this.#lane('data'),
      bulk: this.#lane('bulk'),
      fwd: this.#lane('fwd'),
    }
    this.#requests = new PendingRequests(this.#lanes.fwd, options.context)
  }

  /** The address that is currently connected or being dialled. */
  get address(): PeerAddress {
    const isFallback = this.#failures % FALLBACK_PERIOD === FALLBACK_PERIOD - 1
    return isFallback && this.#location.otherwise !== undefined ? this.#location.otherwise : this.#location
  }

  /** Updates the peer's addresses. Returns false if the current address changed, so the link must be replaced. */
  follow(location: PeerLocation): boolean {
    const before = this.address
    this.#location = location
    return isSameAddress(before, this.address)
  }

  /** Opens the control lane now if it is down. The other lanes follow once it is open. */
  open(): void {
    this.#lanes.ctl.dial()
  }

  sendMessage(group: GroupId, message: Message): void {
    const frame = encodeMessageFrame(group, message)
    const lane = laneOf(message, frame.byteLength)
    this.#offer(lane, frame, message.kind === 'accept' ? 'accept' : 'ordinary')
  }

  sendHeartbeat(heartbeat: Heartbeat): void {
    this.#offer('ctl', encodeFrame(0, FRAME.HEARTBEAT, heartbeat), 'heartbeat')
  }

  sendDigest(digest: Digest): void {
    this.#offer('ctl', encodeFrame(0, FRAME.DIGEST, digest), 'ordinary')
  }

  request(
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array> {
    return this.#requests.send(request, options)
  }

  /** Records that authenticated data arrived from the peer, on any incoming or outgoing lane. */
  heard(): void {
    this.#refusals.heard(this.#clock.nowMs())
    this.#options.onHeard()
  }

  /**
   * Call it periodically. If the peer stops responding on `ctl`, all lanes reconnect. Each lane is also checked
   * separately, because a firewall may drop a single connection.
   */
  checkSilence(): void {
    const isAwaitingKeepalive =
      this.#lanes.ctl.state === 'open' && this.#controlSentAtMs > this.#controlHeardAtMs
    if (isAwaitingKeepalive && this.#clock.nowMs() - this.#controlHeardAtMs >= SILENCE_MS_MAX) {
      for (const lane of LANES) this.#lanes[lane].reset(`No data arrived for ${SILENCE_MS_MAX} ms.`)
    }
    for (const lane of LANES) this.#lanes[lane].checkSilence()
  }

  /** Closes the link permanently and rejects pending requests. */
  close(): void {
    this.#ends.clear()
    this.#checkBlocked()
    for (const lane of LANES) this.#lanes[lane].close()
  }

  #lane(lane: LaneName): OutgoingLane {
    const { peer, context } = this.#options
    return new OutgoingLane({
      lane,
      peer,
      context,
      address: () => this.address,
      mayDial: () => lane === 'ctl' || this.#lanes.ctl.state === 'open',
      onOpen: () => this.#onOpen(lane),
      onFlush: (flush) => this.#onFlush(lane, flush),
      onEnd: (end) => this.#onEnd(lane, end),
    })
  }

  #offer(lane: LaneName, { chunks, byteLength }: EncodedFrame, rank: FrameRank): void {
    if (lane === 'ctl') this.#controlSentAtMs = this.#clock.nowMs()
    this.#lanes[lane].offer({ chunks, byteLength, rank })
  }

  #onOpen(lane: LaneName): void {
    this.#ends.delete(lane)
    this.#checkBlocked()
    this.#refusals.interrupted()
    this.#options.context.log.ended(this.#topic())
    this.#options.context.log.ended(this.#topic('rejected'))
    if (lane === 'ctl') {
      this.#isReached = true
      this.#controlHeardAtMs = this.#clock.nowMs()
      for (const other of LANES) this.#lanes[other].dial()
    }
    this.heard()
  }

  #onFlush(lane: LaneName, flush: Buffer): void {
    if (lane === 'ctl') this.#controlHeardAtMs = this.#clock.nowMs()
    this.heard()
    try {
      for (const frame of framesOf(flush)) {
        this.#options.context.counters.lanes[lane].framesIn++
        if (lane !== 'fwd') throw new MalformedBytesError(`Unexpected response frame on lane ${lane}.`)
        this.#onResponse(frame)
      }
    } catch (error) {
      if (!(error instanceof MalformedBytesError)) throw error
      this.#lanes[lane].reset(error.message)
      this.#options.context.counters.malformedFrames++
    }
  }

  #onResponse(frame: ReceivedFrame): void {
    if (frame.type === FRAME.RESPONSE.type) {
      const { id, body } = decodePayload(FRAME.RESPONSE, frame)
      this.#requests.succeeded(id, body)
    } else if (frame.type === FRAME.FAILURE.type) {
      const { id, error } = decodePayload(FRAME.FAILURE, frame)
      this.#requests.failed(id, error)
      if (id === GOODBYE_ID) this.#lanes.fwd.reset(error.message)
    } else {
      throw new MalformedBytesError(`A frame of type ${frame.type} is not a response.`)
    }
  }

  #onEnd(lane: LaneName, end: SessionEnd): void {
    const { counters } = this.#options.context
    if (end.kind === 'forged') counters.authenticationFailures++
    if (end.kind === 'malformed') counters.malformedFrames++
    this.#report(lane, end)
    if (lane === 'fwd') this.#requests.laneLost(`The connection to the broker was lost: ${end.detail}`)
    if (lane !== 'ctl') {
      if (this.#lanes.ctl.state === 'open') this.#ends.set(lane, (this.#ends.get(lane) ?? 0) + 1)
      return this.#checkBlocked()
    }
    if (!this.#isReached) this.#failures++
    this.#isReached = false
    for (const other of LANES) this.#lanes[other].dropQueued()
    if (end.kind === 'duplicate') this.#options.onDuplicateBrokerId(end.detail)
    if (end.kind !== 'refused') return this.#refusals.interrupted()
    if (this.#refusals.refused(this.#clock.nowMs())) this.#options.onRefused()
  }

  #checkBlocked(): void {
    const isBlocked = [...this.#ends.values()].some((count) => count >= BLOCKED_AFTER_ENDS)
    if (isBlocked === this.#isBlocked) return
    this.#isBlocked = isBlocked
    const { peer, context, onBlocked } = this.#options
    const topic = `peer ${peer} blocked`
    if (isBlocked) context.log.warnOnce(topic, BLOCKED_WARNING, { peer })
    else context.log.ended(topic)
    onBlocked(isBlocked)
  }

  #report(lane: LaneName, end: SessionEnd): void {
    if (end.kind === 'closed') return
    const { peer, context } = this.#options
    const { address } = this
    const facts = { peer, lane, address: `${address.host}:${address.port}`, reason: end.detail }
    const isOrdinary = end.kind === 'refused' || end.kind === 'unreachable' || end.kind === 'lost'
    context.log.warnOnce(
      this.#topic(end.kind === 'duplicate' ? 'rejected' : end.kind),
      isOrdinary ? 'A broker cannot be reached.' : 'A peer rejected the connection or sent invalid data.',
      facts,
    )
  }

  #topic(kind?: SessionEnd['kind']): string {
    const isOrdinary = kind === undefined || kind === 'refused' || kind === 'unreachable' || kind === 'lost'
    return `peer ${this.#options.peer} ${isOrdinary ? 'away' : kind}`
  }
}

/**
 * Distinguishes a dead process from a silent one. The peer is dead after two consecutive refused connections with no
 * data received since the first (docs/explanation/protocol-leaders.md#leader-election). The caller spaces the attempts 50 ms apart.
 */
export class RefusalWatch {
  #firstAtMs: number | undefined
  #heardAtMs = -Infinity
  #hasReported = false

  heard(nowMs: number): void {
    this.#heardAtMs = nowMs
  }

  /** Records a refused connection. Returns true if the peer is dead, but only once per outage. */
  refused(nowMs: number): boolean {
    if (this.#firstAtMs === undefined || this.#heardAtMs >= this.#firstAtMs) {
      this.#firstAtMs = nowMs
      this.#hasReported = false
      return false
    }
    if (this.#hasReported) return false
    this.#hasReported = true
    return true
  }

  /** Records any other outcome of an attempt, which ends the series of refusals. */
  interrupted(): void {
    this.#firstAtMs = undefined
  }
}
