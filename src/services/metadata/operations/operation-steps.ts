import { storeId, type BrokerId, type GroupId, type ReplicaId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import { majority } from '../../../base/majority.ts'
import type { PartitionPlacement } from '../../../base/topic.ts'
import type { PaxosGroupState } from '../../../replication/routing/inspect.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { CommandOf } from '../machine/commands.ts'
import { recordedStore } from '../placement/placement-change.ts'

/** Whether the leader reports this learner as in sync. */
export function isCaughtUp(state: PaxosGroupState, broker: BrokerId): boolean {
  return state.replicas.some(
    (replica) => replica.broker === broker && replica.state === 'learner' && replica.inSync,
  )
}

type Members = Pick<Metadata, 'broker' | 'currentStore'>
type Changes = Pick<Metadata, 'changing' | 'operation'>

/** Whether a majority of the voters is alive. A broker on a new store cannot cast its old store's vote. */
export function hasMajority(
  placement: PartitionPlacement,
  metadata: Members,
  isVoting: (broker: BrokerId) => boolean,
): boolean {
  const hasVote = (broker: BrokerId) =>
    isVoting(broker) &&
    (recordedStore(placement, broker) ?? metadata.broker(broker)?.store) === metadata.currentStore(broker)
  return placement.replicas.filter(hasVote).length >= majority(placement.replicas.length)
}

/** The moves that the controller has planned. Unlike those that an operator requested, they accept any target broker. */
export function plannedMoves(metadata: Changes): PartitionPlacement[] {
  return metadata.changing().filter((placement) => !isExplicitMove(placement, metadata))
}

/** The brokers to which a running move adds a replica. */
export function newBrokersOf({ change, replicas }: PartitionPlacement): BrokerId[] {
  return change?.target.filter((broker) => !replicas.includes(broker)) ?? []
}

/** The operation ids of the moves to this broker that operators have requested, excluding reverted ones. */
export function movesTo(broker: BrokerId, metadata: Changes): string[] {
  return metadata
    .changing()
    .filter((placement) => isExplicitMove(placement, metadata) && newBrokersOf(placement).includes(broker))
    .map(({ change }) => change!.operation)
}

/** Whether an operator requested this move and chose its target. */
export function isExplicitMove(
  { change }: PartitionPlacement,
  metadata: Pick<Metadata, 'operation'>,
): boolean {
  return change !== undefined && metadata.operation(change.operation)?.subject.kind === 'move-replicas'
}

/** The command that records the configuration in which the leader was elected. */
export function recordOf(
  group: GroupId,
  state: PaxosGroupState,
  atMs: number,
): CommandOf<'recordConfiguration'> {
  const { configuration: number, voters } = state
  const replicas = voters.map(({ broker }) => broker)
  const stores = voters.map(({ store }) => store)
  return { kind: 'recordConfiguration', group, number, replicas, stores, atMs }
}

/** Pairs brokers with stores. Current voters keep their recorded store; new ones use the store that they run on. */
export function recordedVoters(
  placement: PartitionPlacement,
  brokers: readonly BrokerId[],
  metadata: Members,
): ReplicaId[] {
  return brokers.map((broker) => {
    const member = metadata.broker(broker)
    const present = metadata.currentStore(broker)
    invariant(member !== undefined && present !== undefined, 'Every voter is registered.', broker)
    const isVoter = placement.replicas.includes(broker)
    const store = isVoter ? (recordedStore(placement, broker) ?? storeId(member.store)) : present
    return { broker, store }
  })
}
