import type { BrokerId } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import { isSamePeer, isSameSelf, type LinkView, type PeerStore, type PeerView } from '../paxos/link-view.ts'
import type { Pulse } from './heartbeat.ts'

/** The failure detector's timings, in milliseconds of the monotonic clock (docs/explanation/protocol-leaders.md#leader-election). */
export interface DetectorTuning {
  readonly heartbeatMs: number
  /** A broker that is silent for this long counts as dead. */
  readonly suspectMs: number
  /** The local disk counts as stalled when a write has been pending for this long. */
  readonly stalledMs: number
}

export const DEFAULT_DETECTOR_TUNING: DetectorTuning = { heartbeatMs: 100, suspectMs: 1000, stalledMs: 2000 }

/** A link is down after this many missing heartbeats in either direction, so that a short pause does not count. */
const LINK_HEARTBEATS = 5
/** The send times of this many heartbeats are kept for each peer. */
const SENT_TIMES = 128

interface PeerState {
  bootId: string
  /** When any message last arrived; -Infinity if none has. */
  heardAtMs: number
  /** Two connections in a row were refused with nothing received in between, so the process is gone. */
  isRefused: boolean
  /** The transport cannot open a lane for records to this peer, although heartbeats get through. */
  isBlocked: boolean
  /** The sequence number of the last heartbeat sent to the peer. */
  sentSequence: number
  /** When each heartbeat was sent, indexed by its sequence modulo `SENT_TIMES`. */
  readonly sentAtMs: number[]
  acknowledged: number
  acknowledgedAtMs: number
  /** Since when the peer has had unacknowledged heartbeats. Infinity if it has none; -Infinity until it has first acknowledged all. */
  unansweredSinceMs: number
  receivedSequence: number
  heartbeatAtMs: number
  report: Report
}

type Report = Pick<Pulse, 'heard' | 'stalled' | 'draining' | 'full'> & {
  readonly store?: PeerStore | undefined
}

const NO_REPORT: Report = { heard: [], stalled: false, draining: false, full: false }

/**
 * A broker's failure detector, shared by all groups. It tracks which peers are alive and which links work in both
 * directions. It does no I/O: the host sends the heartbeats and passes the time, in monotonic milliseconds.
 */
export class Detector {
  readonly #self: BrokerId
  readonly #bootId: string
  readonly #tuning: DetectorTuning
  /** The state of each watched broker. Heartbeats from any other broker are ignored. */
  readonly #peers = new Map<BrokerId, PeerState>()
  #oldestPendingMs = 0
  #isDraining = false
  #isFull = false
  #view: LinkView = { selfStalled: false, selfDraining: false, selfFull: false, peers: new Map() }
  #hasMembersChanged = false
  #nowMs = 0

  constructor(options: {
    readonly self: BrokerId
    readonly bootId: string
    readonly tuning: DetectorTuning
  }) {
    const { heartbeatMs, suspectMs, stalledMs } = options.tuning
    invariant(heartbeatMs > 0 && suspectMs > 2 * heartbeatMs, 'Suspicion takes longer than two heartbeats.')
    invariant(stalledMs > 0, 'The stall threshold is positive.')
    this.#self = options.self
    this.#bootId = options.bootId
    this.#tuning = options.tuning
  }

  /** Sets the brokers to watch, keeping the state of those that remain. */
  setPeers(peers: readonly BrokerId[], nowMs: number): void {
    this.#nowMs = nowMs
    const wanted = new Set(peers)
    wanted.delete(this.#self)
    for (const peer of this.#peers.keys()) {
      if (wanted.has(peer)) continue
      this.#peers.delete(peer)
      this.#hasMembersChanged = true
    }
    for (const peer of wanted) {
      if (this.#peers.has(peer)) continue
      this.#hasMembersChanged = true
      this.#peers.set(peer, {
        bootId: '',
        heardAtMs: -Infinity,
        isRefused: false,
        isBlocked: false,
        sentSequence: 0,
        sentAtMs: [],
        acknowledged: 0,
        acknowledgedAtMs: -Infinity,
        unansweredSinceMs: -Infinity,
        receivedSequence: 0,
        heartbeatAtMs: -Infinity,
        report: NO_REPORT,
      })
    }
  }

  /** Sets the local status that heartbeats report. */
  setSelf(self: {
    readonly oldestPendingMs: number
    readonly draining: boolean
    readonly full: boolean
  }): void {
    this.#oldestPendingMs = self.oldestPendingMs
    this.#isDraining = self.draining
    this.#isFull = self.full
  }

  onHeartbeat(from: BrokerId, heartbeat: Pulse & Pick<Report, 'store'>, nowMs: number): void {
    const state = this.#peers.get(from)
    if (state === undefined) return
    this.#hear(state, nowMs)
    state.heartbeatAtMs = nowMs
    if (state.bootId !== heartbeat.bootId) {
      state.bootId = heartbeat.bootId
      state.receivedSequence = 0
    }
    // Ignore reordered heartbeats.
    if (heartbeat.sequence <= state.receivedSequence) return
    state.receivedSequence = heartbeat.sequence
    state.report = heartbeat
    // Ignore acknowledgements that are old, or above anything sent: the latter refer to heartbeats from before this broker's restart.
    if (heartbeat.acknowledged <= state.acknowledged || heartbeat.acknowledged > state.sentSequence) return
    state.acknowledged = heartbeat.acknowledged
    state.acknowledgedAtMs = nowMs
    if (state.acknowledged === state.sentSequence) state.unansweredSinceMs = Infinity
  }

  /** The maximum age of a received heartbeat, or undefined if unknown. It is younger than the local heartbeat that it acknowledges. */
  ageMaxMs(from: BrokerId, { acknowledged }: Pulse, nowMs: number): number | undefined {
    const state = this.#peers.get(from)
    if (state === undefined || acknowledged === 0) return undefined
    const laterCount = state.sentSequence - acknowledged
    if (laterCount < 0 || laterCount >= SENT_TIMES) return undefined
    return nowMs - state.sentAtMs[acknowledged % SENT_TIMES]!
  }

  /** Whether the peer's heartbeats arrive. A peer that only responds to this broker's connections is alive, but not heard. */
  isHeard(peer: BrokerId): boolean {
    const state = this.#peers.get(peer)
    if (state === undefined || !this.#isAlive(state)) return false
    return this.#nowMs - state.heartbeatAtMs <= this.#tuning.suspectMs
  }

  /** Any message counts as a sign of life. */
  onHeard(peer: BrokerId, nowMs: number): void {
    const state = this.#peers.get(peer)
    if (state !== undefined) this.#hear(state, nowMs)
  }

  #hear(state: PeerState, nowMs: number): void {
    this.#nowMs = nowMs
    // Forget the store of a peer that was considered dead. It may have restarted with another store; its next heartbeat will say.
    if (!this.#isAlive(state)) state.report = { ...state.report, store: undefined }
    state.heardAtMs = nowMs
    state.isRefused = false
  }

  /** Call after two refused connections in a row. The peer is suspected until it is heard from again. */
  onRefused(peer: BrokerId, nowMs: number): void {
    this.#nowMs = nowMs
    const state = this.#peers.get(peer)
    if (state !== undefined) state.isRefused = true
  }

  /** Sets whether records cannot be sent to the peer. If so, its heartbeats go unacknowledged, so both ends see the link as down. */
  onBlocked(peer: BrokerId, isBlocked: boolean): void {
    const state = this.#peers.get(peer)
    if (state !== undefined) state.isBlocked = isBlocked
  }

  /** When the peer's last message arrived (-Infinity if none has), and whether its process is known to be gone. */
  lastContact(peer: BrokerId): { readonly heardAtMs: number; readonly isRefused: boolean } {
    const { heardAtMs = -Infinity, isRefused = false } = this.#peers.get(peer) ?? {}
    return { heardAtMs, isRefused }
  }

  /** The liveness part of the next heartbeat. It consumes a sequence number, so the caller must send it. */
  heartbeat(to: BrokerId, nowMs: number): Pulse {
    const state = this.#peers.get(to)
    if (state !== undefined) {
      state.sentSequence++
      state.sentAtMs[state.sentSequence % SENT_TIMES] = nowMs
      state.unansweredSinceMs = Math.min(state.unansweredSinceMs, nowMs)
    }
    return {
      bootId: this.#bootId,
      sequence: state?.sentSequence ?? 0,
      acknowledged: state?.isBlocked === false ? state.receivedSequence : 0,
      heard: [...this.#peers.keys()].filter((peer) => this.#isLinked(peer)),
      stalled: this.#isStalled,
      draining: this.#isDraining,
      full: this.#isFull,
    }
  }

  get #isStalled(): boolean {
    return this.#oldestPendingMs > this.#tuning.stalledMs
  }

  #isAlive(state: PeerState): boolean {
    return !state.isRefused && this.#nowMs - state.heardAtMs <= this.#tuning.suspectMs
  }

  /** The peer's messages arrive, and it acknowledges this broker's heartbeats. */
  #isLinked(peer: BrokerId): boolean {
    const state = this.#peers.get(peer)
    if (state === undefined || state.isBlocked || !this.#isAlive(state)) return false
    const oldestMs = this.#nowMs - this.#tuning.heartbeatMs * LINK_HEARTBEATS
    const acknowledges = Math.max(state.acknowledgedAtMs, state.unansweredSinceMs) >= oldestMs
    return state.heardAtMs >= oldestMs && acknowledges
  }

  /** Updates the view and returns whether it changed. Call every heartbeatMs, and after onRefused and onHeartbeat. */
  tick(nowMs: number): boolean {
    this.#nowMs = Math.max(this.#nowMs, nowMs)
    const isSame = !this.#hasMembersChanged && this.#isViewCurrent()
    if (isSame) return false
    const peers = new Map<BrokerId, PeerView>()
    for (const peer of this.#peers.keys()) peers.set(peer, this.#describe(peer))
    this.#view = { ...this.#own(), peers }
    this.#hasMembersChanged = false
    return true
  }

  #own(): Omit<LinkView, 'peers'> {
    return { selfStalled: this.#isStalled, selfDraining: this.#isDraining, selfFull: this.#isFull }
  }

  #isViewCurrent(): boolean {
    if (!isSameSelf(this.#view, this.#own())) return false
    for (const [peer, view] of this.#view.peers) {
      if (!isSamePeer(view, this.#describe(peer))) return false
    }
    return true
  }

  /**
   * Builds the view of one peer. A dead peer has no links; a live one has those in its last heartbeat. That list may be stale if the peer
   * responds but sends no heartbeats (it is starting, or cannot open connections). A link then counts only if its other end reports it too,
   * so that a stale list cannot keep the peer the leader. The link to this broker is judged locally, where changes show sooner.
   */
  #describe(peer: BrokerId): PeerView {
    const state = this.#peers.get(peer)
    invariant(state !== undefined, 'Only watched peers are described.')
    const alive = this.#isAlive(state)
    const links = new Set<BrokerId>([peer])
    const isReportCurrent = this.isHeard(peer)
    for (const other of alive ? state.report.heard : [])
      if (other !== this.#self && (isReportCurrent || this.#reportsLink(other, peer))) links.add(other)
    if (this.#isLinked(peer)) links.add(this.#self)
    const { stalled, draining, full, store } = state.report
    return { alive, bootId: state.bootId, stalled, draining, full, links, store }
  }

  #reportsLink(peer: BrokerId, to: BrokerId): boolean {
    return this.isHeard(peer) && this.#peers.get(peer)!.report.heard.includes(to)
  }

  /** An immutable snapshot of which peers are alive and linked, as of the last `tick`. */
  get view(): LinkView {
    return this.#view
  }
}
