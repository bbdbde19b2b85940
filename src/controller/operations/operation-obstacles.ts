import { SynodError } from '../../errors.ts'
import type { BrokerId } from '../../types/ids.ts'
import { majority } from '../../types/majority.ts'
import type { Operation } from '../../types/operation.ts'
import type { PartitionPlacement, Topic } from '../../types/topic.ts'
import type { Metadata } from '../metadata/metadata.ts'
import { isNamedMove } from './operation-steps.ts'
import { assignedBrokers } from '../placement/placement-change.ts'
import { isOnOtherStore } from '../metadata/store-replacement.ts'

/** What a broker sees of the others, and of itself, at this moment. */
export interface BrokerHealth {
  isAlive(broker: BrokerId): boolean
  /** Its disk is nearly full: it gets no more replicas. */
  isFull(broker: BrokerId): boolean
}

/** What only the present shows: the metadata, who is alive, and who has room. */
export interface Present extends BrokerHealth {
  readonly metadata: Metadata
  /** Brokers that may get replicas: looked up once, not for each of ten thousand partitions. */
  readonly places: readonly BrokerId[]
}

export function presentOf(metadata: Metadata, { isAlive, isFull }: BrokerHealth): Present {
  return { metadata, places: metadata.loads().map(({ id }) => id), isAlive, isFull }
}

/** What keeps a partition from changing its replicas at all: 'would-lose-quorum'. */
export function missingMajority(
  topic: string,
  { partition, replicas }: PartitionPlacement,
  { isAlive }: Present,
): SynodError | undefined {
  const alive = replicas.filter(isAlive).length
  const needed = majority(replicas.length)
  if (alive >= needed) return undefined
  return new SynodError(
    'would-lose-quorum',
    `Partition ${partition} of '${topic}' has ${alive} of ${replicas.length} replicas alive; ${needed} are needed to move one.`,
    {
      hint: 'Bring the missing brokers back first: GET /v1/brokers shows them.',
      facts: { topic, partition, replicas: replicas.map(String) },
    },
  )
}

/**
 * Whether a replica could only go to brokers that are dead or have no room: 'not-enough-brokers'. Where there is no other broker
 * at all nothing is missing: then the metadata itself ends or refuses the operation.
 */
export function missingPlace(
  topic: string,
  { partition, replicas }: PartitionPlacement,
  { places, isAlive, isFull }: Present,
): SynodError | undefined {
  const others = places.filter((broker) => !replicas.includes(broker))
  const alive = others.filter(isAlive)
  if (others.length === 0 || alive.some((broker) => !isFull(broker))) return undefined
  if (alive.length > 0) {
    return new SynodError(
      'not-enough-brokers',
      `Partition ${partition} of '${topic}' has nowhere to go: the disks of the other brokers (${alive.join(', ')}) are nearly full.`,
      { hint: 'Make room there, or add another broker first: GET /v1/brokers.' },
    )
  }
  const dead = others.join(', ')
  return new SynodError(
    'not-enough-brokers',
    `Partition ${partition} of '${topic}' has nowhere to go: no other broker is alive than those that hold it.`,
    { hint: `Start a broker that is missing (${dead}) or add another one first: GET /v1/brokers.` },
  )
}

/** Why a running operation waits, and what to do, as the present shows it: of one partition that cannot go on. */
export function whyWaiting(operation: Operation, present: Present): string | undefined {
  const { state, subject } = operation
  if (state !== 'running') return undefined
  for (const { name, partitions } of topicsOf(operation, present.metadata)) {
    for (const placement of partitions) {
      if (!isConcerned(placement, operation, present.metadata)) continue
      const missing =
        subject.kind === 'replace-store'
          ? missingMajority(name, placement, without(subject.broker, present))
          : (missingMajority(name, placement, present) ?? missingTarget(name, placement, present))
      if (missing !== undefined) return `It waits. ${missing.message} ${missing.hint}`
    }
  }
  return undefined
}

/** Those with a partition that the operation may be about. */
function topicsOf({ subject }: Operation, metadata: Metadata): Iterable<Topic> {
  if (subject.kind !== 'move-replicas') return metadata.topics()
  const found = metadata.partition(subject.group)
  return found === undefined ? [] : [found.topic]
}

/** A store that is to get its broker's votes has none yet. */
function without(broker: BrokerId, present: Present): Present {
  return { ...present, isAlive: (id) => id !== broker && present.isAlive(id) }
}

/** Whether the operation has something left to do in this partition. */
function isConcerned(placement: PartitionPlacement, { id, subject }: Operation, metadata: Metadata): boolean {
  switch (subject.kind) {
    case 'move-replicas':
      return placement.change?.operation === id
    case 'replace-store': {
      const member = metadata.broker(subject.broker)
      return member !== undefined && isOnOtherStore(placement, member, subject.store)
    }
    case 'unsafe-recover':
      return false
    default:
      // A replica that is on its way to the broker keeps it from leaving, too.
      return assignedBrokers(placement).includes(subject.broker)
  }
}

/** Who gets a replica has to be alive: the broker that copies it already, or one that could. */
function missingTarget(
  topic: string,
  placement: PartitionPlacement,
  present: Present,
): Pick<SynodError, 'message' | 'hint'> | undefined {
  const { partition, learners, change } = placement
  if (change === undefined) return missingPlace(topic, placement, present)
  const dead = learners.find((broker) => !present.isAlive(broker))
  if (dead === undefined) return undefined
  return {
    message: `Partition ${partition} of '${topic}' goes to broker ${dead}, which is not alive.`,
    hint: isNamedMove(placement, present.metadata)
      ? `Start it, or cancel that move: POST /v1/operations/${change.operation}/cancel.`
      : 'Start it.',
  }
}
