import { EventEmitter } from 'node:events'
import type { Clock } from '../../base/time/clock.ts'
import { PauseDetector } from '../../base/time/pause-detector.ts'
import { Ticker } from '../../base/time/ticker.ts'
import { storeId, type BrokerId, type StoreId } from '../../base/ids.ts'
import type { ClusterTime } from '../../consensus/detector/cluster-time.ts'
import type { Detector } from '../../consensus/detector/detector.ts'
import type { Heartbeat } from '../../consensus/detector/heartbeat.ts'
import { SlowDisk } from '../../consensus/detector/slow-disk.ts'
import type { StorageLossDetector } from '../../consensus/detector/storage-loss-detector.ts'
import { isFitToLead, isSamePeer, isSameSelf, type LinkView } from '../../consensus/paxos/link-view.ts'
import type { StoreUsage } from '../storage/log-store.ts'
import type { Placements } from './group-kind.ts'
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
}

/** Drives the failure detector and notifies the affected groups. Heartbeats are per peer, not per group. */
export class Heartbeats {
  /**
   * `change`: the view of the peers changed. `fenced`: this broker's store has lost writes and must not vote.
   * `heartbeat`: a peer's heartbeat has arrived.
   */
  readonly events = new EventEmitter<{
    change: [LinkView]
    fenced: []
    heartbeat: [from: BrokerId, isNewProcess: boolean]
  }>()
  readonly #options: HeartbeatOptions
  #peers: readonly BrokerId[] = []
  #view: LinkView | undefined
  #isDraining = false
  #isFull = false
  readonly #slowDisk = new SlowDisk()
  #diskSlowAtMs = -Infinity
  #fullChangedAtMs = -Infinity
  #isStarted = false
  readonly #checkPauses: PauseDetector
  readonly #sendPauses: PauseDetector
  /** How long this process was paused while the oldest pending write waited. */
  #pausedMs = 0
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

  /** The failure detector does not suspect the peer. False for this broker itself. */
  isAlive(broker: BrokerId): boolean {
    return this.#view?.peers.get(broker)?.alive ?? false
  }

  isHeard(peer: BrokerId): boolean {
    return this.#options.detector.isHeard(peer)
  }

  lastContact(peer: BrokerId): ReturnType<Detector['lastContact']> {
    return this.#options.detector.lastContact(peer)
  }

  /** The peer is alive and not draining, and its disk is neither full nor stalled. */
  mayLead(broker: BrokerId): boolean {
    return isFitToLead(this.#view?.peers.get(broker))
  }

  /** Whether this broker or a peer has reported a nearly full disk. */
  isFull(broker: BrokerId): boolean {
    return broker === this.#options.self ? this.#isFull : this.#view?.peers.get(broker)?.full === true
  }

  /** When the local disk was last slow, became full, or stopped being full. -Infinity if never. */
  get diskTroubleAtMs(): number {
    return Math.max(this.#diskSlowAtMs, this.#fullChangedAtMs)
  }

  get diskSlowAtMs(): number {
    return this.#diskSlowAtMs
  }

  /** Whether the peer is alive and has reported a store that may vote: not fenced or declared lost, and `expected` if that is given. */
  votesWith(broker: BrokerId, expected: StoreId | undefined): boolean {
    if (!this.isAlive(broker)) return false
    const store = this.#view?.peers.get(broker)?.store
    if (store === undefined || this.#options.lossDetector.givenUp.has(store.storeId)) return false
    return !store.isFenced && (expected === undefined || expected === store.storeId)
  }

  /** Whether the peer may run on a store that an unsafe recovery declared lost. Its log must never reach the replicas here. */
  mayBeGivenUp(broker: BrokerId): boolean {
    const { givenUp } = this.#options.lossDetector
    if (givenUp.size === 0) return false
    const store = this.#view?.peers.get(broker)?.store
    return store === undefined || givenUp.has(store.storeId)
  }

  get givenUp(): ReadonlySet<StoreId> {
    return this.#options.lossDetector.givenUp
  }

  /** Permanently excludes these stores of other brokers, which an unsafe recovery has declared lost. */
  giveUp(stores: readonly StoreId[]): void {
    if (this.#options.lossDetector.giveUp(stores)) this.#publishStoreStatus()
  }

  setPeers(peers: readonly BrokerId[]): void {
    this.#peers = peers
    this.#options.time.setPeers(peers)
    this.#options.detector.setPeers(peers, this.#options.clock.nowMs())
  }

  /** Starts sending heartbeats, and passing the store's status to the replicas. Call this after `StorageLossDetector.began`. */
  start(): void {
    this.#options.registry.storeStatusChanged(this.#options.lossDetector.storeStatus)
    this.#isStarted = true
    this.#ticker.runNow()
  }

  /** Fences this broker's store: its groups stop voting, and its peers are notified. */
  exclude(): void {
    if (!this.#options.lossDetector.exclude()) return
    this.#publishStoreStatus()
    this.#sendAll()
  }

  /** Tells this broker's replicas whether they may have forgotten votes. */
  setInDoubt(isInDoubt: boolean): void {
    this.#options.lossDetector.setInDoubt(isInDoubt)
    this.#publishStoreStatus()
  }

  /** Announces a shutdown, so that peers no longer choose this broker as a leader. */
  drain(): void {
    this.#isDraining = true
    this.#sendAll()
    this.#check()
  }

  /** Announces whether the disk is full. Peers avoid a full broker as a leader. */
  setFull(isFull: boolean): void {
    if (isFull === this.#isFull) return
    this.#isFull = isFull
    this.#fullChangedAtMs = this.#options.clock.nowMs()
    if (!this.#isStarted) return
    this.#sendAll()
    this.#check()
  }

  stop(): void {
    this.#ticker.stop()
  }

  heard(peer: BrokerId): void {
    this.#options.detector.onHeard(peer, this.#options.clock.nowMs())
  }

  refused(peer: BrokerId): void {
    this.#options.detector.onRefused(peer, this.#options.clock.nowMs())
    this.#check()
  }

  blocked(peer: BrokerId, isBlocked: boolean): void {
    this.#options.detector.onBlocked(peer, isBlocked)
  }

  received(from: BrokerId, heartbeat: Heartbeat): void {
    const { detector, lossDetector, time, clock } = this.#options
    const ageMaxMs = detector.ageMaxMs(from, heartbeat, clock.nowMs())
    if (ageMaxMs !== undefined)
      time.heard(from, heartbeat.wallMs, ageMaxMs, heartbeat.jumpMs, heartbeat.isClockConfirmed)
    const isNewProcess = lossDetector.peer(from)?.bootId !== heartbeat.bootId
    this.events.emit('heartbeat', from, isNewProcess)
    const hasStoreStatusChanged = lossDetector.onHeartbeat(from, heartbeat)
    detector.onHeartbeat(from, heartbeat, clock.nowMs())
    // Respond to a restarted peer immediately: it cannot vote until other brokers confirm that its store lost no writes.
    if (isNewProcess && this.#isStarted) this.#send(from)
    if (hasStoreStatusChanged) this.#publishStoreStatus()
    this.#check()
  }

  #publishStoreStatus(): void {
    const { registry, lossDetector } = this.#options
    if (this.#isStarted) registry.storeStatusChanged(lossDetector.storeStatus)
    if (lossDetector.storeStatus.isFenced) this.events.emit('fenced')
  }

  #beat(): void {
    this.#sendAll()
    this.#check()
  }

  #sendAll(): void {
    const { detector, store, clock } = this.#options
    const oldestPendingMs = this.#withoutPauses(store.usage().oldestPendingMs)
    if (this.#slowDisk.look(oldestPendingMs)) this.#diskSlowAtMs = clock.nowMs()
    detector.setSelf({
      oldestPendingMs,
      draining: this.#isDraining,
      full: this.#isFull,
    })
    for (const peer of this.#peers) this.#send(peer)
  }

  /** Subtracts process pauses from the wait of a write. The disk may have completed it during the pause. */
  #withoutPauses(waitedMs: number): number {
    const pausedMs = this.#sendPauses.check(this.#options.clock.nowMs())
    this.#pausedMs = Math.min(waitedMs, this.#pausedMs + pausedMs)
    return waitedMs - this.#pausedMs
  }

  #send(peer: BrokerId): void {
    const { detector, lossDetector, time, store, clock, send } = this.#options
    const report = lossDetector.report(peer, store.durableLsn)
    if (report !== undefined)
      send(peer, { ...detector.heartbeat(peer, clock.nowMs()), ...time.reading(), store: report })
  }

  /** Checks which peers are alive. If this process was paused, first waits two event loop iterations to read buffered heartbeats. */
  #check(): void {
    const { clock } = this.#options
    const wasPaused = this.#checkPauses.check(clock.nowMs()) > 0
    if (this.#isCatchingUp) return
    if (!wasPaused) return this.#updateView()
    this.#isCatchingUp = true
    clock.soon(() =>
      clock.soon(() => {
        this.#isCatchingUp = false
        if (this.#isStarted && !this.#ticker.isStopped) this.#updateView()
      }),
    )
  }

  #updateView(): void {
    const { detector, clock, registry } = this.#options
    if (!detector.tick(clock.nowMs()) && this.#view !== undefined) return
    const before = this.#view
    this.#view = detector.view
    registry.linksChanged(this.#view, changedBrokers(before, this.#view))
    this.events.emit('change', this.#view)
  }
}

/**
 * Reports whether brokers can vote and have disk space, judged by their heartbeats and the metadata. This broker itself always counts as
 * voting. To find out whether a call can get to a broker, use `Routes.reaches`.
 */
export class Peers {
  readonly #self: BrokerId
  readonly #heartbeats: Heartbeats
  readonly #metadata: Placements

  constructor(self: BrokerId, heartbeats: Heartbeats, metadata: Placements) {
    this.#self = self
    this.#heartbeats = heartbeats
    this.#metadata = metadata
  }

  /** Whether the broker is alive and not fenced. A broker on a new store counts, because it is about to get its votes back. */
  readonly isVoting = (broker: BrokerId): boolean =>
    broker === this.#self || this.#heartbeats.votesWith(broker, this.#metadata.currentStore(broker))

  /** Like `isVoting`, but the broker must run on the store that the metadata lists for it. Only that store votes in a new partition. */
  readonly isVotingAsRegistered = (broker: BrokerId): boolean => {
    const member = this.#metadata.broker(broker)
    return broker === this.#self || this.#heartbeats.votesWith(broker, member && storeId(member.store))
  }

  readonly isFull = (broker: BrokerId): boolean => this.#heartbeats.isFull(broker)

  /** Whether the broker's registered store is being replaced, or was declared lost in an unsafe recovery. */
  readonly isStoreLost = (broker: BrokerId): boolean => {
    const { store, pendingStore } = this.#metadata.broker(broker)!
    return pendingStore !== undefined || this.#heartbeats.givenUp.has(storeId(store))
  }
}

/** Compares two results of the failure detector. Returns the peers whose status or links differ, or 'self' if this broker's status does. */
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
