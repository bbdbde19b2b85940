import { z } from '@hono/zod-openapi'

import { SynodError } from '../../../base/errors.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import type { Episode, TraceEvent } from '../../../consensus/trace/event.ts'
import { ROLES, TRACED_MESSAGES } from '../../../consensus/trace/packed.ts'
import { brokerIdSchema, count, time } from '../api/schemas.ts'
import { findPartition, findTopic } from '../../service/topics.ts'
import type { FeedDefinition } from './feed.ts'

export const SLOTS = { min: 1, max: 10 ** 15 - 1 }
export const SLOT_DESCRIPTION =
  'Asks the `paxos` feed for the path of this slot, such as the `Record-Slot` of a receipt.'
export const slotSchema = z.int().min(SLOTS.min).max(SLOTS.max).optional().describe(SLOT_DESCRIPTION)

const step = z
  .strictObject({
    kind: z
      .enum(['sent', 'received', 'syncing', 'synced', 'role', 'chosen', 'down'])
      .describe(
        '`sent`, `received`: the two ends of a message. `syncing`, `synced`: a write went to the disk, and became ' +
          'durable. `role`: the replica’s role or leader changed. `chosen`: it learned that slots are chosen. ' +
          '`down`: the leader was last heard from.',
      ),
    atMs: z
      .number()
      .describe('Milliseconds since the `time` of the event. No message arrives before it was sent.'),
    broker: brokerIdSchema('The broker at which it happened.'),
    peer: brokerIdSchema('The broker at the other end of the message.').optional(),
    message: z
      .enum(TRACED_MESSAGES)
      .optional()
      .describe('The protocol’s documentation explains each message.'),
    role: z.enum(ROLES).optional(),
    ballot: z.string().optional().describe('`0` if there is none.'),
    firstSlot: count(
      'The first slot of the entries. If it is above `lastSlot`, there are no entries.',
    ).optional(),
    lastSlot: count(
      'The last slot of the entries, or the slot that a message without entries reports.',
    ).optional(),
    commit: count('The sender knows that the log is chosen up to this slot.').optional(),
    id: count('The same for both ends of a write.').optional(),
    inferred: z
      .boolean()
      .optional()
      .describe(
        'The broker’s own trace is gone. This end of the message is known from the other, and its time is a guess.',
      ),
  })
  .openapi('PaxosStep')

export const paxosEventSchema = z
  .strictObject({
    type: z
      .enum(['slot', 'election', 'catch-up'])
      .describe('`slot`: the path of one batch of records, from its proposal until it is chosen.'),
    time: time('When it began.'),
    ballot: z.string().describe('The ballot of the leader, or the one that won the election.'),
    slot: count('The slot of a path, or the first slot that a catch-up brought.').optional(),
    replica: brokerIdSchema('The broker that caught up.').optional(),
    steps: z.array(step),
  })
  .describe(
    'What all replicas of a partition did for one purpose. It replaces an earlier event with the same `type`, ' +
      '`ballot`, `slot` and `replica`.',
  )

export const PAXOS_FEED: FeedDefinition = {
  rule: 'observe',
  schemas: { PaxosEvent: paxosEventSchema },
  async *open(context, { topic: name, partition, slot }, signal) {
    if (name === undefined || partition === undefined)
      throw new SynodError('invalid-field', 'The feed `paxos` needs a `topic` and a `partition`.')
    const topic = await findTopic(context, name)
    const batches = context.ports.topics.trace(topic, findPartition(topic, partition), slot)
    const claim = context.account.take('paxosFeeds', 1)
    try {
      let isFirst = true
      for await (const episodes of batches) {
        if (signal.aborted) return
        if (isFirst || episodes.length > 0) yield { events: episodes.map(episodeJson) }
        isFirst = false
      }
    } finally {
      claim.release()
    }
  },
}

function episodeJson({ kind, ballot, slot, replica, events }: Episode): z.infer<typeof paxosEventSchema> {
  const startMs = Math.floor(events[0]!.atMs)
  const steps = events.map((event) => stepJson(event, startMs))
  return {
    type: kind,
    time: timeText(startMs),
    ballot,
    slot,
    replica: replica?.toString(),
    steps,
  }
}

function stepJson(event: TraceEvent, startMs: number) {
  const { atMs, broker, peer, isInferred, ...rest } = { peer: undefined, isInferred: undefined, ...event }
  const roundedMs = Math.round((atMs - startMs) * 1_000) / 1_000
  return {
    atMs: roundedMs,
    broker: String(broker),
    ...rest,
    peer: peer?.toString(),
    inferred: isInferred,
  } as z.infer<typeof step>
}
