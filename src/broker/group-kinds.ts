import type { GroupKind } from '../partition/hosting/group-kind.ts'
import { recordsKind } from '../partition/log/partition.ts'
import { ReadAhead } from '../partition/log/read-ahead.ts'
import { TailCache } from '../partition/log/tail-cache.ts'
import type { Topic } from '../types/topic.ts'
import type { Engine } from './engine.ts'

/** Decides which state machine the partitions of a topic run. */
export function groupKinds({ config: { memory }, clock, time }: Engine): (topic: Topic) => GroupKind {
  const records = recordsKind({
    cache: new TailCache(memory.tailCacheBytes),
    ahead: new ReadAhead(memory.readAheadBytes, () => clock.nowMs()),
    time,
  })
  return () => records
}
