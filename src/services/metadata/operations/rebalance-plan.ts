import type { BrokerId } from '../../../base/ids.ts'
import type { PartitionPlacement } from '../../../base/topic.ts'
import { LeaderRanks } from '../placement/leader-domains.ts'
import { machineOfLoad } from '../placement/placement.ts'
import { balanceLeaders } from '../placement/preferred-leaders.ts'
import type { PlanningSnapshot, PlannedChange } from './operation-plan.ts'

/** A partition, and its replicas after the moves that run or are planned so far. */
interface Draft {
  readonly placement: PartitionPlacement
  readonly ranks: LeaderRanks
  replicas: readonly BrokerId[]
}

/**
 * Plans up to `countMax` changes towards an even placement (../placement/DESIGN.md#rebalancing). Each one spreads a
 * partition over more failure domains or machines, gives it a better one for its leader, or narrows a gap between two brokers, so planning again and again comes to an end.
 */
export function planRebalance(snapshot: PlanningSnapshot, countMax: number): PlannedChange[] {
  const drafts: Draft[] = []
  for (const { partitions, config } of snapshot.topics()) {
    const ranks = new LeaderRanks(config, (broker) => snapshot.failureDomainOf(broker))
    for (const placement of partitions)
      drafts.push({ placement, ranks, replicas: placement.change?.target ?? placement.replicas })
  }
  // Shuffle the partitions. In name order, the first topics would move entirely and the others not at all.
  drafts.sort((a, b) => scatter(a.placement.group) - scatter(b.placement.group))
  const settled = drafts.filter(({ placement }) => placement.change === undefined)
  const movable = settled.filter(({ placement }) => snapshot.hasMajority(placement))
  const changed = new ReplicaSpread(snapshot, drafts).even(movable, countMax)
  // Balance preferred leaders only when no replicas are moving, because a move would undo the new order.
  if (changed.size < countMax && settled.length === drafts.length)
    for (const draft of evenLeaders(drafts)) changed.add(draft)
  return [...changed]
    .filter(({ placement, replicas }) =>
      replicas.some((broker, index) => broker !== placement.replicas[index]),
    )
    .slice(0, countMax)
    .map(({ placement: { group, configuration }, replicas }) => ({ group, configuration, target: replicas }))
}

/** Maps a group id to a pseudo-random sort key, by Fibonacci hashing. */
function scatter(group: number): number {
  return Math.imul(group, 0x9e3779b1) >>> 0
}

/** Moves replicas from brokers with many to brokers with few. */
class ReplicaSpread {
  readonly #snapshot: PlanningSnapshot
  /** The number of replicas on each broker that may receive replicas. Draining brokers are left out, as the drain moves theirs. */
  readonly #counts: Map<BrokerId, number>
  readonly #takers: readonly BrokerId[]
  readonly #machines: ReadonlyMap<BrokerId, string>

  constructor(snapshot: PlanningSnapshot, drafts: readonly Draft[]) {
    this.#snapshot = snapshot
    this.#counts = new Map(snapshot.loads.map(({ id }) => [id, 0]))
    this.#machines = new Map(snapshot.loads.map((load) => [load.id, machineOfLoad(load)]))
    this.#takers = [...this.#counts.keys()].filter((id) => snapshot.canTake(id))
    for (const { replicas } of drafts) for (const broker of replicas) this.#add(broker, 1)
  }

  /** Plans moves in up to `countMax` partitions to even out the brokers' replica counts. Returns the partitions that it has changed. */
  even(drafts: readonly Draft[], countMax: number): Set<Draft> {
    const changed = new Set<Draft>()
    const mean = [...this.#counts.values()].reduce((sum, count) => sum + count, 0) / this.#counts.size
    const pass = (helps: (fromCount: number, toCount: number) => boolean): boolean => {
      let hasMoved = false
      for (const draft of drafts) {
        if (changed.size >= countMax) return false
        if (!this.#moveOne(draft, helps)) continue
        changed.add(draft)
        hasMoved = true
      }
      return hasMoved
    }
    // Moves from a broker above the mean to one below it go first, because no later move has to correct them.
    while (pass((from, to) => from > mean && to < mean && from - to > 1));
    while (pass((from, to) => from - to > 1));
    return changed
  }

  #moveOne(draft: Draft, helps: (fromCount: number, toCount: number) => boolean): boolean {
    const { replicas, ranks } = draft
    const spread = this.#spread(replicas)
    const rank = ranks.bestRank(replicas)
    const isIdeal = spread === 2 * replicas.length && rank === 0
    let best: { from: BrokerId; to: BrokerId; next: BrokerId[]; gain: number; gap: number } | undefined
    for (const from of replicas) {
      const fromCount = this.#counts.get(from)
      if (fromCount === undefined) continue
      for (const to of this.#takers) {
        const toCount = this.#counts.get(to)!
        const isHelpful = helps(fromCount, toCount)
        if (replicas.includes(to) || (!isHelpful && isIdeal)) continue
        // The new replica takes the old one's place, so a new broker gets its share of the preferred leaders too.
        const next = replicas.map((broker) => (broker === from ? to : broker))
        const [spreadGain, rankGain] = [this.#spread(next) - spread, rank - ranks.bestRank(next)]
        const gain = spreadGain + rankGain
        const gap = fromCount - toCount
        if (spreadGain < 0 || rankGain < 0 || (gain === 0 && !isHelpful)) continue
        if (best === undefined || (gain - best.gain || gap - best.gap) > 0)
          best = { from, to, next, gain, gap }
      }
    }
    if (best === undefined) return false
    draft.replicas = best.next
    this.#add(best.from, -1)
    this.#add(best.to, 1)
    return true
  }

  /** Scores how widely replicas are spread: distinct failure domains plus distinct machines. No move raises one and lowers the other. */
  #spread(replicas: readonly BrokerId[]): number {
    const domains = new Set(replicas.map((broker) => this.#snapshot.failureDomainOf(broker)))
    return domains.size + new Set(replicas.map((broker) => this.#machines.get(broker) ?? broker)).size
  }

  #add(broker: BrokerId, count: number): void {
    const before = this.#counts.get(broker)
    if (before !== undefined) this.#counts.set(broker, before + count)
  }
}

/** Evens out the preferred leaders by reordering replicas, which copies no data. Returns the partitions that it has changed. */
function evenLeaders(drafts: readonly Draft[]): Draft[] {
  const sets = drafts.map(({ replicas, ranks }) => ranks.best(replicas))
  const leaders = balanceLeaders(sets, new Map(), { startsWithFirst: true })
  return drafts.filter((draft, index) => {
    const leader = leaders[index]!
    if (leader === draft.replicas[0]) return false
    draft.replicas = [leader, ...draft.ranks.ordered(draft.replicas).filter((broker) => broker !== leader)]
    return true
  })
}
