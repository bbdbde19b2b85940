import type { BrokerId, GroupId, Slot } from '../../base/ids.ts'
import { InvariantError } from '../../base/invariant.ts'
import { majority } from '../../base/majority.ts'
import type { Clock, Timer } from '../../base/time/clock.ts'

/** Once a peer's log is found to differ, a replica stops unless a majority confirms its own log within this many rechecks. */
export const RECHECKS_MAX = 5
export const RECHECK_MS = 250

/** A log at one slot. `nextOffset` is known only if that is the replica's last applied slot. */
interface LogValues {
  readonly chain: number
  readonly nextOffset?: number
}

/** This broker's replica of a group and that of `broker` disagree about a chosen slot. */
export interface Divergence {
  readonly group: GroupId
  readonly slot: Slot
  readonly broker: BrokerId
  readonly own: LogValues
  readonly theirs: LogValues
}

export interface DisputeOptions {
  readonly clock: Pick<Clock, 'later'>
  /** How many voters the group has, and how many are known to match the local log at the slot. Undefined if the replica is gone. */
  count(divergence: Divergence): { readonly voters: number; readonly matching: number } | undefined
  /** Asks all other voters to compare their logs with the local one. */
  recheck(group: GroupId): void
  confirmed(divergence: Divergence, sentence: string): void
  /** No majority confirms the local replica, so it must stop. With `isOutvoted` none ever will, because a majority has other entries. */
  diverged(group: GroupId, error: Error, isOutvoted: boolean): void
}

interface Dispute extends Divergence {
  /** The voters whose entries differ from the local ones. */
  readonly opponents: Set<BrokerId>
  rechecksLeft: number
  timer: Timer
}

/**
 * Decides which side of a divergence stops. Before either does, all voters are asked again, so that the peer notices the mismatch too, and
 * the other voters can show which log is right.
 */
export class Disputes {
  /** The number of disputes since startup. */
  count = 0
  readonly #options: DisputeOptions
  readonly #open = new Map<GroupId, Dispute>()
  #isStopped = false

  constructor(options: DisputeOptions) {
    this.#options = options
  }

  report(divergence: Divergence): void {
    const { group, broker, own, theirs } = divergence
    if (this.#isStopped) return
    if (!this.#open.has(group)) {
      this.count++
      const timer = this.#options.clock.later(() => this.#judge(group), 0)
      this.#open.set(group, { ...divergence, opponents: new Set(), rechecksLeft: RECHECKS_MAX, timer })
    }
    if (own.chain !== theirs.chain) this.#open.get(group)!.opponents.add(broker)
  }

  stop(): void {
    this.#isStopped = true
    for (const { timer } of this.#open.values()) timer.cancel()
    this.#open.clear()
  }

  #judge(group: GroupId): void {
    const { clock, count, recheck, confirmed, diverged } = this.#options
    const dispute = this.#open.get(group)!
    const counted = count(dispute)
    this.#open.delete(group)
    if (counted === undefined) return
    const needed = majority(counted.voters)
    const isOutvoted = dispute.opponents.size >= needed
    const hasAsked = dispute.rechecksLeft < RECHECKS_MAX
    if (hasAsked && counted.matching >= needed)
      return confirmed(
        dispute,
        `${describe(dispute)} A majority confirms the local data: that replica must stop.`,
      )
    if (hasAsked && (isOutvoted || dispute.rechecksLeft === 0))
      return diverged(
        group,
        new InvariantError(`${describe(dispute)} No majority confirms the local data.`),
        isOutvoted,
      )
    dispute.rechecksLeft--
    dispute.timer = clock.later(() => this.#judge(group), RECHECK_MS)
    this.#open.set(group, dispute)
    recheck(group)
  }
}

function describe({ group, slot, own, theirs, broker }: Divergence): string {
  const rule = own.chain === theirs.chain ? 'I7' : 'I4'
  return `${rule}: group ${group} at slot ${slot} is ${describeValues(own)} here and ${describeValues(theirs)} at broker ${broker}.`
}

function describeValues({ chain, nextOffset }: LogValues): string {
  const end = nextOffset === undefined ? '' : ` up to offset ${nextOffset}`
  return `chain ${chain.toString(16).padStart(8, '0')}${end}`
}
