// Which groups Kafka's consumers have left behind. The coordinator decides when they go (../../coordinator/kafka/expiry.ts).
import type { ConsumerGroup } from '../state.ts'
import { hasKafkaMembers, type KafkaState } from './state.ts'

/** A group that was in use for longer than this is taken to have an owner who will come back, such as a nightly job. */
const SHORT_LIFE_MS = 3_600_000

/** Whether only Kafka's consumers have created and used the group. */
export function mayExpire({ kafkaSinceMs }: ConsumerGroup): boolean {
  return kafkaSinceMs !== undefined
}

/** Whether the group may expire, and no consumer is a member or has an open transaction in it. */
export function isAbandoned(group: ConsumerGroup, kafka: Pick<KafkaState, 'groups'>): boolean {
  return (
    mayExpire(group) &&
    !hasKafkaMembers(kafka.groups.get(group.name)) &&
    group.partitions.every(({ stagedCount }) => stagedCount === 0)
  )
}

/** Whether the group looks like that of a single run with a random `group.id`. */
export function isShortLived({ kafkaSinceMs, usedAtMs }: ConsumerGroup): boolean {
  return kafkaSinceMs !== undefined && usedAtMs - kafkaSinceMs < SHORT_LIFE_MS
}
