import type { Timer, Timers } from '../../../base/time/clock.ts'
import {
  claimOf,
  type Assignment,
  type PartitionClaim,
  type MemberCommit,
  type MemberListener,
} from '../port/groups.ts'
import type { OwnedPartition } from '../machine/views.ts'

/** The fraction of each lease or deadline that a member uses. The rest is a margin for clocks that run at different speeds. */
export const SAFE_SHARE = 0.95

type Reason = Parameters<MemberListener['revoked']>[1]

interface Parts {
  readonly clock: Timers
  /** Undefined after the member has ended, which can happen inside any event. */
  listener(): MemberListener | undefined
  sourceOf(owned: OwnedPartition): string
  /** Whether the coordinator's replies are overdue. If so, it may have extended a deadline without this broker knowing. */
  isCutOff(): boolean
  /** How long the client would still rely on its partitions if it received nothing more. */
  trustMs(): number
  release(claims: readonly PartitionClaim[]): void
}

interface Held extends PartitionClaim {
  /** Infinity unless the client was asked to release the partition. */
  releaseByMs: number
  /** The deadline in shard time from which `releaseByMs` was converted. */
  releaseBy?: number | undefined
  /** Set once the client has released the partition or reported a failure. That commit may still be in flight. */
  givenUp: 'released' | 'failed' | undefined
}

/** The partitions that were announced to a client. Turns the coordinator's views and the passing of time into events. */
export class HeldPartitions {
  readonly #parts: Parts
  readonly #held = new Map<number, Held>()
  /** The last fencing token announced to the client, by partition. The same token is never announced again after `revoked`. */
  readonly #lastFences = new Map<number, number>()
  #leaseEndMs = 0
  /** The time until which the client may still work on revoked partitions, if the `revoked` event did not reach it. */
  #trustEndMs = 0
  #timer: Timer | undefined

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Applies the coordinator's list of the member's partitions, built at or after `viewedAtMs`. All times are on this broker's clock. */
  update(owned: readonly OwnedPartition[], viewedAtMs: number, leaseEndMs: number): void {
    this.#revokeMissing(owned)
    // Check the old deadlines first: after a pause of this process, a reply can be handled before an overdue timer.
    this.#expire()
    this.#leaseEndMs = leaseEndMs
    if (this.#parts.clock.nowMs() < leaseEndMs) this.#announce(owned, viewedAtMs)
    this.#schedule()
  }

  /** Marks the partitions that a commit releases or fails. Returns a function that undoes this if the commit is rejected. */
  giveUp({ failed = [], release = [] }: MemberCommit): () => void {
    const marked: Held[] = []
    for (const [index, { partition, fence }] of [...failed, ...release].entries()) {
      const held = this.#held.get(partition)
      if (held?.fence !== fence || held.givenUp !== undefined) continue
      held.givenUp = index < failed.length ? 'failed' : 'released'
      marked.push(held)
    }
    return () => marked.forEach((held) => (held.givenUp = undefined))
  }

  revokeAll(reason: Reason): void {
    this.#timer?.cancel()
    this.#revoke(() => reason)
  }

  #revokeMissing(owned: readonly OwnedPartition[]): void {
    const current = new Map(owned.map((own) => [own.partition, own]))
    this.#revoke(({ partition, fence, givenUp }) => {
      const own = current.get(partition)
      if (own?.fence === fence) return undefined
      return own?.cause === 'seek' ? 'seek' : (givenUp ?? 'lease')
    })
  }

  #announce(owned: readonly OwnedPartition[], viewedAtMs: number): void {
    const parts = this.#parts
    const nowMs = parts.clock.nowMs()
    const assigned: Assignment[] = []
    const revoking: Held[] = []
    const unused: PartitionClaim[] = []
    for (const own of owned) {
      const { partition, fence, nextOffset, attempt, isolateBelow } = own
      const releaseByMs = viewedAtMs + SAFE_SHARE * (own.releaseInMs ?? Infinity)
      const isKept = releaseByMs === Infinity
      const known = this.#held.get(partition)
      if (known?.givenUp !== undefined) continue
      if (known === undefined && !this.#isUsable(own, releaseByMs - nowMs)) {
        // Release the partition on the client's behalf in two cases. If it must move and only waits for a retry, it can move at once. If it
        // stays with this member but this broker has revoked it, releasing gets it the new fencing token that the client needs.
        if (own.isBackingOff ? !isKept : isKept) unused.push({ partition, fence })
        continue
      }
      const held = known ?? { partition, fence, releaseByMs: Infinity, givenUp: undefined }
      const wasKept = held.releaseByMs === Infinity
      if (known === undefined || (isKept && !wasKept))
        assigned.push({ partition, fence, nextOffset, attempt, isolateBelow, source: parts.sourceOf(own) })
      if (wasKept && !isKept) revoking.push(held)
      if (wasKept !== isKept || held.releaseBy !== own.releaseBy)
        Object.assign(held, { releaseByMs, releaseBy: own.releaseBy })
      this.#held.set(partition, held)
      this.#lastFences.set(partition, fence)
    }
    if (assigned.length > 0) parts.listener()?.assigned(assigned)
    if (revoking.length > 0)
      parts
        .listener()
        ?.revoking(revoking.map(claimOf), Math.max(0, Math.floor(firstReleaseMs(revoking) - nowMs)))
    if (unused.length > 0 && nowMs >= this.#trustEndMs) parts.release(unused)
  }

  #isUsable({ partition, fence, isBackingOff }: OwnedPartition, leftMs: number): boolean {
    return !isBackingOff && leftMs > 0 && this.#lastFences.get(partition) !== fence
  }

  #expire(): void {
    const nowMs = this.#parts.clock.nowMs()
    const reason = this.#parts.isCutOff() ? 'unconfirmed' : 'lease'
    if (nowMs >= this.#leaseEndMs && this.#held.size > 0) this.#trustEndMs = nowMs + this.#parts.trustMs()
    this.#revoke(({ releaseByMs }) => (nowMs >= Math.min(releaseByMs, this.#leaseEndMs) ? reason : undefined))
  }

  #schedule(): void {
    const { clock } = this.#parts
    this.#timer?.cancel()
    if (this.#held.size === 0 || this.#parts.listener() === undefined) return
    const dueMs = Math.min(this.#leaseEndMs, firstReleaseMs([...this.#held.values()]))
    this.#timer = clock.later(
      () => {
        this.#expire()
        this.#schedule()
      },
      Math.max(1, dueMs - clock.nowMs()),
    )
  }

  #revoke(reasonOf: (held: Held) => Reason | undefined): void {
    const byReason = new Map<Reason, PartitionClaim[]>()
    for (const held of this.#held.values()) {
      const reason = reasonOf(held)
      if (reason === undefined) continue
      this.#held.delete(held.partition)
      if (!byReason.has(reason)) byReason.set(reason, [])
      byReason.get(reason)!.push(claimOf(held))
    }
    for (const [reason, claims] of byReason) this.#parts.listener()?.revoked(claims, reason)
  }
}

function firstReleaseMs(held: readonly Held[]): number {
  return Math.min(...held.map(({ releaseByMs }) => releaseByMs))
}
