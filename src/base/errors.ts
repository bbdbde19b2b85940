import { sh } from './codec/shell-word.ts'
import type { ERRORS } from './error-codes.ts'
import { describeDifferences, type ConfigProblem, type Difference } from './settings.ts'
import { AUDIT_TOPIC, isInternalTopic, RESERVED_TOPIC_PREFIX } from './topic.ts'

export type ErrorCode = keyof typeof ERRORS

/** Details for the client, such as the offending value or the actual offset. Never secrets or internals. */
export type ErrorFacts = Readonly<Record<string, unknown>>

/**
 * An expected error, which each protocol reports in its own way. `detail` is one sentence that names the offending value.
 * `hint` says what to try next, and `retryAfterMs` when a retry may succeed.
 */
export class SynodError extends Error {
  override readonly name = 'SynodError'
  readonly code: ErrorCode
  readonly hint: string | undefined
  readonly facts: ErrorFacts
  readonly retryAfterMs: number | undefined
  /** The call may have taken effect, but repeating it does no harm. */
  readonly isSafeToRetry: boolean

  constructor(
    code: ErrorCode,
    detail: string,
    more: {
      hint?: string | undefined
      facts?: ErrorFacts
      retryAfterMs?: number | undefined
      isSafeToRetry?: boolean
      cause?: unknown
    } = {},
  ) {
    super(detail, more.cause === undefined ? undefined : { cause: more.cause })
    this.code = code
    this.hint = more.hint
    this.facts = more.facts ?? {}
    this.retryAfterMs = more.retryAfterMs
    this.isSafeToRetry = more.isSafeToRetry ?? false
  }
}

export function hasCode(error: unknown, code: ErrorCode): error is SynodError {
  return error instanceof SynodError && error.code === code
}

/** A `catch` handler for work that is optional or is retried later. Any other error is a bug, and stays fatal. */
export function ignoreExpected(error: unknown): undefined {
  if (!(error instanceof SynodError)) throw error
}

/** A queue is full. The caller may retry in a second. */
export function overloaded(detail: string): SynodError {
  return new SynodError('overloaded', detail, { retryAfterMs: 1_000 })
}

/** A part of a request other than its body is invalid, such as a query parameter or a header. */
export function invalidParameter(detail: string, hint: string | undefined): SynodError {
  return new SynodError('invalid-parameter', detail, { hint })
}

/** A field in the body of a request is invalid. */
export function invalidField(detail: string, hint: string): SynodError {
  return new SynodError('invalid-field', detail, { hint })
}

export function configError({ field, detail, hint }: ConfigProblem): SynodError {
  return new SynodError('invalid-config', detail, { hint, facts: { field } })
}

/** The error of a PUT that may only create. */
export function alreadyExists(kind: string, name: string): SynodError {
  return new SynodError('already-exists', `The ${kind} '${name}' exists already.`)
}

export function groupConfigDiffers(name: string, differences: readonly Difference[]): SynodError {
  const detail = `Group '${name}' exists with different settings (${describeDifferences(differences)}).`
  const fixed = differences.find(({ field }) => ['mode', 'selection', 'config.order'].includes(field))?.field
  const hint = fixed && `The ${fixed} of a group cannot change. Omit the ${fixed}, or use another group name.`
  return new SynodError('group-config-differs', detail, { hint, facts: { differences } })
}

/** Call this before a client creates, changes or writes to a topic. Errors: 'invalid-parameter'. */
export function rejectInternalTopic(name: string): void {
  if (!isInternalTopic(name)) return
  if (name === AUDIT_TOPIC)
    throw invalidParameter(
      `The topic ${name} is read-only: only the brokers change it.`,
      sh`Read it with: synod tail ${name} --from earliest`,
    )
  throw invalidParameter(
    `Topic names that begin with '${RESERVED_TOPIC_PREFIX}' are reserved.`,
    'Choose another name.',
  )
}

/** Call this with `metadata.level` before proposing data that brokers below level `needed` cannot read. */
export function requireLevel(active: number, needed: number, feature: string): void {
  if (active >= needed) return
  throw new SynodError(
    'upgrade-unfinished',
    `${feature} needs feature level ${needed}, but the cluster is at level ${active}.`,
  )
}

/**
 * The retry loops inside a broker:
 * - `read`: the gateway repeats a read.
 * - `append`: an ingest repeats an append.
 * - `route`: the router looks for the leader again. It passes 'overloaded' on as backpressure, and it reports
 *   'no-quorum' itself when its search has failed.
 */
type RetryLoop = 'read' | 'append' | 'route'

/**
 * Errors that usually clear within seconds, and the loops that wait for that. Each guarantees that nothing was stored.
 * 'outcome-unknown' must never be listed: only a caller that knows that its write is idempotent may repeat it.
 */
const TRANSIENT: Partial<Record<ErrorCode, { retriedBy: readonly RetryLoop[]; isLeaderless?: true }>> = {
  'no-leader': { retriedBy: ['read', 'append', 'route'], isLeaderless: true },
  'no-quorum': { retriedBy: ['read', 'append'], isLeaderless: true },
  overloaded: { retriedBy: ['read', 'append'] },
  'not-enough-in-sync': { retriedBy: ['append', 'route'] },
  // The broker is shutting down. A write is retried at the next leader, but a reader has to reconnect to another broker.
  draining: { retriedBy: ['append', 'route'] },
  'replica-behind': { retriedBy: ['read'] },
  'replica-damaged': { retriedBy: ['read'] },
  'archive-unavailable': { retriedBy: ['read'] },
}

export function isTransient(error: unknown, loop: RetryLoop): boolean {
  return error instanceof SynodError && TRANSIENT[error.code]?.retriedBy.includes(loop) === true
}

/** Whether the broker found no leader or no majority. Another broker may still reach one. */
export function isLeaderless(error: unknown): boolean {
  return error instanceof SynodError && TRANSIENT[error.code]?.isLeaderless === true
}

/** Errors that depend on settings, capacity or the existence of a resource, which can change between a write and its retry. */
const CHANGEABLE_REFUSALS: ReadonlySet<ErrorCode> = new Set([
  'topic-closed',
  'topic-read-only',
  'topic-full',
  'disk-full',
  'transactions-disabled',
  'record-too-large',
  'schema-mismatch',
  'key-required',
  'key-misplaced',
  'key-index-required',
  'topic-not-found',
  'group-not-found',
])

/**
 * Whether the error's cause, such as a setting, can change between a write and its retry. The first attempt may then be stored although the
 * retry is refused. So before reporting such an error, a broker looks for a receipt with the same idempotency key or sequence number.
 */
export function isChangeableRefusal(error: unknown): error is SynodError {
  return error instanceof SynodError && CHANGEABLE_REFUSALS.has(error.code)
}

/** Marks an error as coming after the request has had an effect. `change` describes it, such as "The group is deleted". */
export function withSideEffects(change: string, cause: unknown): unknown {
  if (!(cause instanceof SynodError) || cause.facts['sideEffects'] === 'possible') return cause
  const { code, message, hint, facts, retryAfterMs, isSafeToRetry } = cause
  const more = { hint, facts: { ...facts, sideEffects: 'possible' }, retryAfterMs, isSafeToRetry, cause }
  return new SynodError(code, `${change}, but the request did not finish. ${message}`, more)
}

/** Runs the steps that follow a change. If they fail, the error says that `change` has already taken effect. */
export function afterChange<Result>(change: string, steps: () => Promise<Result>): Promise<Result> {
  return steps().catch((error: unknown) => {
    throw withSideEffects(change, error)
  })
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}

/** An error as one text, for places that have no field for its hint. */
export function messageWithHint({ message, hint }: Pick<SynodError, 'message' | 'hint'>): string {
  return hint ? `${message} ${hint}` : message
}

/** A code such as 'ENOENT', or '' if the error has none. */
export function codeOf(error: unknown): string {
  return error instanceof Error && 'code' in error ? String(error.code) : ''
}

export function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error))
}
