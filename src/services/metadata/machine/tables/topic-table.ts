import type { BrokerId, GroupId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import { isInternalTopic, type PartitionPlacement, type Topic, type TopicQuery } from '../../../../base/topic.ts'
import { suggestName } from '../../../../base/did-you-mean.ts'
import { assignedBrokers } from '../../placement/placement-change.ts'

/**
 * A suggestion compares about this many letters of the neighbouring names, so its cost does not grow with the cluster.
 * This matters because a client with a misspelled name keeps retrying.
 */
export const SUGGESTION_LETTERS_MAX = 20_000

/** A broker's load according to the placement, regardless of the current leaders. */
export interface AssignedLoad {
  readonly replicaCount: number
  /** Partitions that prefer it as their leader. */
  readonly leaderCount: number
}

/** A topic with the ids of the requests that created it and last altered it, to detect duplicates. */
export interface TopicEntry {
  readonly topic: Topic
  readonly createdBy: string
  readonly alteredBy: string | undefined
  /** How many of its partitions each principal has created. */
  readonly creators?: Readonly<Record<string, number>>
}

const NO_LOAD: AssignedLoad = { replicaCount: 0, leaderCount: 0 }

/** All topics, indexed by name and by group. */
export class TopicTable {
  readonly #entries = new Map<string, TopicEntry>()
  /** All names, sorted by code unit. */
  readonly #names: string[] = []
  readonly #partitions = new Map<GroupId, { readonly topic: Topic; readonly placement: PartitionPlacement }>()
  readonly #loads = new Map<BrokerId, AssignedLoad>()
  readonly #createdCounts = new Map<string, number>()
  readonly #changing = new Set<GroupId>()
  readonly #changed = new Set<string>()

  get partitionCount(): number {
    return this.#partitions.size
  }

  get(name: string): TopicEntry | undefined {
    return this.#entries.get(name)
  }

  partition(group: GroupId): { readonly topic: Topic; readonly placement: PartitionPlacement } | undefined {
    return this.#partitions.get(group)
  }

  /** The partitions whose replicas are moving. */
  changing(): readonly PartitionPlacement[] {
    return [...this.#changing].map((group) => this.#partitions.get(group)!.placement)
  }

  /** Includes replicas that are moving to or from the broker. */
  load(broker: BrokerId): AssignedLoad {
    return this.#loads.get(broker) ?? NO_LOAD
  }

  partitionsCreatedBy(principal: string): number {
    return this.#createdCounts.get(principal) ?? 0
  }

  /** In name order. */
  *all(): IterableIterator<Topic> {
    for (const name of this.#names) yield this.#entries.get(name)!.topic
  }

  put(entry: TopicEntry): void {
    const { topic } = entry
    this.#changed.add(topic.name)
    const before = this.#entries.get(topic.name)
    if (before === undefined) this.#names.splice(this.#lowerBound(topic.name), 0, topic.name)
    else this.#forgetPartitions(before)
    this.#entries.set(topic.name, entry)
    this.#addCreated(entry, 1)
    for (const placement of topic.partitions) {
      this.#partitions.set(placement.group, { topic, placement })
      if (placement.change !== undefined) this.#changing.add(placement.group)
      this.#addLoad(placement, 1)
    }
  }

  delete(name: string): void {
    const entry = this.#entries.get(name)
    invariant(entry !== undefined, 'Only an existing topic is deleted.', name)
    this.#changed.add(name)
    this.#forgetPartitions(entry)
    this.#entries.delete(name)
    this.#names.splice(this.#lowerBound(name), 1)
  }

  /** Replaces one partition's placement. The revision stays, because it covers only the topic's settings. */
  replace(placement: PartitionPlacement): Topic {
    const found = this.#partitions.get(placement.group)
    invariant(found !== undefined, 'A group is placed when it moves.', placement.group)
    const entry = this.#entries.get(found.topic.name)!
    const topic = { ...entry.topic, partitions: entry.topic.partitions.with(placement.partition, placement) }
    this.put({ ...entry, topic })
    return topic
  }

  restore(entry: TopicEntry): void {
    this.put(entry)
    this.#changed.clear()
  }

  /** The entries that changed since the last call; undefined means deleted. */
  takeChanged(): readonly (readonly [name: string, entry: TopicEntry | undefined])[] {
    const changed = [...this.#changed].map((name) => [name, this.#entries.get(name)] as const)
    this.#changed.clear()
    return changed
  }

  list({ prefix, after, limit }: TopicQuery): readonly Topic[] {
    const found: Topic[] = []
    let index = this.#lowerBound(after < prefix ? prefix : after)
    if (this.#names[index] === after) index++
    for (; found.length < limit && index < this.#names.length; index++) {
      const name = this.#names[index]!
      if (!name.startsWith(prefix)) break
      if (!isInternalTopic(name)) found.push(this.#entries.get(name)!.topic)
    }
    return found
  }

  suggest(name: string, isVisible: (name: string) => boolean): string | undefined {
    const place = this.#lowerBound(name)
    const half = Math.ceil(SUGGESTION_LETTERS_MAX / 2 / Math.max(1, name.length))
    return suggestName(
      name,
      this.#names
        .slice(Math.max(0, place - half), place + half)
        .filter((near) => !isInternalTopic(near) && isVisible(near)),
    )
  }

  /** Index of the first name that is not below `name`. */
  #lowerBound(name: string): number {
    let low = 0
    let high = this.#names.length
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#names[middle]! < name) low = middle + 1
      else high = middle
    }
    return low
  }

  #addCreated({ creators = {} }: TopicEntry, sign: 1 | -1): void {
    for (const [principal, count] of Object.entries(creators)) {
      const total = this.partitionsCreatedBy(principal) + sign * count
      if (total === 0) this.#createdCounts.delete(principal)
      else this.#createdCounts.set(principal, total)
    }
  }

  #forgetPartitions(entry: TopicEntry): void {
    this.#addCreated(entry, -1)
    for (const placement of entry.topic.partitions) {
      this.#partitions.delete(placement.group)
      this.#changing.delete(placement.group)
      this.#addLoad(placement, -1)
    }
  }

  #addLoad(placement: PartitionPlacement, sign: 1 | -1): void {
    const preferred = placement.replicas[0]
    for (const broker of assignedBrokers(placement)) {
      const { replicaCount, leaderCount } = this.load(broker)
      const next = {
        replicaCount: replicaCount + sign,
        leaderCount: leaderCount + (broker === preferred ? sign : 0),
      }
      if (next.replicaCount === 0) this.#loads.delete(broker)
      else this.#loads.set(broker, next)
    }
  }
}
