import { isDeepStrictEqual } from 'node:util'
import type { MetadataEvent } from './outcomes.ts'
import type { Tables } from './tables/tables.ts'

/** The events that replace those of the commands that a reset to a checkpoint skipped. */
export function* resetEvents(before: Tables, after: Tables): Generator<MetadataEvent> {
  const credentialsOf = ({ access }: Tables) => [access.keys(), access.issuers()]
  if (!isDeepStrictEqual(credentialsOf(before), credentialsOf(after))) yield { kind: 'access-changed' }
  for (const topic of before.topics.all()) {
    if (after.topics.get(topic.name)?.topic.id !== topic.id)
      yield { kind: 'topic-deleted', topic, groups: topic.partitions.map(({ group }) => group) }
  }
  // This event also creates, moves and retires the topic's replicas.
  for (const topic of after.topics.all()) yield { kind: 'topic-altered', topic }
  for (const broker of after.members.all()) {
    if (!isDeepStrictEqual(broker, before.members.get(broker.id)))
      yield { kind: broker.membership === 'removed' ? 'broker-removed' : 'broker-changed', broker }
  }
}
