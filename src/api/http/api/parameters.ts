import { z } from '@hono/zod-openapi'

import { topicNameSchema } from './schemas.ts'

const partitionParameter = z
  .string()
  .regex(/^\d{1,5}$/, 'expected a partition number, such as 0')
  .openapi({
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
    .regex(/^\d{1,5}$/)
    .openapi({ description: 'The id of a broker.', example: '1' }),
})
export const topicParams = z.object({ topic: topicNameSchema })
export const partitionParams = z.object({ topic: topicNameSchema, partition: partitionParameter })
export const recordParams = partitionParams.extend({
  offset: z
    .string()
    .regex(/^\d{1,16}$/)
    .openapi({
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
  return z
    .string()
    .regex(/^\d{1,16}$/, expected)
    .transform(Number)
    .refine((value) => value >= bounds.min && value <= bounds.max, expected)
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

export function durationParameter(description: string, example: string) {
  return z.string().optional().openapi({ description, pattern: '^[0-9]+(ms|s)?$', example })
}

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
      'start at their earliest record), `earliest`, `latest`, `-N` (the last N records of each partition), ' +
      '`time:RFC3339` (the first record appended at or after that time), or `cursor:…` (where an earlier read ' +
      'ended).',
    example: 'earliest',
  })

export const partition = integerParameter('Read only this partition.', { min: 0, max: 99_999 })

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
    .optional()
    .openapi({
      description:
        'A comma-separated list of partition@offset from receipts. The read waits for these records, so you can ' +
        'read your own writes on any broker.',
      example: '0@17',
    }),
})

export const linearizable = booleanParameter(
  '`true` checks with a majority first, so the result is at least as recent as every earlier response.',
  'false',
)
