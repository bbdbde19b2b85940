// Whether a request comes from a current member of a Kafka group.
import {
  isKafkaRejection,
  type KafkaClaim,
  type KafkaMemberId,
  type KafkaRejection,
} from '../../port/kafka.ts'
import type { ShardState } from '../shard-state.ts'
import type { StoreCommand } from './commands.ts'
import { findConsumer, holdingsOf, nameInGroups } from './consumer-views.ts'
import { hasKafkaMembers, type ClassicMember, type KafkaGroup } from './state.ts'

export const UNKNOWN_MEMBER: KafkaRejection = { rejected: 'UNKNOWN_MEMBER_ID' }

export function staticMember(group: KafkaGroup | undefined, instance: string): ClassicMember | undefined {
  for (const member of group?.members.values() ?? []) if (member.instance === instance) return member
  return undefined
}

export function findClassicMember(
  group: KafkaGroup | undefined,
  { member, instance }: KafkaMemberId,
): ClassicMember | KafkaRejection {
  const known = group?.members.get(member)
  if (known !== undefined && (instance === undefined || known.instance === instance)) return known
  const isReplaced = instance !== undefined && staticMember(group, instance) !== undefined
  return isReplaced ? { rejected: 'FENCED_INSTANCE_ID' } : UNKNOWN_MEMBER
}

export function findInGeneration(
  group: KafkaGroup | undefined,
  claim: KafkaClaim,
): ClassicMember | KafkaRejection {
  const member = findClassicMember(group, claim)
  if (isKafkaRejection(member) || claim.generation === member.group.generation) return member
  return { rejected: 'ILLEGAL_GENERATION' }
}

/** Checks the sender of an offset commit, in any Kafka protocol. Returns undefined if it may store these offsets now. */
export function checkCommitter(
  state: ShardState,
  command: Omit<StoreCommand, 'kind' | 'mayCreate'>,
  isTransactional: boolean,
): KafkaRejection | undefined {
  const { name, member, instance, generation, topics } = command
  const group = state.kafka.groups.get(name)
  if (generation < 0 && member === '' && instance === undefined) {
    // Accept a transactional commit without a generation: before KIP-447, a producer did not know that of its consumer.
    if (isTransactional) return undefined
    const hasWorkers = topics.some(({ topicId }) => state.find(topicId, name)?.members.size)
    return hasKafkaMembers(group) || hasWorkers ? UNKNOWN_MEMBER : undefined
  }
  // Check the commit as one from a non-member. A consumer with manually assigned partitions may send an instance id without joining.
  if (generation < 0 && !hasKafkaMembers(group))
    return checkCommitter(state, { ...command, member: '', instance: undefined }, isTransactional)
  if (group?.protocol === 'consumer') return checkConsumer(state, group, command)
  const found = findInGeneration(group, command)
  if (isKafkaRejection(found)) return found
  return found.group.phase === 'syncing' && !isTransactional
    ? { rejected: 'REBALANCE_IN_PROGRESS' }
    : undefined
}

/** Checks a KIP-848 member's offset commit. An outdated epoch is accepted for partitions that the member has held since that epoch. */
function checkConsumer(
  state: ShardState,
  group: KafkaGroup,
  { topics, generation, ...id }: Omit<StoreCommand, 'kind' | 'mayCreate'>,
): KafkaRejection | undefined {
  const consumer = findConsumer(group, id)
  if (isKafkaRejection(consumer)) return consumer
  const stale: KafkaRejection = { rejected: 'STALE_MEMBER_EPOCH' }
  if (consumer.isAway || generation > consumer.epoch) return stale
  const holdings = holdingsOf(consumer, state.groupsNamed(group.name))
  for (const { topicId, offsets } of topics) {
    const consumed = state.find(topicId, group.name)
    for (const stored of offsets) {
      const partition = consumed?.partitions[stored.partition]
      const since = partition && holdings.get(partition)
      if (since !== undefined && partition!.owner !== nameInGroups(consumer)) return UNKNOWN_MEMBER
      if (generation >= (since ?? Infinity)) continue
      // As in Kafka, a member with the current epoch may commit any partition, except one that a non-Kafka worker owns.
      const owner = consumed?.members.get(partition?.owner ?? '')
      if (generation < consumer.epoch || (owner !== undefined && owner.kafka === undefined)) return stale
    }
  }
  return undefined
}
