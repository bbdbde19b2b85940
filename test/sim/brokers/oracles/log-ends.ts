import { Partition } from '../../../../src/services/log/replica/partition.ts'
import type { GroupId } from '../../../../src/base/ids.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { BrokersContext } from '../context.ts'

/**
 * Checks that no broker presents a partial copy as the whole log. A replica may be stale, but once all running replicas
 * have passed an offset, one that starts later must not report an end below it.
 */
export class LogEnds {
  readonly #context: BrokersContext
  readonly #floors = new Map<GroupId, number>()

  constructor(context: BrokersContext) {
    this.#context = context
  }

  /** Call this before a request, and pass the end in its response to the result. */
  asking(topic: Topic, partition: number): (end: number) => void {
    const { brokers, judge } = this.#context
    const { group } = topic.partitions[partition]!
    const ends = [...brokers.values()].flatMap(
      ({ process }) => process?.composition.node.registry.get(group, Partition)?.highWatermark ?? [],
    )
    const floor = Math.max(this.#floors.get(group) ?? 0, ends.length === 0 ? 0 : Math.min(...ends))
    this.#floors.set(group, floor)
    return (end) =>
      judge.demand(
        end >= floor,
        'watermark',
        () =>
          `${topic.name}/${partition} is said to end at ${end}, but all running replicas had reached ${floor}`,
      )
  }
}
