// The messages about fetches between a broker and a coordinator. DESIGN.md explains the protocol.
import type { Settled } from '../port/groups.ts'
import type { GroupMode, LeaseTerms } from '../port/settings.ts'
import type { Lease, SettleCommand, WhyEmpty } from '../machine/commands.ts'
import type { GroupKey } from './leadership.ts'

/** How long a `collect` call waits for an outcome. */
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
}

export interface Granted extends Lease {
  readonly kind: 'granted'
  /** When the lease ends, on the local monotonic clock. In a reply, it is relative to the arrival of the call. */
  readonly endsMs: number
  readonly terms: LeaseTerms
}

export type FetchOutcome =
  | Granted
  | { readonly kind: 'empty'; readonly why: WhyEmpty }
  /** The caller must send the fetch again. If something is wrong, that attempt reports it. */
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
  /** The tickets of the previous reply, which the coordinator can now forget. */
  readonly received: readonly number[]
}

/** Null if the coordinator does not have the mailbox. Its fetches then no longer wait. */
export type CollectReply = readonly (readonly [ticket: number, outcome: FetchOutcome])[] | null

export interface Cancellation extends Sender, Pick<GroupKey, 'topicId' | 'name'> {
  readonly request: string
  /** No client has received, or will receive, the records of this request. */
  readonly release: boolean
}

/** Moves the end of a lease from one time base to another. */
export function shifted<Other extends FetchReply['outcome']>(outcome: Other, byMs: number): Other {
  return outcome.kind === 'granted' ? { ...outcome, endsMs: outcome.endsMs + byMs } : outcome
}
