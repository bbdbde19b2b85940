import type { ExpireCommand, ResultOf } from '../commands.ts'
import type { ConsumerGroupAdmin } from '../group-admin.ts'
import type { GroupMembership } from '../membership.ts'
import type { OrderedPartitions } from '../ordered-partitions.ts'
import type { ShardState } from '../shard-state.ts'
import { sortedById, type ConsumerGroup } from '../state.ts'
import { ClassicGroups } from './classic.ts'
import type { KafkaCommand } from './commands.ts'
import { KafkaConsumerRules } from './consumers.ts'
import { isAbandoned } from './expiry.ts'
import { KafkaOffsets } from './offsets.ts'
import { KafkaRegistry } from './registry.ts'
import { hasKafkaMembers, type KafkaGroup } from './state.ts'

/** The part of a shard's machine that applies the commands for Kafka's groups. */
export class KafkaMachine {
  readonly registry: KafkaRegistry
  readonly offsets: KafkaOffsets
  readonly consumers: KafkaConsumerRules
  readonly #state: ShardState
  readonly #admin: ConsumerGroupAdmin
  readonly #classic: ClassicGroups

  constructor(
    state: ShardState,
    admin: ConsumerGroupAdmin,
    partitions: OrderedPartitions,
    membership: GroupMembership,
  ) {
    this.#state = state
    this.#admin = admin
    this.registry = new KafkaRegistry(state)
    this.offsets = new KafkaOffsets(state, admin, partitions)
    this.#classic = new ClassicGroups(state, partitions, this.registry)
    this.consumers = new KafkaConsumerRules({
      state,
      partitions,
      membership,
      registry: this.registry,
      offsets: this.offsets,
    })
  }

  execute(command: KafkaCommand): ResultOf {
    const { name } = command
    switch (command.kind) {
      case 'store': {
        const result = this.offsets.check(command, false)
        if ('created' in result) this.offsets.write(command)
        return result
      }
      case 'unstore':
        return this.offsets.unstore(command)
      case 'classicJoin':
        return this.#classic.join(name, command)
      case 'classicSync':
        return this.#classic.sync(name, command)
      case 'classicLeave':
        return this.#classic.leave(name, command.members)
      case 'consumerBeat':
        return this.consumers.beat(command)
      case 'consumerLeave':
        return this.consumers.leave(command)
      case 'configureKafkaGroup':
        return this.registry.configure(command)
      case 'deleteKafkaGroup':
        return this.#delete(name, command.groups)
    }
  }

  deadlinePassed(group: KafkaGroup): void {
    group.dueAt = undefined
    this.#state.kafka.save(group)
    if (group.members.size > 0) return this.#classic.deadlinePassed(group)
    // A member of KIP-848 creates the groups of its topics by joining, and may have left without a commit.
    for (const each of this.#state.groupsNamed(group.name)) this.offsets.removeIfUnset(each)
    this.#state.kafka.removeIfUnused(group.name, this.#state.named)
  }

  expire({ groups }: ExpireCommand): void {
    const state = this.#state
    for (const { id, usedAtMs } of groups) {
      const group = state.groups.get(id)
      if (group?.usedAtMs === usedAtMs && isAbandoned(group, state.kafka)) state.removeGroup(group)
    }
  }

  /** After a seek, evicts the classic-protocol members that read the topic, because they reload committed offsets only on rejoining. */
  sought(group: ConsumerGroup): void {
    if (!this.#state.kafka.holds(group)) return
    const kafkaGroup = this.#state.kafka.groups.get(group.name)!
    const members = sortedById(kafkaGroup.members)
    this.#classic.remove(
      kafkaGroup,
      members.filter(({ topicIds }) => topicIds.includes(group.topicId)),
    )
  }

  #delete(name: string, ids: readonly number[]): ResultOf<'deleteKafkaGroup'> {
    const { kafka } = this.#state
    const kafkaGroup = kafka.groups.get(name)
    const groups = this.#state.groupsNamed(name)
    if (hasKafkaMembers(kafkaGroup) || groups.some((group) => group.members.size + group.deliveries.size > 0))
      return { rejected: 'NON_EMPTY_GROUP' }
    const chosen = new Set(ids)
    for (const group of groups)
      if (chosen.has(group.id)) this.#admin.delete(group, { kind: 'delete', group: group.id })
    if (kafka.groups.has(name)) kafka.removeGroup(kafkaGroup!)
    return {}
  }
}
