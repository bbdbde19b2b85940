import {
  KAFKA_GROUP_LIMITS,
  type KafkaCommitted,
  type KafkaOffset,
  type KafkaRejection,
} from '../../port/kafka.ts'
import { isRefusal, type ResultOf, type ShardRefusal } from '../commands.ts'
import type { ConsumerGroupAdmin } from '../group-admin.ts'
import type { OrderedPartitions } from '../ordered-partitions.ts'
import type { ShardState } from '../shard-state.ts'
import { CREATE_REQUEST_PREFIX, type ConsumerGroup, type GroupPartition } from '../state.ts'
import { checkCommitter } from './claims.ts'
import type { StoreCommand, StoredTopic, UnstoreCommand } from './commands.ts'
import { mayExpire } from './expiry.ts'
import { hasKafkaMembers } from './state.ts'

type Store = Omit<StoreCommand, 'kind'>

/** Keeps the offsets of Kafka's consumers as the positions of ordered groups. */
export class KafkaOffsets {
  readonly #state: ShardState
  readonly #admin: ConsumerGroupAdmin
  readonly #partitions: OrderedPartitions

  constructor(state: ShardState, admin: ConsumerGroupAdmin, partitions: OrderedPartitions) {
    this.#state = state
    this.#admin = admin
    this.#partitions = partitions
  }

  /** Decides whether the offsets may be stored, and creates the groups that they need. */
  check(command: Store, isTransactional: boolean): KafkaCommitted | KafkaRejection | ShardRefusal {
    const { name, topics, mayCreate } = command
    const rejection = checkCommitter(this.#state, command, isTransactional) ?? this.#checkBytes(command)
    if (rejection !== undefined) return rejection
    const created: string[] = []
    for (const topic of topics) {
      const isNew = this.#state.find(topic.topicId, name) === undefined
      if (isNew && !mayCreate)
        return {
          error: 'group-not-found',
          detail: `One of the topics has no group '${name}', and autoCreateGroups is off.`,
        }
      const group = this.findOrCreate(command, topic)
      if (isRefusal(group)) return group
      if (isNew) created.push(topic.topicId)
    }
    return { created }
  }

  /** Stores offsets that `check` has accepted. It skips the groups that were deleted since. */
  write({ name, topics }: Pick<Store, 'name' | 'topics'>): void {
    const isByOwner = this.#state.kafka.groups.get(name)?.protocol === 'consumer'
    for (const { topicId, offsets } of topics) {
      const group = this.#state.find(topicId, name)
      if (group?.mode !== 'ordered') continue
      this.#state.markUsed(group)
      for (const stored of offsets) {
        const partition = group.partitions[stored.partition]
        if (partition === undefined) continue
        const isOwned = isByOwner && partition.owner !== undefined
        // Ignore the commit if the owner has not learnt of an operator's seek yet, as if the commit had come before the seek.
        const isSought =
          isOwned && partition.cause !== 'assigned' && group.members.get(partition.owner!)!.kafka
        if (!isSought) this.#put(partition, stored, isOwned)
      }
    }
  }

  /** The topic's ordered group, with all partitions of the topic. A new one has no offsets. */
  findOrCreate(
    { name, creator }: Pick<Store, 'name' | 'creator'>,
    topic: Omit<StoredTopic, 'offsets'>,
  ): ConsumerGroup | ShardRefusal {
    const { topicId, partitions } = topic
    const state = this.#state
    const known = state.find(topicId, name)
    if (known !== undefined) return this.#admin.grow(known, partitions) ?? offsetsBlocker(known) ?? known
    const request = `${CREATE_REQUEST_PREFIX}${state.serial}`
    const create = { kind: 'create', request, topicId, name, config: {}, partitions, starts: [] } as const
    const result = this.#admin.create(create)
    if (isRefusal(result)) return result
    const group = state.find(topicId, name)!
    group.kafkaCreator = creator
    for (const partition of group.partitions) partition.isUnset = true
    return group
  }

  unstore({ name, topics }: UnstoreCommand): ResultOf<'unstore'> {
    const state = this.#state
    const kafkaGroup = state.kafka.groups.get(name)
    if (kafkaGroup === undefined && !state.named.has(name)) return { rejected: 'GROUP_ID_NOT_FOUND' }
    // Refuse if the members are not consumers, because other protocol types do not reveal which topics they use.
    if (hasKafkaMembers(kafkaGroup) && kafkaGroup!.protocolType !== 'consumer')
      return { rejected: 'NON_EMPTY_GROUP' }
    const subscribed: string[] = []
    for (const { topicId, partitions } of topics) {
      const group = state.find(topicId, name)
      if (state.kafka.holds({ name, topicId }) || (group?.members.size ?? 0) > 0) subscribed.push(topicId)
      else if (group?.mode === 'ordered') this.#unset(group, partitions)
    }
    return { subscribed }
  }

  /** Removes a group that only Kafka's consumers have used, if it has no offsets and no transaction is about to store any. */
  removeIfUnset(group: ConsumerGroup): void {
    const isUnset = group.partitions.every((each) => each.isUnset && each.stagedCount === 0)
    if (mayExpire(group) && isUnset) this.#state.removeGroup(group)
  }

  #unset(group: ConsumerGroup, indexes: readonly number[]): void {
    for (const index of indexes) {
      const partition = group.partitions[index]
      if (partition !== undefined) this.#put(partition, { partition: index, offset: -1 }, false)
    }
    this.removeIfUnset(group)
  }

  #put(partition: GroupPartition, { offset, metadata, leaderEpoch }: KafkaOffset, isByOwner: boolean): void {
    const isUnset = offset < 0
    this.#partitions.store(partition, isUnset ? partition.start : offset, isByOwner)
    partition.isUnset = isUnset || undefined
    if (!isUnset) this.#state.annotate(partition, metadata, leaderEpoch)
  }

  #checkBytes({ name, topics }: Store): KafkaRejection | undefined {
    let [addedBytes, count] = [0, 0]
    for (const { topicId, offsets } of topics) {
      const partitions = this.#state.find(topicId, name)?.partitions
      count += offsets.length
      for (const { partition, metadata = '' } of offsets)
        addedBytes += metadata.length - (partitions?.[partition]?.metadata?.length ?? 0)
    }
    const hasSpace = this.#state.kafka.hasSpace(0, addedBytes, count * KAFKA_GROUP_LIMITS.smallMetadataBytes)
    return hasSpace ? undefined : { rejected: 'INVALID_COMMIT_OFFSET_SIZE' }
  }
}

/** Why the positions of a group cannot serve as the offsets of a Kafka consumer. */
export function offsetsBlocker({ name, mode, selection }: ConsumerGroup): ShardRefusal | undefined {
  if (mode === 'ordered' && selection === undefined) return undefined
  const what = mode === 'queue' ? 'is a queue' : 'has a selection'
  return {
    error: 'group-config-differs',
    detail: `Group '${name}' ${what}, so a Kafka consumer cannot use it.`,
    hint: 'Give the consumer another group.id.',
  }
}
