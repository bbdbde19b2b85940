import type { z } from '@hono/zod-openapi'

import { CLUSTER_FEED } from './cluster-feed.ts'
import type { FeedDefinition } from './feed.ts'
import { PAXOS_FEED } from './paxos-feed.ts'

/** All feeds, by their name in a `watch` frame. */
export const FEEDS = { cluster: CLUSTER_FEED, paxos: PAXOS_FEED } as const satisfies Record<
  string,
  FeedDefinition
>

export type FeedName = keyof typeof FEEDS

export const EVENT_SCHEMAS: Readonly<Record<string, z.ZodType>> = Object.fromEntries(
  Object.values(FEEDS).flatMap(({ schemas }) => Object.entries(schemas)),
)
