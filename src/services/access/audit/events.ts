import type { ErrorCode } from '../../../base/errors.ts'

/** What happened, and who caused it. docs/guides/audit.md describes the fields. The audit log adds `time` and `broker`. */
export interface AuditEvent {
  /** The `operationId` of a request, `frame:TYPE` for a session frame, or an event of the broker itself. */
  readonly event: string
  readonly outcome: 'done' | 'refused' | 'failed'
  /** A path without its query, or the name of a setting. */
  readonly target: string
  readonly principal?: string | undefined
  readonly name?: string | undefined
  readonly address?: string | undefined
  /** The trusted proxy that has named `address`. */
  readonly proxy?: string | undefined
  /** Present if `principal` or `target` was hidden or cut: the start of the SHA-256 of each original. */
  readonly hashes?: Readonly<Record<string, string>> | undefined
  readonly requestId?: string | undefined
  readonly code?: ErrorCode | undefined
  /** The grants that the caller lacked. */
  readonly scope?: string | undefined
  /** The error message. */
  readonly detail?: string | undefined
  readonly changes?: Readonly<Record<string, unknown>> | undefined
  /** For a summary: how many further refusals or lost events it stands for. */
  readonly count?: number | undefined
}

/** The audit log, as the rest of the broker sees it. Neither method waits or throws. */
export interface Audit {
  record(event: AuditEvent): void
  /** Records an event that any unauthenticated caller can cause at any rate. Repetitions are counted and summarized once a minute. */
  recordRefusal(event: AuditEvent): void
}
