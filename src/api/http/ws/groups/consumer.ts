import type { Failure, GroupRef, LeasedRecord } from '../../../../services/groups/port/groups.ts'
import type { LeaseTerms } from '../../../../services/groups/port/settings.ts'
import type { RecordId } from '../../../../services/groups/port/status.ts'
import type { ServerFrame } from '../session/session-frames.ts'
import type { Timers } from '../../../../base/time/clock.ts'
import type { ConnectionAccount } from '../../../service/shared/connection-account.ts'
import type { GatewayContext } from '../../server/context.ts'

/** A record as a group subscription sends it. */
export type GroupRecord = Pick<LeasedRecord, 'partition' | 'record' | 'attempt'>

/** The terms on which a client holds records: a `fence` in ordered mode, or else a `delivery` and its time. */
export interface RecordLease {
  readonly source: string
  readonly fence?: number
  readonly delivery?: string
  readonly leaseMs?: number
}

type WithoutSid<Frame> = Frame extends unknown ? Omit<Frame, 'sid'> : never
export type GroupEvent = WithoutSid<
  Extract<ServerFrame, { type: 'assigned' | 'revoking' | 'revoked' | 'reset' }>
>

/** Everything that differs between a session and a simple WebSocket. */
export interface GroupOutput {
  /** With automatic acks, a ping follows this many records, so that a slow reader keeps showing progress. */
  readonly recordsPerPing: number
  /** Encodes records of one partition as complete frames. */
  encode(records: readonly GroupRecord[], lease: RecordLease): readonly Buffer[]
  report(event: GroupEvent): void
}

export interface FencedPartition {
  readonly partition: number
  /** Default: the current fence. */
  readonly fence?: number | undefined
}

/** The content of an `ack` or `release` frame. */
export interface Ack {
  readonly failed?:
    readonly (RecordId & Failure & FencedPartition & { readonly isReleased?: boolean })[] | undefined
  readonly positions?: readonly (FencedPartition & { readonly nextOffset: number })[] | undefined
  readonly release?: readonly FencedPartition[] | undefined
  readonly delivery?: string | undefined
  readonly done?: readonly RecordId[] | undefined
  readonly released?: readonly RecordId[] | undefined
  /** How long the `released` records wait. */
  readonly delayMs?: number | undefined
  readonly extend?: boolean | undefined
}

export interface Acked {
  readonly lost: readonly RecordId[]
  readonly leaseMs?: number | undefined
}

/**
 * What happens to unacknowledged work when a subscription ends. `detach`: the client may still be working, so its
 * leases run on. `leave`: it has stopped. `release`: it has stopped, and that work counts no attempt.
 */
export type Ending = 'detach' | 'leave' | 'release'

/** The part of a subscription that depends on the group's mode. */
export interface Consumer {
  readonly member: string | undefined
  /** As in the `heartbeat` frame. */
  progress(): { readonly highWatermark: number; readonly lag: number }
  join?(): Promise<void>
  /** Sends records until the outbox stops. */
  start(): void
  /** The client is stopping. The outbox has already stopped. */
  drain?(): void
  /** Sends no records of these partitions, until the next call. */
  pause?(partitions: readonly number[]): void
  /** Called at least every sixth of the lease. */
  tick?(): void
  /** Resolves when the ack is durable. */
  ack(ack: Ack): Promise<Acked>
  /** Called once, after `join` and all acks have finished. */
  end(how: Ending): Promise<void>
}

export interface ConsumerContext {
  readonly gateway: Pick<GatewayContext, 'ports' | 'options' | 'closing'>
  readonly account: ConnectionAccount
  readonly timers: Timers
  readonly group: GroupRef
  readonly isAutoAck: boolean
  /** Charges the caller for an ack that does not finish records. Only such acks can be repeated without end. */
  readonly payWrite: () => void
  report(event: GroupEvent): void
  /** The time since the client last sent anything. */
  silentMs(): number
  leaseMs(): number
  setTerms(terms: LeaseTerms): void
  /** Ends the subscription. */
  fail(error: unknown): void
}
