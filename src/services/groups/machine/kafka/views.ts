// Read-only views of Kafka's groups.
import type { KafkaGroupDescription, KafkaGroupSummary, KafkaOffset } from '../../port/kafka.ts'
import { sortedById, type ConsumerGroup } from '../state.ts'
import type { ClassicMember, KafkaGroup } from './state.ts'

const CLASSIC_STATES = { joining: 'PreparingRebalance', syncing: 'CompletingRebalance', stable: 'Stable' }

/** For the protocol of the generation. */
export function metadataOf({ protocols, group }: ClassicMember): string {
  return protocols.find(([name]) => name === group.classicProtocol)?.[1] ?? ''
}

export function kafkaOffsetsOf({ partitions }: ConsumerGroup): KafkaOffset[] {
  return partitions
    .filter(({ isUnset }) => !isUnset)
    .map(({ index, next, metadata, leaderEpoch }) => ({
      partition: index,
      offset: next,
      metadata,
      leaderEpoch,
    }))
}

/** `groups` are the consumer groups with the name. Kafka's tools also see those that only other workers use. */
export function kafkaStatusOf(
  group: KafkaGroup | undefined,
  groups: readonly ConsumerGroup[],
): Omit<KafkaGroupSummary, 'name' | 'groups'> {
  const isShare = groups.every(({ mode }) => mode === 'queue')
  const { protocol, protocolType } = group ?? {
    protocol: isShare ? 'share' : 'classic',
    protocolType: isShare ? 'share' : '',
  }
  if (group !== undefined && group.members.size > 0)
    return { protocol, protocolType, state: CLASSIC_STATES[group.phase] }
  return {
    protocol,
    protocolType,
    state: groups.some(({ members }) => members.size > 0) ? 'Stable' : 'Empty',
  }
}

export function classicMembersOf(
  group: KafkaGroup | undefined,
): Pick<KafkaGroupDescription, 'classicProtocol' | 'members'> {
  const isStable = group?.phase === 'stable'
  return {
    classicProtocol: isStable ? group.classicProtocol : '',
    members: (group === undefined ? [] : sortedById(group.members)).map((each) => ({
      member: each.member,
      instance: each.instance,
      clientId: each.clientId,
      clientHost: each.clientHost,
      metadata: isStable ? metadataOf(each) : '',
      assignment: isStable ? (each.assignment ?? '') : '',
    })),
  }
}
