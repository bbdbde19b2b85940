import { addToSum, firstIndex } from '../../../../base/collections.ts'
import type { BrokerId, GroupId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import {
  isInternalTopic,
  type PartitionPlacement,
  type Topic,
  type TopicQuery,
} from '../../../../base/topic.ts'
import { DEFAULT_TOPIC_CONFIG, schemaBytes, topicSettings } from '../../../../base/topic-settings.ts'
import { suggestName } from '../../../../base/did-you-mean.ts'
import { assignedBrokers } from '../../placement/placement-change.ts'
import { settingsAt } from '../topic-config.ts'
import type { StoredState } from '../../../../replication/replica/row-machine.ts'
import { JsonTable } from './json-table.ts'

/**
 * Limits a "did you mean" search to about this many letters of neighbouring topic names, so that its cost does not grow with the cluster.
 * This matters because a client with a misspelled name keeps retrying.
 */
export const SUGGESTION_LETTERS_MAX = 20_000

/** A broker's load according to the placement, regardless of the current leaders. */
export interface AssignedLoad {
  readonly replicaCount: number
  /** The number of partitions whose preferred leader is this broker. */
  readonly leaderCount: number
}

/** A topic with the ids of the requests that created it and last altered it, to detect duplicates. */
export interface TopicEntry {
  readonly topic: Topic
  readonly createdBy: string
  readonly alteredBy: string | undefined
  /** How many of its partitions each principal has created. */
  readonly creators?: Readonly<Record<string, number>>
  /** Its archive was turned off, but it may still have files there. */
  readonly hadArchive?: true
}

/** The tenant that pays for the archives that a principal creates: itself, or the issuer of its JWT, where anyone may sign up. '' is the operator. */
export function payerFor(principal = ''): string {
  return /^jwt:[^/]+/.exec(principal)?.[0] ?? principal
}

/** The first principal that has created partitions of a topic pays for its archive. */
export function archivePayerOf(entry: TopicEntry | undefined): string {
  return payerFor(Object.keys(entry?.creators ?? {})[0])
}

const NO_LOAD: AssignedLoad = { replicaCount: 0, leaderCount: 0 }

/** All topics, indexed by name and by group. */
export class TopicTable extends JsonTable<string, TopicEntry> {
  /** All names, sorted by code unit. */
  readonly #names: string[] = []
  readonly #partitions = new Map<GroupId, { readonly topic: Topic; readonly placement: PartitionPlacement }>()
  readonly #loads = new Map<BrokerId, AssignedLoad>()
  readonly #createdCounts = new Map<string, number>()
  readonly #changing = new Set<GroupId>()
  #schemaBytes = 0
  #archivedCount = 0

  constructor(stored: StoredState, activeLevel: () => number) {
    super(stored, {
      tag: 3,
      keyOf: ({ topic }) => topic.name,
      complete: completeEntry,
      portable:
        (level = activeLevel()) =>
        (entry) => ({
          ...entry,
          topic: { ...entry.topic, config: settingsAt(level, entry.topic.config) },
        }),
    })
  }

  get partitionCount(): number {
    return this.#partitions.size
  }

  /** The number of topics that may have files in the archive. */
  get archivedCount(): number {
    return this.#archivedCount
  }

  /** The sum of `schemaBytes` over all topics. */
  get allSchemaBytes(): number {
    return this.#schemaBytes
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
    for (const name of this.#names) yield this.get(name)!.topic
  }

  /** Replaces one partition's placement. The revision stays, because it covers only the topic's settings. */
  replace(placement: PartitionPlacement): Topic {
    const found = this.#partitions.get(placement.group)
    invariant(found !== undefined, 'A group is placed when it moves.', placement.group)
    const entry = this.get(found.topic.name)!
    const topic = { ...entry.topic, partitions: entry.topic.partitions.with(placement.partition, placement) }
    this.put({ ...entry, topic })
    return topic
  }

  list({ prefix, after, limit }: TopicQuery): readonly Topic[] {
    const found: Topic[] = []
    let index = this.#lowerBound(after < prefix ? prefix : after)
    if (this.#names[index] === after) index++
    for (; found.length < limit && index < this.#names.length; index++) {
      const name = this.#names[index]!
      if (!name.startsWith(prefix)) break
      if (!isInternalTopic(name)) found.push(this.get(name)!.topic)
    }
    return found
  }

  suggest(name: string, isVisible: (name: string) => boolean): string | undefined {
    const index = this.#lowerBound(name)
    const half = Math.ceil(SUGGESTION_LETTERS_MAX / 2 / Math.max(1, name.length))
    return suggestName(
      name,
      this.#names
        .slice(Math.max(0, index - half), index + half)
        .filter((near) => !isInternalTopic(near) && isVisible(near)),
    )
  }

  protected override reindex(before: TopicEntry | undefined, after: TopicEntry | undefined): void {
    if (before !== undefined && after !== undefined) {
      invariant(after.topic.id === before.topic.id, 'A topic is deleted before its name is reused.')
      invariant(after.topic.revision >= before.topic.revision, "A topic's revision never falls.")
      invariant(after.topic.partitions.length >= before.topic.partitions.length, 'A topic never shrinks.')
    }
    if (before !== undefined) {
      this.#count(before, -1)
      if (after === undefined) this.#names.splice(this.#lowerBound(before.topic.name), 1)
    }
    if (after !== undefined) {
      this.#count(after, 1)
      if (before === undefined) this.#names.splice(this.#lowerBound(after.topic.name), 0, after.topic.name)
    }
  }

  /** Index of the first name that is not below `name`. */
  #lowerBound(name: string): number {
    return firstIndex(this.#names.length, (at) => this.#names[at]! >= name)
  }

  /** Adds the topic's partitions to the indexes, or removes them. */
  #count({ topic, creators = {}, hadArchive }: TopicEntry, sign: 1 | -1): void {
    if (topic.config.archive || hadArchive === true) this.#archivedCount += sign
    this.#schemaBytes += sign * schemaBytes(topic.config)
    for (const [principal, count] of Object.entries(creators))
      addToSum(this.#createdCounts, principal, sign * count)
    for (const placement of topic.partitions) {
      const { group, change } = placement
      this.#addLoad(placement, sign)
      if (sign === 1) this.#partitions.set(group, { topic, placement })
      else this.#partitions.delete(group)
      if (sign === 1 && change !== undefined) this.#changing.add(group)
      else this.#changing.delete(group)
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

/** Fills in the fields that a stored topic omits. Keeps their order, so that a restarted replica writes the same bytes as its peers. */
function completeEntry({ topic, createdBy, alteredBy, ...rest }: TopicEntry): TopicEntry {
  const partitions = topic.partitions.map(({ voters, ...stored }) => ({
    ...stored,
    change: stored.change,
    ...(voters && { voters }),
  }))
  const config = topicSettings.merge(DEFAULT_TOPIC_CONFIG, topic.config)
  return { topic: { ...topic, config, partitions }, createdBy, alteredBy, ...rest }
}
