import type { BrokerId, GroupId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Operation } from '../port/operation.ts'
import {
  isInternalTopic,
  REPLICATION_FACTOR_DEFAULT,
  replicationFactorOf,
  type PartitionPlacement,
  type Topic,
} from '../../../base/topic.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { BrokerConditions } from './operation-blockers.ts'
import { hasMajority } from './operation-steps.ts'
import { LeaderRanks } from '../placement/leader-domains.ts'
import { machineOfLoad, type BrokerLoad } from '../placement/placement.ts'

/** The input of the pure planning functions. */
export interface PlanningSnapshot {
  topics(): Iterable<Topic>
  /** The brokers that may receive replicas. */
  readonly loads: readonly BrokerLoad[]
  /** Also covers brokers that are leaving. */
  failureDomainOf(broker: BrokerId): string | undefined
  /** Whether the broker is alive and has free disk space. */
  canTake(broker: BrokerId): boolean
  /** Whether the partition has a live majority, which it needs to change its replicas. */
  hasMajority(placement: PartitionPlacement): boolean
}

export function snapshotOf(metadata: Metadata, { isVoting, isFull }: BrokerConditions): PlanningSnapshot {
  return {
    topics: () => metadata.topics(),
    loads: metadata.loads(),
    failureDomainOf: (broker) => metadata.broker(broker)?.failureDomain,
    canTake: (broker) => isVoting(broker) && !isFull(broker),
    hasMajority: (placement) => hasMajority(placement, metadata, isVoting),
  }
}

export interface PlannedChange {
  readonly group: GroupId
  readonly configuration: number
  readonly target: readonly BrokerId[]
}

type BrokerOperation = Extract<
  Operation['subject'],
  { kind: 'drain-broker' | 'remove-broker' | 'repair-broker' }
>

/**
 * Plans up to `countMax` moves off a broker. Each replica goes to the least loaded available broker, preferably in a
 * failure domain that the partition does not use yet. If there is none, the replica waits; a forced removal drops it if
 * the cluster has no spare broker. Partitions without a majority are skipped, so that they do not use up the limit.
 */
export function planChanges(
  subject: BrokerOperation,
  snapshot: PlanningSnapshot,
  countMax: number,
): PlannedChange[] {
  const planned: PlannedChange[] = []
  const added = new Map<BrokerId, number>()
  for (const topic of snapshot.topics()) {
    for (const placement of topic.partitions) {
      if (planned.length >= countMax) return planned
      if (placement.change !== undefined || !placement.replicas.includes(subject.broker)) continue
      if (!snapshot.hasMajority(placement)) continue
      const target = targetWithout(subject, topic, placement, snapshot, added)
      if (target === undefined) continue
      for (const broker of target)
        if (!placement.replicas.includes(broker)) added.set(broker, (added.get(broker) ?? 0) + 1)
      planned.push({ group: placement.group, configuration: placement.configuration, target })
    }
  }
  return planned
}

function targetWithout(
  subject: BrokerOperation,
  topic: Topic,
  { replicas }: PartitionPlacement,
  snapshot: PlanningSnapshot,
  added: ReadonlyMap<BrokerId, number>,
): BrokerId[] | undefined {
  const stay = replicas.filter((broker) => broker !== subject.broker)
  if (snapshot.loads.every(({ id }) => replicas.includes(id)))
    return mayShrink(subject, topic) && stay.length > 0 ? stay : undefined
  const best = bestSpare(topic, replicas, stay, snapshot, added)
  return best === undefined
    ? undefined
    : replicas.map((broker) => (broker === subject.broker ? best : broker))
}

/** Whether a partition may lose a replica if no spare broker exists. Internal topics may, as operators cannot change their replicas. */
function mayShrink(subject: BrokerOperation, topic: Topic): boolean {
  if (subject.kind === 'repair-broker') return false
  return isInternalTopic(topic.name) || (subject.kind === 'remove-broker' && subject.isForced)
}

function bestSpare(
  { config }: Topic,
  replicas: readonly BrokerId[],
  staying: readonly BrokerId[],
  snapshot: PlanningSnapshot,
  added: ReadonlyMap<BrokerId, number>,
): BrokerId | undefined {
  const domains = new Set(staying.map((broker) => snapshot.failureDomainOf(broker)))
  const machines = new Set(snapshot.loads.filter(({ id }) => staying.includes(id)).map(machineOfLoad))
  const ranks = new LeaderRanks(config, (broker) => snapshot.failureDomainOf(broker))
  const weight = (load: BrokerLoad) => load.replicaCount + (added.get(load.id) ?? 0)
  const [best] = snapshot.loads
    .filter(({ id }) => !replicas.includes(id) && snapshot.canTake(id))
    .sort(
      (a, b) =>
        Number(domains.has(a.failureDomain)) - Number(domains.has(b.failureDomain)) ||
        Number(machines.has(machineOfLoad(a))) - Number(machines.has(machineOfLoad(b))) ||
        ranks.of(a.id) - ranks.of(b.id) ||
        weight(a) - weight(b) ||
        a.id - b.id,
    )
  return best?.id
}

/**
 * Plans more replicas for up to `countMax` partitions that have too few, as far as brokers are available. Internal topics grow to the
 * default replication factor, so that those created in a one-broker cluster become replicated once more brokers join.
 */
export function planGrowth(snapshot: PlanningSnapshot, countMax: number): PlannedChange[] {
  const planned: PlannedChange[] = []
  const added = new Map<BrokerId, number>()
  for (const topic of snapshot.topics()) {
    const { name, partitions } = topic
    const least = isInternalTopic(name) ? REPLICATION_FACTOR_DEFAULT : 1
    for (const placement of partitions) {
      if (planned.length >= countMax) return planned
      const { group, configuration, replicas, change } = placement
      const wanted = Math.max(least, replicationFactorOf(placement))
      if (replicas.length >= wanted || change !== undefined || !snapshot.hasMajority(placement)) continue
      const grown = [...replicas]
      while (grown.length < wanted) {
        const spare = bestSpare(topic, grown, grown, snapshot, added)
        if (spare === undefined) break
        grown.push(spare)
        added.set(spare, (added.get(spare) ?? 0) + 1)
      }
      if (grown.length === replicas.length) continue
      // The first replica is the preferred leader. Without the rotation, the oldest broker would lead every partition.
      const first = group % grown.length
      planned.push({ group, configuration, target: [...grown.slice(first), ...grown.slice(0, first)] })
    }
  }
  return planned
}

/** Whether some replica has no possible target, alive or not, so that waiting cannot help. */
export function isStuck(subject: BrokerOperation, snapshot: PlanningSnapshot): boolean {
  for (const topic of snapshot.topics()) {
    for (const { replicas } of topic.partitions) {
      if (!replicas.includes(subject.broker) || (replicas.length > 1 && mayShrink(subject, topic))) continue
      if (snapshot.loads.every(({ id }) => id === subject.broker || replicas.includes(id))) return true
    }
  }
  return false
}

/** The target number of metadata voters. A cluster that was formed with more voters keeps them all. */
function votersWanted(brokerCount: number): number {
  if (brokerCount <= 2) return brokerCount
  return brokerCount >= 5 ? 5 : 3
}

/**
 * The next voters of the metadata group; undefined if no change is needed. Leaving voters are replaced, and a growing
 * cluster gets up to five. Current voters are kept where possible. From three machines on, each has at most one voter.
 */
export function controllerVoters(now: {
  readonly voters: readonly BrokerId[]
  /** The members that are not leaving, sorted by id. */
  readonly staying: readonly BrokerId[]
  readonly self: BrokerId
  isVoting(broker: BrokerId): boolean
  machineOf(broker: BrokerId): string
}): readonly BrokerId[] | undefined {
  const { voters, staying, self, isVoting } = now
  invariant(staying.length > 0, 'A cluster keeps a broker.')
  // Allow one voter per machine. With under three machines, allow one per process: that at least survives the failure of a process.
  const domainOf = new Set(staying.map(now.machineOf)).size >= 3 ? now.machineOf : String
  // Rank the voters to keep: first the controller, because it makes the change, then live brokers, then those that are down.
  const kept = voters
    .filter((broker) => staying.includes(broker))
    .sort(
      (a, b) => Number(b === self) - Number(a === self) || Number(isVoting(b)) - Number(isVoting(a)) || a - b,
    )
  const keptCount = firstPerDomain(kept, domainOf).length
  const wanted = votersWanted(firstPerDomain(staying, domainOf).length)
  if (keptCount === voters.length && keptCount >= wanted) return undefined
  const size = atMostOdd(Math.max(keptCount, wanted))
  const spare = staying.filter((broker) => !kept.includes(broker) && isVoting(broker))
  // Prefer one voter per machine, and fill the remaining seats with current voters that share a machine. If too few brokers are alive to
  // fill all seats, the number of voters may be even.
  const ranked = [...new Set([...firstPerDomain([...kept, ...spare], domainOf), ...kept])]
  const next = ranked.slice(0, size).toSorted((a, b) => a - b)
  const isSame = next.length === voters.length && next.every((broker) => voters.includes(broker))
  return next.length === 0 || isSame ? undefined : next
}

function firstPerDomain(brokers: readonly BrokerId[], domainOf: (broker: BrokerId) => string): BrokerId[] {
  const domains = new Set<string>()
  return brokers.filter((broker) => !domains.has(domainOf(broker)) && domains.add(domainOf(broker)))
}

/** Rounds an even count above 2 down, because an even number of voters tolerates no more failures than one voter fewer. */
function atMostOdd(count: number): number {
  return count > 2 && count % 2 === 0 ? count - 1 : count
}
