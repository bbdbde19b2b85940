import type { PaxosTuning } from '../../../consensus/paxos/options.ts'
import type { Paxos } from '../../../consensus/paxos/paxos.ts'
import type { Clock } from '../../../base/time/clock.ts'

type Observed = Pick<Paxos, 'backlogEnd' | 'commit' | 'isVoter' | 'knownCommit'>

/** A commit index of another replica, and when this replica learned of it. */
interface Sample {
  readonly slot: number
  readonly atMs: number
}

/** Decides whether this replica is current: close enough to its leader to tell readers where the log ends (DESIGN.md#reading). */
export class OwnLag {
  readonly #paxos: Observed
  readonly #clock: Pick<Clock, 'nowMs'>
  #tuning: PaxosTuning
  #sample: Sample | undefined
  /** The end of the backlog found on contact with a leader. Its age is unknown, so the replica counts as behind until it gets there. */
  #backlogEnd = Infinity

  constructor(paxos: Observed, clock: Pick<Clock, 'nowMs'>, tuning: PaxosTuning) {
    this.#paxos = paxos
    this.#clock = clock
    this.#tuning = tuning
  }

  configure(tuning: PaxosTuning): void {
    this.#tuning = tuning
  }

  /** Call this after each turn. */
  observe(): void {
    const paxos = this.#paxos
    this.#backlogEnd = paxos.backlogEnd ?? this.#backlogEnd
    if (this.#sample !== undefined && this.#sample.slot > paxos.commit) return
    // To measure lag in time, note the highest known commit index and when it was learned. Keep that until this replica reaches it.
    const slot = paxos.knownCommit
    this.#sample = slot > paxos.commit ? { slot, atMs: this.#clock.nowMs() } : undefined
  }

  /** Marks the replica as not caught up after a reset. Its log now ends at a checkpoint, which may be far behind the leader. */
  wasReset(): void {
    this.#backlogEnd = Infinity
  }

  /**
   * True if this voter has caught up with a leader since it started, and has not heard of a lag beyond MaxLag. A replica
   * without a vote does not track the leader, so it is never current.
   */
  get isCurrent(): boolean {
    const { commit, isVoter, knownCommit } = this.#paxos
    this.observe()
    if (!isVoter || commit < this.#backlogEnd) return false
    if (this.#sample === undefined) return true
    const { maxLagMs, maxLagSlots } = this.#tuning
    return knownCommit - commit <= maxLagSlots && this.#clock.nowMs() - this.#sample.atMs <= maxLagMs
  }
}
