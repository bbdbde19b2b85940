import { ignoreExpected } from '../../../base/errors.ts'
import { claimOf } from '../port/groups.ts'
import { memberView } from '../machine/queries.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { ShardLeadership } from './leadership.ts'
import { digestOf, TRUST_SHARE, type MemberBeat, type MemberId, type MemberState } from './member-messages.ts'
import type { Alarm } from '../../../replication/shards/shard-time.ts'

/** The shortest interval between checks for expired members. If removing them fails, the next check tries again. */
const SWEEP_MS_MIN = 100
const SWEEPS_PER_LEASE = 4
/**
 * If a member has not yet learnt of its deadline to release a partition, the deadline is extended once less than this fraction of a lease
 * is left. It exceeds `TRUST_SHARE`, the fraction for which a client keeps working without news from its broker.
 */
const POSTPONE_SHARE = 0.8

interface Lease {
  readonly instance: string
  /** When the member was last heard from, on the coordinator's `ranMs` clock. */
  heardAtMs: number
  /** When the client will stop working on its partitions, on the `ranMs` clock. Infinity until its broker reports that time. */
  trustEndMs: number
  /** How many unacknowledged records the member held, according to its last heartbeat. */
  running: number
  seen: number
  isProven: boolean
  /** The member's removal was proposed. This is never reset, because a proposal that timed out can still be chosen. */
  isExpiring: boolean
}

interface GroupLeases {
  readonly byMember: Map<string, Lease>
  readonly alarm: Alarm
  leaseMs: number
  isSweeping: boolean
}

/** When the coordinator last heard from each member. It removes those whose lease has ended. See ../members/DESIGN.md. */
export class MemberLeases {
  readonly #leadership: ShardLeadership
  readonly #onChange: (group: number) => void
  readonly #groups = new Map<number, GroupLeases>()

  /** `onChange`: the state of some members of the group may have changed. */
  constructor(leadership: ShardLeadership, onChange: (group: number) => void) {
    this.#leadership = leadership
    this.#onChange = onChange
    for (const group of leadership.machine.groups()) this.#track(group)
    leadership.events.on('applied', ({ reassigned }) => {
      for (const group of reassigned) {
        this.#track(group)
        onChange(group.id)
      }
    })
  }

  hear(beats: readonly MemberBeat[]): void {
    const ranMs = this.#leadership.time.ranMs()
    const proven = new Set<number>()
    for (const { group, member, instance, client, running, seen, trustMs } of beats) {
      const lease = this.#find(group, member)
      if (lease?.instance !== instance || lease.isExpiring) continue
      lease.seen = seen
      if (trustMs !== undefined && lease.trustEndMs === Infinity) {
        lease.trustEndMs = ranMs + trustMs
        this.#groups.get(group)!.alarm.setIn(0)
      }
      if (client === 'silent') continue
      lease.heardAtMs = ranMs
      lease.trustEndMs = Infinity
      lease.running = running
      if (client !== 'proven' || lease.isProven) continue
      lease.isProven = true
      proven.add(group)
    }
    for (const group of proven) this.#onChange(group)
  }

  /** The time since the member was last heard, or 0 if it is unknown. */
  heardMs(group: number, member: string): number {
    const ranMs = this.#leadership.time.ranMs()
    return Math.floor(ranMs - (this.#find(group, member)?.heardAtMs ?? ranMs))
  }

  leasedCount(group: number, member: string): number {
    return this.#find(group, member)?.running ?? 0
  }

  stateOf(id: MemberId): MemberState {
    const { machine, time } = this.#leadership
    const group = machine.group(id.group)
    if (group === undefined) return 'deleted'
    const lease = this.#find(id.group, id.member)
    if (lease === undefined) return 'gone'
    if (lease.instance !== id.instance) return lease.isProven ? 'fenced' : 'replaced'
    return lease.isExpiring ? 'expiring' : memberView(group, id, time.atMs())
  }

  #find(group: number, member: string): Lease | undefined {
    return this.#groups.get(group)?.byMember.get(member)
  }

  /** Updates the member leases from the applied state. Requests cannot drive this: a join may apply after its caller gave up. */
  #track(group: ConsumerGroup): void {
    let leases = this.#groups.get(group.id)
    if (group.isDeleted || group.members.size === 0) {
      leases?.alarm.clear()
      this.#groups.delete(group.id)
      return
    }
    if (leases === undefined) {
      const alarm = this.#leadership.alarm(() => void this.#sweep(group.id))
      this.#groups.set(group.id, (leases = { byMember: new Map(), alarm, leaseMs: 0, isSweeping: false }))
    }
    const { byMember } = leases
    const heardAtMs = this.#leadership.time.ranMs()
    for (const name of byMember.keys()) if (!group.members.has(name)) byMember.delete(name)
    for (const { name, instance } of group.members.values())
      if (byMember.get(name)?.instance !== instance)
        byMember.set(name, {
          instance,
          heardAtMs,
          trustEndMs: Infinity,
          running: 0,
          seen: 0,
          isProven: false,
          isExpiring: false,
        })
    if (leases.leaseMs === group.config.leaseMs) return
    // `leaseMs` has changed, so restart all leases. A live member's last heartbeat may be older than a shortened lease.
    for (const lease of byMember.values()) lease.heardAtMs = heardAtMs
    leases.leaseMs = group.config.leaseMs
    leases.alarm.setIn(0)
  }

  async #sweep(group: number): Promise<void> {
    const leases = this.#groups.get(group)
    if (leases === undefined) return
    const ranMs = this.#leadership.time.ranMs()
    const stored = this.#leadership.machine.group(group)?.members
    const members = []
    let nextMs = leases.leaseMs / SWEEPS_PER_LEASE
    for (const [member, lease] of leases.byMember) {
      // A KIP-848 member expires by its session, not by a lease.
      if (stored?.get(member)?.kafka !== undefined) continue
      const leftMs = lease.isExpiring ? 0 : removalMs(lease, leases.leaseMs) - ranMs
      lease.isExpiring = leftMs <= 0
      if (lease.isExpiring) members.push({ member, instance: lease.instance })
      else this.#postponeUnseenDeadlines({ group, member, instance: lease.instance }, lease.seen)
      nextMs = Math.min(nextMs, leftMs)
    }
    // Always set the alarm, because the shard's clock detects pauses of this process only while an alarm is pending.
    leases.alarm.setIn(Math.max(SWEEP_MS_MIN, nextMs))
    if (members.length === 0 || leases.isSweeping) return
    leases.isSweeping = true
    await this.#leadership.submit({ kind: 'leave', group, members, why: 'expired' }).catch(ignoreExpected)
    leases.isSweeping = false
  }

  /** Extends release deadlines that the member's broker has not seen yet, because its client does not know that it must stop. */
  #postponeUnseenDeadlines(id: MemberId, seen: number): void {
    const state = this.stateOf(id)
    if (typeof state === 'string') return
    const extend = state.partitions
      .filter(({ releaseInMs = Infinity }) => releaseInMs < POSTPONE_SHARE * state.leaseMs)
      .map(claimOf)
    if (extend.length === 0 || digestOf(state) === seen) return
    const { group, member } = id
    void this.#leadership.submit({ kind: 'commit', group, member, extend }).catch(ignoreExpected)
  }
}

/** When to remove a silent member: up to half a lease after its lease ends, as a client unaware of the expiry may work that long. */
function removalMs({ heardAtMs, trustEndMs }: Lease, leaseMs: number): number {
  const leaseEndMs = heardAtMs + leaseMs
  return Math.max(leaseEndMs, Math.min(trustEndMs, leaseEndMs + TRUST_SHARE * leaseMs))
}
