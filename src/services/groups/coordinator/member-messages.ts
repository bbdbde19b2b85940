// The messages between a member's broker and the coordinator. See ../members/DESIGN.md.
import { crc32 } from 'node:zlib'
import type { MemberInstance } from '../machine/commands.ts'
import type { MemberView } from '../machine/views.ts'

/** A client assumes that it still owns its partitions for this fraction of a lease after the last frame from its broker. */
export const TRUST_SHARE = 0.5

export interface MemberId extends MemberInstance {
  /** The id of the group. */
  readonly group: number
}

/**
 * Only a view renews a lease.
 * - `expiring`: the coordinator has proposed to remove the member.
 * - `gone`: the member was removed, and its name is free.
 * - `replaced`: another instance has the name, but its client may be dead.
 * - `fenced`: another instance has the name, and its client is alive.
 * - `deleted`: the group no longer exists.
 */
export type MemberState = MemberView | 'expiring' | 'gone' | 'replaced' | 'fenced' | 'deleted'

export interface MemberBeat extends MemberId {
  /** A hash (`digestOf`) of the last state that the member received. The coordinator replies early if the state differs. */
  readonly seen: number
  /** `silent`: unresponsive, so its lease is not renewed. `proven`: showed a sign of life well after joining. `new`: has not yet. */
  readonly client: 'silent' | 'new' | 'proven'
  /** How many records the client has received and not acknowledged yet. It is only displayed. */
  readonly running: number
  /** The longest that the client may keep working on its partitions, if the broker knows. Reporting it does not renew the lease. */
  readonly trustMs?: number | undefined
}

export interface MemberHeartbeat {
  readonly broker: number
  /** The id of the coordinator that last replied. After a failover, the new one sees the mismatch and replies at once to renew leases. */
  readonly coordinator: string | undefined
  readonly waitMs: number
  readonly members: readonly MemberBeat[]
}

export interface MemberReply {
  readonly coordinator: string
  /** The last applied slot. It orders replies, even those of different coordinators. */
  readonly slot: number
  /** How long the request waited at the coordinator. */
  readonly heldMs: number
  /** In the order of the request. */
  readonly states: readonly MemberState[]
}

export interface Joined extends MemberReply, Pick<MemberView, 'paused' | 'leaseMs' | 'timeoutMs'> {
  readonly group: number
}

/** Hashes the parts of a member's state whose change needs an early heartbeat reply. A collision only delays the news. */
export function digestOf(state: MemberState): number {
  if (typeof state === 'string') return crc32(state)
  const partitions = state.partitions.map((own) => [
    own.fence,
    own.isBackingOff,
    own.releaseInMs === undefined,
  ])
  return crc32(JSON.stringify([state.paused, state.leaseMs, state.timeoutMs, partitions]))
}
