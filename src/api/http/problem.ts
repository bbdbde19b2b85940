import { cutShort } from '../../base/display/words.ts'
import { ERRORS } from '../../base/error-codes.ts'
import { SynodError, type ErrorCode } from '../../base/errors.ts'
import { redactJson } from '../../base/redact.ts'

export const HTTP_STATUS: Readonly<Record<ErrorCode, number>> = {
  'malformed-request': 400,
  'malformed-json': 400,
  'unknown-field': 400,
  'invalid-field': 400,
  'unknown-parameter': 400,
  'invalid-parameter': 400,
  'invalid-offset': 400,
  'invalid-cursor': 400,
  'invalid-copy': 400,
  'invalid-delivery': 400,
  unauthenticated: 401,
  'token-expired': 401,
  forbidden: 403,
  'origin-not-allowed': 403,
  'producer-fenced': 403,
  'topic-not-found': 404,
  'partition-not-found': 404,
  'not-found': 404,
  'record-removed': 404,
  'group-not-found': 404,
  'record-not-in-group': 404,
  'schedule-not-found': 404,
  'key-not-found': 404,
  'method-not-allowed': 405,
  'not-acceptable': 406,
  'request-timeout': 408,
  'topic-config-differs': 409,
  'sequence-gap': 409,
  'key-required': 422,
  'schema-mismatch': 422,
  'topic-closed': 409,
  'topic-read-only': 409,
  'topic-not-restoring': 409,
  'key-index-required': 409,
  'key-misplaced': 409,
  'not-a-replica': 409,
  'reassignment-in-progress': 409,
  'would-lose-quorum': 409,
  'operation-ended': 409,
  'upgrade-unfinished': 409,
  'group-config-differs': 409,
  'member-fenced': 409,
  'delivery-lost': 409,
  'record-unchanged': 409,
  'too-many-groups': 409,
  'too-many-members': 409,
  'too-many-partitions': 409,
  'transaction-ended': 409,
  'offset-trimmed': 410,
  'topic-deleted': 410,
  'history-lost': 410,
  'offset-mismatch': 412,
  'already-exists': 412,
  'etag-mismatch': 412,
  'key-changed': 412,
  'record-too-large': 413,
  'batch-too-large': 413,
  'unsupported-media-type': 415,
  'offset-out-of-range': 416,
  'invalid-config': 422,
  'idempotency-key-reused': 422,
  'not-enough-brokers': 422,
  'search-too-long': 422,
  'upgrade-required': 426,
  'rate-limited': 429,
  'too-many-transactions': 429,
  'too-many-schedules': 429,
  'clocks-disagree': 503,
  'headers-too-large': 431,
  internal: 500,
  'no-leader': 503,
  'no-quorum': 503,
  'key-index-behind': 503,
  'not-enough-in-sync': 503,
  overloaded: 503,
  'issuer-unavailable': 503,
  draining: 503,
  'replica-damaged': 503,
  'archive-not-ready': 409,
  'archive-in-use': 409,
  // Clients and proxies would retry a 5xx forever, and a reader may take a 410 for a trim and skip the records.
  'archive-damaged': 409,
  'archive-unavailable': 503,
  'partition-stopped': 503,
  'transactions-disabled': 409,
  'transaction-busy': 503,
  'topic-restoring': 503,
  'partial-append': 503,
  'outcome-unknown': 504,
  'replica-behind': 504,
  'topic-full': 507,
  'disk-full': 507,
}

/** A problem document (RFC 9457). Streams and WebSockets report errors with the same object. */
export interface Problem {
  readonly type: string
  readonly title: string
  readonly status: number
  readonly detail: string
  readonly instance: string
  readonly code: ErrorCode
  readonly retryable: boolean
  readonly sideEffects: 'none' | 'possible'
  readonly hint: string
  readonly requestId: string
  readonly retryAfterMs?: number
  readonly [fact: string]: unknown
}

/** Wraps an error with another HTTP status and the number of records already stored, for clients that look only at the status. */
export class RestatedError extends SynodError {
  readonly status: number
  /** Records that the request has certainly stored. */
  readonly accepted: number

  constructor(error: SynodError, status: number, accepted: number) {
    const { code, message, hint, retryAfterMs } = error
    super(code, message, { hint, retryAfterMs, facts: { ...error.facts, accepted }, cause: error })
    this.status = status
    this.accepted = accepted
  }
}

const IDEMPOTENT_RETRY_HINT =
  'Retry the same request. Its idempotency headers prevent duplicates (an Idempotency-Key does so for 10 ' +
  'minutes by default).'
const DEFAULT_RETRY_AFTER_MS = 1_000
/** The length limit of each text in a problem document. Texts quote the request, and a failed batch repeats them for each record. */
const TEXT_LENGTH_MAX = 1_000

/**
 * Converts any error to a problem document. Errors other than SynodError become 'internal' without details, so the caller must log them.
 * `isIdempotent`: the request had idempotency headers, so a retry is safe even if it was stored.
 */
export function toProblem(
  error: unknown,
  requestId: string,
  instance: string,
  isIdempotent = false,
): Problem {
  const known = error instanceof SynodError ? error : undefined
  const code = known?.code ?? 'internal'
  const restated = error instanceof RestatedError ? error : undefined
  const kind = ERRORS[code]
  const isPartial = restated !== undefined && restated.accepted > 0 && !isIdempotent
  const isSafeToRetry = (isIdempotent || known?.isSafeToRetry === true) && kind.sideEffects === 'possible'
  const status =
    restated?.status ?? (code === 'partial-append' ? worstStatus(known?.facts['results']) : HTTP_STATUS[code])
  const retryAfterMs = known?.retryAfterMs ?? (status === 503 ? DEFAULT_RETRY_AFTER_MS : undefined)
  // Redact secrets, because the document quotes the request, and clients and proxies log it.
  return redactJson({
    ...known?.facts,
    type: `/problems/${code}`,
    title: kind.title,
    status,
    detail: cutShort(known?.message ?? 'The broker failed to process this request.', TEXT_LENGTH_MAX),
    instance: cutShort(instance, TEXT_LENGTH_MAX),
    code,
    retryable: (kind.retryable && !isPartial) || isSafeToRetry,
    sideEffects:
      restated?.accepted || known?.facts['sideEffects'] === 'possible' ? 'possible' : kind.sideEffects,
    hint: cutShort(known?.hint ?? (isSafeToRetry ? IDEMPOTENT_RETRY_HINT : kind.hint), TEXT_LENGTH_MAX),
    requestId,
    ...(retryAfterMs === undefined ? {} : { retryAfterMs }),
  })
}

/** Repeats parts of the problem as headers, for clients that ignore the body. */
export function problemHeaders(problem: Problem): Record<string, string> {
  const headers: Record<string, string> = {
    'Content-Type': 'application/problem+json',
    'Cache-Control': 'no-store',
  }
  if (problem.retryAfterMs !== undefined)
    headers['Retry-After'] = String(Math.ceil(problem.retryAfterMs / 1000))
  const challenge = challengeOf(problem)
  if (challenge !== undefined) headers['WWW-Authenticate'] = challenge
  if (typeof problem['etag'] === 'string') headers['ETag'] = problem['etag']
  if (typeof problem['expectedSeq'] === 'number')
    headers['Producer-Expected-Seq'] = String(problem['expectedSeq'])
  return headers
}

/** The WWW-Authenticate header for an error, if it needs one (RFC 6750, 3). It has no `error` if the request had no credentials. */
function challengeOf({ code, scope, resourceMetadata }: Problem): string | undefined {
  const metadata = typeof resourceMetadata === 'string' ? `, resource_metadata="${resourceMetadata}"` : ''
  const needed = typeof scope === 'string' && scope !== '' ? `, scope="${scope}"` : ''
  if (code === 'forbidden') return `Bearer realm="synod", error="insufficient_scope"${needed}${metadata}`
  if (code !== 'unauthenticated' && code !== 'token-expired') return undefined
  return `Bearer realm="synod"${scope === undefined ? ', error="invalid_token"' : needed}${metadata}`
}

/** Ranks failures: an unknown outcome (504, 500) is worst, then unavailability (503), then the rest. */
export function severity(status: number): number {
  if (status === 504) return 1_000
  if (status === 500) return 999
  if (status === 503) return 998
  return status
}

/** The most severe HTTP status among the `results` of a partial append, each of which is a receipt or a problem document. */
function worstStatus(results: unknown): number {
  const statuses = (Array.isArray(results) ? results : []).flatMap((result) => statusOf(result) ?? [])
  return statuses.sort((a, b) => severity(b) - severity(a))[0] ?? HTTP_STATUS['partial-append']
}

function statusOf(result: unknown): number | undefined {
  if (typeof result !== 'object' || result === null || !('problem' in result)) return undefined
  const problem = result.problem
  if (typeof problem !== 'object' || problem === null || !('status' in problem)) return undefined
  return typeof problem.status === 'number' ? problem.status : undefined
}
