import { formatBallot, NO_BALLOT, sameBallot, type Ballot } from '../paxos/ballot.ts'
import type { Effect, PaxosEvent } from '../paxos/effects.ts'
import type { Message } from '../paxos/messages.ts'
import type { Entry } from '../paxos/state.ts'
import type { OriginRun } from './recent-history.ts'
import { Archive, QUIET_MS, type Chapter } from './archive.ts'
import { EVENT_NUMBERS, pack, unpack } from './packed.ts'
import { RING_EVENTS } from './ring.ts'
import { traceOf } from './trace-of.ts'
import type { Tracer } from './tracer.ts'

/** The most accept-phase events that one replica traces per second. A slot takes about ten at a leader of three replicas. */
export const GROUP_EVENTS_PER_SECOND = 256
/** How many accept-phase events are archived before and after a change of role: enough for one slot each. */
const EVENTS_BEFORE = 12
const EVENTS_AFTER = 20
/** The number of slots for which a replica remembers who proposed them. */
export const LOG_END_SLOTS = 64

/** Asks a replica for its trace events after ring buffer `position` and archive `version`, and optionally for those of one slot. */
export interface TraceRequest {
  readonly position: number
  readonly version: number
  readonly slot?: number | undefined
}

export interface TraceReport {
  readonly position: number
  readonly version: number
  /** The latest accept-phase events, encoded by `pack`. */
  readonly recent: readonly number[]
  readonly aroundSlot: readonly number[]
  readonly chapters: readonly Chapter[]
}

/**
 * Decides which trace events of one replica are kept (DESIGN.md). Accept-phase ("routine") events go to the broker's ring buffer, up to a
 * rate limit. Election and catch-up ("rare") events always go to the replica's own `Archive`.
 */
export class Recorder {
  readonly #tracer: Tracer
  readonly #archive: Archive
  readonly #origins: OriginRun[] = []
  #origin = NO_BALLOT
  /** The position of this replica's last event in the broker's ring buffer. */
  #position = 0
  #credit = 0
  #refillAtMs = -Infinity
  #isWatched = false
  #isRareStep = false
  #linksChangedAtMs = -Infinity
  #areLinksNew = false
  /** The id of the last write caused by an election or catch-up. The completions of all writes up to it are archived too. */
  #rareWrite = 0
  /** For each peer that is catching up, the slot that its Accepted must reach to complete the catch-up. */
  #awaited: Map<number, number> | undefined
  #eventsAfter = 0
  #eventsAfterUntilMs = 0
  /** The broker that leads the group. Undefined during an election. */
  #leader: number | undefined

  constructor(tracer: Tracer) {
    this.#tracer = tracer
    this.#archive = new Archive(tracer)
  }

  /** The ballots of the latest chosen slots. They cover only slots that this process has applied. */
  get origins(): readonly OriginRun[] {
    return this.#origins
  }

  /** Call this before each step of the core. */
  input(event: PaxosEvent, nowMs: number): void {
    if (nowMs >= this.#refillAtMs && this.#tracer.hasBudget(nowMs)) this.#refill(nowMs, false)
    if (event.kind === 'links') this.#linksChangedAtMs = nowMs
    this.#areLinksNew = nowMs - this.#linksChangedAtMs < QUIET_MS
    this.#isRareStep = event.kind === 'message' && this.#message(event, event.from, event.message)
  }

  /** Call this for each effect but `send`. */
  effect(effect: Effect): void {
    if (effect.kind === 'persist') {
      const isRare = this.#isRareStep || (this.#leader === undefined && effect.writes[0]?.kind === 'state')
      if (isRare) this.#rareWrite = effect.id
      this.#note(effect, isRare)
    } else if (effect.kind === 'apply') {
      this.#noteOrigins(effect.entries)
      this.#note(effect, this.#isRareStep)
    } else if (effect.kind === 'role') this.#role(effect)
  }

  sent(effect: Extract<Effect, { kind: 'send' }>): void {
    this.#message(effect, effect.to, effect.message)
  }

  durable(event: Extract<PaxosEvent, { kind: 'persisted' }>): void {
    this.#note(event, event.id <= this.#rareWrite)
  }

  /** Returns the new events, and resets the tracing rate limit. A group's replicas are polled together, so they trace the same slots. */
  report({ position, version, slot }: TraceRequest): TraceReport {
    this.#refill(this.#tracer.nowMs(), true)
    return {
      position: this.#position,
      version: this.#archive.version,
      recent: this.#tracer.ring.read(this.#position, position, GROUP_EVENTS_PER_SECOND),
      aroundSlot: slot === undefined ? [] : this.#around(slot),
      chapters: this.#archive.changedSince(version),
    }
  }

  stop(): void {
    this.#archive.clear()
  }

  #refill(nowMs: number, isWatched: boolean): void {
    this.#credit = GROUP_EVENTS_PER_SECOND
    this.#refillAtMs = nowMs + 1_000
    this.#isWatched = isWatched
  }

  /** Traces a message. Returns true if it belongs to an election or catch-up, rather than to the ordinary accept phase. */
  #message(step: PaxosEvent | Effect, peer: number, message: Message): boolean {
    if (message.kind === 'readProbe' || message.kind === 'readAck') return false
    const isRare = this.#isRare(peer, message)
    const isCampaign = message.kind === 'prepare' && message.ballot.broker !== this.#leader
    if (isCampaign || message.kind === 'preVote' || message.kind === 'transferNow') this.#beginElection()
    this.#note(step, isRare)
    return isRare
  }

  #isRare(peer: number, message: Message): boolean {
    switch (message.kind) {
      case 'learn':
        return false
      case 'accept':
        // Count an Accept as catch-up only if it carries chosen entries soon after a link changed. Otherwise it is routine traffic.
        if (!this.#areLinksNew || message.commit <= message.previous) return false
        return this.#await(peer, message.previous + message.entries.length)
      case 'acceptSync':
        return this.#await(peer, message.base + message.entries.length)
      case 'accepted':
        if (message.lastSlot < (this.#awaited?.get(peer) ?? Infinity)) return false
        this.#awaited!.delete(peer)
        if (this.#awaited!.size === 0) this.#awaited = undefined
        return true
      default:
        return true
    }
  }

  #await(peer: number, slot: number): true {
    ;(this.#awaited ??= new Map()).set(peer, slot)
    return true
  }

  /** Starts a new `Chapter` (the archived events of one election), even if the last election was a moment ago. */
  #beginElection(): void {
    if (this.#leader !== undefined) this.#archive.close()
    this.#leader = undefined
  }

  #role(effect: Extract<Effect, { kind: 'role' }>): void {
    this.#leader = effect.leader
    this.#note(effect, true)
    if (effect.leader === undefined) return
    this.#archive.markElection()
    this.#archive.addRoutine(this.#tracer.ring.read(this.#position, 0, EVENTS_BEFORE))
    this.#eventsAfter = EVENTS_AFTER
    this.#eventsAfterUntilMs = this.#tracer.nowMs() + QUIET_MS
  }

  #note(step: PaxosEvent | Effect, isRare: boolean): void {
    const tracer = this.#tracer
    if (!isRare && this.#eventsAfter === 0) {
      if (this.#credit === 0) return
      this.#credit = this.#isWatched || tracer.spend() ? this.#credit - 1 : 0
    }
    const atMs = tracer.nowMs()
    const numbers = pack(traceOf(step, tracer.broker, atMs)!)
    if (isRare) return this.#archive.addRare(numbers, atMs)
    this.#position = tracer.ring.add(numbers, this.#position)
    if (atMs > this.#eventsAfterUntilMs) this.#eventsAfter = 0
    if (this.#eventsAfter === 0) return
    this.#eventsAfter--
    this.#archive.addRoutine(numbers)
  }

  #around(slot: number): number[] {
    const numbers = this.#tracer.ring.read(this.#position, 0, RING_EVENTS)
    const index = unpack(numbers, 0, 0).findLastIndex(
      (event) => event.kind === 'syncing' && event.firstSlot <= slot && slot <= event.lastSlot,
    )
    if (index < 0) return []
    return numbers
      .slice(Math.max(0, index - 1) * EVENT_NUMBERS)
      .slice(0, GROUP_EVENTS_PER_SECOND * EVENT_NUMBERS)
  }

  #noteOrigins(entries: readonly Entry[]): void {
    for (const { slot, origin } of entries) {
      const run = this.#origins.at(-1)
      if (run?.lastSlot === slot - 1 && sameBallot(origin, this.#origin)) run.lastSlot = slot
      else this.#startRun(slot, origin)
    }
  }

  #startRun(slot: number, origin: Ballot): void {
    this.#origin = origin
    this.#origins.push({ ballot: formatBallot(origin), firstSlot: slot, lastSlot: slot })
    while (this.#origins[0]!.lastSlot <= slot - LOG_END_SLOTS) this.#origins.shift()
  }
}
