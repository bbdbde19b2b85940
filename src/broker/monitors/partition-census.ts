import type { GroupId } from '../../base/ids.ts'
import { inSyncNeeded, majority } from '../../base/majority.ts'
import { replicationFactorOf } from '../../base/topic.ts'
import type { Engine } from '../../replication/node.ts'

/** The partitions in trouble, as far as one broker can tell. It includes those of internal topics. */
export interface PartitionCensus {
  /** Several brokers may list the same partition. */
  readonly withoutLeader: GroupId[]
  /** Only the leader lists a partition in these two. The second is a part of the first. */
  readonly underReplicated: GroupId[]
  readonly belowMinInSync: GroupId[]
  /** Replicas of led partitions that are out of sync, and are unreachable or have not reported how far they are. */
  unknownReplicaCount: number
}

/** It sends no message and changes no replica. */
export function takeCensus(
  engine: Pick<Engine, 'registry' | 'router' | 'metadata' | 'heartbeats'>,
): PartitionCensus {
  const { registry, router, metadata } = engine
  const census: PartitionCensus = {
    withoutLeader: abandoned(engine),
    underReplicated: [],
    belowMinInSync: [],
    unknownReplicaCount: 0,
  }
  for (const { replica } of registry.partitions()) {
    const { group, paxos } = replica
    if (!replica.isLeader) {
      if (paxos.isVoter && !router.reachesLeader(group)) census.withoutLeader.push(group)
      continue
    }
    const voterCount = paxos.configuration.voters.length
    const inSyncCount = bitCount(paxos.voterBits('in-sync'))
    const placed = metadata.partition(group)
    const wantedCount = Math.max(voterCount, placed === undefined ? 0 : replicationFactorOf(placed.placement))
    const isBelow = inSyncCount < inSyncNeeded(voterCount, placed?.topic.config.minInSync)
    if (isBelow) census.belowMinInSync.push(group)
    if (inSyncCount === wantedCount && !isBelow) continue
    census.underReplicated.push(group)
    const laggingCount = bitCount(paxos.voterBits('beyond-max-lag') & paxos.voterBits('alive'))
    census.unknownReplicaCount += voterCount - inSyncCount - laggingCount
  }
  return census
}

/** Partitions without a voter here whose majority is down. If all their brokers are down, no replica would report them. */
function abandoned({ registry, router, metadata, heartbeats }: Parameters<typeof takeCensus>[0]): GroupId[] {
  const down = metadata
    .brokers()
    .map(({ id }) => id)
    .filter((id) => id !== router.calls.self && !heartbeats.isVoting(id, metadata.presentStore(id)))
  const groups: GroupId[] = []
  if (down.length === 0) return groups
  const isDown = new Set(down)
  for (const { partitions } of metadata.topics()) {
    for (const { group, replicas } of partitions) {
      let upCount = 0
      for (const broker of replicas) if (!isDown.has(broker)) upCount++
      if (upCount < majority(replicas.length) && registry.replica(group)?.paxos.isVoter !== true)
        groups.push(group)
    }
  }
  return groups
}

function bitCount(bits: number): number {
  let count = 0
  for (let left = bits; left !== 0; left &= left - 1) count++
  return count
}
