import { z } from '@hono/zod-openapi'

import { partitionNumber, topicNameSchema } from '../../api/schemas.ts'
import { afterSchema, feedEventSchema, FEEDS, type FeedName } from '../../feeds/feeds.ts'
import { slotSchema } from '../../feeds/paxos-feed.ts'
import { id, sid } from './frame-ids.ts'

const watch = z
  .strictObject({
    type: z.literal('watch'),
    id,
    sid,
    feed: z.enum(Object.keys(FEEDS) as FeedName[]).describe('The feed to watch.'),
    topic: topicNameSchema.optional(),
    partition: partitionNumber.optional(),
    slot: slotSchema,
    after: afterSchema.describe('The `cursor` of an earlier `events` frame, to continue after it.'),
  })
  .openapi('WatchFrame', {
    description:
      'Starts a subscription to a feed of events. `topic` and `partition` are for the feeds of one partition. The ' +
      'response is the first `events` frame, or `error`. It needs no credit, and `unsubscribe` ends it.',
  })

const events = z
  .strictObject({
    type: z.literal('events'),
    id: id.optional(),
    sid,
    events: z.array(feedEventSchema),
    cursor: z
      .string()
      .optional()
      .describe('The position after these events. Omitted if more follow at once, and by the `paxos` feed.'),
  })
  .openapi('EventsFrame', {
    description: 'Events of a feed. The first such frame has the `id` of the `watch` frame.',
  })

export const FEED_CLIENT_FRAMES = { watch } as const
export const FEED_SERVER_FRAMES = { events } as const
