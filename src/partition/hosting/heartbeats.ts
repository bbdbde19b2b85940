import type { Clock } from '../../time/clock.ts'
import { PauseDetector } from '../../time/pause-detector.ts'
import { Ticker } from '../../time/ticker.ts'
import type { BrokerId, StoreId } from '../../types/ids.ts'
import type { ClusterTime } from '../../detector/cluster-time.ts'
import type { Detector } from '../../detector/detector.ts'
import type { Heartbeat } from '../../detector/heartbeat.ts'
import { SlowDisk } from '../../detector/slow-disk.ts'
import type { StorageLossDetector } from '../../detector/storage-loss-detector.ts'
import { isFitToLead, isSamePeer, isSameSelf, type LinkView } from '../../paxos/link-view.ts'
import type { StoreUsage } from '../../storage/log-store.ts'
import type { Registry } from './registry.ts'

export interface HeartbeatOptions {
  readonly self: BrokerId
  readonly detector: Detector
  readonly lossDetector: StorageLossDetector
  readonly time: ClusterTime
  readonly registry: Registry
  readonly clock: Clock
  readonly heartbeatMs: number
  readonly store: { usage(): StoreUsage; readonly durableLsn: number }
  send(to: BrokerId, heartbeat: Heartbeat): void
  /** A broker came, went, or changed its mind about others. */
  onChange(view: LinkView): void
  /** Somebody saw more of the own store than this start found: it must not vote. */
  onForgotten(): void
}

/** Drives the failure detector: one heartbeat a peer and interval, whatever the number of groups, and word to the groups concerned. */
export class Heartbeats {
  readonly #options: HeartbeatOptions
  #peers: readonly BrokerId[] = []
  #view: LinkView | undefined
  #isDraining = false
  #isFull = false
  readonly #slowDisk = new SlowDisk()
  #diskTroubleAtMs = -Infinity
  #isStarted = false
  readonly #checkPauses: PauseDetector
  readonly #sendPauses: PauseDetector
  /** How much of the time that the oldest write has waited this process stood still. */
  #sleptMs = 0
  #isCatchingUp = false
  readonly #ticker: Ticker

  constructor(options: HeartbeatOptions) {
    this.#options = options
    this.#checkPauses = new PauseDetector(2 * options.heartbeatMs)
    this.#sendPauses = new PauseDetector(2 * options.heartbeatMs)
    this.#ticker = new Ticker(options.clock, options.heartbeatMs, () => this.#beat())
  }

  get view(): LinkView | undefined {
    return this.#view
  }

  isAlive(broker: BrokerId): boolean {
    return this.#view?.peers.get(broker)?.alive ?? false
  }

  /** Heard, neither about to stop nor short of room or of its disk's answers: a leadership may be handed to it. */
  mayLead(broker: BrokerId): boolean {
    return isFitToLead(this.#view?.peers.get(broker))
  }

  /** Whether the disk of a broker, also of this one, is nearly full, as far as it has said so. */
  isFull(broker: BrokerId): boolean {
    return broker === this.#options.self ? this.#isFull : this.#view?.peers.get(broker)?.full === true
  }

  /** When the own disk was last seen to answer slowly, to fill, or to have room again; -Infinity: never. */
  get diskTroubleAtMs(): number {
    return this.#diskTroubleAtMs
  }

  /** Alive, and with a disk that remembers: the registered one, as far as both are known. */
  isVoting(broker: BrokerId, registered: StoreId | undefined): boolean {
    if (!this.isAlive(broker)) return false
    const store = this.#view?.peers.get(broker)?.store
    if (store === undefined) return true
    return !store.isFenced && (registered === undefined || registered === store.storeId)
  }

  setPeers(peers: readonly BrokerId[]): void {
    this.#peers = peers
    this.#options.time.setPeers(peers)
    this.#options.detector.setPeers(peers, this.#options.clock.nowMs())
  }

  /** After the witness began. From here on who vouches for the own store is told to the groups. */
  start(): void {
    this.#options.registry.storeStatusChanged(this.#options.lossDetector.storeStatus)
    this.#isStarted = true
    this.#ticker.runNow()
  }

  /** The own store is known to have forgotten: no group votes any more, and the others are told. */
  exclude(): void {
    if (!this.#options.lossDetector.exclude()) return
    this.#publishStoreStatus()
    this.#sendAll()
  }

  /** Tells peers that this broker is about to stop: nobody counts on it as a leader any more. */
  drain(): void {
    this.#isDraining = true
    this.#sendAll()
    this.#look()
  }

  /** Tells peers whether this broker's disk has room: without, nobody counts on it as a leader. */
  setFull(isFull: boolean): void {
    if (isFull === this.#isFull) return
    this.#isFull = isFull
    this.#diskTroubleAtMs = this.#options.clock.nowMs()
    if (!this.#isStarted) return
    this.#sendAll()
    this.#look()
  }

  stop(): void {
    this.#ticker.stop()
  }

  heard(peer: BrokerId): void {
    this.#options.detector.onHeard(peer, this.#options.clock.nowMs())
  }

  refused(peer: BrokerId): void {
    this.#options.detector.onRefused(peer, this.#options.clock.nowMs())
    this.#look()
  }

  received(from: BrokerId, heartbeat: Heartbeat): void {
    const { detector, lossDetector, time, clock } = this.#options
    time.heard(from, heartbeat.wallMs)
    const isNewProcess = lossDetector.peer(from)?.bootId !== heartbeat.bootId
    const hasStoreStatusChanged = lossDetector.onHeartbeat(from, heartbeat)
    detector.onHeartbeat(from, heartbeat, clock.nowMs())
    // A start is answered at once: until then it may not vote.
    if (isNewProcess && this.#isStarted) this.#send(from)
    if (hasStoreStatusChanged) this.#publishStoreStatus()
    this.#look()
  }

  #publishStoreStatus(): void {
    const { registry, lossDetector, onForgotten } = this.#options
    if (this.#isStarted) registry.storeStatusChanged(lossDetector.storeStatus)
    if (lossDetector.storeStatus.isFenced) onForgotten()
  }

  #beat(): void {
    this.#sendAll()
    this.#look()
  }

  #sendAll(): void {
    const { detector, store, clock } = this.#options
    const oldestPendingMs = this.#awake(store.usage().oldestPendingMs)
    if (this.#slowDisk.look(oldestPendingMs)) this.#diskTroubleAtMs = clock.nowMs()
    detector.setSelf({
      oldestPendingMs,
      draining: this.#isDraining,
      full: this.#isFull,
    })
    for (const peer of this.#peers) this.#send(peer)
  }

  /** Of the time that a write has waited what this process was awake for: what the disk answered meanwhile is not seen yet. */
  #awake(waitedMs: number): number {
    const sleptMs = this.#sendPauses.check(this.#options.clock.nowMs())
    this.#sleptMs = Math.min(waitedMs, this.#sleptMs + sleptMs)
    return waitedMs - this.#sleptMs
  }

  #send(peer: BrokerId): void {
    const { detector, lossDetector, time, store, clock, send } = this.#options
    const report = lossDetector.report(peer, store.durableLsn)
    if (report !== undefined)
      send(peer, { ...detector.heartbeat(peer, clock.nowMs()), wallMs: time.ownMs, store: report })
  }

  /**
   * Nobody is judged by a silence that was this process's own: after it stood still, what has come meanwhile is read first, which
   * takes two turns of the event loop at most.
   */
  #look(): void {
    const { clock } = this.#options
    const wasPaused = this.#checkPauses.check(clock.nowMs()) > 0
    if (this.#isCatchingUp) return
    if (!wasPaused) return this.#judge()
    this.#isCatchingUp = true
    clock.soon(() =>
      clock.soon(() => {
        this.#isCatchingUp = false
        if (this.#isStarted && !this.#ticker.isStopped) this.#judge()
      }),
    )
  }

  #judge(): void {
    const { detector, clock, registry, onChange } = this.#options
    if (!detector.tick(clock.nowMs()) && this.#view !== undefined) return
    const before = this.#view
    this.#view = detector.view
    registry.linksChanged(this.#view, changedBrokers(before, this.#view))
    onChange(this.#view)
  }
}

/** Whose view differs; 'self' when this broker's own state does, which concerns every group. */
export function changedBrokers(before: LinkView | undefined, now: LinkView): ReadonlySet<BrokerId> | 'self' {
  if (before === undefined || !isSameSelf(before, now)) return 'self'
  const changed = new Set<BrokerId>()
  for (const [broker, peer] of now.peers) {
    const known = before.peers.get(broker)
    if (known === undefined || !isSamePeer(known, peer)) changed.add(broker)
  }
  for (const broker of before.peers.keys()) if (!now.peers.has(broker)) changed.add(broker)
  return changed
}
