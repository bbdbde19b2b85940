import { z } from '@hono/zod-openapi'

import { ERROR_CODES } from '../../../base/error-codes.ts'
import { describeSetting, type ChangeOf, type Setting, type Settings } from '../../../base/settings.ts'
import { parseTimestamp } from '../../../base/time/timestamp.ts'
import { TOPIC_NAME, TOPIC_NAME_HINT } from '../../../base/topic.ts'
import { SELECTION_LIMITS } from '../../../services/log/port/selection.ts'
import { BATCH_RECORDS_MAX } from '../../service/produce/record-limits.ts'
import { END_REASONS } from '../../service/read/end.ts'

const INTEGER_MAX = Number.MAX_SAFE_INTEGER

/**
 * Restricts length checks to strings and arrays. zod 4.6.7 applies them to any value with a `length` property, and
 * throws a TypeError if that property is an object that cannot be converted to a number.
 */
export function bounded<Schema extends z.ZodType>(schema: Schema): Schema {
  for (const check of schema._zod.def.checks ?? [])
    check._zod.def.when = ({ value }) => typeof value === 'string' || Array.isArray(value)
  return schema
}

/** A non-negative integer that every client can represent exactly. */
export function count(description: string, bounds: { readonly min?: number; readonly max?: number } = {}) {
  return z
    .number()
    .int()
    .min(bounds.min ?? 0)
    .max(bounds.max ?? INTEGER_MAX)
    .openapi({ description, format: 'int64' })
}

export const time = (description: string) =>
  z.string().openapi({ description, format: 'date-time', example: '2026-01-31T12:00:00.000Z' })

export const EXPECTED_TIME = 'expected a time from 1970 to 9999 in RFC 3339, such as 2030-01-31T12:00:00Z'

/** A time that a client sends. `parseTimestamp` accepts every value that passes this schema. */
export const givenTime = (description: string) =>
  time(description).refine((text) => parseTimestamp(text) !== undefined, EXPECTED_TIME)

/** The schema of a broker id. It is a string, like all ids in the API. */
export const brokerIdSchema = (description: string) => z.string().openapi({ description, example: '1' })

export const topicNameSchema = z
  .string()
  .regex(TOPIC_NAME, TOPIC_NAME_HINT)
  .openapi({ description: 'The name of a topic.', example: 'orders' })

export const ownerSchema = z.string().openapi({
  description:
    'The principal whose rights and limits apply to it, such as `api-key:ID` or `jwt:ISSUER/SUBJECT`.',
  example: 'api-key:KijqdREQEUr1',
})

export const partitionNumber = count('The partition number, starting at 0.', { max: 99_999 })
const offsetNumber = count(
  'The position of a record in its partition. Offsets start at 0. Compaction and erasure leave gaps.',
)

export const problemSchema = z
  .looseObject({
    type: z.string().openapi({
      description: 'The URL of the page that explains the code.',
      example: '/problems/topic-not-found',
    }),
    title: z.string().describe('What the code means.'),
    status: z.number().int().min(400).max(599).describe('The HTTP status.'),
    detail: z.string().describe('What went wrong in this request, including the offending value.'),
    instance: z.string().describe('The path of the request.'),
    code: z.enum(ERROR_CODES).openapi('ErrorCode', { description: 'The machine-readable error code.' }),
    retryable: z.boolean().describe('Whether retrying the same request is safe and may succeed.'),
    sideEffects: z.enum(['none', 'possible']).describe('Whether something may have been stored or changed.'),
    hint: z.string().describe('What to try next.'),
    requestId: z.string().describe('The value of the Request-Id header.'),
    retryAfterMs: count('How long to wait before retrying.').optional(),
    errors: z
      .array(
        z.object({
          pointer: z.string(),
          code: z.string(),
          detail: z.string(),
          index: count(
            'For `schema-mismatch`: the record of the request, in whose value the pointer is.',
          ).optional(),
        }),
      )
      .optional()
      .describe('All errors in the request body, each with a JSON pointer.'),
  })
  .openapi('Problem', {
    description: 'An error (RFC 9457). Some codes add fields, such as `highWatermark`.',
  })

/** Builds the fields of a zod object from a table of settings, with one schema per setting. */
export function settingsShape<Config extends object>(settings: Settings<Config>) {
  return settings.map<{ [Name in keyof Config]: z.ZodType<Config[Name]> }>((setting) => {
    const schema = valueSchema(setting, describeSetting(settings, setting))
    return setting.nullMeans === undefined ? schema : schema.nullable()
  })
}

function valueSchema(setting: Setting, description: string): z.ZodType {
  if (setting.kind === 'flag') return z.boolean().openapi({ description })
  if (setting.kind === 'word') return z.enum(setting.words).openapi({ description })
  if (setting.kind === 'object') return z.record(z.string(), z.unknown()).openapi({ description })
  if ('pattern' in setting) return z.string().regex(setting.pattern).openapi({ description })
  if (setting.hasFractions)
    return z.number().min(setting.min).max(setting.max).openapi({ description, format: 'double' })
  return count(description, setting)
}

/** Drops undefined settings, so that they do not overwrite current values. */
export function configChange<Config>(config: ChangeOf<Config> | undefined): Partial<Config> {
  return Object.fromEntries(
    Object.entries(config ?? {}).filter(([, value]) => value !== undefined),
  ) as Partial<Config>
}

/** The schema of a paginated list response with items of the given schema. */
export function listSchema<Item extends z.ZodType>(item: Item) {
  return z.object({
    items: z.array(item),
    nextPageToken: z
      .string()
      .optional()
      .describe('The `pageToken` for the next page. Omitted on the last page.'),
  })
}

export const acksSchema = z.enum(['majority', 'all']).openapi({
  description: '`all` waits for every in-sync replica, in addition to a majority.',
  default: 'majority',
})

export const producerIdSchema = z
  .string()
  .regex(/^[\x21-\x7e]{1,64}$/, 'Use 1 to 64 visible ASCII characters.')

export const receiptSchema = z
  .object({
    topic: topicNameSchema,
    partition: partitionNumber,
    offset: offsetNumber
      .optional()
      .describe('Omitted for a duplicate whose offset the broker no longer remembers.'),
    timestamp: time('The timestamp that readers see.'),
    duplicate: z.boolean().describe('An earlier attempt was already stored.'),
  })
  .openapi('Receipt')

export const batchReceiptSchema = z.object({ results: z.array(receiptSchema) }).openapi('BatchReceipt')

const headersSchema = z.record(z.string(), z.string().nullable()).openapi({
  description:
    'Names keep their case. Only a Kafka producer can store a null value; a produce over HTTP leaves that header out.',
  example: { trace: 'abc' },
})

export const PRIORITY_DOC =
  'For a topic with `priorities`, instead of `partition`. 0 is the most urgent, and the default is the middle one.'

export const recordInputSchema = z
  .strictObject({
    key: z.string().optional().describe('Records with the same key stay in one partition, in order.'),
    keyBase64: z.string().optional().describe('Instead of `key`: any bytes, in base64.'),
    value: z.unknown().optional().describe('Any JSON; kept byte for byte.'),
    text: z.string().optional().describe('Instead of `value`: a string.'),
    base64: z.string().optional().describe('Instead of `value`: any bytes, in base64.'),
    contentType: z
      .string()
      .optional()
      .describe(
        'Readers get it back. With a JSON type, `text` and `base64` must hold JSON, and become `value`.',
      ),
    headers: headersSchema.optional(),
    headersBase64: z
      .record(z.string(), z.string())
      .optional()
      .describe('More headers, with values of any bytes in base64.'),
    partition: partitionNumber.optional(),
    priority: count(PRIORITY_DOC, { max: 99_999 }).optional(),
    timestamp: time('The producer’s timestamp. Readers see it, but the broker does not use it.').optional(),
    expectedKeyOffset: count(
      'Store the batch only if the latest record of this key has this offset; -1 if the key must have no value; -2 if it must not have a tombstone either. All records ' +
        'of the batch must go to one partition. It needs `keyIndex`, and an ingest rejects it.',
      { min: -2 },
    ).optional(),
    ifMatch: z
      .string()
      .optional()
      .describe(
        'Like `expectedKeyOffset`, with the ETag of the key’s value. Unlike an offset, it never matches another record after a recovery or a restore.',
      ),
  })
  .openapi('RecordInput', {
    description:
      'Set at most one of `value`, `text` and `base64`. A record with none of them is a tombstone. A null field ' +
      'counts as omitted, except for `value` when neither `text` nor `base64` is set.',
  })

export const batchSchema = z
  .strictObject({ records: bounded(z.array(recordInputSchema).min(1).max(BATCH_RECORDS_MAX)) })
  .openapi('Batch')

export const recordSchema = z
  .object({
    topic: topicNameSchema,
    partition: partitionNumber,
    offset: offsetNumber,
    timestamp: time('The producer’s timestamp, or else the time of the append.'),
    appendedAt: time(
      'Only with `order=newest`: the time of the append, if `timestamp` is another.',
    ).optional(),
    key: z.string().optional(),
    keyBase64: z.string().optional().describe('Replaces `key` if the key is not UTF-8.'),
    value: z.unknown().optional().describe('The value, if it was produced as JSON.'),
    text: z.string().optional().describe('The value, if it is text.'),
    base64: z.string().optional().describe('The value, if it is binary.'),
    contentType: z.string().optional().describe('The content type that the producer sent.'),
    headers: headersSchema.optional(),
    headersBase64: z
      .record(z.string(), z.string())
      .optional()
      .describe('The headers whose values are not UTF-8, in base64.'),
  })
  .openapi('StoredRecord', { description: 'A tombstone has none of value, text and base64.' })

export const cursorText = z
  .string()
  .describe('The position after this read. Continue with `from=cursor:…`. At most 8 KiB.')

const selectedTexts = (description: string, max: number) =>
  bounded(z.array(z.string()).max(max)).optional().describe(description)

export const selectionSchema = z
  .strictObject({
    keys: selectedTexts('Records with one of these keys.', SELECTION_LIMITS.keys),
    keysBase64: selectedTexts('The same, for keys that are not UTF-8.', SELECTION_LIMITS.keys),
    keyPrefixes: selectedTexts(
      'Also records whose key begins with one of these.',
      SELECTION_LIMITS.keyPrefixes,
    ),
    filter: z.string().optional().describe('Of those, only the records that meet all terms of this filter.'),
  })
  .openapi('Selection', {
    description: 'Selects records. Without keys and prefixes, only the filter decides.',
  })

const scanned = count(
  'With a selection: the number of records that the broker looked at. A page that is not `upToDate` may be empty, so continue at its cursor.',
).optional()

export const olderMayExist = z
  .boolean()
  .optional()
  .describe(
    'True if `from=-N` with a selection stopped searching before it had N matches in each partition. Read older ones with `order=newest`.',
  )

export const endReasonSchema = z.enum(END_REASONS).openapi('EndReason', {
  description:
    'The reader has got everything: all records before its `until`, or all records of a `closed` topic.',
})
export const fixedUntilSchema = z
  .string()
  .optional()
  .describe(
    'The `until` of the request as a cursor, or `tombstone`. Continue with it, so that `latest` or an age does not move.',
  )

export const pageSchema = z
  .object({
    records: z.array(recordSchema),
    nextOffset: count('Where the next page begins. With `order=newest`, that page has the records below it.'),
    highWatermark: count(
      'The first offset that is not yet readable. Omitted if the page has an ETag, or if the broker does not know it.',
    ).optional(),
    logStart: count('The first retained offset. Omitted if the page has an ETag.').optional(),
    scanned,
    olderMayExist,
    upToDate: z.boolean().describe('There was nothing more to read.'),
    end: endReasonSchema.optional(),
    until: fixedUntilSchema,
    cursor: cursorText,
  })
  .openapi('Page')

export const topicPageSchema = z
  .object({
    records: z.array(recordSchema),
    scanned,
    olderMayExist,
    upToDate: z.boolean().describe('There was nothing more to read in any partition.'),
    end: endReasonSchema.optional(),
    until: fixedUntilSchema,
    cursor: cursorText,
  })
  .openapi('TopicPage')

export const decimal = (description: string) => z.number().min(0).openapi({ description, format: 'double' })

export const currentRate = decimal('Records stored per second, over the last 5 to 10 seconds.')

export function rateJson(recordsPerSecond: number): number {
  return Math.round(recordsPerSecond * 100) / 100
}
