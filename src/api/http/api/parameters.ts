import { z } from '@hono/zod-openapi'

import { DURATION, durationText, parseDuration } from '../../../base/time/duration.ts'
import type { Freshness } from '../../../services/log/port/log.ts'
import { SELECTION_LIMITS, type Selection } from '../../../services/log/port/selection.ts'
import type { FreshnessOf, TargetRequest } from '../../service/read/start.ts'
import { topicNameSchema } from './schemas.ts'

/** A schema that parses a decimal string as an integer from 0 to `max`. */
export function wholeNumberText(max: number, message: string) {
  return z
    .string()
    .regex(/^\d{1,16}$/, message)
    .transform(Number)
    .refine((value) => value <= max, message)
}

const partitionParameter = wholeNumberText(99_999, 'expected a partition number, such as 0').openapi({
  type: 'integer',
  format: 'int32',
  minimum: 0,
  maximum: 99_999,
  description: 'The partition number, starting at 0.',
  example: 0,
})

export const brokerParams = z.object({
  broker: z
    .string()
    .regex(/^\d{1,5}$/, 'expected the id of a broker, such as 1')
    .openapi({ description: 'The id of a broker.', example: '1' }),
})
export const topicParams = z.object({ topic: topicNameSchema })
export const partitionParams = z.object({ topic: topicNameSchema, partition: partitionParameter })
export const recordParams = partitionParams.extend({
  offset: wholeNumberText(Number.MAX_SAFE_INTEGER, 'Records are numbered from 0 in each partition.').openapi({
    type: 'integer',
    format: 'int64',
    minimum: 0,
    maximum: Number.MAX_SAFE_INTEGER,
    description: 'The offset of a record.',
    example: 0,
  }),
})

/** An integer query parameter: a string on the wire, and an integer in the OpenAPI document. */
export function integerParameter(
  description: string,
  bounds: { readonly min: number; readonly max: number; readonly default?: number },
) {
  const expected = `expected an integer from ${bounds.min} to ${bounds.max}`
  return wholeNumberText(bounds.max, expected)
    .refine((value) => value >= bounds.min, expected)
    .optional()
    .openapi({
      type: 'integer',
      format: 'int64',
      minimum: bounds.min,
      maximum: bounds.max,
      default: bounds.default,
      description,
    })
}

/** A schema for an optional duration parameter. Its value is in milliseconds. */
export function durationParameter(description: string, example: string, maxMs: number) {
  const expected = `expected a duration with its unit, such as 20s or 500ms, of at most ${durationText(maxMs)}`
  return z
    .string()
    .regex(DURATION, expected)
    .transform((text) => parseDuration(text)!)
    .refine((valueMs) => valueMs <= maxMs, expected)
    .optional()
    .openapi({ type: 'string', description, pattern: DURATION.source, example })
}

/** A schema that parses an optional `true` or `false` parameter. The OpenAPI document shows it as a boolean. */
export function flagParameter(description: string) {
  return z
    .enum(['true', 'false'])
    .transform((text) => text === 'true')
    .optional()
    .openapi({ type: 'boolean', description })
}

export const idempotencyKey = z
  .string()
  .regex(/^[\x21-\x7e]{1,255}$/, 'Use 1 to 255 visible ASCII characters, such as a UUID.')
  .optional()

export function booleanParameter(description: string, byDefault: 'true' | 'false') {
  return z.enum(['true', 'false']).optional().openapi({ description, default: byDefault })
}

export const redirect = booleanParameter(
  '`true` returns 307 if one other broker leads all partitions of the request.',
  'false',
)

export const ticket = z
  .string()
  .optional()
  .describe(
    'From POST /v1/tickets, for clients that cannot send `Authorization`. Such a request is never redirected.',
  )

export const from = z
  .string()
  .max(8_200)
  .optional()
  .openapi({
    description:
      'The start position: an offset (single partition only), `0@17,1@12` (partition@offset; other partitions ' +
      'start at their earliest record), `earliest`, `latest`, `-N` (the last N matching records of each partition), ' +
      'an RFC 3339 time or an age such as `2h` (the first record appended at or after that time), or `cursor:…` (where an earlier read ' +
      'ended).',
    example: 'earliest',
  })

export const until = z
  .string()
  .max(8_200)
  .optional()
  .openapi({
    description:
      'The end position (exclusive), in any form of `from`, whose default becomes `earliest`. It is resolved when the read ' +
      'starts. Partitions that a list of offsets leaves out end at `latest`. The read waits for an offset that does not exist yet. ' +
      '`tombstone` ends a read of exactly one `key` before that key’s next tombstone, or at once if it starts after one.',
  })

export const partition = integerParameter('Read only this partition.', { min: 0, max: 99_999 })

/** A parameter that may be repeated. `parseSelection` checks its values. */
function listParameter(description: string, maxItems: number) {
  return z.array(z.string()).optional().openapi({ description, maxItems })
}

/** The parameters by which any read can select records. */
export const selectionShape = {
  key: listParameter('Only records with this key. Repeat it for several keys.', SELECTION_LIMITS.keys),
  keyBase64: listParameter('Like `key`, for a key that is not UTF-8.', SELECTION_LIMITS.keys),
  keyPrefix: listParameter(
    'Only records whose key begins with this text. It may be repeated, and adds to the records of `key`.',
    SELECTION_LIMITS.keyPrefixes,
  ),
  filter: z
    .string()
    .optional()
    .describe('Only records that meet all terms of this filter, such as `delay>60 -origin:LAX`.'),
}

export function selectionIn(query: z.output<z.ZodObject<typeof selectionShape>>): Selection | undefined {
  const { key, keyBase64, keyPrefix, filter } = query
  if ((key ?? keyBase64 ?? keyPrefix ?? filter) === undefined) return undefined
  return { keys: key, keysBase64: keyBase64, keyPrefixes: keyPrefix, filter }
}

export const consistency = z
  .enum(['local', 'leader', 'linearizable'])
  .optional()
  .openapi({
    description:
      'How fresh the read must be. `local`: this broker serves its committed records, including every write ' +
      'that it has acknowledged, and asks the leader if it lags by more than `maxLagMs`. `leader`: the ' +
      'partition leader serves the read. `linearizable`: the leader first confirms its leadership with a ' +
      'majority, so the read includes every earlier acknowledged write. For streams and subscriptions, this ' +
      'applies only to the start position.',
    default: 'local',
  })
export const readAfter = z.object({
  'read-after': z
    .string()
    .transform((list) =>
      list.split(',').map((position) => /^(\d{1,5})@(\d{1,16})$/.exec(position.trim())?.slice(1).map(Number)),
    )
    .refine(
      (positions) => positions.every((position) => Number.isSafeInteger(position?.[1])),
      'List partition@offset from your receipts, for example 0@17,1@3.',
    )
    .optional()
    .openapi({
      type: 'string',
      description:
        'A comma-separated list of partition@offset from receipts. The read waits for these records, so you can ' +
        'read your own writes on any broker.',
      example: '0@17',
    }),
})

/** The parameters of each read that follows a topic as its records arrive. */
export const followShape = { from, until, partition, ...selectionShape, consistency, redirect }

/** Turns `consistency` and the Read-After header into a function that says how up to date the read of a given partition must be. */
export function freshnessOf(
  { consistency: level = 'local' }: { readonly consistency?: Freshness['consistency'] | undefined },
  { 'read-after': positions }: z.output<typeof readAfter>,
): FreshnessOf {
  if (positions === undefined) return () => (level === 'local' ? undefined : { consistency: level })
  const after = new Map<number, number>()
  for (const [partition, offset] of positions as [number, number][])
    after.set(partition, Math.max(offset, after.get(partition) ?? 0))
  return (partition) => ({ consistency: level, afterOffset: after.get(partition) })
}

/** `consistency` for what any broker knows by itself: the metadata, and the ends of a partition. */
export const lookupConsistency = z.enum(['local', 'linearizable']).optional().openapi({
  description:
    '`linearizable` checks with a majority first, so the result is at least as recent as every earlier response.',
  default: 'local',
})

/** The partitions, the start, the end and the selection that a read asks for. `fallback` is the default for `from`. */
export function targetRequest(
  topicName: string,
  query: z.output<
    z.ZodObject<
      typeof selectionShape & { from: typeof from; until: typeof until; partition: typeof partition }
    >
  >,
  fallback: TargetRequest['fallback'],
): TargetRequest {
  const partitions = query.partition === undefined ? undefined : [query.partition]
  return {
    topicName,
    partitions,
    from: query.from,
    until: query.until,
    fallback,
    selection: selectionIn(query),
  }
}
