import { z } from '@hono/zod-openapi'

import { HTTP_STATUS } from '../problem.ts'
import type { ErrorCode } from '../../../base/errors.ts'
import { problemSchema } from './schemas.ts'

/** Errors that any request can cause. Each operation documents them by status. */
const ALWAYS_CODES = [
  'malformed-request',
  'unknown-parameter',
  'invalid-parameter',
  'origin-not-allowed',
] as const
/** Errors of every operation that is not public. The document adds them, because it knows each route's `access`. */
export const ACCESS_CODES = ['unauthenticated', 'token-expired', 'forbidden', 'rate-limited'] as const
/** Errors of a struggling broker or connection. They are documented as the `default` response. */
const RARE_CODES = [
  'request-timeout',
  'headers-too-large',
  'overloaded',
  'issuer-unavailable',
  'draining',
  'internal',
] as const
export const COMMON_CODES: readonly ErrorCode[] = [...ALWAYS_CODES, ...ACCESS_CODES, ...RARE_CODES]

const problemContent = { 'application/problem+json': { schema: problemSchema } }

interface ProblemResponse {
  readonly description: string
  readonly content: typeof problemContent
}

/**
 * The error responses of a route, by status. The type hides the statuses, because handlers throw errors instead of
 * returning them.
 */
export function problems(...codes: readonly ErrorCode[]): { readonly default: ProblemResponse } {
  const common = RARE_CODES.map((code) => `\`${code}\``).join(', ')
  return {
    ...withProblems({}, [...ALWAYS_CODES, ...codes]),
    default: { description: `Any other problem: ${common}`, content: problemContent },
  }
}

/** Adds error codes to the responses of a route. */
export function withProblems<Responses extends object>(
  given: Responses,
  codes: readonly ErrorCode[],
): Responses {
  const responses: Record<number, ProblemResponse> = { ...(given as object) }
  for (const code of new Set(codes)) {
    const status = HTTP_STATUS[code]
    const before = responses[status]?.description
    const description = before === undefined ? `\`${code}\`` : `${before}, \`${code}\``
    responses[status] = { description, content: problemContent }
  }
  return responses as Responses
}

export const INVALID_BODY = [
  'malformed-json',
  'unknown-field',
  'invalid-field',
  'batch-too-large',
  'unsupported-media-type',
] as const
export const UNREACHABLE = ['no-leader', 'no-quorum', 'outcome-unknown'] as const
export const TOPIC_MISSING = ['topic-not-found', 'topic-deleted'] as const
export const PARTITION_MISSING = [...TOPIC_MISSING, 'partition-not-found'] as const

export const READ_CODES = [
  'invalid-offset',
  'invalid-cursor',
  'offset-trimmed',
  'offset-out-of-range',
  'no-leader',
  'no-quorum',
  'replica-behind',
  'replica-damaged',
] as const

export const responseHeaders = z.object({
  'Request-Id': z.string().describe('Identifies this request in the broker’s log.'),
  'Synod-Broker': z.string().describe('The responding broker.'),
})

export const redirectResponse = {
  description: 'Another broker leads all partitions of the request.',
  headers: responseHeaders.extend({ Location: z.string().describe('The same URL on that broker.') }),
}

/** `example` is a whole body; test/api/conformance/examples.test.ts sends it. */
export function json<Schema extends z.ZodType>(schema: Schema, example?: unknown) {
  return { 'application/json': example === undefined ? { schema } : { schema, example } }
}

export function jsonResponse<Schema extends z.ZodType>(
  description: string,
  schema: Schema,
  headers: z.ZodObject = responseHeaders,
) {
  return { description, content: json(schema), headers }
}

export function textResponse<Type extends string>(description: string, type: Type) {
  const content = { [type]: { schema: z.string() } } as Record<Type, { schema: z.ZodString }>
  return { description, content, headers: responseHeaders }
}

/** A record's value as the body, and the rest of the record as headers. */
export const valueContent = {
  'application/octet-stream': { schema: z.string().openapi({ format: 'binary' }) },
}
export const valueHeaderShape = {
  'Record-Offset': z.string(),
  'Record-Partition': z.string(),
  'Record-Timestamp': z.string(),
  'Record-Key': z.string().optional().describe('Percent-encoded.'),
  'Record-Key-Base64': z.string().optional().describe('Replaces Record-Key if the key is not UTF-8.'),
  'Record-Headers-Base64': z
    .string()
    .optional()
    .describe('Record headers whose values HTTP cannot carry, as `name=base64, name=base64`.'),
}
