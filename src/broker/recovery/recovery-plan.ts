import type { Metadata } from '../../services/metadata/machine/metadata.ts'
import { recordedVoters } from '../../services/metadata/operations/operation-steps.ts'
import { Rules, type LogExtent } from '../../consensus/paxos/rules.ts'
import {
  CONTROLLER_GROUP,
  sameReplica,
  type BrokerId,
  type GroupId,
  type ReplicaId,
  type StoreId,
} from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'
import { AUDIT_TOPIC, isInternalTopic, type Topic } from '../../base/topic.ts'
import type { RecoveredCopy } from '../../services/metadata/port/operation.ts'

/**
 * An unsafe recovery raises a group's configuration number by this much. That puts it above any that the lost voters may have started, and
 * shows in the log that no leader created it.
 */
const NUMBERS_SKIPPED = 1_000
const RULES = new Rules()

/** A surviving replica of a group: a voter or a learner. */
export interface Copy extends ReplicaId, LogExtent {
  readonly group: GroupId
  readonly configuration: number
  readonly voters: readonly ReplicaId[]
  readonly commit: number
  /** The log's chain values from the commit index to its end. Undefined if an entry above the commit index is damaged. */
  readonly tailChains: readonly number[] | undefined
  readonly damagedCount: number
  /** The replica does not vote until all other voters have answered, because the last write of its store is damaged. */
  readonly awaitsAllVoters: boolean
  readonly nextOffset: number | undefined
}

/** The surviving brokers and the replicas that they hold. */
export interface Survivors {
  /** The surviving brokers with their stores. There is always at least one. */
  readonly survivors: readonly ReplicaId[]
  readonly copies: ReadonlyMap<GroupId, readonly Copy[]>
}

/** The recovery plan for one Paxos group that has lost its majority: which store becomes its only voter. */
export interface Rescue extends RecoveredCopy, ReplicaId {
  readonly group: GroupId
  /** The number of the new configuration. */
  readonly configuration: number
}

export interface RecoveryPlan {
  readonly lostBrokers: readonly BrokerId[]
  readonly lostStores: readonly StoreId[]
  readonly metadata: Rescue | undefined
  readonly partitions: readonly Rescue[]
}

/** Finds the groups without a majority of surviving voters, and the copy with which each continues. */
export function planRecovery(metadata: Metadata, survey: Survivors): RecoveryPlan {
  const isAlive = (replica: ReplicaId) => survey.survivors.some((one) => sameReplica(one, replica))
  const lost = new Map<StoreId, BrokerId>()
  const noteLost = (replicas: readonly ReplicaId[]) => {
    for (const replica of replicas) if (!isAlive(replica)) lost.set(replica.store, replica.broker)
  }
  for (const { id: broker, store } of metadata.brokers())
    noteLost([store as StoreId, metadata.currentStore(broker)!].map((each) => ({ broker, store: each })))

  const rescueOf = (group: GroupId, recorded?: Pick<Copy, 'configuration' | 'voters'>) => {
    const copies = survey.copies.get(group) ?? []
    // Use the newest configuration from the metadata or any replica: the metadata may miss a finished move, and a replica may lag.
    const { configuration, voters } = [...(recorded ? [recorded] : []), ...copies].reduce((a, b) =>
      b.configuration > a.configuration ? b : a,
    )
    noteLost(voters)
    const wasInterrupted = recorded !== undefined && configuration >= recorded.configuration + NUMBERS_SKIPPED
    const abstaining = voters.every(isAlive) ? [] : copies.filter((copy) => copy.awaitsAllVoters)
    const voting = voters.filter(
      (voter) => isAlive(voter) && !abstaining.some((copy) => sameReplica(copy, voter)),
    )
    const hasMajority = voting.length >= majority(voters.length)
    if (hasMajority && !wasInterrupted) return undefined
    const brokers = (hasMajority ? recorded!.voters : voters).map(({ broker }) => broker)
    const usable = hasMajority ? copies.filter((copy) => copy.configuration === configuration) : copies
    const next = hasMajority ? configuration : configuration + NUMBERS_SKIPPED
    return { group, voters: brokers, configuration: next, ...continuation(group, usable, survey) }
  }

  const partitions: Rescue[] = []
  for (const topic of metadata.topics()) {
    for (const placement of topic.partitions) {
      const { group, configuration, replicas } = placement
      const rescue = rescueOf(group, { configuration, voters: recordedVoters(placement, replicas, metadata) })
      if (rescue !== undefined) partitions.push(rescue)
    }
  }
  const own = rescueOf(CONTROLLER_GROUP)
  const lostBrokers = [...new Set(lost.values())].sort((a, b) => a - b)
  return { lostBrokers, lostStores: [...lost.keys()], metadata: own, partitions }
}

/** A topic that may have lost records in a recovery, and so needs a new term. */
export interface CutTopic {
  readonly topic: Topic
  /** For each partition, the next offset after the recovery, or null if it has lost nothing. */
  readonly ends: readonly (number | null)[]
}

/**
 * The client-readable topics that need a new term: those with a recovered partition. If the metadata itself was recovered, all topics do:
 * it may have forgotten a recently added partition, and adding that partition again would reuse its offsets.
 */
export function cutTopics(
  metadata: Metadata,
  ends: ReadonlyMap<GroupId, number>,
  isMetadataCut: boolean,
): CutTopic[] {
  return [...metadata.topics()]
    .filter(({ name }) => !isInternalTopic(name) || name === AUDIT_TOPIC)
    .filter(({ partitions }) => isMetadataCut || partitions.some(({ group }) => ends.has(group)))
    .map((topic) => ({ topic, ends: topic.partitions.map(({ group }) => ends.get(group) ?? null) }))
}

/** The positions to which the consumer groups of these topics must rewind. */
export function rewindsOf(cuts: readonly CutTopic[]) {
  return cuts.flatMap(({ topic, ends: all }) => {
    const ends = all.flatMap((nextOffset, partition) =>
      nextOffset === null ? [] : { partition, nextOffset },
    )
    return ends.length === 0 ? [] : { topicId: topic.id, ends }
  })
}

function continuation(
  group: GroupId,
  copies: readonly Copy[],
  { survivors }: Survivors,
): Omit<Rescue, 'group' | 'voters' | 'configuration'> {
  const best = bestCopy(copies)
  const isDamaged = copies.some(({ tailChains }) => tailChains === undefined)
  if (best !== undefined && (isReplicated(best) || !isDamaged)) {
    const { broker, store, nextOffset, lastSlot, commit } = best
    const copy = isReplicated(best) ? 'kept' : 'none'
    return { broker, store, copy, nextOffset, undecidedCount: lastSlot - commit }
  }
  const { broker, store } =
    copies.find(({ tailChains }) => tailChains === undefined) ?? survivors[group % survivors.length]!
  return { broker, store, copy: isDamaged ? 'damaged' : 'none', nextOffset: 0, undecidedCount: 0 }
}

/** Whether this replica has really taken part in its group, by holding entries or voting. False for an empty one on a new store. */
function isReplicated(copy: Copy): boolean {
  return copy.lastSlot > 0 || copy.voters.some((voter) => sameReplica(voter, copy))
}

/**
 * Picks the replica to recover from: the one that Paxos phase 1 would adopt, among those that hold every entry that any survivor knows to
 * be chosen. Learners count too: one may know more than any voter, and readers may have seen those entries.
 */
export function bestCopy(copies: readonly Copy[]): Copy | undefined {
  const intact = copies.filter(({ tailChains }) => tailChains !== undefined)
  const [ahead] = intact.toSorted((a, b) => b.commit - a.commit)
  if (ahead === undefined) return undefined
  const [best] = intact
    .filter(({ tailChains, commit }) => tailChains![ahead.commit - commit] === ahead.tailChains![0])
    .sort(
      (a, b) =>
        Number(RULES.holdsMore(b, a)) - Number(RULES.holdsMore(a, b)) ||
        a.damagedCount - b.damagedCount ||
        Number(isReplicated(b)) - Number(isReplicated(a)) ||
        b.commit - a.commit ||
        a.broker - b.broker,
    )
  return best
}
