import { z } from '@hono/zod-openapi'

import { invalidField } from '../../../base/errors.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import { followPattern, PATTERN_TOPICS_MAX } from '../../service/read/topic-pattern.ts'
import { time } from '../api/schemas.ts'
import type { FeedDefinition } from './feed.ts'

export const topicPatternSchema = z.string().max(250).optional().openapi({
  description: 'For the feed `topics`: a name, or a prefix and `*`, as in a grant.',
  example: 'orders-*',
})

const topicsEvent = z
  .strictObject({
    type: z.literal('topics'),
    time: time('When the broker made the list.'),
    topics: z.array(z.string()).describe(`Their names, in order. At most ${PATTERN_TOPICS_MAX}.`),
  })
  .describe(
    'All topics that match the pattern and that the caller may read. It is the first event, and is sent again whenever ' +
      'the list changes.',
  )

export const TOPICS_FEED: FeedDefinition = {
  // No right is required, because the feed lists only topics that the caller may read.
  rule: 'anyone',
  schemas: { TopicsEvent: topicsEvent },
  async *open(caller, { pattern }, signal) {
    if (pattern === undefined)
      throw invalidField('The feed `topics` needs a `pattern`.', 'Add one, such as "pattern":"orders-*".')
    for await (const topics of followPattern(caller, pattern, signal)) {
      const event = { type: 'topics', time: timeText(caller.wallMs()), topics }
      yield { events: [event] }
    }
  },
}
