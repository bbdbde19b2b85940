import type { EventEmitter } from 'node:events'
import type { GroupId } from '../../base/ids.ts'
import { latestTerm, type History } from '../../base/terms.ts'
import { Ticker } from '../../base/time/ticker.ts'
import type { Node, RunningService } from '../../replication/node.ts'
import { Coordinators } from '../../replication/shards/coordinators.ts'
import type { Owners } from '../access/owner.ts'
import type { FailedReadsOf } from '../log/archive/failed-reads.ts'
import type { PartitionLog } from '../log/partition-log.ts'
import type { ControllerCalls } from '../metadata/controller-calls.ts'
import type { MetadataGroup } from '../metadata/machine/metadata-group.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { TopicDirectory } from '../metadata/topics.ts'
import { Administration } from './administration.ts'
import { ConsumedTopics } from './consumed/consumed-topics.ts'
import { LogEnds } from './consumed/log-ends.ts'
import { RangeSources } from './consumed/range-sources.ts'
import { RemovalNotices } from './consumed/removal-notices.ts'
import { Coordinator } from './coordinator/coordinator.ts'
import { ShardLeadership } from './coordinator/leadership.ts'
import { LogFollower } from './coordinator/log-follower.ts'
import { Shard, ShardTopic } from './coordinator/shard.ts'
import { Deliveries } from './deliveries.ts'
import { groupLister } from './group-list.ts'
import { kafkaConsumerCalls } from './kafka-consumers.ts'
import { KafkaGroupCalls } from './kafka-groups.ts'
import type { RecoverCommand } from './machine/commands.ts'
import { Members } from './members/members.ts'
import { describeGroupMetrics } from './metrics.ts'
import { ShardRouter } from './shard-router.ts'
import { growthGuard } from './topic-growth.ts'
import { transactionAcks } from './transaction-acks.ts'

interface Given {
  readonly config: {
    readonly groupShards: number
    readonly kafka: { readonly offsetsExpiryMs: number }
    readonly overrides?: { readonly checkpointEntries?: number; readonly groupIdleMs?: number }
  }
  readonly requireWritable: () => void
}

interface Uses {
  readonly metadataGroup: MetadataGroup
  readonly log: PartitionLog
  readonly failedReadsOf: FailedReadsOf
  readonly logEvents: EventEmitter<{ removed: [log: GroupId] }>
  readonly directory: TopicDirectory
  readonly controller: ControllerCalls
  readonly access: Owners
}

/** Moves all groups back to these ends, before an unsafe recovery lets new records reuse the offsets above them. */
export type RewindGroups = (topics: RecoverCommand['topics']) => Promise<void>

/** Assembles a broker's two roles: it serves any group to its clients, and it coordinates the shards that it leads. */
export function groupsService(node: Node<Metadata>, { config, requireWritable }: Given) {
  const { clock, metadata, wallMs } = node
  const { checkpointEntries, groupIdleMs: idleMs } = config.overrides ?? {}
  const shardTopic = new ShardTopic({ partitions: config.groupShards, wallMs, checkpointEntries })
  node.hosting.addKind(shardTopic)

  return ({ metadataGroup, log, failedReadsOf, logEvents, directory, controller, access }: Uses) => {
    const catchUp = () => controller.catchUp()
    const topics = new ConsumedTopics(metadata, catchUp)
    const ends = new LogEnds({ topics, sources: new RangeSources(node), log, clock })
    const times = { idleMs, offsetsExpiryMs: config.kafka.offsetsExpiryMs }
    const logs = { log, failedReadsOf, topics, ends }
    const host = { ...node, ...times, ...logs, self: node.self.broker, owners: access }
    const follower: LogFollower = new LogFollower(host, () => coordinators.all())
    const coordinators = new Coordinators(node, {
      topic: shardTopic.name,
      needsBarrier: true,
      start(shard, signal) {
        const leadership = new ShardLeadership(node.registry.leading(shard, Shard), host, signal)
        const coordinator = new Coordinator(leadership)
        follower.follow(coordinator)
        return coordinator
      },
    })
    const notices = new RemovalNotices(node, shardTopic.name, (ids) => follower.removed(ids))
    logEvents.on('removed', (group) => notices.add(group))
    node.heartbeats.events.on('change', () => follower.removed())
    const createTopic = () => directory.internal(shardTopic)
    const shards = new ShardRouter(node, { coordinators, createTopic, catchUp, requireWritable })
    const kafkaGroups = new KafkaGroupCalls({ shards, host, router: node.router })
    const kafkaConsumers = kafkaConsumerCalls(shards, kafkaGroups)
    const deliveries = new Deliveries(shards, host, node.traffic)
    const members = new Members(shards, host)
    const rewindGroups = groupRewinder(shards)
    const groups = Object.assign(new Administration(shards, host), {
      ...transactionAcks(shards),
      enterTerm: (topic: History) => rewindGroups([{ topicId: topic.id, term: latestTerm(topic) }]),
      withRoom: growthGuard(shards, node.newId),
      list: groupLister(shards),
      fetch: deliveries.fetch.bind(deliveries),
      settle: deliveries.settle.bind(deliveries),
      join: members.join.bind(members),
      removeMember: members.remove.bind(members),
    })
    // Handle topic changes in one deferred pass, because the metadata can report thousands of them at once.
    const followTopics = new Ticker(clock, Infinity, () => {
      ends.forgetDeleted()
      for (const { topicSync } of coordinators.all()) topicSync.wake()
    })
    metadataGroup.events.on('change', (event) => {
      if (event.kind === 'term-opened') ends.forgetEnds(event.topic.id)
      const isAboutTopic = 'topic' in event && event.kind !== 'placement-changed'
      if (isAboutTopic && metadata.topic(shardTopic.name) !== undefined) followTopics.start(0)
    })
    return {
      ports: { groups, kafkaGroups, kafkaConsumers },
      provides: { groups, kafkaGroups, kafkaConsumers, coordinators, rewindGroups },
      stop() {
        followTopics.stop()
        notices.stop()
        deliveries.stop()
        members.stop()
        follower.stop()
        coordinators.stop()
      },
      pools: () => shards.pools,
      describeMetrics: (metrics) => describeGroupMetrics(metrics, () => coordinators.all()),
    } satisfies RunningService
  }
}

function groupRewinder(shards: ShardRouter): RewindGroups {
  const rewind = shards.define(
    'rewind',
    'idempotent',
    async ({ leadership, topicSync }, topics: RecoverCommand['topics']) => {
      // Check for groups whose topic no longer exists, because the recovered metadata may have lost a topic.
      topicSync.wake()
      // Submit even if the shard has no groups of these topics. It may have lost some in the recovery, and must not reuse their ids.
      await leadership.submit({ kind: 'recover', topics })
    },
  )
  return async (recovered) => {
    await Promise.all((await shards.all()).map((shard) => shards.atShard(shard, rewind, recovered)))
  }
}
