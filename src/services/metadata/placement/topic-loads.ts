import { isInternalTopic, type Topic } from '../../../base/topic.ts'
import type { Node } from '../../../replication/node.ts'
import { Partition } from '../../log/replica/partition.ts'
import type { Metadata } from '../machine/metadata.ts'
import { GATHERED_PARTITIONS_MAX, type FirstGroup } from './gather-plan.ts'

export interface BalanceTuning {
  /** The interval at which the controller looks at leaders and loads. */
  readonly periodMs: number
  /** The most that a light topic gets per second. Reads count because Kafka's consumers go to the leader. */
  readonly light: Totals
}

type Totals = Readonly<Record<(typeof FIGURES)[number], number>>
/** `ends` has the end of each partition. */
type Sample = Totals & { readonly ends: readonly number[] }
const FIGURES = ['records', 'bytes', 'readBytes'] as const

export const BALANCE_TUNING: BalanceTuning = {
  periodMs: 10_000,
  light: { records: 1_000, bytes: 2 ** 20, readBytes: 8 * 2 ** 20 },
}

export function canGather({ name, partitions: { length } }: Topic): boolean {
  return length > 1 && length <= GATHERED_PARTITIONS_MAX && !isInternalTopic(name)
}

/**
 * Measures the topics of which this broker has every partition. All replicas apply the same records, so it needs no other broker for that.
 * A load is a multiple of the most that counts as light.
 */
export class TopicLoads {
  readonly #node: Node<Metadata>
  readonly #tuning: BalanceTuning
  #totals = new Map<FirstGroup, Sample>()
  #atMs = -Infinity

  constructor(node: Node<Metadata>, tuning: BalanceTuning) {
    this.#node = node
    this.#tuning = tuning
  }

  /** The loads since the last call, without idle topics. */
  measure(): [FirstGroup, load: number][] {
    const { metadata, clock } = this.#node
    const { periodMs, light } = this.#tuning
    // A new controller may ask just after the old one. One batch must not look like a flood then.
    const seconds = Math.max(periodMs, clock.nowMs() - this.#atMs) / 1_000
    const earlier = this.#totals
    this.#totals = new Map()
    this.#atMs = clock.nowMs()
    const loads: [FirstGroup, number][] = []
    for (const topic of metadata.topics()) {
      const now = canGather(topic) ? this.#totalsOf(topic) : undefined
      if (now === undefined) continue
      const key = topic.partitions[0]!.group
      const before = earlier.get(key) ?? now
      this.#totals.set(key, now)
      const load = Math.max(...FIGURES.map((name) => (now[name] - before[name]) / seconds / light[name]))
      // Gathering saves work only for writes to several partitions. Other traffic can make a topic heavy, but not light.
      const writtenCount = now.ends.filter((end, partition) => end > (before.ends[partition] ?? 0)).length
      if (writtenCount > 1 || load > 1) loads.push([key, load])
    }
    return loads
  }

  /** Undefined while a replica is missing or catches up, which would look like a burst. */
  #totalsOf({ name, partitions }: Topic): Sample | undefined {
    const { registry, traffic } = this.#node
    const totals = { ends: [] as number[], records: 0, bytes: 0, readBytes: traffic.readBytesOf(name) }
    for (const { group } of partitions) {
      const partition = registry.get(group, Partition)
      if (partition?.isCurrent !== true) return undefined
      totals.ends.push(partition.logEnd)
      totals.records += partition.logEnd
      totals.bytes += partition.appendedBytes
    }
    return totals
  }
}
