import { CONTROLLER_GROUP, type BrokerId, type GroupId } from '../../base/ids.ts'
import { inSyncNeeded } from '../../base/majority.ts'
import { IMPACTS, type Impact, type MemberStatus, type StopCheck } from '../../base/status.ts'
import { isInternalTopic, machineOf } from '../../base/topic.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { ClusterView } from './cluster-view.ts'

const EXAMPLES_MAX = 10

/**
 * Tells whether writes would continue without a broker and the others on its machine. `view` must be fresh, not cached. If several replicas
 * claim to lead a group, the worst answer counts, because a wrong "safe" would stop writes.
 */
export function assessStop(
  broker: BrokerId,
  view: ClusterView,
  members: readonly MemberStatus[],
  metadata: Metadata,
): StopCheck {
  // Check each broker's health too: an idle partition's replica stays in sync even if its broker is draining or its disk hangs.
  const alive = members.filter(({ state }) => state === 'alive')
  const withSpace = new Set(alive.flatMap(({ id, disk }) => (disk === 'ok' ? id : [])))
  const remaining = new Set([...withSpace, ...alive.flatMap(({ id, disk }) => (disk === 'full' ? id : []))])
  const asked = members.find(({ id }) => id === broker)
  const siblings = members.filter((member) => asked !== undefined && machineOf(member) === machineOf(asked))
  const stopping = new Set([broker, ...siblings.map(({ id }) => id)])
  const isStopping = (id: BrokerId) => stopping.has(id)
  for (const id of stopping) remaining.delete(id)
  const impactOn = (group: GroupId, isPlaced: boolean, minInSync: number | null): Impact => {
    const impacts = view.claims(group).map(({ voters, inSync }): Impact => {
      if (!voters.some(isStopping)) return 'none'
      const left = inSync.filter((id) => remaining.has(id))
      // A broker with a full disk votes, but cannot accept records as a leader.
      const isLastWithSpace =
        voters.some((id) => isStopping(id) && withSpace.has(id)) && !left.some((id) => withSpace.has(id))
      if (isLastWithSpace && group !== CONTROLLER_GROUP) return 'stops'
      const spare = left.length - inSyncNeeded(voters.length, minInSync)
      return spare < 0 ? 'stops' : spare === 0 ? 'no-spare' : 'spare'
    })
    if (impacts.length > 0) return impacts.reduce(worse)
    return isPlaced ? 'unknown' : 'none'
  }

  const partitionCounts = { none: 0, spare: 0, 'no-spare': 0, unknown: 0, stops: 0 }
  const examples: StopCheck['examples'][number][] = []
  let internalTopics: Impact = 'none'
  for (const { name, partitions, config } of metadata.topics()) {
    for (const { partition, group, replicas } of partitions) {
      const impact = impactOn(group, replicas.some(isStopping), config.minInSync)
      if (isInternalTopic(name)) {
        internalTopics = worse(internalTopics, impact)
        continue
      }
      partitionCounts[impact]++
      if (!isSafe(impact) && examples.length < EXAMPLES_MAX)
        examples.push({ topic: name, partition, impact, replicaCount: replicas.length })
    }
  }
  // A broker that lags behind the metadata cannot judge the partitions that it does not know yet.
  const isBehind = [...view.ledGroups()].some(
    (group) => group !== CONTROLLER_GROUP && metadata.groupStatus(group) === 'unknown',
  )
  const onMetadata = worse(impactOn(CONTROLLER_GROUP, true, null), isBehind ? 'unknown' : 'none')
  return {
    isSafe: isSafe(onMetadata) && isSafe(internalTopics) && examples.length === 0,
    metadata: onMetadata,
    internalTopics,
    partitionCounts,
    examples,
  }
}

function worse(one: Impact, other: Impact): Impact {
  return IMPACTS.indexOf(one) > IMPACTS.indexOf(other) ? one : other
}

function isSafe(impact: Impact): boolean {
  return impact !== 'stops' && impact !== 'unknown'
}
