import type { ServerFrame } from '../frames.ts'
import type { Lease } from './lease.ts'

/** The part of a consumer that differs between ordered and queue mode. It has no timers, and times are monotonic. */
export interface Mode {
  onFrame(frame: ServerFrame, nowMs: number): void
  onDisconnected(nowMs: number): void
  /** Called when the connection has caught up with the broker, after a reconnect or after this process was blocked. */
  onCurrent(nowMs: number): void
  /** Sends the lease extensions that are due. */
  tick(nowMs: number): void
  /** How many records the broker should be allowed to send while `idleCount` handlers are idle and no record is ready for them. */
  creditFor(idleCount: number): number
  /** The records for one handler: a full batch, or a smaller one whose first record arrived by `dueMs`. */
  take(dueMs: number): readonly Lease[] | undefined
  /** Sends the outcome that these leases have just got: now, with the next ack, or after the reconnect. `hasEnded`: their handler is over. */
  report(leases: readonly Lease[], nowMs: number, hasEnded: boolean): void
  /** Called when the handler that got these records from `take` has ended. */
  finish(leases: readonly Lease[]): void
  /** Releases the records that no handler has started, and sends pending acks. Called repeatedly while the consumer stops. */
  releaseIdle(nowMs: number): void
  /** False while the outcome of some record (done, failed or released) cannot be sent to the broker yet. */
  readonly isFlushed: boolean
  /** When the oldest request without a reply was sent. */
  readonly waitingSinceMs: number | undefined
}

/** How the application takes its records. */
export interface Intake {
  /** The most records that one handler gets. */
  readonly limit: number
  /** How long a record waits for its batch to fill. */
  readonly waitMs: number
  /** Records are handed out without waiting for the outcomes of earlier ones. */
  readonly isManual: boolean
}
