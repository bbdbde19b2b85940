import type { PaxosTuning } from '../../paxos/options.ts'
import type { Paxos } from '../../paxos/paxos.ts'
import type { Clock } from '../../time/clock.ts'

/** The leader's commit index, and when this replica learned of it. */
interface Sample {
  readonly slot: number
  readonly atMs: number
}

/**
 * Measures how far this replica lags behind the commit index that its leader reported (docs/protocol.md#synchronize).
 * Without a leader, the lag is unknown and counts as zero.
 */
export class OwnLag {
  readonly #paxos: Pick<Paxos, 'commit' | 'leader' | 'progress' | 'role'>
  readonly #clock: Pick<Clock, 'nowMs'>
  #tuning: PaxosTuning
  #sample: Sample | undefined

  constructor(
    paxos: Pick<Paxos, 'commit' | 'leader' | 'progress' | 'role'>,
    clock: Pick<Clock, 'nowMs'>,
    tuning: PaxosTuning,
  ) {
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
    if (this.#sample !== undefined && this.#sample.slot > paxos.commit) return
    const { lagSlots } = this
    // One sample at a time is enough: the next one is taken when this slot is reached.
    this.#sample = lagSlots === 0 ? undefined : { slot: paxos.commit + lagSlots, atMs: this.#clock.nowMs() }
  }

  /** Whether the leader would consider this replica out of sync. Reads should then go to another broker. */
  get isBeyondMaxLag(): boolean {
    const { maxLagMs, maxLagSlots } = this.#tuning
    if (this.lagSlots === 0) return false
    this.observe()
    const lateMs = this.#clock.nowMs() - (this.#sample?.atMs ?? Infinity)
    return this.lagSlots > maxLagSlots || lateMs > maxLagMs
  }

  get lagSlots(): number {
    const paxos = this.#paxos
    if (paxos.role === 'leader' || paxos.leader === undefined) return 0
    // Drawing a random number here would change the course of a simulation.
    return paxos.progress({ nowMs: this.#clock.nowMs(), random: 0 })[0]?.lagSlots ?? 0
  }
}
