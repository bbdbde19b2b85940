// Decides which member of an ordered group should own which partition. A partition that must move is assigned to its new owner only once it
// is free. Its current owner gets a deadline to release it.
import type { Assignor } from '../port/kafka-consumers.ts'
import type { OrderedPartitions } from './ordered-partitions.ts'
import type { ConsumerGroup, GroupPartition, StoredMember } from './state.ts'

/**
 * `evenOutTopics` makes one pass per element, and reassigns only partitions whose move costs at most that much. A move costs 0 if the
 * member does not own the partition yet, 1 if it is already releasing it, and 2 if it would have to be asked to.
 */
const MOVE_COSTS = [0, 1, 2, 2]

interface Share {
  readonly member: StoredMember
  readonly owned: number
  readonly kept: number
  quota: number
}

interface Plan {
  readonly group: ConsumerGroup
  /** The partitions per member, rounded down. Some members get one more. */
  readonly base: number
  /** The current and target partition counts of each member that is not draining. */
  readonly shares: readonly Share[]
}

/** Spreads partitions evenly over members. `groups` is a single group, or the per-topic groups of a Kafka group, sorted by id. */
export function rebalance(
  groups: readonly ConsumerGroup[],
  partitions: OrderedPartitions,
  releaseByOf: (member: StoredMember) => number,
): void {
  const keepOnly = (member: StoredMember, kept: ReadonlySet<GroupPartition>): void => {
    for (const partition of member.partitions)
      partitions.setReleaseBy(
        partition,
        kept.has(partition) ? undefined : (partition.releaseBy ?? releaseByOf(member)),
      )
  }
  for (const group of groups)
    for (const member of group.members.values())
      if (member.isDraining || partitions.isKafkas(group)) keepOnly(member, new Set())
  const shared = groups.filter((group) => !partitions.isKafkas(group))

  for (const group of shared.filter(usesRanges))
    for (const [member, range] of rangesOf(group)) {
      keepOnly(member, new Set(range))
      for (const partition of range) if (partitions.isFree(partition)) partitions.assign(partition, member)
    }

  const plans = shared.filter((group) => !usesRanges(group)).map(planOf)
  if (plans.length > 1) evenOutTopics(plans)
  for (const { group, base, shares } of plans) {
    for (const { member, quota } of shares) {
      // Prefer to take away partitions whose release was already requested, because it may be under way.
      const owned = [...member.partitions].sort(
        (a, b) => Number(isKept(b)) - Number(isKept(a)) || a.index - b.index,
      )
      keepOnly(member, new Set(owned.slice(0, quota)))
    }
    const free = group.partitions.filter((partition) => partitions.isFree(partition)).reverse()
    for (let load = 0; load <= base && free.length > 0; load++)
      for (const { member, quota } of shares)
        if (member.partitions.size === load && load < quota && free.length > 0)
          partitions.assign(free.pop()!, member)
  }
}

/** Computes how many partitions each member should own. The remainder goes to members that already own that many, to avoid moves. */
function planOf(group: ConsumerGroup): Plan {
  const staying = stayingIn(group)
  const base = staying.length === 0 ? 0 : Math.floor(group.partitions.length / staying.length)
  const shares = staying
    .map((member) => ({
      member,
      owned: Math.min(member.partitions.size, base + 1),
      kept: [...member.partitions].filter(isKept).length,
      quota: base,
    }))
    .sort((a, b) => b.owned - a.owned || b.kept - a.kept || a.member.id - b.member.id)
  for (const share of shares.slice(0, group.partitions.length - base * shares.length)) share.quota++
  return { group, base, shares }
}

/**
 * Balances the members' total loads across topics. Where a topic's partitions do not divide evenly, the extra ones go to less loaded
 * members, least disruptive move first. Otherwise the same member would get every single-partition topic.
 */
function evenOutTopics(plans: readonly Plan[]): void {
  const loads = new Map<string, number>()
  const loadOf = ({ member }: Share) => loads.get(member.name) ?? 0
  const addLoad = (share: Share, count: number) => loads.set(share.member.name, loadOf(share) + count)
  for (const { shares } of plans) for (const share of shares) addLoad(share, share.quota)
  for (const costMax of MOVE_COSTS)
    for (const { base, shares } of plans) {
      const givers = shares
        .filter(
          ({ quota, owned, kept }) => quota > base && Number(owned > base) + Number(kept > base) <= costMax,
        )
        .sort((a, b) => loadOf(b) - loadOf(a))
      const takers = shares.filter(({ quota }) => quota === base).sort((a, b) => loadOf(a) - loadOf(b))
      for (const [rank, giver] of givers.entries()) {
        const taker = takers[rank]
        if (taker === undefined || loadOf(giver) <= loadOf(taker) + 1) break
        giver.quota--
        taker.quota++
        addLoad(giver, -1)
        addLoad(taker, 1)
      }
    }
}

/** Whether most of the members that name an assignor want `range`. */
export function prefersRanges(votes: readonly (Assignor | undefined)[]): boolean {
  const countOf = (assignor: Assignor) => votes.filter((vote) => vote === assignor).length
  return countOf('range') > countOf('uniform')
}

function usesRanges({ members }: ConsumerGroup): boolean {
  return prefersRanges(Array.from(members.values(), ({ kafka }) => kafka?.assignor))
}

/** Assigns ranges in name order, so that a member gets the same partition numbers in all topics of equal size. */
function rangesOf(group: ConsumerGroup): [StoredMember, GroupPartition[]][] {
  const staying = stayingIn(group).sort((a, b) => (a.name < b.name ? -1 : 1))
  const { length } = group.partitions
  const startOf = (rank: number) =>
    rank * Math.floor(length / staying.length) + Math.min(rank, length % staying.length)
  return staying.map((member, rank) => [member, group.partitions.slice(startOf(rank), startOf(rank + 1))])
}

function stayingIn({ members }: ConsumerGroup): StoredMember[] {
  return [...members.values()].filter(({ isDraining }) => !isDraining)
}

function isKept({ releaseBy }: GroupPartition): boolean {
  return releaseBy === undefined
}
