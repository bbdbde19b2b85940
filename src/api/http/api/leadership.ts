import { z } from '@hono/zod-openapi'

import { LEADERSHIP_REASONS, type Leadership } from '../../../consensus/trace/leadership.ts'
import { brokerIdSchema, count } from './schemas.ts'

/** The fields that describe an election. */
export const leadershipShape = {
  ballot: z.string().openapi({ description: 'The ballot of the new leader.', example: '1.2.3' }),
  leader: brokerIdSchema('The new leader.'),
  previous: brokerIdSchema('The leader before it, if there was one.').optional(),
  reason: z
    .enum(LEADERSHIP_REASONS)
    .describe(
      '`created`: the first election. `failure`: the previous leader died or was unreachable. `shutdown`: it was ' +
        'stopped in an orderly way. `transfer`: it handed over, on request or for balance. `stepped-down`: it lost ' +
        'its majority, or its disk stalled. `reconfiguration`: the replicas changed. `restart`: the new leader ' +
        'had just started, and found no leader.',
    ),
  leaderlessMs: count(
    'How long there was no leader, if that is known. After a failure, it counts from the last message of the previous leader.',
  ).optional(),
}

export function leadershipJson({ ballot, leader, previous, reason, leaderlessMs }: Leadership) {
  return { ballot, leader: String(leader), previous: previous?.toString(), reason, leaderlessMs }
}
