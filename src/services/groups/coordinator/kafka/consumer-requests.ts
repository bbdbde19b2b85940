import { mapConcurrently } from '../../../../base/collections.ts'
import type {
  ConsumerGroupDescription,
  ConsumerLookup,
  ConsumerProtocol,
  ConsumerState,
  ShareProgress,
} from '../../port/kafka-consumers.ts'
import { isKafkaRejection, type KafkaRejection } from '../../port/kafka.ts'
import type { BeatCommand } from '../../machine/kafka/commands.ts'
import {
  byTopicId,
  findConsumer,
  holdingsOf,
  membershipsOf,
  nameInGroups,
  usableBy,
} from '../../machine/kafka/consumer-views.ts'
import { KAFKA_INSTANCE } from '../../machine/kafka/consumers.ts'
import { kafkaStatusOf } from '../../machine/kafka/views.ts'
import { prefersRanges } from '../../machine/rebalance.ts'
import { sortedById, type GroupPartition } from '../../machine/state.ts'
import type { Coordinator } from '../coordinator.ts'
import type { ShardLeadership } from '../leadership.ts'
import { partitionViews } from '../reports/status.ts'
import { groupsNamed } from './reports.ts'
import { CONCURRENT_CALLS_MAX } from '../../consumed/log-ends.ts'

export async function lookUpConsumer(
  leadership: ShardLeadership,
  name: string,
  member = '',
): Promise<ConsumerLookup> {
  await leadership.confirm()
  const queues = (await groupsNamed(leadership, name)).filter(({ group }) => group.mode === 'queue')
  const group = leadership.machine.kafka.groups.get(name)
  const known = group?.consumers.get(member)
  return {
    protocol: group?.protocol,
    settings: group?.settings ?? {},
    member: known && { epoch: known.epoch, profile: known.profile },
    queues: queues.map(({ topic }) => topic),
  }
}

/** Handles a heartbeat of a KIP-848 or share group member. It is written to the log only if it changes the state. */
export async function onConsumerBeat(
  { leadership, kafkaSessions, members }: Coordinator,
  beat: BeatCommand,
): Promise<ConsumerState | KafkaRejection> {
  const { machine } = leadership
  await leadership.confirm()
  const consumer = findConsumer(machine.kafka.groups.get(beat.name), beat)
  if (!isKafkaRejection(consumer) && beat.epoch > 0) {
    if (!kafkaSessions.hear(consumer)) return { rejected: 'UNKNOWN_MEMBER_ID' }
    // Record the heartbeat in each subscribed topic's group too, because their status shows when the member was last heard.
    const id = { member: nameInGroups(consumer), instance: KAFKA_INSTANCE }
    const groups = membershipsOf(consumer, machine.named(beat.name)).map(({ group }) => group.id)
    members.leases.hear(groups.map((group) => ({ ...id, group, client: 'new', running: 0, seen: 0 })))
  }
  const answer = machine.answerConsumer(beat)
  if (answer !== undefined) return answer
  const first = await leadership.submit(beat)
  if (isKafkaRejection(first)) return first
  // The rebalance ran after the heartbeat was applied. Repeat the heartbeat, so that the member gets its new assignment now.
  const again = { ...beat, epoch: beat.epoch || first.epoch }
  const second = machine.answerConsumer(again) ?? (await leadership.submit(again))
  return isKafkaRejection(second) ? second : { ...second, created: first.created }
}

export async function describeConsumers(
  leadership: ShardLeadership,
  name: string,
  protocol: ConsumerProtocol,
): Promise<ConsumerGroupDescription | KafkaRejection> {
  await leadership.confirm()
  const named = await groupsNamed(leadership, name)
  const groups = named.map(({ group }) => group)
  const group = leadership.machine.kafka.groups.get(name)
  const status = kafkaStatusOf(group, groups)
  if (status?.protocol !== protocol)
    return { rejected: 'GROUP_ID_NOT_FOUND', detail: status && `Group '${name}' is not a ${protocol} group.` }
  const topics = new Map(named.map(({ group: { topicId }, topic }) => [topicId, topic]))
  const withNames = (all: Iterable<GroupPartition>) =>
    byTopicId(all).map(({ topicId, partitions }) => ({ topic: topics.get(topicId)!, partitions }))
  const consumers = group === undefined ? [] : sortedById(group.consumers)
  return {
    state: status.state,
    epoch: group?.generation ?? 0,
    assignor: prefersRanges(consumers.map(({ profile }) => profile.assignor)) ? 'range' : 'uniform',
    members: consumers.map((consumer) => ({
      member: consumer.member,
      instance: consumer.instance,
      epoch: consumer.isAway ? -2 : consumer.epoch,
      profile: consumer.profile,
      held: withNames(holdingsOf(consumer, groups).keys()),
      kept: withNames(usableBy(consumer, groups)),
    })),
  }
}

export async function readShareProgress(
  coordinator: Coordinator,
  name: string,
  topics: readonly string[],
): Promise<ShareProgress[]> {
  const { leadership } = coordinator
  const { host } = leadership
  await leadership.flush()
  const wanted = new Set(topics)
  const progress: ShareProgress[] = []
  await mapConcurrently(
    await groupsNamed(leadership, name),
    CONCURRENT_CALLS_MAX,
    async ({ group, topic }) => {
      if (group.mode !== 'queue' || !wanted.has(topic)) return
      await host.ends.of(group.topicId).refresh()
      const current = host.topics.byId(group.topicId)
      if (current === undefined) return
      const views = partitionViews(coordinator, group, current)
      progress.push({
        topic,
        partitions: views.map(({ oldestOffset, nextOffset, lag }) => ({
          start: oldestOffset ?? nextOffset,
          lag,
        })),
      })
    },
  )
  return progress
}
