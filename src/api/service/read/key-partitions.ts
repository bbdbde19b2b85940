// A read of indexed keys leaves out the partitions that cannot hold them (../DESIGN.md#readers-of-indexed-keys).
import { hasKeyIndex } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import { hashPartition } from '../../../services/log/port/partitioner.ts'
import type { StartPlan } from '../../../services/log/port/plain-from.ts'
import { matcherOf, selectedKeys, type Selection } from '../../../services/log/port/selection.ts'
import type { Caller } from '../caller.ts'
import type { Cursor } from './cursor.ts'

/** Which partitions a read covers. */
export interface ReadScope {
  /** True if the request named no partition. Partitions that are added later are then read too. */
  readonly isWholeTopic: boolean
  /** Set if a read of the whole topic needs only the partitions of its keys. */
  readonly keyPartitions?: KeyPartitions | undefined
}

/** The partitions that can hold the keys of one read. */
export class KeyPartitions {
  /** The start offsets that the reader gave for other partitions. Its cursors pass them on, for a later read that needs them. */
  readonly carried = new Map<number, number>()
  readonly #partitions: ReadonlySet<number>
  #revision: number
  #suffices = true

  constructor(topic: Topic, partitions: ReadonlySet<number>, start: StartPlan) {
    this.#partitions = partitions
    this.#revision = topic.revision
    for (const [partition, position] of start)
      if (position.kind === 'offset' && !partitions.has(partition))
        this.carried.set(partition, position.offset)
  }

  /** The part of a plan that lies in these partitions. */
  narrow(plan: StartPlan): StartPlan {
    return new Map([...plan].filter(([partition]) => this.#partitions.has(partition)))
  }

  /**
   * Whether the keys are still in these partitions only. Call it at each change of the topic. It stays false once the index has been off,
   * or may have been off in a revision that this read has not seen.
   */
  sufficeIn({ config, revision }: Topic): boolean {
    this.#suffices &&= hasKeyIndex(config) && revision <= this.#revision + 1
    this.#revision = Math.max(this.#revision, revision)
    return this.#suffices
  }
}

/** Undefined if the selection may match in every partition, or if the broker cannot tell at the moment. */
export async function findKeyPartitions(
  { ports }: Caller,
  topic: Topic,
  selection: Selection,
  start: StartPlan,
): Promise<KeyPartitions | undefined> {
  const { config } = topic
  const count = topic.partitions.length
  // A restore stores each record in its former partition, whatever its key.
  if (!hasKeyIndex(config) || config.origin !== null || !matcherOf(selection).isByKeys) return undefined
  const misplaced = await ports.latest.partitionsWithMisplacedKeys(topic)
  if (misplaced === undefined) return undefined
  const homes = selectedKeys(selection).map((key) => hashPartition(config.partitioner, key, count))
  const partitions = new Set([...homes, ...misplaced])
  return partitions.size < count ? new KeyPartitions(topic, partitions, start) : undefined
}

/** What the cursor of a read holds, apart from its term. `positions` has the next offsets in the partitions that it has read. */
export function cursorContent(
  { isWholeTopic, keyPartitions }: ReadScope,
  positions: ReadonlyMap<number, number>,
  firstPartition = 0,
): Omit<Cursor, 'term'> {
  if (keyPartitions === undefined) return { isWholeTopic, positions, firstPartition }
  const known = new Map([...keyPartitions.carried, ...positions])
  return { isWholeTopic, isSparse: true, positions: known, firstPartition }
}
