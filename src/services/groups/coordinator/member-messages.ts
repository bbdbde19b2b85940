// The messages between a member's broker and the coordinator. See ../members/DESIGN.md.
import { crc32 } from 'node:zlib'
import type { MemberInstance } from '../machine/commands.ts'
import type { MemberView } from '../machine/views.ts'

/** A client relies on its partitions for this share of a lease after the last frame from its broker. */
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
  /** The `digestOf` the last state that the member got. */
  readonly seen: number
  /** A silent client only learns of changes. A proven one has given a sign of life well after it joined. */
  readonly client: 'silent' | 'new' | 'proven'
  /** See `MemberListener.leasedCount`. It is only displayed. */
  readonly leased: number
  /** The client relies on its partitions for at most this much longer. Set only if the broker knows that, and renews nothing. */
  readonly trustMs?: number | undefined
}

export interface MemberHeartbeat {
  readonly broker: number
  /** The coordinator that sent the last reply. Any other one replies at once, because a failover has used up time. */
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

/** Covers the changes that a member must learn of early. A collision only delays them until the regular reply. */
export function digestOf(state: MemberState): number {
  if (typeof state === 'string') return crc32(state)
  const partitions = state.partitions.map((own) => [
    own.fence,
    own.isBackingOff,
    own.releaseInMs === undefined,
  ])
  return crc32(JSON.stringify([state.paused, state.leaseMs, state.timeoutMs, partitions]))
}
