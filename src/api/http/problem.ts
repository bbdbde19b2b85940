import { SynodError, type ErrorCode } from '../../base/errors.ts'
import { redactJson } from '../../base/redact.ts'

/** How an error code appears in HTTP. */
export interface ProblemKind {
  readonly status: number
  readonly title: string
  /** Whether retrying the same request is safe and may succeed. */
  readonly retryable: boolean
  /** Whether the request may have changed something although it failed. */
  readonly sideEffects: 'none' | 'possible'
}

const kindOf =
  (retryable: boolean, sideEffects: ProblemKind['sideEffects']) =>
  (status: number, title: string): ProblemKind => ({ status, title, retryable, sideEffects })
const permanent = kindOf(false, 'none')
const retryable = kindOf(true, 'none')
const uncertain = kindOf(false, 'possible')

export const PROBLEMS = {
  'malformed-request': permanent(400, 'The request is not valid HTTP'),
  'malformed-json': permanent(400, 'The body is not valid JSON'),
  'unknown-field': permanent(400, 'The body has an unknown field'),
  'invalid-field': permanent(400, 'A field has an invalid value'),
  'unknown-parameter': permanent(400, 'The query has an unknown parameter'),
  'invalid-parameter': permanent(400, 'A parameter has an invalid value'),
  'invalid-offset': permanent(400, 'The position is not valid'),
  'invalid-cursor': permanent(400, 'The cursor is not valid'),
  unauthenticated: permanent(401, 'The credentials are missing or not valid'),
  'token-expired': permanent(401, 'The token has expired'),
  forbidden: permanent(403, 'The caller lacks a grant'),
  'origin-not-allowed': permanent(403, 'This origin is not allowed'),
  'producer-fenced': permanent(403, 'A newer epoch has fenced this producer'),
  'topic-not-found': permanent(404, 'The topic does not exist'),
  'partition-not-found': permanent(404, 'The topic has no such partition'),
  'not-found': permanent(404, 'The resource does not exist'),
  'offset-trimmed': permanent(410, 'The records at this offset were trimmed'),
  'topic-deleted': permanent(410, 'The topic was deleted'),
  'method-not-allowed': permanent(405, 'The method is not allowed'),
  'not-acceptable': permanent(406, 'The requested format is not available'),
  'request-timeout': retryable(408, 'The request arrived too slowly'),
  'unsupported-media-type': permanent(415, 'The content type is not supported'),
  'upgrade-required': permanent(426, 'This endpoint requires WebSocket'),
  'headers-too-large': permanent(431, 'The headers are too large'),
  'topic-config-differs': permanent(409, 'The topic exists with different settings'),
  'sequence-gap': permanent(409, 'The producer skipped a sequence number'),
  'topic-closed': permanent(409, 'The topic is closed for writes'),
  'not-a-replica': permanent(409, 'The broker holds no replica of the partition'),
  'reassignment-in-progress': permanent(409, 'The replicas are already being moved'),
  'would-lose-quorum': permanent(409, 'A majority or the only copy would be lost'),
  'operation-ended': permanent(409, 'The operation has ended'),
  'upgrade-unfinished': permanent(409, 'The cluster’s upgrade is not finished'),
  'offset-mismatch': permanent(412, 'The partition does not end at the expected offset'),
  'etag-mismatch': permanent(412, 'The resource has changed'),
  'offset-out-of-range': permanent(416, 'The offset is beyond the last record'),
  'record-too-large': permanent(413, 'The record is too large'),
  'batch-too-large': permanent(413, 'The request is too large'),
  'invalid-config': permanent(422, 'The settings are not valid'),
  'idempotency-key-reused': permanent(422, 'The idempotency key was used for another request'),
  'not-enough-brokers': permanent(422, 'The cluster has too few brokers'),
  'topic-full': retryable(507, 'The topic is full'),
  'disk-full': retryable(507, 'The disk is full'),
  'no-leader': retryable(503, 'The partition has no leader'),
  'no-quorum': retryable(503, 'The partition has no majority'),
  'not-enough-in-sync': retryable(503, 'Too few replicas are in sync'),
  overloaded: retryable(503, 'The broker is overloaded'),
  'rate-limited': retryable(429, 'The caller has reached one of its limits'),
  draining: retryable(503, 'The broker is shutting down'),
  internal: uncertain(500, 'The broker had an internal error'),
  'outcome-unknown': uncertain(504, 'The request may or may not have taken effect'),
  'issuer-unavailable': retryable(503, 'The keys of the JWT’s issuer are not available'),
  'replica-behind': retryable(504, 'This replica is behind'),
  'replica-damaged': retryable(503, 'This replica is repairing corrupt entries'),
  'partial-append': uncertain(503, 'Only some partitions stored their records'),
  'group-not-found': permanent(404, 'The consumer group does not exist'),
  'group-config-differs': permanent(409, 'The consumer group exists with different settings'),
  'member-fenced': permanent(409, 'Another process has taken over this member'),
  'too-many-groups': permanent(409, 'There are too many consumer groups'),
  'too-many-members': permanent(409, 'The consumer group has too many members'),
  'too-many-partitions': permanent(409, 'The caller has reached its limit of partitions'),
  'invalid-delivery': permanent(400, 'The delivery is not valid'),
} as const satisfies Record<ErrorCode, ProblemKind>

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

/**
 * The general advice for each code, used in responses and on the page /problems/{code}. A SynodError needs its own
 * hint only if it can be more specific.
 */
const HINTS: Readonly<Record<ErrorCode, string>> = {
  'malformed-request': 'Send the same request with `curl -v`, and compare it with what your client sends.',
  'malformed-json':
    'Send the body with `curl --data-binary @file`: `curl -d` removes line breaks, and shells remove quotes.',
  'unknown-field': 'Correct or remove the fields that `errors` lists.',
  'invalid-field': 'Correct the fields that `errors` lists.',
  'unknown-parameter': 'Correct or remove the parameter. See /docs/api for the valid names.',
  'invalid-parameter': 'Correct the value. See /docs/api for the valid values.',
  'invalid-offset':
    'Use an offset (single partition only), 0@17,1@12, earliest, latest, -10, time:RFC3339 or cursor:….',
  'invalid-cursor': 'Send the cursor or page token unchanged, or start again from the beginning.',
  unauthenticated:
    'Send a key or a token as `Authorization: Bearer …`. The synod command reads it from SYNOD_KEY.',
  'token-expired': 'Get a new token, then send the request again.',
  forbidden:
    'GET /v1/whoami shows your grants. An administrator can add those in `scope` with `synod key alter`.',
  'origin-not-allowed':
    'Add the origin to allowedOrigins, or set publicUrl to the broker’s own name. Clients other than browsers ' +
    'can omit the Origin header.',
  'producer-fenced':
    'Stop this producer. To take over again, restart it with a higher Producer-Epoch and Producer-Seq 0.',
  'topic-not-found': 'Check the name with GET /v1/topics, or create the topic with PUT.',
  'partition-not-found': 'GET /v1/topics/{topic} lists the partitions. PATCH can add more.',
  'not-found': 'See /docs/api or /openapi.yaml for all endpoints. Topics are under /v1/topics.',
  'offset-trimmed':
    'Continue at `logStart` or from=earliest. To keep records longer, raise retentionMs or retentionBytes.',
  'topic-deleted': 'Check GET /v1/topics. If the topic was created again, read it with from=earliest.',
  'method-not-allowed': 'Use one of the methods in the Allow header.',
  'not-acceptable': 'Send `Accept: */*` to get the default format.',
  'request-timeout': 'Send the request again without pauses. On a slow connection, send smaller requests.',
  'unsupported-media-type':
    'Use the Content-Type given in /docs/api. To store arbitrary bytes as one record, use POST …/records.',
  'upgrade-required': 'Use a WebSocket client such as wscat, or read over plain HTTP with GET …/stream.',
  'headers-too-large':
    'In a browser the cause is usually cookies, which all ports of a host share: clear them, or use another ' +
    'host name (127.0.0.1 instead of localhost). Otherwise shorten the URL or the longest header.',
  'topic-config-differs': 'See `differences`. Change the topic with PATCH, or choose another name.',
  'sequence-gap': 'Resend the records, starting at `expectedSeq` (also in Producer-Expected-Seq).',
  'topic-closed': 'Reopen the topic with PATCH and {"config":{"closed":false}}.',
  'not-a-replica': 'Choose a replica from GET /v1/topics/{topic}, or move a replica to the broker first.',
  'reassignment-in-progress': 'Wait for the running operation, or cancel it. GET /v1/operations lists it.',
  'would-lose-quorum': 'Bring the missing brokers back first. See GET /v1/brokers or `synod doctor`.',
  'operation-ended': 'GET /v1/operations/{id} shows the result. To undo a move, start the reverse move.',
  'upgrade-unfinished': 'Upgrade all brokers, then run: synod cluster upgrade --finish',
  'offset-mismatch':
    'Read the new records, and check whether your own earlier attempt is among them. If not, retry with ' +
    '`highWatermark` as Expected-Offset.',
  'etag-mismatch': 'GET the resource again, and send its new ETag as If-Match, including the quotes.',
  'offset-out-of-range': 'Continue at `highWatermark` or from=latest. Use `wait` to wait for new records.',
  'record-too-large': 'Split the value, or store it elsewhere and produce its URL.',
  'batch-too-large': 'Send smaller requests. Several concurrent batches are as fast as one large batch.',
  'invalid-config': 'Compare the request with the current settings in GET /v1/topics/{topic}.',
  'idempotency-key-reused':
    'Use a new Idempotency-Key, such as a UUID, for each request. Reuse a key only for retries.',
  'not-enough-brokers': 'Lower replicationFactor, or add brokers. GET /v1/brokers lists the current ones.',
  'topic-full': 'Raise retentionBytes, set onFull to "trim", or trim records with `synod topic trim`.',
  'disk-full':
    'Lower the retention of a topic, add disk space, or add brokers. GET /v1/brokers shows the disks.',
  'no-leader': 'Retry shortly. If the error persists, GET …/partitions/{p}/paxos shows the election.',
  'no-quorum': 'Bring the missing brokers back, then retry. See GET /v1/brokers or `synod doctor`.',
  'not-enough-in-sync': 'Retry, or lower minInSync. GET …/partitions/{p}/paxos shows which replicas lag.',
  overloaded: 'Retry with backoff and fewer concurrent requests, or use another broker.',
  'issuer-unavailable':
    'Retry, or use another broker. An administrator sees the cause with `synod issuer list`.',
  'rate-limited': 'Wait as long as Retry-After says, then retry. GET /v1/whoami shows your limits.',
  draining: 'Retry on another broker. GET /v1/brokers lists them.',
  internal: 'Retry reads and idempotent writes. If the error persists, give the requestId to your operator.',
  'outcome-unknown':
    'Check with GET …/records before you retry. Send an Idempotency-Key from the first attempt on to make ' +
    'retries safe.',
  'replica-behind': 'Retry, or use another broker. GET /v1/brokers lists them.',
  'replica-damaged': 'Retry, or use another broker. If the error persists, bring the missing brokers back.',
  'partial-append':
    'Resend the records that have a problem in `results`. If the request had an Idempotency-Key, resend it ' +
    'unchanged instead.',
  'group-not-found': 'List the groups with GET /v1/topics/{topic}/groups, or create this one with PUT.',
  'group-config-differs':
    'Leave out what `differences` lists, change the group with PATCH, or use another group name.',
  'member-fenced': 'Stop this process, or give each process its own member name.',
  'too-many-groups': 'Delete the groups that you no longer use. Readers that share no work need no group.',
  'too-many-members': 'Run fewer members, or use a group in queue mode, which takes any number of workers.',
  'too-many-partitions':
    'Use fewer partitions, delete topics that you created, or ask an administrator to raise your limit.',
  'invalid-delivery': 'Send the delivery unchanged, to the group that you fetched it from.',
}

const IDEMPOTENT_RETRY_HINT =
  'Retry the same request. Its idempotency headers prevent duplicates (an Idempotency-Key does so for 10 ' +
  'minutes by default).'
const GROUP_RETRY_HINT = 'Retry the same request. Calls to a consumer group are safe to repeat.'
const DEFAULT_RETRY_AFTER_MS = 1_000
/** Problems quote the request, and the problem of a batch repeats them for each record. */
const TEXT_LENGTH_MAX = 1_000

/** Whether a path belongs to the HTTP API of consumer groups. */
function isGroupPath(path: string): boolean {
  return /\/v1\/(?:topics\/[^/?]+\/)?groups(?:[/?]|$)/.test(path)
}

/**
 * Converts any error. Errors other than SynodError become 'internal' without details, so the caller must log them.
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
  const kind: ProblemKind = PROBLEMS[code]
  const isGroupRetry = code === 'outcome-unknown' && isGroupPath(instance)
  const isSafeToRetry = (isIdempotent || isGroupRetry) && kind.sideEffects === 'possible'
  const status = code === 'partial-append' ? worstStatus(known?.facts['results']) : kind.status
  const retryAfterMs = known?.retryAfterMs ?? (status === 503 ? DEFAULT_RETRY_AFTER_MS : undefined)
  // Problems quote the request, and clients and proxies log them.
  return redactJson({
    ...known?.facts,
    type: `/problems/${code}`,
    title: kind.title,
    status,
    detail: shorten(known?.message ?? 'The broker failed to process this request.'),
    instance: shorten(instance),
    code,
    retryable: kind.retryable || isSafeToRetry,
    sideEffects: kind.sideEffects,
    hint: isGroupRetry
      ? GROUP_RETRY_HINT
      : shorten(known?.hint ?? (isSafeToRetry ? IDEMPOTENT_RETRY_HINT : HINTS[code])),
    requestId,
    ...(retryAfterMs === undefined ? {} : { retryAfterMs }),
  })
}

function shorten(text: string): string {
  return text.length > TEXT_LENGTH_MAX ? `${text.slice(0, TEXT_LENGTH_MAX)}…` : text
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
  if (typeof problem['expectedSeq'] === 'number')
    headers['Producer-Expected-Seq'] = String(problem['expectedSeq'])
  return headers
}

/** RFC 6750, 3. A request without credentials gets no error code. */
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

/** Each of the `results` of a partial append is a receipt or a problem. */
function worstStatus(results: unknown): number {
  const statuses = (Array.isArray(results) ? results : []).flatMap((result) => statusOf(result) ?? [])
  return statuses.sort((a, b) => severity(b) - severity(a))[0] ?? PROBLEMS['partial-append'].status
}

function statusOf(result: unknown): number | undefined {
  if (typeof result !== 'object' || result === null || !('problem' in result)) return undefined
  const problem = result.problem
  if (typeof problem !== 'object' || problem === null || !('status' in problem)) return undefined
  return typeof problem.status === 'number' ? problem.status : undefined
}

export function draining(): SynodError {
  return new SynodError('draining', 'This broker is shutting down.')
}
