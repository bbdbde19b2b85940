import type { Digest } from '../types/digest.ts'
import type { BrokerId, GroupId } from '../types/ids.ts'
import type { Message } from '../paxos/messages.ts'
import type { Heartbeat } from '../detector/heartbeat.ts'
import { ByteReader, MalformedFrameError } from './codec/byte-reader.ts'
import {
  FRAME_TYPE,
  encodeDigestFrame,
  encodeHeartbeatFrame,
  encodeMessageFrame,
  framesOf,
  type EncodedFrame,
} from './codec/frames.ts'
import type { SessionEnd } from './lanes/lane-session.ts'
import { laneOf } from './lanes/lanes.ts'
import { LANES, SILENCE_MS_MAX, type LaneName } from './limits.ts'
import type { QuietLog } from './quiet-log.ts'
import { OutgoingLane, type LaneContext } from './lanes/outgoing-lane.ts'
import { PendingRequests } from './pending-requests.ts'
import { RefusalWatch } from './lanes/refusal-watch.ts'
import { decodeAnswer, decodeError } from './codec/request-codec.ts'
import { isSameAddress, type PeerAddress, type PeerPlace, type PeerRequest } from './transport.ts'

export interface PeerLinkOptions {
  readonly peer: BrokerId
  readonly place: PeerPlace
  readonly context: LaneContext
  readonly log: QuietLog
  onHeard(): void
  onRefused(): void
  onDuplicateBrokerId(detail: string): void
}

/** Every so many attempts the peer is looked for elsewhere: seldom enough that two refusals in a row tell that it is gone. */
const ATTEMPTS_A_ROUND = 4

/**
 * The four lanes that this broker opens to one peer. `ctl` is always being opened; the others follow when it is open,
 * so that a peer that is gone costs one attempt at a time.
 */
export class PeerLink {
  readonly #options: PeerLinkOptions
  readonly #lanes: Readonly<Record<LaneName, OutgoingLane>>
  readonly #requests: PendingRequests
  readonly #refusals = new RefusalWatch()
  #place: PeerPlace
  /** Attempts to open `ctl` that failed. A session that ends is none: the next attempt goes where it was. */
  #failures = 0
  #isReached = false
  #controlHeardAtMs = 0
  #controlSentAtMs = 0

  constructor(options: PeerLinkOptions) {
    this.#place = options.place
    this.#options = options
    this.#lanes = {
      ctl: this.#lane('ctl'),
      data: this.#lane('data'),
      bulk: this.#lane('bulk'),
      fwd: this.#lane('fwd'),
    }
    this.#requests = new PendingRequests(this.#lanes.fwd)
  }

  /** Where the lanes are, or are tried now. */
  get address(): PeerAddress {
    const isElsewhere = this.#failures % ATTEMPTS_A_ROUND === ATTEMPTS_A_ROUND - 1
    return isElsewhere && this.#place.otherwise !== undefined ? this.#place.otherwise : this.#place
  }

  /** Takes over where the peer is. False when the lanes go to another address now: then the link has to be made anew. */
  follow(place: PeerPlace): boolean {
    const before = this.address
    this.#place = place
    return isSameAddress(before, this.address)
  }

  /** Opens `ctl` now if it is down. */
  open(): void {
    this.#lanes.ctl.dial()
  }

  sendMessage(group: GroupId, message: Message): void {
    const frame = encodeMessageFrame(group, message)
    const lane = laneOf(message, frame.byteLength)
    this.#offer(lane, frame, message.kind === 'accept' ? 'accept' : 'ordinary')
  }

  sendHeartbeat(heartbeat: Heartbeat): void {
    this.#offer('ctl', encodeHeartbeatFrame(heartbeat), 'heartbeat')
  }

  sendDigest(digest: Digest): void {
    this.#offer('ctl', encodeDigestFrame(digest), 'ordinary')
  }

  request(
    request: PeerRequest,
    options: { readonly timeoutMs: number; readonly signal?: AbortSignal | undefined },
  ): Promise<Uint8Array> {
    return this.#requests.send(request, options)
  }

  /** Something verified came in from the peer, on whichever lane of either side. */
  heard(): void {
    this.#refusals.heard(performance.now())
    this.#options.onHeard()
  }

  /**
   * Called now and then. A peer that is silent on `ctl`, though it was spoken to, has vanished: all lanes are opened anew.
   * Else each lane is looked at by itself, because a firewall may have forgotten one and not the others.
   */
  checkSilence(): void {
    const isSpokenTo = this.#lanes.ctl.state === 'open' && this.#controlSentAtMs > this.#controlHeardAtMs
    if (isSpokenTo && performance.now() - this.#controlHeardAtMs >= SILENCE_MS_MAX) {
      for (const lane of LANES) this.#lanes[lane].reset(`Nothing was heard for ${SILENCE_MS_MAX} ms.`)
    }
    for (const lane of LANES) this.#lanes[lane].checkSilence()
  }

  /** For good; rejects what waits. Resolves when every socket is gone. */
  async close(): Promise<void> {
    await Promise.all(LANES.map((lane) => this.#lanes[lane].close()))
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

  #offer(lane: LaneName, frame: EncodedFrame, rank: 'accept' | 'ordinary' | 'heartbeat'): void {
    if (lane === 'ctl') this.#controlSentAtMs = performance.now()
    this.#lanes[lane].offer({ ...frame, rank })
  }

  #onOpen(lane: LaneName): void {
    this.#refusals.interrupted()
    this.#options.log.ended(this.#topic())
    this.#options.log.ended(this.#topic('rejected'))
    if (lane === 'ctl') {
      this.#isReached = true
      this.#controlHeardAtMs = performance.now()
      for (const other of LANES) this.#lanes[other].dial()
    }
    this.heard()
  }

  #onFlush(lane: LaneName, flush: Buffer): void {
    if (lane === 'ctl') this.#controlHeardAtMs = performance.now()
    this.heard()
    try {
      for (const frame of framesOf(flush)) {
        this.#options.context.counters.lanes[lane].framesIn++
        if (lane !== 'fwd') throw new MalformedFrameError(`Nothing is answered on lane ${lane}.`)
        this.#onAnswer(frame.type, new ByteReader(frame.payload))
      }
    } catch (error) {
      if (!(error instanceof MalformedFrameError)) throw error
      this.#lanes[lane].reset(error.message)
      this.#options.context.counters.malformedFrames++
    }
  }

  #onAnswer(type: number, reader: ByteReader): void {
    if (type === FRAME_TYPE.ANSWER) {
      const { id, body } = decodeAnswer(reader)
      this.#requests.answered(id, body)
    } else if (type === FRAME_TYPE.ERROR) {
      const { id, error } = decodeError(reader)
      this.#requests.failed(id, error)
    } else {
      throw new MalformedFrameError(`A frame of type ${type} is no answer.`)
    }
  }

  #onEnd(lane: LaneName, end: SessionEnd): void {
    const { counters } = this.#options.context
    if (end.kind === 'forged') counters.authenticationFailures++
    if (end.kind === 'malformed') counters.malformedFrames++
    this.#report(lane, end)
    if (lane === 'fwd') this.#requests.laneLost(`The lane to the broker is gone: ${end.detail}`)
    if (lane !== 'ctl') return
    if (!this.#isReached) this.#failures++
    this.#isReached = false
    for (const other of LANES) this.#lanes[other].giveUpWaiting()
    if (end.kind === 'twin') this.#options.onDuplicateBrokerId(end.detail)
    if (end.kind !== 'refused') return this.#refusals.interrupted()
    if (this.#refusals.refused(performance.now())) this.#options.onRefused()
  }

  #report(lane: LaneName, end: SessionEnd): void {
    if (end.kind === 'closed') return
    const { peer, log } = this.#options
    const { address } = this
    const facts = { peer, lane, address: `${address.host}:${address.port}`, reason: end.detail }
    const isOrdinary = end.kind === 'refused' || end.kind === 'unreachable' || end.kind === 'lost'
    log.warnOnce(
      this.#topic(end.kind === 'twin' ? 'rejected' : end.kind),
      isOrdinary
        ? 'A broker cannot be reached.'
        : 'A broker does not accept this one, or is not who it should be.',
      facts,
    )
  }

  #topic(kind?: SessionEnd['kind']): string {
    const isOrdinary = kind === undefined || kind === 'refused' || kind === 'unreachable' || kind === 'lost'
    return `peer ${this.#options.peer} ${isOrdinary ? 'away' : kind}`
  }
}
