import { z } from '@hono/zod-openapi'

import type { ErrorCode } from '../../../base/errors.ts'

/** Errors that any request can cause, so no route lists them. */
export const COMMON_CODES: readonly ErrorCode[] = [
  'malformed-request',
  'unknown-parameter',
  'invalid-parameter',
  'origin-not-allowed',
  'unauthenticated',
  'token-expired',
  'forbidden',
  'rate-limited',
  'request-timeout',
  'headers-too-large',
  'overloaded',
  'issuer-unavailable',
  'draining',
  'internal',
]

export const INVALID_BODY = [
  'malformed-json',
  'unknown-field',
  'invalid-field',
  'batch-too-large',
  'unsupported-media-type',
] as const
export const UNREACHABLE = ['no-leader', 'no-quorum', 'partition-stopped', 'outcome-unknown'] as const
export const TOPIC_MISSING = ['topic-not-found', 'topic-deleted'] as const
export const PARTITION_MISSING = [...TOPIC_MISSING, 'partition-not-found'] as const

export const ARCHIVE_CODES = ['archive-unavailable', 'archive-damaged'] as const

export const READ_CODES = [
  'invalid-offset',
  'invalid-cursor',
  'history-lost',
  'offset-trimmed',
  'offset-out-of-range',
  'search-too-long',
  'no-leader',
  'no-quorum',
  'partition-stopped',
  'replica-behind',
  'replica-damaged',
  ...ARCHIVE_CODES,
  'upgrade-unfinished',
] as const

export const KEY_INDEX_CODES = [
  'key-index-required',
  'key-index-behind',
  'key-misplaced',
  'replica-behind',
  'replica-damaged',
] as const

export const redirectResponse = {
  description: 'Another broker leads all partitions of the request.',
  headers: z.object({ Location: z.string().describe('The same URL on that broker.') }),
}

/** The OpenAPI `content` of a JSON body. `example` must be a complete body, because test/system/examples/api-examples.test.ts sends it. */
export function json<Schema extends z.ZodType>(schema: Schema, example?: unknown) {
  return { 'application/json': example === undefined ? { schema } : { schema, example } }
}

export function jsonResponse<Schema extends z.ZodType>(
  description: string,
  schema: Schema,
  headers?: z.ZodObject,
) {
  return { description, content: json(schema), ...(headers && { headers }) }
}

export function textResponse<Type extends string>(description: string, type: Type) {
  const content = { [type]: { schema: z.string() } } as Record<Type, { schema: z.ZodString }>
  return { description, content }
}

/** Tells a stream's reader what `olderMayExist` tells that of a page. */
export const OLDER_HEADER = 'Synod-Older-May-Exist'
export const startHeaders = z.object({
  [OLDER_HEADER]: z
    .string()
    .optional()
    .describe('`true` if `from=-N` with a selection stopped searching before it had N matches.'),
})

export const bytesSchema = z.string().openapi({ format: 'binary' })

/** A response with one JSON value per line. Generated clients can read this content type only as bytes. */
export function linesResponse(description: string) {
  return { description, content: { 'application/x-ndjson': { schema: bytesSchema } } }
}

/** The OpenAPI `content` of a response whose body is one record's raw value. The record's other fields are sent as HTTP headers. */
export const valueContent = { 'application/octet-stream': { schema: bytesSchema } }
export const valueHeaderShape = {
  'Record-Offset': z.string(),
  'Record-Partition': z.string(),
  'Record-Timestamp': z.string(),
  'Record-Key': z.string().optional().describe('Percent-encoded.'),
  'Record-Key-Base64': z.string().optional().describe('Replaces Record-Key if the key is not UTF-8.'),
  'Record-Headers-Base64': z
    .string()
    .optional()
    .describe(
      'Record headers whose values HTTP cannot carry, as `name=base64, name=base64`. ' +
        'A name that is no token is percent-encoded, and a name alone has a null value.',
    ),
  'Record-Omitted': z
    .string()
    .optional()
    .describe('`key`, `headers` or both, if a Kafka producer gave more than fits here. A page has them.'),
}
