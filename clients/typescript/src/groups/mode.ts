import type { ClientFrame, ServerFrame } from '../frames.ts'
import type { Lease } from './lease.ts'

/** Drops the frame if the client is not subscribed. */
export type Send = (frame: ClientFrame) => void

/** The part of a consumer that differs between ordered and queue mode. It has no timers, and times are monotonic. */
export interface Mode {
  onFrame(frame: ServerFrame, nowMs: number): void
  /** No other member can get this member's partitions before `safeUntilMs`. */
  onDisconnected(safeUntilMs: number): void
  /** Extends and expires leases. */
  tick(nowMs: number): void
  /** The record credit that the broker should have while this many handlers are idle. */
  creditFor(idleCount: number): number
  /** The next record that may be worked on. */
  take(): Lease | undefined
  /** The application has stopped working on a record from `take`. */
  finish(lease: Lease): void
  /** Gives back everything that is not being worked on. Called repeatedly while the consumer stops. */
  releaseIdle(): void
  /** False while an outcome cannot be sent yet. */
  readonly isFlushed: boolean
}
