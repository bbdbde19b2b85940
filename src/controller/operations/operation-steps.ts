import { storeId, type BrokerId, type GroupId, type Replica as ReplicaId } from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import { majority } from '../../types/majority.ts'
import type { PartitionPlacement } from '../../types/topic.ts'
import type { GroupState } from '../../partition/routing/inspect.ts'
import type { Metadata } from '../metadata/metadata.ts'
import type { CommandOf } from '../metadata/commands.ts'
import { storeOnRecord } from '../placement/placement-change.ts'

/** The leader says of a learner that it could vote. */
export function isNear(state: GroupState, broker: BrokerId): boolean {
  return state.replicas.some(
    (replica) => replica.broker === broker && replica.state === 'learner' && replica.inSync,
  )
}

type Members = Pick<Metadata, 'broker' | 'presentStore'>
type Changes = Pick<Metadata, 'changing' | 'operation'>

/** Whether a majority of the votes is there. A broker that lost its disk is not there for the votes of its old store. */
export function hasMajority(
  placement: PartitionPlacement,
  metadata: Members,
  isAlive: (broker: BrokerId) => boolean,
): boolean {
  const isVoting = (broker: BrokerId) =>
    isAlive(broker) &&
    (storeOnRecord(placement, broker) ?? metadata.broker(broker)?.store) === metadata.presentStore(broker)
  return placement.replicas.filter(isVoting).length >= majority(placement.replicas.length)
}

/** Changes on behalf of a broker, for which any other one will do. A move that was asked for by itself waits for those it names. */
export function changesForBrokers(metadata: Changes): PartitionPlacement[] {
  return metadata.changing().filter((placement) => !isNamedMove(placement, metadata))
}

/** Moves that were asked for by themselves and give this broker a replica. One that turns round does not any more. */
export function movesTo(broker: BrokerId, metadata: Changes): string[] {
  return metadata
    .changing()
    .filter((placement) => isNamedMove(placement, metadata) && !placement.replicas.includes(broker))
    .flatMap(({ change }) => (change?.target.includes(broker) === true ? [change.operation] : []))
}

/** Whether the partition moves because somebody asked for just that, with the brokers to go to. */
export function isNamedMove({ change }: PartitionPlacement, metadata: Pick<Metadata, 'operation'>): boolean {
  return change !== undefined && metadata.operation(change.operation)?.subject.kind === 'move-replicas'
}

/** The configuration that a leader was elected in, for the record. */
export function recordOf(group: GroupId, state: GroupState, atMs: number): CommandOf<'recordConfiguration'> {
  const { configuration: number, voters } = state
  const replicas = voters.map(({ broker }) => broker)
  const stores = voters.map(({ store }) => store)
  return { kind: 'recordConfiguration', group, number, replicas, stores, atMs }
}

/** Brokers as voters of a partition: with the stores that vote in it, and who is to vote with the one that it runs on. */
export function votersOnRecord(
  placement: PartitionPlacement,
  brokers: readonly BrokerId[],
  metadata: Members,
): ReplicaId[] {
  return brokers.map((broker) => {
    const member = metadata.broker(broker)
    const present = metadata.presentStore(broker)
    invariant(
      member !== undefined && present !== undefined,
      'A broker that an operation is about is registered.',
      broker,
    )
    const isVoter = placement.replicas.includes(broker)
    const store = isVoter ? (storeOnRecord(placement, broker) ?? storeId(member.store)) : present
    return { broker, store }
  })
}
