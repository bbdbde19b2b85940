import { Pool, type PoolOptions } from '../../../base/pools/pool.ts'
import { WorkQueue } from '../../../base/pools/work-queue.ts'
import type { ServiceOptions } from '../options.ts'

/** The resource pools that the clients of one broker share. docs/reference/limits.md lists every pool of a broker. */
export type Pools = ReturnType<typeof createPools>

export function createPools(options: ServiceOptions) {
  const pool = (name: string, capacity: number, unit: string, loser: PoolOptions['loser']): Pool =>
    new Pool({ name, capacity, unit, loser })
  return {
    pipelines: pool('pipelines', options.waitingRequestBytesMax, 'bytes for requests that wait', 'newest'),
    bodies: pool('bodies', options.inFlightBytesMax, 'bytes for request bodies', 'newest'),
    ingests: pool('ingests', options.ingestBytesMax, 'bytes for ingest lines', 'newest'),
    frames: pool('frames', options.sessionUnfinishedBytesMax, 'bytes for incoming frames', 'newest'),
    responses: pool('responses', options.responseBytesMax, 'bytes for pending responses', 'newest'),
    backlogs: pool('backlogs', options.backlogBytesMax, 'bytes for clients that read slowly', 'oldest'),
    readers: pool('readers', options.followedPartitionsMax, 'places for readers of a partition', 'newest'),
    paxosFeeds: pool('paxos-feeds', 100, 'places for feeds of Paxos events', 'newest'),
    waitingSessions: pool(
      'waiting-sessions',
      options.unauthenticatedSessionsMax,
      'places for sessions that have not sent their `auth` frame',
      'oldest',
    ),
  }
}

/** Queues for expensive requests, such as those that involve every broker or the controller. */
export function createQueues() {
  const queue = (name: string, what: string, runningMax: number): WorkQueue =>
    new WorkQueue({ name, unit: `places for ${what}`, capacity: 1_000, runningMax })
  return {
    statistics: queue('statistics', 'requests for statistics', 16),
    stopChecks: queue('stop-checks', 'stop checks', 16),
    topicCreations: queue('topic-creations', 'topics that are created on first use', 256),
    decompressions: queue('decompressions', 'compressed batches and bodies', 1),
    schemaChecks: queue('schema-checks', 'checks against a schema', 1),
  }
}
