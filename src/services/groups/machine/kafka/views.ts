import type { KafkaGroupDescription, KafkaGroupSummary, KafkaOffset } from '../../port/kafka.ts'
import { sortedById, type ConsumerGroup } from '../state.ts'
import { consumersStateOf } from './consumer-views.ts'
import { hasKafkaMembers, type ClassicMember, type KafkaGroup } from './state.ts'

const CLASSIC_STATES = { joining: 'PreparingRebalance', syncing: 'CompletingRebalance', stable: 'Stable' }

/** The member's metadata for the protocol that the current generation uses. */
export function metadataOf({ protocols, group }: ClassicMember): string {
  return protocols.find(([name]) => name === group.classicProtocol)?.[1] ?? ''
}

export function kafkaOffsetsOf({ partitions }: ConsumerGroup): KafkaOffset[] {
  return partitions
    .filter(({ isUnset }) => !isUnset)
    .map(({ index, next, storedOffset, metadata, leaderEpoch }) => ({
      partition: index,
      offset: storedOffset ?? next,
      metadata,
      leaderEpoch,
    }))
}

/** The protocol and state that Kafka's tools see, even if only non-Kafka workers use the group. `groups` are all with its name. */
export function kafkaStatusOf(
  row: KafkaGroup | undefined,
  groups: readonly ConsumerGroup[],
): Omit<KafkaGroupSummary, 'name' | 'groups'> | undefined {
  // Ignore the row of a group that never had a member, because it only stores settings.
  const group = row?.protocolType === '' && !hasKafkaMembers(row) ? undefined : row
  if (group === undefined && groups.length === 0) return undefined
  const isShare = groups.every(({ mode }) => mode === 'queue')
  const { protocol, protocolType } = group ?? {
    protocol: isShare ? 'share' : 'classic',
    protocolType: isShare ? 'share' : '',
  }
  if (group !== undefined && group.members.size > 0)
    return { protocol, protocolType, state: CLASSIC_STATES[group.phase] }
  if (group !== undefined && group.consumers.size > 0)
    return { protocol, protocolType, state: consumersStateOf(group, groups) }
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
