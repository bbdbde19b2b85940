// The messages about fetches between a broker and a coordinator. DESIGN.md explains the protocol.
import type { Settled, Settlement } from '../port/groups.ts'
import type { GroupMode, LeaseSettings } from '../port/settings.ts'
import type { Lease, SettleCommand, EmptyReason } from '../machine/commands.ts'
import type { GroupKey } from './leadership.ts'

/** How long a broker's long poll for the outcomes of its waiting fetches (`collect`) waits at the coordinator. */
export const COLLECT_WAIT_MS = 10_000

/** Identifies one attempt of a fetch. */
export interface Sender {
  /** Identifies the calling broker's process. */
  readonly inbox: string
  readonly ticket: number
}

export interface LeaseRequest {
  /** The same in all attempts of a fetch, so that they get the same delivery. */
  readonly request: string
  readonly worker: string | undefined
  readonly limit: number
}

export interface FetchCall extends LeaseRequest, Sender {
  readonly key: GroupKey
  readonly mode: GroupMode | undefined
  readonly partitions?: readonly number[] | undefined
  readonly settle: readonly SettleCommand[]
  readonly waitMs: number
  /** See `FetchRequest.followUp`. */
  readonly isFollowUp: boolean
}

export interface SettleCall extends Pick<Settlement, 'idleUntil'> {
  readonly key: GroupKey
  readonly command: SettleCommand
}

export interface Granted extends Lease {
  readonly kind: 'granted'
  /** When the lease ends, on the local monotonic clock. Between brokers, it is sent as the time after the request's arrival instead. */
  readonly endsMs: number
  readonly terms: LeaseSettings
}

export type FetchOutcome =
  | Granted
  | { readonly kind: 'empty'; readonly why: EmptyReason }
  /** The calling broker must send the fetch again. This outcome carries no error: if one persists, the new fetch fails with it. */
  | { readonly kind: 'retry' }

export const RETRY: FetchOutcome = { kind: 'retry' }

export interface FetchReply {
  readonly group: { readonly id: number; readonly mode: GroupMode; readonly leaseMs: number }
  readonly lost: Settled['lost']
  readonly scannedBytes?: number | undefined
  readonly outcome: FetchOutcome | { readonly kind: 'waiting'; readonly mailbox: string }
}

export interface CollectCall {
  readonly inbox: string
  readonly mailbox: string
  /** The ids (`Sender.ticket`) of the fetches whose outcomes arrived in the previous reply. The coordinator can now forget them. */
  readonly received: readonly number[]
}

/** The outcomes of waiting fetches. Null if the coordinator has dropped the broker's `Mailbox`, so they must be sent again. */
export type CollectReply = readonly (readonly [ticket: number, outcome: FetchOutcome])[] | null

export interface Cancellation extends Sender, Pick<GroupKey, 'topicId' | 'name'> {
  readonly request: string
  /** Whether to release the records leased for this request. Set only if no client has received them, or ever will. */
  readonly release: boolean
}

/** Moves the end of a lease from one time base to another. */
export function shifted<Other extends FetchReply['outcome']>(outcome: Other, byMs: number): Other {
  return outcome.kind === 'granted' ? { ...outcome, endsMs: outcome.endsMs + byMs } : outcome
}
