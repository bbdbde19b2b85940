import type {
  Assignment,
  PartitionClaim,
  MemberListener,
} from '../../../../src/services/groups/port/groups.ts'
import type { SimulatedBroker } from '../../brokers/broker/broker.ts'
import { rejectionOf } from '../../brokers/broker/connection.ts'
import type { TestedGroup } from '../tested-group.ts'
import type { Caller } from './caller.ts'

export interface Owned extends Assignment {
  readonly sinceMs: number
  position: number
  isRevoking: boolean
}

/** One connection of a member. It checks the order of the broker's events, and records which partitions the member owns. */
export class MemberConnection implements MemberListener {
  readonly name: string
  readonly broker: SimulatedBroker
  readonly openedMs: number
  readonly owned = new Map<number, Owned>()
  isPaused = false
  /** Set while the client gives no sign of life. */
  silentSinceMs: number | undefined
  readonly #caller: Caller
  readonly #group: TestedGroup
  readonly #incarnation: number
  /** By partition. Unlike `owned`, it includes the fences that the client has given up. */
  readonly #fences = new Map<number, { readonly fence: number; isRevoked: boolean }>()
  /** A paused or dead broker cannot revoke anything, so ownership counts only until the broker was last seen running. */
  #runningAtMs = 0
  #isClosed = false

  constructor(name: string, caller: Caller, group: TestedGroup) {
    this.name = name
    this.#caller = caller
    this.#group = group
    this.broker = caller.stage.clients.anyBroker(caller.random)
    this.#incarnation = this.broker.incarnation
    this.openedMs = caller.nowMs
  }

  get isBrokerAlive(): boolean {
    return this.broker.incarnation === this.#incarnation
  }

  /** Returns whether the connection is still open. */
  poll(): boolean {
    if (this.isBrokerAlive && this.broker.machine.pausedForMs === undefined)
      this.#runningAtMs = this.#caller.nowMs
    return this.isBrokerAlive && !this.#isClosed
  }

  /** The client stops working on the partition. */
  drop({ partition, fence }: PartitionClaim): void {
    const owned = this.owned.get(partition)
    if (owned?.fence !== fence) return
    this.owned.delete(partition)
    // A removal by an administrator overrides the lease.
    const removal = this.#group.removals.find(
      ({ member, atMs }) => member === this.name && atMs >= this.openedMs,
    )
    const endMs = Math.min(this.#runningAtMs, removal?.atMs ?? Infinity)
    this.#group.history.push({
      type: 'own',
      client: this.name,
      partition,
      source: owned.source,
      startMs: owned.sinceMs,
      endMs,
    })
  }

  /** The client is gone, which the broker may not know yet. */
  close(): void {
    this.#isClosed = true
    this.silentSinceMs ??= this.#caller.nowMs
    for (const owned of this.owned.values()) this.drop(owned)
  }

  leasedCount(): number {
    return 0
  }

  silentMs(): number {
    return this.#caller.nowMs - (this.silentSinceMs ?? this.#caller.nowMs)
  }

  assigned(assignments: readonly Assignment[]): void {
    if (this.#isClosed) return
    const { nowMs, stage } = this.#caller
    this.#caller.note('assigned', assignments)
    for (const assignment of assignments) {
      const { partition, fence, nextOffset } = assignment
      const last = this.#fences.get(partition) ?? { fence: 0, isRevoked: true }
      stage.context.judge.demand(
        last.isRevoked ? fence > last.fence : fence === last.fence,
        'G12',
        () => `${this.name} got partition ${partition} with fence ${fence} after ${JSON.stringify(last)}`,
      )
      this.#fences.set(partition, { fence, isRevoked: false })
      this.#group.history.push({
        type: 'position',
        partition,
        nextOffset,
        startMs: this.openedMs,
        endMs: nowMs,
      })
      if (last.isRevoked)
        this.owned.set(partition, { ...assignment, sinceMs: nowMs, position: nextOffset, isRevoking: false })
      else this.#setRevoking(assignment, false)
    }
  }

  revoking(claims: readonly PartitionClaim[]): void {
    this.#caller.note('revoking', claims)
    for (const claim of claims) this.#setRevoking(claim, true)
  }

  revoked(claims: readonly PartitionClaim[], reason: string): void {
    this.#caller.note(`revoked (${reason})`, claims)
    this.#caller.stage.injected.add(`revoked: ${reason}`)
    for (const claim of claims) {
      this.#fences.set(claim.partition, { fence: claim.fence, isRevoked: true })
      this.drop(claim)
    }
  }

  configured({ paused }: { readonly paused: boolean }): void {
    this.isPaused = paused
  }

  ended(error: Error): void {
    const { code } = rejectionOf(error)
    this.#caller.note('ended', code)
    this.#caller.stage.context.judge.demand(
      this.#isClosed || code !== 'member-fenced',
      'G9',
      () => `${this.name} was fenced, although no other live process has its name`,
    )
    this.close()
  }

  #setRevoking({ partition }: PartitionClaim, isRevoking: boolean): void {
    const owned = this.owned.get(partition)
    if (owned !== undefined) owned.isRevoking = isRevoking
  }
}
