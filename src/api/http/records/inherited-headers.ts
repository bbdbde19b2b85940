import { invalidParameter, type SynodError } from '../../../base/errors.ts'
import { isContextHeader } from '../../../services/log/port/context-headers.ts'
import type { RecordDraft } from '../../../services/log/port/record.ts'
import type { PlacedDraft } from '../../service/produce/plan.ts'
import { checkHeaders } from '../../service/produce/record-limits.ts'
import type { GrowingWrite } from '../../service/produce/write.ts'
import type { RequestHead } from '../server/request.ts'
import { fromWire } from './record-draft.ts'

/** The trace and the CloudEvents attributes of a request, which its records inherit as headers. Names are in lower case. */
export type ContextHeaders = readonly (readonly [name: string, value: string])[]

/** Matches a valid W3C `traceparent` header. Only versions after 00 may have extra fields at the end. */
const TRACEPARENT =
  /^(?!ff|00.{54})[\da-f]{2}(-(?!0{32})[\da-f]{32}-(?!0{16})[\da-f]{16}-[\da-f]{2})(?:-[^,]*)?$/
const TRACESTATE_MEMBER = /^[a-z\d][a-z\d_*/@-]{0,255}=[ -<>-~]{1,256}$/
const TRACESTATE_MEMBERS_MAX = 32

/** The trace and CloudEvents headers that a request's records inherit. Usually there are none, which takes only a few lookups to see. */
export function contextOf({ headers }: Pick<RequestHead, 'headers'>): ContextHeaders | undefined {
  const isEvent =
    (headers['ce-specversion'] ?? headers['ce-id'] ?? headers['ce-type'] ?? headers['ce-source']) !==
    undefined
  if (!isEvent && headers['traceparent'] === undefined) return undefined
  const context = traceOf(headers)
  if (isEvent)
    for (const [name, value] of Object.entries(headers))
      if (name.startsWith('ce-') && isContextHeader(name)) context.push([name, fromWire(String(value))])
  return context.length === 0 ? undefined : context
}

/** The valid trace headers. As W3C Trace Context requires, an invalid `traceparent` drops both, and an invalid `tracestate` only itself. */
function traceOf({ traceparent, tracestate }: RequestHead['headers']): [string, string][] {
  // Use the first value. There can be two, because OpenTelemetry's fetch instrumentation appends its header to the caller's.
  const fields = TRACEPARENT.exec(String(traceparent).split(',', 1)[0]!)?.[1]
  if (fields === undefined) return []
  const trace: [string, string][] = [['traceparent', `00${fields}`]]
  if (typeof tracestate !== 'string') return trace
  const members = tracestate
    .split(',')
    .map((member) => member.trim())
    .filter((member) => member !== '')
  const isValid =
    members.length <= TRACESTATE_MEMBERS_MAX && members.every((each) => TRACESTATE_MEMBER.test(each))
  if (isValid && members.length > 0) trace.push(['tracestate', [...new Set(members)].join()])
  return trace
}

/** Adds the request's trace and CloudEvents headers that the record lacks. Errors: 'invalid-parameter' if header limits are exceeded. */
export function withContext(draft: RecordDraft, context: ContextHeaders | undefined): RecordDraft {
  if (context === undefined) return draft
  const own = new Set(draft.headers.map(([name]) => name.toLowerCase()))
  // A record with its own `traceparent` must not inherit the request's `tracestate`, which belongs to the request's trace.
  if (own.has('traceparent')) own.add('tracestate')
  const inherited = context.filter(([name]) => !own.has(name))
  if (inherited.length === 0) return draft
  const headers = [...draft.headers, ...inherited]
  checkHeaders(headers, invalid)
  return { ...draft, headers, inheritedCount: inherited.length }
}

/**
 * Adds the request's trace and CloudEvents headers to each record of a batch. Memory for the copies is reserved first, because a small
 * request can make a thousand of them. Errors: 'invalid-parameter', 'overloaded'.
 */
export function allWithContext<Placed extends PlacedDraft>(
  records: Placed[],
  context: ContextHeaders | undefined,
  write: GrowingWrite,
): Placed[] {
  if (context === undefined) return records
  checkHeaders(context, invalid)
  write.grow(records.length * contextBytes(context))
  return records.map((record) => ({ ...record, draft: withContext(record.draft, context) }))
}

export function contextBytes(context: ContextHeaders): number {
  return context.reduce((sum, [name, value]) => sum + name.length + Buffer.byteLength(value), 0)
}

function invalid(detail: string, hint: string): SynodError {
  return invalidParameter(
    detail,
    `${hint} This includes the request’s traceparent, tracestate and ce-* headers.`,
  )
}
