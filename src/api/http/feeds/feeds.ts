import { z } from '@hono/zod-openapi'

import { time } from '../api/schemas.ts'
import { CLUSTER_FEED } from './cluster-feed.ts'
import type { FeedDefinition } from './feed.ts'
import { PAXOS_FEED } from './paxos-feed.ts'
import { TOPICS_FEED } from './topics-feed.ts'

/** All feeds, by their name in a `watch` frame. */
export const FEEDS = {
  cluster: CLUSTER_FEED,
  paxos: PAXOS_FEED,
  topics: TOPICS_FEED,
} as const satisfies Record<string, FeedDefinition>

export type FeedName = keyof typeof FEEDS

export const EVENT_SCHEMAS: Readonly<Record<string, z.ZodType>> = Object.fromEntries(
  Object.values(FEEDS).flatMap(({ schemas }) => Object.entries(schemas)),
)

/** The fields of every event. Generated clients cannot handle a union, so each type of event has its own schema too. */
export const feedEventSchema = z
  .looseObject({
    type: z.string().describe('Selects the schema of the event. Ignore types that you do not know.'),
    time: time('When it happened.'),
  })
  .openapi('FeedEvent', { description: 'An event of a feed. Its type determines its other fields.' })

/** The cursor after which a feed continues. */
export const afterSchema = z.string().max(1_024).optional()
