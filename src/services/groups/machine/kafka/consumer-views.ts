// Read-only views of the members whose partitions the coordinator assigns. See DESIGN.md in this folder.
import type { ConsumerBeat, TopicPartitions } from '../../port/kafka-consumers.ts'
import type { KafkaMemberId, KafkaRejection } from '../../port/kafka.ts'
import { sortedPartitions, type ConsumerGroup, type GroupPartition, type StoredMember } from '../state.ts'
import type { Holding, KafkaConsumer, KafkaGroup } from './state.ts'

/** A Kafka member's name in the ordered groups. No other worker can have a name with a colon. */
export function nameInGroups({ member, instance }: KafkaMemberId): string {
  return instance === undefined ? `kafka:${member}` : `kafka-static:${instance}`
}

export function staticConsumer(group: KafkaGroup | undefined, instance: string): KafkaConsumer | undefined {
  for (const consumer of group?.consumers.values() ?? []) if (consumer.instance === instance) return consumer
  return undefined
}

/** Finds a member by its id, or returns Kafka's error. The instance id is compared only if the client sent one. */
export function findConsumer(
  group: KafkaGroup | undefined,
  { member, instance }: KafkaMemberId,
): KafkaConsumer | KafkaRejection {
  const known = group?.consumers.get(member)
  if (known !== undefined && (instance === undefined || known.instance === instance)) return known
  const isReplaced = instance !== undefined && staticConsumer(group, instance) !== undefined
  return { rejected: isReplaced ? 'FENCED_INSTANCE_ID' : 'UNKNOWN_MEMBER_ID' }
}

/** A Kafka consumer's member entry in each topic's group. `groups` are all groups with the Kafka group's name, oldest first. */
export function membershipsOf(consumer: KafkaConsumer, groups: readonly ConsumerGroup[]): StoredMember[] {
  const name = nameInGroups(consumer)
  return groups.flatMap(({ members }) => members.get(name) ?? [])
}

/** Each partition that the member may be working on, with the epoch in which it got it. A deleted group has none. */
export function holdingsOf(
  { held }: KafkaConsumer,
  groups: readonly ConsumerGroup[],
): Map<GroupPartition, number> {
  const byId = new Map(groups.map((group) => [group.id, group]))
  const holdings = new Map<GroupPartition, number>()
  for (const [id, index, since] of held)
    if (byId.has(id)) holdings.set(byId.get(id)!.partitions[index]!, since)
  return holdings
}

export function storedHoldings(holdings: ReadonlyMap<GroupPartition, number>): Holding[] {
  return Array.from(holdings, ([{ group, index }, since]) => [group.id, index, since])
}

/** Whether the owner must give the partition up: for a rebalance, or to reread its offset after an operator has moved it. */
export function mustRelease({ releaseBy, cause }: GroupPartition): boolean {
  return releaseBy !== undefined || cause !== 'assigned'
}

function isUsable(partition: GroupPartition): boolean {
  return !mustRelease(partition) && !partition.group.paused && partition.retryAt === undefined
}

export function usableBy(consumer: KafkaConsumer, groups: readonly ConsumerGroup[]): GroupPartition[] {
  return membershipsOf(consumer, groups).flatMap(sortedPartitions).filter(isUsable)
}

/** The partitions that a member still holds after a heartbeat. An old heartbeat cannot give up those gained in a later epoch. */
export function keptHoldings(
  consumer: KafkaConsumer,
  groups: readonly ConsumerGroup[],
  { epoch, owned }: Pick<ConsumerBeat, 'epoch' | 'owned'>,
): Map<GroupPartition, number> {
  const holdings = holdingsOf(consumer, groups)
  if (owned === undefined) return holdings
  const name = nameInGroups(consumer)
  const reported = new Set(
    owned.flatMap(({ topicId, partitions }) => partitions.map((index) => `${topicId}/${index}`)),
  )
  for (const [partition, since] of holdings) {
    // Keep an assigned partition even if the heartbeat omits it, because the client may not have started on it yet.
    const isAssigned = partition.owner === name && isUsable(partition)
    if (!isAssigned && since <= epoch && !reported.has(`${partition.group.topicId}/${partition.index}`))
      holdings.delete(partition)
  }
  return holdings
}

export function byTopicId(partitions: Iterable<GroupPartition>): TopicPartitions[] {
  const indexes = new Map<string, number[]>()
  for (const { group, index } of partitions) {
    if (!indexes.has(group.topicId)) indexes.set(group.topicId, [])
    indexes.get(group.topicId)!.push(index)
  }
  return Array.from(indexes, ([topicId, own]) => ({ topicId, partitions: own.sort((a, b) => a - b) }))
}

/** Whether a partition is on its way to another owner. */
export function isHandingOver({ members, partitions }: ConsumerGroup): boolean {
  return (
    members.size > 0 &&
    partitions.some(({ owner, releaseBy }) => owner === undefined || releaseBy !== undefined)
  )
}

export function consumersStateOf(
  { consumers, protocol }: KafkaGroup,
  groups: readonly ConsumerGroup[],
): string {
  if (protocol === 'share') return 'Stable'
  const held = new Set(
    [...consumers.values()].flatMap(({ held }) => held.map(([id, index]) => `${id}/${index}`)),
  )
  const isPending = (partition: GroupPartition) =>
    partition.group.members.get(partition.owner ?? '')?.kafka !== undefined &&
    isUsable(partition) !== held.has(`${partition.group.id}/${partition.index}`)
  return groups.some((group) => isHandingOver(group) || group.partitions.some(isPending))
    ? 'Reconciling'
    : 'Stable'
}
