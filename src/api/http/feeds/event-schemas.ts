import { z } from '@hono/zod-openapi'

import { time } from '../api/schemas.ts'

/** The fields of every event. Generated clients cannot handle a union, so each type of event has its own schema too. */
export const feedEventSchema = z
  .looseObject({
    type: z.string().describe('Selects the schema of the event. Ignore types that you do not know.'),
    time: time('When it happened.'),
  })
  .openapi('FeedEvent', { description: 'An event of a feed. Its type determines its other fields.' })

export function eventSchema<Type extends string, Shape extends z.ZodRawShape>(type: Type, shape: Shape) {
  return z.strictObject({ type: z.literal(type), time: time('When it happened.'), ...shape })
}
