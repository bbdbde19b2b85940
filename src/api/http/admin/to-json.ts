import type { z } from '@hono/zod-openapi'

import { inSyncNeeded } from '../../../base/majority.ts'
import { timeText } from '../records/timestamp.ts'
import type { BrokerStats } from '../../../services/insight/port/statistics.ts'
import type { RecentPast } from '../../../consensus/trace/recent-past.ts'
import type { BrokerStatus, PaxosState } from '../../../base/status.ts'
import { replicationFactorOf, type Topic } from '../../../base/topic.ts'
import type { brokerSchema, paxosSchema } from '../api/cluster-schemas.ts'
import type { partitionSchema, topicSchema, topicSummarySchema } from '../api/schemas.ts'
import { leadershipJson } from '../api/leadership.ts'
import type { PartitionState } from '../../../services/metadata/port/topics.ts'

/** Converts to the API's JSON. Broker ids are strings, and `JSON.stringify` omits undefined fields. */

export function topicJson(topic: Topic, partitions: readonly PartitionState[]): z.infer<typeof topicSchema> {
  return {
    name: topic.name,
    id: topic.id,
    partitions: partitions.map(partitionJson),
    config: topic.config,
    createdAt: timeText(topic.createdAtMs),
  }
}

export function topicSummaryJson(topic: Topic): z.infer<typeof topicSummarySchema> {
  return {
    name: topic.name,
    id: topic.id,
    partitionCount: topic.partitions.length,
    replicationFactor: Math.max(1, ...topic.partitions.map(replicationFactorOf)),
    config: topic.config,
    createdAt: timeText(topic.createdAtMs),
  }
}

function partitionJson(state: PartitionState): z.infer<typeof partitionSchema> {
  return {
    partition: state.partition,
    leader: state.leader?.toString(),
    replicas: state.replicas.map(String),
    inSync: state.inSync?.map(String),
    logStart: state.logStart,
    highWatermark: state.highWatermark,
    sizeBytes: state.sizeBytes,
  }
}

export function paxosJson(
  topic: Topic,
  partition: number,
  state: PaxosState & RecentPast,
): z.infer<typeof paxosSchema> {
  return {
    topic: topic.name,
    partition,
    answeredBy: String(state.answeredBy),
    ballot: state.ballot,
    leader: state.leader?.toString(),
    role: state.role,
    promised: state.promised,
    accepted: state.accepted,
    acceptedSlot: state.acceptedSlot,
    chosen: state.chosen,
    highWatermark: state.highWatermark,
    replicas: state.replicas.map((replica) => ({
      ...replica,
      broker: String(replica.broker),
      lagMs: Math.round(replica.lagMs),
    })),
    voters: state.voters.map(({ broker }) => String(broker)),
    inSyncNeeded: inSyncNeeded(state.voters.length || 1, topic.config.minInSync),
    maxLagMs: topic.config.maxLagMs,
    maxLagSlots: topic.config.maxLagSlots,
    leaderships: state.leaderships.map((leadership) => ({
      ...leadershipJson(leadership),
      since: timeText(leadership.sinceMs),
    })),
    logEnd: state.logEnd.map((run) => ({ ...run, proposer: run.ballot.split('.')[2]! })),
  }
}

export function rateJson(recordsPerSecond: number): number {
  return Math.round(recordsPerSecond * 100) / 100
}

export function brokerJson(
  broker: BrokerStatus,
  stats: Partial<BrokerStats> = {},
): z.infer<typeof brokerSchema> {
  return {
    id: String(broker.id),
    url: broker.publicUrl,
    state: broker.state,
    membership: broker.membership === 'active' ? 'active' : 'draining',
    version: broker.version,
    featureLevelMax: broker.levels?.max ?? 1,
    failureDomain: broker.failureDomain,
    leaderCount: broker.leaderCount,
    replicaCount: broker.replicaCount,
    diskFreeBytes: stats.diskFreeBytes,
    diskSizeBytes: stats.diskSizeBytes,
    recordsPerSecond: stats.recordsPerSecond && rateJson(stats.recordsPerSecond),
    latency: stats.stages,
    disk: broker.disk,
    lag: broker.lag,
    reason: broker.reason,
    pendingStore: broker.pendingStore,
  }
}
