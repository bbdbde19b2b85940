// What the status of a consumer group says about the Kafka consumers that use it.
import type { GroupMemberStatus, GroupSummary } from '../../port/status.ts'
import { includesKafkaConsumer } from '../../machine/membership.ts'
import { isCreatedByKafka, sortedById, type ConsumerGroup } from '../../machine/state.ts'
import type { Coordinator } from '../coordinator.ts'
import type { ShardLeadership } from '../leadership.ts'

/** How long a finished record may stay uncommitted. By default, Kafka's consumers commit every 5 s, and Streams every 30 s. */
const COMMIT_DELAY_MS = 35_000

export interface KafkaUse {
  /** How far the committed position may lag behind the consumers' work. */
  readonly commitDelayMs: number
  /** Whether Kafka consumers with manually assigned partitions have committed recently. Such consumers never join the group. */
  readonly hasUnseenWorkers: boolean
  /** The group is so new that its consumers may not have committed a second time yet. Its first commit shows no progress. */
  readonly isNew: boolean
  /** Undefined if Synod’s own members have taken over the group. */
  readonly use: GroupSummary['kafka']
}

/** Undefined unless Kafka's consumers have created the group, or are its members. */
export function kafkaUseOf({ machine, host }: ShardLeadership, group: ConsumerGroup): KafkaUse | undefined {
  const isHeld = machine.kafka.holds(group)
  if (!isHeld && !isCreatedByKafka(group) && !includesKafkaConsumer(group)) return undefined
  const hasUnseenWorkers =
    !machine.kafka.groups.has(group.name) && host.wallMs() - group.usedAtMs < COMMIT_DELAY_MS
  const isNew = host.wallMs() - (group.kafkaSinceMs ?? 0) < COMMIT_DELAY_MS
  const use = isHeld
    ? 'classic'
    : includesKafkaConsumer(group)
      ? 'consumer'
      : group.members.size === 0
        ? 'offsets'
        : undefined
  return { commitDelayMs: COMMIT_DELAY_MS, hasUnseenWorkers, isNew, use }
}

/** The members of the classic protocol that subscribe to the group's topic, oldest first. */
export function classicMemberStatuses(
  { leadership, classic }: Coordinator,
  group: ConsumerGroup,
  topic: string,
): GroupMemberStatus[] {
  const { kafka } = leadership.machine
  if (!kafka.holds(group)) return []
  return sortedById(kafka.groups.get(group.name)!.members)
    .filter(({ topicIds }) => topicIds.includes(group.topicId))
    .map((member) => {
      const assigned = assignedPartitions(Buffer.from(member.assignment ?? '', 'base64'), topic)
      return {
        member: member.member,
        partitions: group.partitions.map(({ index }) => index).filter((index) => assigned.has(index)),
        running: 0,
        heardMs: classic.sessions.heardMs(member),
      }
    })
}

/** Reads the start of a consumer's assignment: a version, then each topic with its partitions. A leader may send any bytes. */
function assignedPartitions(bytes: Buffer, topic: string): Set<number> {
  const partitions = new Set<number>()
  let at = 6
  for (let left = bytes.length < at ? 0 : bytes.readInt32BE(2); left > 0 && at + 2 <= bytes.length; left--) {
    const nameEnd = at + 2 + bytes.readUInt16BE(at)
    const end = nameEnd + 4 > bytes.length ? Infinity : nameEnd + 4 + 4 * bytes.readUInt32BE(nameEnd)
    if (end <= bytes.length && bytes.toString('utf8', at + 2, nameEnd) === topic)
      for (at = nameEnd + 4; at < end; at += 4) partitions.add(bytes.readInt32BE(at))
    at = end
  }
  return partitions
}
