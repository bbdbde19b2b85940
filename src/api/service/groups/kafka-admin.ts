// Admin operations on whole Kafka groups. A Kafka group spans topics, so the caller's rights are known only after the lookup.
import { permits, Refusal } from '../../../services/access/requirements.ts'
import {
  isKafkaRejection,
  type KafkaGroups,
  type KafkaGroupSummary,
} from '../../../services/groups/port/kafka.ts'
import { auditSuccess } from '../audit.ts'
import type { Caller } from '../caller.ts'
import { kafkaGroupRef, refForChange, chargeGroupData } from './kafka-members.ts'
import { groupChange } from './kafka-offsets.ts'

/** Lists the Kafka groups that the caller may see. `includes` chooses the shards to query, given the brokers that replicate each. */
export async function visibleKafkaGroups(
  caller: Caller,
  includes: (replicas: readonly number[]) => boolean,
): Promise<KafkaGroupSummary[]> {
  caller.authorize({ rule: 'known' })
  const all = await caller.ports.kafkaGroups.list({ includes, holder: caller.meter.holder })
  chargeGroupData(caller, all)
  return all.filter((group) => maySee(caller, group))
}

/** Describes a Kafka group. Throws 'forbidden' if the caller may not see it, whether or not it exists. */
export async function findKafkaGroup(caller: Caller, name: string): ReturnType<KafkaGroups['describe']> {
  const result = await caller.ports.kafkaGroups.describe(kafkaGroupRef(caller, name))
  chargeGroupData(caller, result)
  if (!maySee(caller, { name, groups: [], ...result })) caller.authorize({ rule: 'join', group: name })
  return result
}

/** Deletes a Kafka group. The caller needs `manage` on each topic in which the group has offsets. */
export async function removeKafkaGroup(caller: Caller, name: string): ReturnType<KafkaGroups['delete']> {
  const found = await findKafkaGroup(caller, name)
  if (isKafkaRejection(found)) return found
  const { groups } = found
  authorizeGroupChange(caller, name, groups)
  const ids = groups.map(({ id }) => id)
  const result = await caller.ports.kafkaGroups.delete(refForChange(caller, name), ids)
  if (!isKafkaRejection(result))
    for (const { topic } of groups) auditSuccess(caller, groupChange('deleteGroup', topic, name))
  return result
}

/** Authorizes changing a Kafka group: `manage` on each topic it consumes, or `join` if there is none. Errors name no hidden topic. */
export function authorizeGroupChange(
  caller: Caller,
  name: string,
  groups: KafkaGroupSummary['groups'],
): void {
  if (groups.length === 0) caller.authorize({ rule: 'join', group: name })
  for (const { topic } of groups) {
    if (!permits(caller.principal.grants, 'see-topic', { topic }))
      throw new Refusal(caller.principal, ['manage:*'], 'Or get `manage` on each topic that has this group.')
    caller.authorize({ rule: 'manage', topic })
  }
}

function maySee(
  { principal: { grants } }: Caller,
  group: Pick<KafkaGroupSummary, 'name' | 'groups'>,
): boolean {
  return (
    permits(grants, 'observe') ||
    permits(grants, 'join', { group: group.name }) ||
    group.groups.some(({ topic }) => permits(grants, 'see-group', { topic, group: group.name }))
  )
}
