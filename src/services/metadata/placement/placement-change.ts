import type { BrokerId, ReplicaId, StoreId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { replicationFactorOf, type PartitionPlacement } from '../../../base/topic.ts'

export function sameBrokers(a: readonly BrokerId[], b: readonly BrokerId[]): boolean {
  return a.length === b.length && a.every((broker) => b.includes(broker))
}

function without(brokers: readonly BrokerId[], except: readonly BrokerId[]): BrokerId[] {
  return brokers.filter((broker) => !except.includes(broker))
}

/** The brokers that hold a copy. Any other broker may delete its data. */
export function holdersOf({ replicas, learners }: PartitionPlacement): readonly BrokerId[] {
  return [...replicas, ...without(learners, replicas)]
}

/** The brokers that hold a copy or will hold one. Both count as load. */
export function assignedBrokers(placement: PartitionPlacement): readonly BrokerId[] {
  const holders = holdersOf(placement)
  return [...holders, ...without(placement.change?.target ?? [], holders)]
}

/** The broker's store in the recorded configuration; undefined means its registered store. */
export function recordedStore({ voters }: PartitionPlacement, broker: BrokerId): StoreId | undefined {
  return voters?.find((voter) => voter.broker === broker)?.store
}

/** Remembers the replication factor. Call it before a partition gives up replicas that it should get back. */
export function rememberFactor(placement: PartitionPlacement): PartitionPlacement {
  return { ...placement, replicationFactor: replicationFactorOf(placement) }
}

/** Drops the remembered replication factor, because an operator has chosen the replicas and thus their number. */
export function forgetFactor(placement: PartitionPlacement): PartitionPlacement {
  const { replicationFactor: _, ...rest } = placement
  return rest
}

/** Adds the new replicas as learners. Reordering the same brokers needs no new configuration and applies at once. */
export function beginChange(
  placement: PartitionPlacement,
  operation: string,
  target: readonly BrokerId[],
): PartitionPlacement {
  invariant(placement.change === undefined, 'A partition has one change at a time.')
  if (sameBrokers(placement.replicas, target)) return { ...placement, replicas: [...target] }
  return {
    ...placement,
    learners: without(target, placement.replicas),
    change: { operation, target: [...target], phase: 'learning' },
  }
}

/** Enters the switching phase. From now on the leader may change the configuration at any time. */
export function switchOver(placement: PartitionPlacement): PartitionPlacement {
  const { change } = placement
  invariant(change?.phase === 'learning', 'Only a change whose learners have caught up switches.')
  return { ...placement, change: { ...change, phase: 'switching' } }
}

/**
 * Cancels a partition's move; returns undefined if there is nothing to cancel. In the 'switching' phase, the voters may already have
 * changed, so no copy may be deleted. Such a move is reverted instead: one more configuration restores the previous replicas.
 */
export function cancelChange(placement: PartitionPlacement): PartitionPlacement | undefined {
  const { change, replicas } = placement
  if (change === undefined) return undefined
  if (change.phase === 'learning') return { ...placement, learners: [], change: undefined }
  if (sameBrokers(change.target, replicas)) return undefined
  return { ...placement, change: { ...change, target: [...replicas] } }
}

/** Records that a leader was elected in configuration `number`. `withStores` holds the `voters` with their stores. */
export function recordConfiguration(
  placement: PartitionPlacement,
  number: number,
  voters: readonly BrokerId[],
  withStores?: readonly ReplicaId[],
): PartitionPlacement {
  invariant(number > placement.configuration, 'Recorded configuration numbers increase.')
  const { change, learners } = placement
  const target = change?.target
  const { voters: _, ...rest } = placement
  // Omit the field instead of setting it to undefined, so that the placement equals one restored from its row.
  const stores = withStores === undefined ? {} : { voters: withStores }
  const recorded = { ...rest, ...stores, configuration: number }
  if (target !== undefined && sameBrokers(target, voters)) {
    return { ...recorded, replicas: target, learners: [], change: undefined }
  }
  const pulling = [...learners, ...without(target ?? [], learners)]
  return {
    ...recorded,
    replicas: inOrderOf(placement.replicas, voters),
    learners: change === undefined ? [] : without(pulling, voters),
  }
}

/** Keeps the order of an unchanged set, so that the preferred leader stays first. */
function inOrderOf(before: readonly BrokerId[], now: readonly BrokerId[]): BrokerId[] {
  return sameBrokers(before, now) ? [...before] : [...now]
}
