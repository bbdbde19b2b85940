import type { Clock } from '../../time/clock.ts'
import type { BrokerId, GroupId } from '../../types/ids.ts'
import { majority } from '../../types/majority.ts'
import { isTransient, SynodError, type ErrorCode } from '../../errors.ts'
import { PeerLost, PeerUnreachable } from '../../transport/transport.ts'
import type { CallTable } from './call-table.ts'
import type { Call, CallEffect } from './call.ts'
import { PeerAbortSignals } from './peer-abort-signals.ts'
import type { Registry } from '../hosting/registry.ts'
import { AppendSequencer } from './append-sequencer.ts'

/** A group as a caller knows it: its id and who holds it, the preferred leader first. */
export interface RoutedGroup {
  readonly group: GroupId
  readonly replicas: readonly BrokerId[]
}

/** How long a call that was not yet appended waits for a leader (api.md). */
const LEADER_WAIT_MS = 1_500
/** Pause before the next broker is asked when nobody is known to lead. */
const RETRY_MS = 50
/** What the answer of a remote call may take longer than the call. */
const HOP_MS = 500
/** Hints for groups that this broker holds no replica of. */
const HINTS_MAX = 100_000

/**
 * What the log itself decided, which tells of an earlier attempt as well. Whatever else a later one is refused with says nothing of it:
 * it was not taken, or refused by what is so now, and what was sent first may reach the log later, when it is so no more (broker seed
 * 4593), or was carried out and is the very reason for the refusal (broker seed 42102).
 */
const DECIDED: ReadonlySet<ErrorCode> = new Set([
  'sequence-gap',
  'offset-mismatch',
  'offset-out-of-range',
  'idempotency-key-reused',
])

/** What the attempts so far came to. */
interface Search {
  readonly tried: Set<BrokerId>
  /** When to stop looking for a leader; the time that a leader worked on the call does not count. */
  giveUpMs: number
  /** An attempt was lost, and may have been carried out. */
  lost: Error | undefined
  /** The last reason of a replica that leads and takes no calls for now. */
  refusal: SynodError | undefined
}

/**
 * Finds a group's leader and has a call carried out there: here if this broker leads, else by one hop. A call is sent again
 * only when it provably never entered the leader's log, or when repeating it is harmless.
 */
export class Router {
  readonly calls: CallTable
  readonly #self: BrokerId
  readonly #registry: Registry
  readonly #clock: Clock
  readonly #isAlive: (broker: BrokerId) => boolean
  readonly #hints = new Map<GroupId, BrokerId>()
  readonly #abortSignals = new PeerAbortSignals()
  readonly #order = new AppendSequencer((broker) => this.#reaches(broker))

  constructor(options: {
    calls: CallTable
    registry: Registry
    clock: Clock
    isAlive: (broker: BrokerId) => boolean
  }) {
    this.calls = options.calls
    this.#self = options.calls.self
    this.#registry = options.registry
    this.#clock = options.clock
    this.#isAlive = options.isAlive
  }

  /**
   * The detector's view changed: what was asked of a broker that it misses is asked of its successor, if that is harmless.
   * What is not waits for its answer to the end: a pause may be all it was.
   */
  linksChanged(): void {
    this.#abortSignals.cut(this.#isAlive)
  }

  /** Who leads, as far as this broker knows. A hint, never used for safety. */
  leaderOf(group: GroupId): BrokerId | undefined {
    const replica = this.#registry.replica(group)
    if (replica?.paxos.isVoter === true) return replica.paxos.leader
    return replica?.paxos.leader ?? this.#heard(group)
  }

  /** Whether a leader is known here that this broker does not miss. */
  reachesLeader(group: GroupId): boolean {
    const leader = this.leaderOf(group)
    return leader !== undefined && this.#reaches(leader)
  }

  #reaches(broker: BrokerId): boolean {
    return broker === this.#self || this.#isAlive(broker)
  }

  /** Who does not vote does not lead, though others may still say so whom it led before its replica moved away. */
  #heard(group: GroupId): BrokerId | undefined {
    const leader = this.#hints.get(group)
    return leader === this.#self ? undefined : leader
  }

  /**
   * Who can tell most of a group now: the leader, if one is known here that is not missed; else some replica that is not, unless
   * this broker votes in the group and would hear of a leader itself.
   */
  firstToAsk(routed: RoutedGroup): BrokerId | undefined {
    return this.#target(routed, new Set())
  }

  /** Whom this broker heard to lead says that it does not. */
  forgetLeader(group: GroupId): void {
    this.#hints.delete(group)
  }

  /**
   * Carries `call` out at the leader. `timeoutMs` bounds the call itself; the wait for a leader is bounded apart.
   * Errors: 'no-leader', 'no-quorum', 'not-enough-in-sync' (certainly not done), 'outcome-unknown', and the call's own.
   */
  async atLeader<Request, Reply>(
    routed: RoutedGroup,
    call: Call<Request, Reply>,
    request: Request,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<Reply> {
    const { group } = routed
    const effect = call.effect(request)
    const giveUpMs = this.#clock.nowMs() + LEADER_WAIT_MS
    const endMs = giveUpMs + timeoutMs
    const search: Search = { tried: new Set(), giveUpMs, lost: undefined, refusal: undefined }
    const ticket = call.isOrdered === true ? this.#order.enter(group) : undefined
    try {
      for (;;) {
        const startedMs = this.#clock.nowMs()
        const isNext = ticket === undefined || this.#order.isNext(ticket)
        const target = isNext ? this.#target(routed, search.tried) : undefined
        const isHeldUp =
          target !== undefined && ticket !== undefined && !this.#order.mayGo(ticket, target, startedMs)
        if (target !== undefined && !isHeldUp) {
          const attemptMs = Math.min(timeoutMs, endMs - startedMs)
          try {
            if (target === this.#self) return await call.run(request, { group, timeoutMs: attemptMs, signal })
            const reply = await this.calls.at(target, call, request, {
              group,
              timeoutMs: attemptMs + HOP_MS,
              signal: effect === 'not-idempotent' ? undefined : this.#abortSignals.of(target),
            })
            this.#hint(group, target)
            return reply
          } catch (error) {
            this.#throwUnlessRetryable(error, routed, effect, search)
            if (ticket !== undefined) this.#order.refused(ticket)
            if (!(error instanceof PeerUnreachable)) search.giveUpMs += this.#clock.nowMs() - startedMs
          }
        }
        const leftMs = Math.min(search.giveUpMs, endMs) - this.#clock.nowMs()
        if (leftMs <= 0) throw this.#givenUp(routed, search)
        const waitMs = isNext ? Math.min(leftMs, RETRY_MS) : leftMs
        if (ticket !== undefined && (isHeldUp || !isNext))
          await this.#order.turns.next(ticket, waitMs, this.#clock)
        else await this.#registry.leaderChanges.next(group, waitMs, this.#clock)
      }
    } finally {
      if (ticket !== undefined) this.#order.leave(ticket)
    }
  }

  #target(routed: RoutedGroup, tried: Set<BrokerId>): BrokerId | undefined {
    const leader = this.leaderOf(routed.group)
    // Nothing is sent to a leader that the detector misses: what it would answer could not be known for seconds.
    if (leader !== undefined && this.#reaches(leader)) return leader
    if (this.#registry.replica(routed.group)?.paxos.isVoter === true) return undefined
    // This broker holds no replica that would hear of a leader: ask those who do, one after the other.
    const next = routed.replicas.find((broker) => !tried.has(broker) && this.#isAlive(broker))
    if (next === undefined) tried.clear()
    else tried.add(next)
    return next
  }

  #throwUnlessRetryable(error: unknown, routed: RoutedGroup, effect: CallEffect, search: Search): void {
    if (isUnknown(error)) {
      this.#hints.delete(routed.group)
      if (effect === 'not-idempotent') throw mayBeDone(error)
      if (effect === 'idempotent') search.lost = error
    } else if (error instanceof PeerUnreachable) {
      this.#hints.delete(routed.group)
    } else if (error instanceof SynodError && isTransient(error, 'route')) {
      search.refusal = error.code === 'not-enough-in-sync' ? error : undefined
      const leader = error.facts['leader']
      if (typeof leader === 'number') this.#hint(routed.group, leader as BrokerId)
      else if (error.code !== 'not-enough-in-sync') this.#hints.delete(routed.group)
    } else {
      const isDecided = error instanceof SynodError && DECIDED.has(error.code)
      throw search.lost === undefined || isDecided ? error : mayBeDone(search.lost)
    }
  }

  #hint(group: GroupId, leader: BrokerId): void {
    if (this.#hints.size >= HINTS_MAX) this.#hints.clear()
    this.#hints.set(group, leader)
  }

  #givenUp(routed: RoutedGroup, search: Search): SynodError {
    if (search.lost !== undefined) return mayBeDone(search.lost)
    if (search.refusal !== undefined) return search.refusal
    const alive = routed.replicas.filter((broker) => this.#reaches(broker)).length
    const needed = majority(routed.replicas.length)
    if (alive < needed) {
      return new SynodError(
        'no-quorum',
        `Only ${alive} of ${routed.replicas.length} replicas can be reached; ${needed} are needed.`,
        {
          hint: 'Bring the missing brokers back; nothing was stored, so the request can be sent again.',
          retryAfterMs: 2_000,
        },
      )
    }
    return new SynodError('no-leader', 'The replicas have not agreed on a leader yet.', {
      hint: 'Try again in a moment; nothing was stored.',
      retryAfterMs: 1_000,
    })
  }
}

/** The call may have been carried out, or may still be. */
function isUnknown(error: unknown): error is Error {
  return error instanceof PeerLost || (error instanceof SynodError && error.code === 'outcome-unknown')
}

function mayBeDone(cause: Error): SynodError {
  if (cause instanceof SynodError) return cause
  return new SynodError(
    'outcome-unknown',
    'The leader was lost while it worked on the request; it may be done.',
    {
      hint: 'Send it again with the same Idempotency-Key: it is then done once.',
      cause,
    },
  )
}
