// On Kafka, a partition with two replicas survives the loss of one. A majority of two does not, so an even number of replicas gets one more.
import type { BrokerId } from '../../../base/ids.ts'
import { REPLICATION_FACTOR_DEFAULT } from '../../../base/topic.ts'
import type { KafkaCall } from '../handler.ts'

const activeBrokers = ({ caller }: KafkaCall) =>
  caller.ports.cluster.brokers().filter(({ membership }) => membership === 'active')

/** The number of replicas that a partition gets if a Kafka client asks for `count`. */
export function grantedReplicas(call: KafkaCall, count: number): number {
  return count % 2 === 0 && activeBrokers(call).length > count ? count + 1 : count
}

/** The number of replicas of a topic whose creator names none. Undefined if the controller decides. */
export function configuredReplicas(call: KafkaCall): number | undefined {
  const { replicationFactor } = call.options
  return replicationFactor && grantedReplicas(call, replicationFactor)
}

/** Like `configuredReplicas`, but it predicts the controller's decision. */
export function defaultReplicas(call: KafkaCall): number {
  const brokerCount = call.caller.ports.cluster.brokers().length
  return configuredReplicas(call) ?? Math.min(REPLICATION_FACTOR_DEFAULT, brokerCount)
}

/** Adds a broker to each assignment that `grantedReplicas` raises. It prefers another failure domain, and spreads the added replicas. */
export function completedAssignments(
  call: KafkaCall,
  assignments: readonly (readonly BrokerId[])[],
): (readonly BrokerId[])[] {
  const brokers = activeBrokers(call)
  const addedCounts = new Map<BrokerId, number>()
  return assignments.map((ids) => {
    if (grantedReplicas(call, ids.length) === ids.length) return ids
    const domains = brokers.filter(({ id }) => ids.includes(id)).map(({ failureDomain }) => failureDomain)
    const sharesDomain = ({ failureDomain }: { failureDomain: string }) =>
      Number(failureDomain !== '' && domains.includes(failureDomain))
    const addedTo = ({ id }: { id: BrokerId }) => addedCounts.get(id) ?? 0
    const added = brokers
      .filter(({ id }) => !ids.includes(id))
      .sort((a, b) => sharesDomain(a) - sharesDomain(b) || addedTo(a) - addedTo(b))[0]!
    addedCounts.set(added.id, addedTo(added) + 1)
    return [...ids, added.id]
  })
}
