import { z } from '@hono/zod-openapi'

import { GRANT, GRANT_HINT, GRANTS_MAX } from '../../../services/access/grants.ts'
import type { Limits } from '../../../services/access/principal.ts'
import { bounded, brokerIdSchema, count } from '../api/schemas.ts'

export function grantsSchema(description: string) {
  const grant = z.string().regex(GRANT, GRANT_HINT.replace(/^A/, 'a').slice(0, -1))
  return bounded(z.array(grant).max(GRANTS_MAX)).openapi({ description, example: ['read:orders-*'] })
}

const LIMIT_TEXTS: Readonly<Record<keyof Limits, string>> = {
  requestsPerSecond: 'Requests per second, at each broker.',
  produceBytesPerSecond: 'Produced bytes per second, at each broker.',
  readBytesPerSecond: 'Read bytes per second, at each broker.',
  streams: 'Open WebSockets, streams and ingests, at each broker.',
  partitions: 'Partitions that the principal has created, in all existing topics.',
}

function limitsShape<Value extends z.ZodType>(value: (limit: z.ZodNumber) => Value) {
  const fields = Object.entries(LIMIT_TEXTS).map(([name, text]) => [name, value(count(text, { min: 1 }))])
  return Object.fromEntries(fields) as Record<keyof Limits, Value>
}

export const limitsSchema = z
  .strictObject(limitsShape((limit) => limit.optional()))
  .openapi('Limits', { description: 'An omitted limit means unlimited.' })

export const limitsChangeSchema = z
  .strictObject(limitsShape((limit) => limit.nullable().optional()))
  .openapi('LimitsChange', { description: 'Omitted limits are unchanged. `null` removes a limit.' })

export const brokersBehind = z
  .array(brokerIdSchema('The id of a broker.'))
  .describe('The change holds at all brokers except these, which are down or did not confirm it in time.')
