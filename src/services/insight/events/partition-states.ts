import type { ClusterSnapshot, CopiesCount, PartitionSummary } from '../port/cluster-events.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import { inSyncNeeded } from '../../../base/majority.ts'
import { isInternalTopic, type Topic } from '../../../base/topic.ts'
import type { LedPartition } from '../peer-reports.ts'

/** Above this number, a snapshot only counts the partitions. */
const LISTED_PARTITIONS_MAX = 200

type TopicSummary = NonNullable<ClusterSnapshot['topics']>[number] & Pick<Topic['config'], 'minInSync'>

/** The leader and the in-sync count of every partition, merged from the reports of the live brokers. */
export class PartitionStates {
  readonly leaderCounts = new Map<BrokerId, number>()
  readonly laggingCounts = new Map<BrokerId, number>()
  readonly #topics: TopicSummary[] = []

  /** `presumedLeader` is what this broker knows by itself. It counts only for a live broker that has not reported. */
  constructor(
    topics: Iterable<Topic>,
    reports: ReadonlyMap<BrokerId, readonly LedPartition[] | undefined>,
    presumedLeader: (group: GroupId) => BrokerId | undefined,
  ) {
    const claims = highestClaims(reports)
    for (const { name, partitions, config } of topics) {
      if (isInternalTopic(name)) continue
      const summaries = partitions.map(({ group, replicas }): PartitionSummary => {
        const claim = claims.get(group)
        const [, , , inSyncCount, ...lagging] = claim?.led ?? []
        const presumed = claim === undefined ? presumedLeader(group) : undefined
        const isSilent =
          presumed !== undefined && reports.has(presumed) && reports.get(presumed) === undefined
        const leader = claim?.leader ?? (isSilent ? presumed : undefined)
        if (leader !== undefined) increment(this.leaderCounts, leader)
        for (const broker of lagging) increment(this.laggingCounts, broker)
        return { leader, replicaCount: replicas.length, inSyncCount: leader === undefined ? 0 : inSyncCount }
      })
      this.#topics.push({ name, partitions: summaries, minInSync: config.minInSync })
    }
  }

  /** The part of a snapshot that depends on which topics the caller may see. */
  visible(
    seesTopic: (name: string) => boolean,
  ): Pick<ClusterSnapshot, 'topicCount' | 'partitionCount' | 'copies' | 'topics'> {
    const topics = this.#topics.filter(({ name }) => seesTopic(name))
    const partitionCount = topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
    const listed =
      partitionCount <= LISTED_PARTITIONS_MAX
        ? topics.map(({ name, partitions }) => ({ name, partitions }))
        : undefined
    return { topicCount: topics.length, partitionCount, copies: countCopies(topics), topics: listed }
  }
}

/** A deposed leader may not know it yet, so the higher ballot wins. */
function highestClaims(reports: ReadonlyMap<BrokerId, readonly LedPartition[] | undefined>) {
  const claims = new Map<GroupId, { readonly leader: BrokerId; readonly led: LedPartition }>()
  for (const [leader, report] of reports) {
    for (const led of report ?? []) {
      const [group, config, round] = led
      const rival = claims.get(group)
      const order =
        rival === undefined ? 1 : config - rival.led[1] || round - rival.led[2] || leader - rival.leader
      if (order > 0) claims.set(group, { leader, led })
    }
  }
  return claims
}

/** The fewest copies come first. */
function countCopies(topics: readonly TopicSummary[]): CopiesCount[] {
  const counts = new Map<number, number>()
  for (const { partitions, minInSync } of topics)
    for (const { replicaCount, inSyncCount } of partitions)
      if (inSyncCount !== undefined)
        increment(counts, (inSyncCount << 16) | (replicaCount << 8) | inSyncNeeded(replicaCount, minInSync))
  return [...counts]
    .sort(([one], [other]) => one - other)
    .map(([key, partitionCount]) => ({
      replicaCount: (key >> 8) % 256,
      inSyncCount: key >> 16,
      inSyncNeeded: key % 256,
      partitionCount,
    }))
}

function increment<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1)
}
