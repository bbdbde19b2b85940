import type { GroupKind, InternalTopic } from '../replication/hosting/group-kind.ts'
import { recordsKind } from '../services/log/partition.ts'
import { TailCache } from '../services/log/tail-cache.ts'
import { unknownFeature } from '../base/feature-level.ts'
import { AUDIT_TOPIC, isInternalTopic, type Topic } from '../base/topic.ts'
import type { Engine } from '../replication/node.ts'

/** List each further state machine here (CONTRIBUTING.md#adding-a-state-machine). */
export const INTERNAL_TOPICS: InternalTopic[] = []

/** Decides which state machine the partitions of a topic run. */
export function groupKinds({ config, readAhead, time, shardTopic }: Engine): (topic: Topic) => GroupKind {
  const { memory } = config
  const records = recordsKind({
    cache: new TailCache(memory.tailCacheBytes),
    ahead: readAhead,
    time,
  })
  return ({ name }) => {
    if (!isInternalTopic(name) || name === AUDIT_TOPIC) return records
    const kind = [shardTopic, ...INTERNAL_TOPICS].find((internal) => internal.name === name)
    if (kind === undefined) throw unknownFeature(`the internal topic ${name}`)
    return kind
  }
}
