// The queries that Kafka's clients and tools make about groups. Each read is linearizable.
import { SynodError } from '../../../../base/errors.ts'
import type {
  KafkaGroupDescription,
  KafkaGroupSummary,
  KafkaRejection,
  KafkaTopicOffsets,
} from '../../port/kafka.ts'
import { offsetsBlocker } from '../../machine/kafka/offsets.ts'
import { classicMembersOf, kafkaOffsetsOf, kafkaStatusOf } from '../../machine/kafka/views.ts'
import type { ShardLeadership } from '../leadership.ts'

export async function readKafkaOffsets(
  leadership: ShardLeadership,
  name: string,
  topicIds: readonly string[] | undefined,
): Promise<{ topics: KafkaTopicOffsets[] }> {
  await leadership.flush()
  const wanted = topicIds && new Set(topicIds)
  const topics: KafkaTopicOffsets[] = []
  for (const { group, topic } of await groupsNamed(leadership, name)) {
    if (wanted?.has(group.topicId) === false) continue
    const blocker = offsetsBlocker(group)
    const unstable = group.partitions.flatMap(({ index, stagedCount }) => (stagedCount > 0 ? index : []))
    if (blocker === undefined) topics.push({ topic, offsets: kafkaOffsetsOf(group), unstable })
    else if (wanted !== undefined) throw new SynodError(blocker.error, blocker.detail, blocker)
  }
  return { topics }
}

export async function describeKafkaGroup(
  leadership: ShardLeadership,
  name: string,
): Promise<KafkaGroupDescription | KafkaRejection> {
  await leadership.confirm()
  const summary = await summarize(leadership, name)
  if (summary === undefined) return { rejected: 'GROUP_ID_NOT_FOUND' }
  return { ...summary, ...classicMembersOf(leadership.machine.kafka.groups.get(name)) }
}

export async function listKafkaGroups(leadership: ShardLeadership): Promise<KafkaGroupSummary[]> {
  await leadership.confirm()
  const { machine } = leadership
  const names = new Set([...machine.kafka.groups.keys(), ...machine.groups().map(({ name }) => name)])
  const summaries = await Promise.all(Array.from(names, (name) => summarize(leadership, name)))
  return summaries.filter((summary) => summary !== undefined)
}

async function summarize(leadership: ShardLeadership, name: string): Promise<KafkaGroupSummary | undefined> {
  const named = await groupsNamed(leadership, name)
  const kafkaGroup = leadership.machine.kafka.groups.get(name)
  const status = kafkaStatusOf(
    kafkaGroup,
    named.map(({ group }) => group),
  )
  return (
    status && {
      name,
      ...status,
      groups: named.map(({ group: { id, mode }, topic }) => ({ id, topic, mode })),
    }
  )
}

/** The groups with this name, and the names of their topics. It omits the groups of deleted topics. */
export async function groupsNamed({ machine, host }: ShardLeadership, name: string) {
  const groups = machine.named(name)
  // This brings the metadata up to date if it lacks one of the topics.
  await host.topics.deletedAmong(groups.map(({ topicId }) => topicId))
  return groups.flatMap((group) => {
    const topic = host.topics.byId(group.topicId)?.name
    return topic === undefined ? [] : [{ group, topic }]
  })
}
