import type { ControllerCalls } from '../metadata/controller-calls.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { TopicDirectory } from '../metadata/topics.ts'
import type { Pool } from '../../base/pools/pool.ts'
import type { Heartbeats } from '../../replication/hosting/heartbeats.ts'
import type { Registry } from '../../replication/hosting/registry.ts'
import type { Router } from '../../replication/routing/router.ts'
import { sharedRun } from '../../base/time/shared-run.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { ConsumerGroups } from './port/groups.ts'
import { Administration } from './administration.ts'
import { ConsumedTopics } from './consumed/consumed-topics.ts'
import { LogEnds } from './consumed/log-ends.ts'
import { RangeSources } from './consumed/range-sources.ts'
import { RecordReader } from './consumed/record-reader.ts'
import { Coordinators } from './coordinator/coordinators.ts'
import type { CoordinatorHost } from './coordinator/leadership.ts'
import type { ShardTopic } from './coordinator/shard.ts'
import { Deliveries } from './deliveries.ts'
import { groupLister } from './group-list.ts'
import type { RecoverCommand } from './machine/commands.ts'
import { Members } from './members/members.ts'
import { ShardRouter } from './shard-router.ts'

interface Parts extends Pick<CoordinatorHost, 'clock' | 'wallMs' | 'newId' | 'logger' | 'log' | 'idleMs'> {
  readonly registry: Registry
  readonly router: Router
  readonly heartbeats: Heartbeats
  readonly metadata: Metadata
  readonly shardTopic: ShardTopic
  readonly directory: TopicDirectory
  readonly controller: ControllerCalls
}

export interface GroupService extends ConsumerGroups {
  readonly coordinators: Coordinators
  pools(): readonly Pool[]
  /** A topic was deleted, or has new partitions. */
  topicsChanged(): void
  /** Moves all groups back to these ends, before an unsafe recovery lets new records reuse the offsets above them. */
  rewind(topics: RecoverCommand['topics']): Promise<void>
  /** Ends all waits and background work. */
  stop(): void
}

/** Assembles a broker's two roles: it serves any group to its clients, and it coordinates the shards that it leads. */
export function groupService(parts: Parts): GroupService {
  const { log, clock, shardTopic } = parts
  const topics = new ConsumedTopics(parts.metadata, () => parts.controller.catchUp())
  const ends = new LogEnds({ topics, sources: new RangeSources(parts), log, clock })
  const host = { ...parts, self: parts.router.calls.self, topics, ends, reader: new RecordReader(log) }
  const coordinators = new Coordinators(shardTopic, parts.registry, host)
  const shards = new ShardRouter({ ...parts, topics, coordinators })
  const createShards = sharedRun(() => parts.directory.internal(shardTopic))
  const admin = new Administration(shards, host, createShards)
  const deliveries = new Deliveries(shards, host)
  const members = new Members(shards, host)
  const rewind = shards.define(
    'rewind',
    'idempotent',
    async ({ leadership, topicSync }, all: RecoverCommand['topics']) => {
      // If the metadata has lost a topic, a new topic will get its id.
      topicSync.wake()
      // A new leader may not have applied the creation of a group yet.
      await leadership.flush()
      const known = new Set(leadership.machine.topicIds())
      const consumed = all.filter(({ topicId }) => known.has(topicId))
      if (consumed.length > 0) await leadership.submit({ kind: 'recover', topics: consumed })
    },
  )
  // The metadata can report thousands of changes in one turn.
  const followTopics = new Ticker(clock, Infinity, () => {
    ends.forgetDeleted()
    for (const { topicSync } of coordinators.all()) topicSync.wake()
  })
  return {
    coordinators,
    pools: () => shards.pools,
    create: (...call) => admin.create(...call),
    find: (ref) => admin.find(ref),
    describe: (ref) => admin.describe(ref),
    lagSamples: (ref) => admin.lagSamples(ref),
    list: groupLister(shards),
    alter: (...call) => admin.alter(...call),
    delete: (...call) => admin.delete(...call),
    records: (...call) => admin.records(...call),
    errors: (...call) => admin.errors(...call),
    act: (...call) => admin.act(...call),
    fetch: (...call) => deliveries.fetch(...call),
    settle: (...call) => deliveries.settle(...call),
    join: (...call) => members.join(...call),
    removeMember: (...call) => members.remove(...call),
    async rewind(recovered) {
      await Promise.all((await shards.all()).map((shard) => shards.atShard(shard, rewind, recovered)))
    },
    topicsChanged() {
      if (parts.metadata.topic(shardTopic.name) !== undefined) followTopics.start(0)
    },
    stop() {
      followTopics.stop()
      deliveries.stop()
      members.stop()
      coordinators.stop()
    },
  }
}
