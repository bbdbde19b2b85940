import { setMaxListeners } from 'node:events'
import type { Clock } from '../../base/time/clock.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import { isTransient, SynodError, type ErrorCode } from '../../base/errors.ts'
import { PeerLost, PeerUnreachable } from '../transport/transport.ts'
import { leaderless, partitionStopped, replyLost } from '../errors.ts'
import type { CallTable } from './call-table.ts'
import { withAbort, type Call, type CallEffect } from './call.ts'
import type { Placements } from '../hosting/group-kind.ts'
import type { Peers } from '../hosting/heartbeats.ts'
import type { Registry } from '../hosting/registry.ts'
import type { CallRoute, Routes } from './routes.ts'
import { AppendSequencer, type Ticket } from './append-sequencer.ts'

/** A group and the brokers that hold it, the preferred leader first. */
export interface RoutedGroup {
  readonly group: GroupId
  readonly replicas: readonly BrokerId[]
  /** The configuration that `replicas` belongs to. With it, the router can tell that they are stale. */
  readonly configuration?: number
}

/** The caller on whose behalf a call is made. */
export interface CallSource extends Pick<Holder, 'checkAwaited'> {
  readonly holder?: Holder | undefined
  /** Cancels the call, even if it runs at another broker. Only for calls without effect. */
  readonly signal?: AbortSignal | undefined
}

/** How long a call waits for a leader to be elected. */
const LEADER_WAIT_MS = 1_500
/** The pause between two attempts. */
const RETRY_MS = 50
/** Added to the timeout of a remote call, for the network round trip. */
const HOP_MS = 500
/** The router remembers the leaders of at most this many groups that have no replica here. */
const HINTS_MAX = 100_000

/**
 * If a call's reply is lost and its retry is rejected, the caller normally gets 'outcome-unknown', because the first attempt may have
 * succeeded or may still do so. These errors are passed on unchanged: they follow from the log, so they apply to the first attempt too.
 */
const DECIDED: ReadonlySet<ErrorCode> = new Set([
  'sequence-gap',
  'offset-mismatch',
  'offset-out-of-range',
  'idempotency-key-reused',
])

/** What a call waits for before its next attempt. Only ordered calls wait for other calls. */
type Blocker = 'leader' | 'turn' | 'earlier-replies'

/** The state of one call across its attempts. */
interface Search {
  readonly routed: RoutedGroup
  readonly effect: CallEffect
  /** The call's position in its group's queue of ordered calls. Undefined if the call is not ordered. */
  readonly ticket: Ticket | undefined
  /** The replicas already asked in the current pass of the search for the leader. Undefined while the leader is known. */
  tried: Set<BrokerId> | undefined
  readonly endMs: number
  /** When to stop looking for a leader; the time that a leader worked on the call does not count. */
  giveUpMs: number
  /** Set if an attempt may have succeeded, but its reply was lost. */
  lost: Error | undefined
  /** The last rejection by a leader that has too few replicas in sync. */
  refusal: SynodError | undefined
}

/**
 * Runs calls at the leader of a group, which is this broker or another one. It retries a call only if the call
 * certainly never entered the log, or if repeating it is harmless.
 */
export class Router {
  readonly calls: CallTable
  readonly #self: BrokerId
  readonly #routes: Routes
  readonly #registry: Registry
  readonly #metadata: Pick<Placements, 'partition'>
  readonly #clock: Clock
  readonly #peers: Pick<Peers, 'isVoting'>
  readonly #hints = new Map<GroupId, BrokerId>()
  /** Cancels the repeatable calls on a route when it seems broken, because a network partition does not close TCP connections. */
  readonly #aborts = new Map<CallRoute, AbortController>()
  readonly #order = new AppendSequencer((broker) => this.#reaches(broker))

  constructor(options: {
    calls: CallTable
    registry: Registry
    metadata: Pick<Placements, 'partition'>
    clock: Clock
    peers: Pick<Peers, 'isVoting'>
  }) {
    this.calls = options.calls
    this.#self = options.calls.self
    this.#routes = options.calls.routes
    this.#registry = options.registry
    this.#metadata = options.metadata
    this.#clock = options.clock
    this.#peers = options.peers
  }

  /**
   * Aborts repeatable calls to suspected brokers and on abandoned relays, so that they are retried on another route or
   * at the next leader. Other calls keep waiting for their reply, because the broker may only be paused.
   */
  linksChanged(): void {
    for (const [route, abort] of this.#aborts) {
      const { to, relays } = route
      if (relays.length === 0 ? this.#peers.isVoting(to) : this.#routes.to(to) === route) continue
      this.#aborts.delete(route)
      abort.abort()
    }
  }

  #abortOf(route: CallRoute): AbortController {
    let abort = this.#aborts.get(route)
    if (abort === undefined) {
      this.#aborts.set(route, (abort = new AbortController()))
      // Turn off the listener warning: each pending call listens to this signal, and the transport limits their number.
      setMaxListeners(0, abort.signal)
    }
    return abort
  }

  /** The leader as far as this broker knows. It is only a hint, and safety never depends on it. */
  leaderOf(group: GroupId): BrokerId | undefined {
    const replica = this.#registry.replica(group)
    if (this.isCutOff(group)) return this.#hinted(group) ?? replica?.paxos.leader
    if (replica?.paxos.isVoter === true) return replica.paxos.leader
    return replica?.paxos.leader ?? this.#hinted(group)
  }

  /**
   * Whether the local replica is a follower that reaches some voter only through another broker. Paxos messages are not relayed, so it may
   * miss both elections and records, and this broker must act as if it had no replica.
   */
  isCutOff(group: GroupId): boolean {
    if (!this.#routes.hasRelays) return false
    const paxos = this.#registry.replica(group)?.paxos
    if (paxos === undefined || paxos.leader === this.#self) return false
    return paxos.configuration.voters.some(({ broker }) => this.#routes.isRelayed(broker))
  }

  /** Whether this broker knows a leader and does not suspect it. */
  reachesLeader(group: GroupId): boolean {
    const leader = this.leaderOf(group)
    return leader !== undefined && this.#reaches(leader)
  }

  #reaches(broker: BrokerId): boolean {
    return broker === this.#self || this.#peers.isVoting(broker) || this.#routes.isRelayed(broker)
  }

  /** The leader according to earlier replies. Ignores a hint that names this broker, whose own replica would know if it led. */
  #hinted(group: GroupId): BrokerId | undefined {
    const leader = this.#hints.get(group)
    return leader === this.#self ? undefined : leader
  }

  /** The newest known replicas. The partition may have moved during a long subscription, or while a call waited. */
  replicasOf({ group, replicas, configuration = Infinity }: RoutedGroup): readonly BrokerId[] {
    const current = this.#metadata.partition(group)?.placement
    return current === undefined || current.configuration < configuration ? replicas : current.replicas
  }

  /**
   * Runs a call at the group's leader. `timeoutMs` limits the call itself, not the wait for a leader. Errors: 'no-leader', 'no-quorum',
   * 'not-enough-in-sync', 'partition-stopped' (nothing was done), 'outcome-unknown', and the call's own.
   */
  async atLeader<Request, Reply>(
    routed: RoutedGroup,
    call: Call<Request, Reply>,
    request: Request,
    timeoutMs: number,
    caller: CallSource = {},
  ): Promise<Reply> {
    const { group } = routed
    const { signal, checkAwaited = caller.holder?.checkAwaited } = caller
    let startedMs = this.#clock.nowMs()
    const search = this.#beginSearch(
      routed,
      call.effect(request),
      call.isOrdered === true,
      startedMs,
      timeoutMs,
    )
    try {
      for (; ; startedMs = this.#clock.nowMs()) {
        const route = this.#nextRoute(search, startedMs)
        if (typeof route === 'string') {
          await this.#waitFor(route, search)
          continue
        }
        const attemptMs = Math.min(timeoutMs, search.endMs - startedMs)
        // This broker may have been paused while the call waited, and the caller has given up by now.
        if (attemptMs < -HOP_MS) throw this.#finalError(search)
        try {
          if (checkAwaited !== undefined && call.hasStartDeadline?.(request) === true) checkAwaited()
          return await (route.to === this.#self
            ? call.run(request, { group, timeoutMs: attemptMs, abort: signal && { signal } })
            : this.#forward(route, call, request, search, attemptMs, caller))
        } catch (error) {
          if (signal?.aborted === true) throw error
          this.#attemptFailed(error, route, search, startedMs)
        }
        await this.#waitFor('leader', search)
      }
    } finally {
      if (search.ticket !== undefined) this.#order.leave(search.ticket)
    }
  }

  #beginSearch(
    routed: RoutedGroup,
    effect: CallEffect,
    isOrdered: boolean,
    nowMs: number,
    timeoutMs: number,
  ): Search {
    const ticket = isOrdered ? this.#order.enter(routed.group) : undefined
    const giveUpMs = nowMs + LEADER_WAIT_MS
    const endMs = giveUpMs + timeoutMs
    return { routed, effect, ticket, tried: undefined, endMs, giveUpMs, lost: undefined, refusal: undefined }
  }

  #nextRoute(search: Search, nowMs: number): CallRoute | Blocker {
    const { ticket } = search
    if (ticket !== undefined && !this.#order.isNext(ticket)) return 'turn'
    const target = this.#target(search)
    if (target === undefined) return 'leader'
    const route = this.#routes.to(target)
    return ticket === undefined || this.#order.mayGo(ticket, route, nowMs) ? route : 'earlier-replies'
  }

  /** Waits for a leader, or for earlier ordered calls, before the next attempt. Throws if the call has no time left. */
  #waitFor(blocker: Blocker, search: Search): Promise<unknown> {
    const leftMs = Math.min(search.giveUpMs, search.endMs) - this.#clock.nowMs()
    if (leftMs <= 0 || this.#isStopped(search.routed)) throw this.#finalError(search)
    const waitMs = blocker === 'turn' ? leftMs : Math.min(leftMs, RETRY_MS)
    return blocker === 'leader' || search.ticket === undefined
      ? this.#registry.leaderChanges.next(search.routed.group, waitMs, this.#clock)
      : this.#order.turns.next(search.ticket, waitMs, this.#clock)
  }

  async #forward<Request, Reply>(
    route: CallRoute,
    call: Call<Request, Reply>,
    request: Request,
    { routed: { group }, effect }: Search,
    timeoutMs: number,
    { holder, signal, checkAwaited = holder?.checkAwaited }: CallSource,
  ): Promise<Reply> {
    const routeAbort = effect === 'not-idempotent' ? undefined : this.#abortOf(route)
    const send = (abort: { readonly signal: AbortSignal } | undefined) =>
      this.calls.at(route.to, call, request, {
        group,
        timeoutMs: timeoutMs + HOP_MS,
        abort,
        holder,
        checkAwaited,
      })
    const reply = await (signal === undefined
      ? send(routeAbort)
      : withAbort(new AbortController(), [signal, routeAbort?.signal], (either) => send({ signal: either })))
    this.#hint(group, route.to)
    return reply
  }

  #target(search: Search): BrokerId | undefined {
    const { routed } = search
    const { group } = routed
    const isCutOff = this.isCutOff(group)
    const leader = isCutOff ? this.#hinted(group) : this.leaderOf(group)
    // Use the known leader only if it seems reachable. A call to a dead one would leave its outcome unknown for seconds.
    if (leader !== undefined && this.#reaches(leader)) return leader
    if (!isCutOff && this.#registry.replica(group)?.paxos.isVoter === true) return undefined
    // Look for the leader by asking the replicas one by one. Waiting would not help: without a local replica that votes and is connected to
    // the other voters, this broker would not hear of an election.
    const tried = (search.tried ??= new Set())
    const untried = this.#candidates(routed).filter(
      (broker) => broker !== this.#self && !tried.has(broker) && this.#reaches(broker),
    )
    const next = untried.find((broker) => this.#routes.isWorking(broker)) ?? untried[0]
    if (next === undefined) tried.clear()
    else tried.add(next)
    return next
  }

  /** The brokers that may lead the group. Includes learners, because one may lead before the metadata lists it as a replica. */
  #candidates(routed: RoutedGroup): readonly BrokerId[] {
    const learners = this.#metadata.partition(routed.group)?.placement.learners ?? []
    const known = this.leaderOf(routed.group)
    return [...(known === undefined ? [] : [known]), ...this.replicasOf(routed), ...learners]
  }

  /** Updates the leader hint and the routes after a failed attempt. Throws unless the call may be retried. */
  #attemptFailed(error: unknown, route: CallRoute, search: Search, startedMs: number): void {
    const { routed, effect, ticket } = search
    if (error instanceof PeerUnreachable || error instanceof PeerLost) this.#routes.failed(route)
    if (isUnknown(error)) {
      this.#hints.delete(routed.group)
      if (effect === 'not-idempotent') throw replyLost(error)
      if (effect === 'idempotent') search.lost = error
    } else if (error instanceof PeerUnreachable) {
      this.#hints.delete(routed.group)
    } else if (error instanceof SynodError && isTransient(error, 'route')) {
      search.refusal = error.code === 'not-enough-in-sync' ? error : undefined
      const leader = error.facts['leader']
      if (typeof leader === 'number') {
        this.#hint(routed.group, leader as BrokerId)
        this.#routes.extend(route, leader as BrokerId)
      } else if (error.code !== 'not-enough-in-sync') this.#hints.delete(routed.group)
    } else {
      const isDecided = error instanceof SynodError && DECIDED.has(error.code)
      throw search.lost === undefined || isDecided ? error : replyLost(search.lost)
    }
    if (ticket !== undefined) this.#order.refused(ticket)
    if (!(error instanceof PeerUnreachable) || error.cause instanceof PeerLost)
      search.giveUpMs += this.#clock.nowMs() - startedMs
  }

  #hint(group: GroupId, leader: BrokerId): void {
    if (this.#hints.size >= HINTS_MAX) this.#hints.clear()
    this.#hints.set(group, leader)
  }

  #isStopped(routed: RoutedGroup): boolean {
    return this.#registry.isStopped(routed.group, this.replicasOf(routed))
  }

  #finalError({ routed, lost, refusal }: Search): SynodError {
    if (lost !== undefined) return replyLost(lost)
    const placed = this.#metadata.partition(routed.group)
    if (placed !== undefined && this.#isStopped(routed))
      return partitionStopped(`${placed.topic.name}/${placed.placement.partition}`)
    const replicas = this.replicasOf(routed)
    return refusal ?? leaderless(replicas.filter((broker) => this.#reaches(broker)).length, replicas.length)
  }
}

/** The call may have run, or may still run. */
function isUnknown(error: unknown): error is Error {
  return error instanceof PeerLost || (error instanceof SynodError && error.code === 'outcome-unknown')
}
