// Where a read ends: at the position that it has named, or after the last record of a closed topic (../DESIGN.md#the-end-of-a-read).
import { mapConcurrently } from '../../../base/collections.ts'
import { SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Log } from '../../../services/log/port/log.ts'
import type { Topics } from '../../../services/metadata/port/topics.ts'
import { cursorAt } from './history.ts'
import type { ReadScope } from './key-partitions.ts'
import { fromCursor } from './start-position.ts'

export const END_REASONS = ['until', 'closed'] as const
export type EndReason = (typeof END_REASONS)[number]

/** For each partition, the offset before which a read stops. */
export type Ends = ReadonlyMap<number, number>

const CONCURRENT_SEALS_MAX = 32

/** A topic that is being restored still gets records, even if it is closed. */
export function isClosedForGood({ config }: Topic): boolean {
  return config.closed && config.origin === null
}

/** The ends of these partitions of a closed topic. Undefined if any is unknown for now, as without a leader: the reader then waits on. */
export async function finalEnds(
  log: Log,
  topic: Topic,
  partitions: Iterable<number>,
): Promise<Ends | undefined> {
  const endOf = async (partition: number) => [partition, await log.finalEnd(topic, partition)] as const
  try {
    return new Map(await mapConcurrently(partitions, CONCURRENT_SEALS_MAX, endOf))
  } catch (error) {
    if (error instanceof SynodError) return undefined
    throw error
  }
}

/** Whether the controller confirms that the topic is as this broker knew it. A broker that is behind may have missed a reopening. */
export async function isStillClosed(
  topics: Pick<Topics, 'find'>,
  { name, id, revision }: Topic,
): Promise<boolean> {
  try {
    const found = await topics.find(name, { linearizable: true })
    return found?.id === id && found.revision === revision
  } catch (error) {
    if (error instanceof SynodError) return false
    throw error
  }
}

/** The two ends that a read can have. It stops at the nearer one in each partition. */
export class ReadEnd {
  /** From `until`. The read covers only these partitions. */
  readonly named: Ends | undefined
  /** From `finalEnds`, while the topic is closed. */
  final: Ends | undefined

  constructor(named: Ends | undefined) {
    this.named = named
  }

  /** The offset beyond which a reader at `position` need not wait. Undefined if there is none ahead. */
  aheadOf(partition: number, position: number): number | undefined {
    const offset = this.#offsetOf(partition)
    return position < offset && offset < Infinity ? offset : undefined
  }

  /** Why a reader at these positions has got everything, if it has. */
  reasonAt(positionOf: (partition: number) => number): EndReason | undefined {
    const isAt = (ends: Ends | undefined, offsetOf: (partition: number) => number) =>
      ends !== undefined &&
      [...ends.keys()].every((partition) => positionOf(partition) >= offsetOf(partition))
    if (isAt(this.named, (partition) => this.named!.get(partition)!)) return 'until'
    return isAt(this.final, (partition) => this.#offsetOf(partition)) ? 'closed' : undefined
  }

  #offsetOf(partition: number): number {
    return Math.min(this.named?.get(partition) ?? Infinity, this.final?.get(partition) ?? Infinity)
  }
}

/** The `until` that names these ends at any broker and at any later time, unlike `latest` or an age. */
export function fixedUntil(topic: Topic, { isWholeTopic, keyPartitions }: ReadScope, ends: Ends): string {
  const position = { isWholeTopic, positions: ends, firstPartition: 0 }
  return fromCursor(cursorAt(topic, keyPartitions === undefined ? position : { ...position, isSparse: true }))
}
