import type { OrderedPartitions } from './ordered-partitions.ts'
import type { Group, Member, Partition } from './state.ts'

/**
 * Evens out the loads of the members with as few moves as possible. A member must release the partitions above its quota
 * by `releaseBy`, and free partitions go to the members below theirs.
 */
export function rebalance(group: Group, partitions: OrderedPartitions, releaseBy: number): void {
  const shares = sharesOf(group)
  for (const { member, quota } of shares) {
    // A release that was requested earlier may already be on its way, so those partitions go first.
    const owned = [...member.partitions].sort(
      (a, b) => Number(isKept(b)) - Number(isKept(a)) || a.index - b.index,
    )
    for (const [rank, partition] of owned.entries())
      partitions.setReleaseBy(partition, rank < quota ? undefined : (partition.releaseBy ?? releaseBy))
  }

  const free = group.partitions.filter((partition) => partitions.isFree(partition)).reverse()
  const quotaMax = shares[0]?.quota ?? 0
  for (let load = 0; load < quotaMax && free.length > 0; load++)
    for (const { member, quota } of shares)
      if (member.partitions.size === load && load < quota && free.length > 0)
        partitions.assign(free.pop()!, member)
}

/** The larger quotas come first. They go to the members that can fill them without a move. */
function sharesOf({ members, partitions }: Group): { member: Member; quota: number }[] {
  const staying = [...members.values()].filter(({ isDraining }) => !isDraining)
  const draining = [...members.values()].filter(({ isDraining }) => isDraining)
  const base = Math.floor(partitions.length / staying.length)
  const largerCount = partitions.length % staying.length
  return staying
    .map((member) => ({
      member,
      owned: Math.min(member.partitions.size, base + 1),
      kept: [...member.partitions].filter(isKept).length,
    }))
    .sort((a, b) => b.owned - a.owned || b.kept - a.kept || a.member.id - b.member.id)
    .map(({ member }, rank) => ({ member, quota: rank < largerCount ? base + 1 : base }))
    .concat(draining.map((member) => ({ member, quota: 0 })))
}

function isKept({ releaseBy }: Partition): boolean {
  return releaseBy === undefined
}
