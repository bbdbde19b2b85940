import type { BrokerId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { SynodError } from '../../../base/errors.ts'
import { LeaderRanks } from './leader-domains.ts'
import { balanceLeaders } from './preferred-leaders.ts'

/** A broker that may receive replicas, with its current load. */
export interface BrokerLoad {
  readonly id: BrokerId
  readonly failureDomain: string
  /** Identifies the machine that the broker runs on. If absent, the broker has a machine of its own. */
  readonly machine?: string
  readonly replicaCount: number
  /** The number of partitions whose preferred leader is this broker. */
  readonly leaderCount: number
}

export interface PlacementRequest {
  readonly partitionCount: number
  readonly replicationFactor: number
  readonly brokers: readonly BrokerLoad[]
  /** The topic's setting. */
  readonly leaderDomains?: string | null
  /** Any u32. Breaks ties, so that the same brokers do not share all their partitions. */
  readonly seed: number
}

export function machineOfLoad({ id, machine }: BrokerLoad): string {
  return machine ?? String(id)
}

export function machineCount(brokers: readonly BrokerLoad[]): number {
  return new Set(brokers.map(machineOfLoad)).size
}

interface Candidate {
  readonly id: BrokerId
  readonly machine: string
  replicaCount: number
  /** A random tie-breaker, drawn again for each partition. */
  draw: number
}

class Domain {
  readonly candidates: Candidate[] = []
  readonly machines = new Set<string>()
  replicaCount = 0
  /** How many replicas of the partition being placed this failure domain has received so far. */
  chosenCount = 0
  draw = 0
  /** Its rank by the topic's `leaderDomains`. */
  rank = 0

  get averageLoad(): number {
    return this.replicaCount / this.candidates.length
  }

  /** By how many the partition's replicas in this failure domain would outnumber its machines, if the domain got one more replica. */
  get crowding(): number {
    return Math.max(0, this.chosenCount + 1 - this.machines.size)
  }

  get isUsedUp(): boolean {
    return this.chosenCount === this.candidates.length
  }
}

/**
 * Chooses the replicas of new partitions, each with its preferred leader first. Deterministic; DESIGN.md lists the
 * rules. Error: 'not-enough-brokers'.
 */
export function place(request: PlacementRequest): BrokerId[][] {
  const { partitionCount, replicationFactor, brokers, leaderDomains = null } = request
  invariant(partitionCount >= 1 && replicationFactor >= 1, 'A placement has partitions and replicas.')
  if (brokers.length < replicationFactor) {
    throw new SynodError(
      'not-enough-brokers',
      `${replicationFactor} replicas need ${replicationFactor} brokers; there are ${brokers.length}.`,
      {
        hint: `Use a replicationFactor of at most ${brokers.length}, or start more brokers.`,
        facts: { replicationFactor, brokers: brokers.length },
      },
    )
  }
  const random = generator(request.seed)
  const ranks = new LeaderRanks(
    { leaderDomains },
    (broker) => brokers.find(({ id }) => id === broker)?.failureDomain,
  )
  const domains = domainsOf(brokers, ranks)
  const sets: BrokerId[][] = []
  for (let index = 0; index < partitionCount; index++)
    sets.push(chooseReplicas(domains, replicationFactor, random))
  const leaders = balanceLeaders(
    sets.map((set) => ranks.best(set)),
    new Map(brokers.map((broker) => [broker.id, broker.leaderCount])),
  )
  return orderReplicas(sets, leaders)
}

function domainsOf(brokers: readonly BrokerLoad[], ranks: LeaderRanks): Domain[] {
  const domains = new Map<string, Domain>()
  for (const broker of [...brokers].sort((a, b) => a.id - b.id)) {
    const domain = domains.get(broker.failureDomain) ?? new Domain()
    domains.set(broker.failureDomain, domain)
    const machine = machineOfLoad(broker)
    domain.rank = ranks.of(broker.id)
    domain.machines.add(machine)
    domain.candidates.push({ id: broker.id, machine, replicaCount: broker.replicaCount, draw: 0 })
    domain.replicaCount += broker.replicaCount
  }
  return [...domains.values()]
}

function chooseReplicas(
  domains: readonly Domain[],
  replicationFactor: number,
  random: () => number,
): BrokerId[] {
  for (const domain of domains) {
    domain.chosenCount = 0
    domain.draw = random()
    for (const candidate of domain.candidates) candidate.draw = random()
  }
  const chosen: BrokerId[] = []
  const machines: string[] = []
  const isTaken = ({ machine }: Candidate) => Number(machines.includes(machine))
  while (chosen.length < replicationFactor) {
    const domain = least(
      domains.filter((each) => !each.isUsedUp),
      (a, b) =>
        a.crowding - b.crowding ||
        a.chosenCount - b.chosenCount ||
        // Only the first replica in each failure domain goes by rank, so that further ones still go by load.
        (a.chosenCount === 0 ? a.rank - b.rank : 0) ||
        a.averageLoad - b.averageLoad ||
        a.draw - b.draw,
    )
    const candidate = least(
      domain.candidates.filter((each) => !chosen.includes(each.id)),
      (a, b) => isTaken(a) - isTaken(b) || a.replicaCount - b.replicaCount || a.draw - b.draw,
    )
    candidate.replicaCount++
    domain.replicaCount++
    domain.chosenCount++
    chosen.push(candidate.id)
    machines.push(candidate.machine)
  }
  return chosen
}

function least<T>(items: readonly T[], compare: (a: T, b: T) => number): T {
  const first = items[0]
  invariant(first !== undefined, 'There is a broker left for every replica.')
  return items.reduce((best, item) => (compare(item, best) < 0 ? item : best), first)
}

/**
 * Puts the leader first. The second replica takes over when the leader fails, so that position is spread evenly too.
 */
function orderReplicas(sets: readonly BrokerId[][], leaders: readonly BrokerId[]): BrokerId[][] {
  const secondCounts = new Map<BrokerId, number>()
  const countOf = (broker: BrokerId) => secondCounts.get(broker) ?? 0
  return sets.map((set, index) => {
    const leader = leaders[index]!
    const followers = set.filter((broker) => broker !== leader).sort((a, b) => countOf(a) - countOf(b))
    const second = followers[0]
    if (second !== undefined) secondCounts.set(second, countOf(second) + 1)
    return [leader, ...followers]
  })
}

/** Mulberry32: the same seed gives the same numbers in [0, 1). */
function generator(seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32
  }
}
