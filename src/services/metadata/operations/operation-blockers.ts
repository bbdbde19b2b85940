import { sh } from '../../../base/codec/shell-word.ts'
import { messageWithHint, SynodError } from '../../../base/errors.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { majority } from '../../../base/majority.ts'
import type { Operation } from '../port/operation.ts'
import type { PartitionPlacement, Topic } from '../../../base/topic.ts'
import type { Peers } from '../../../replication/hosting/heartbeats.ts'
import type { Metadata } from '../machine/metadata.ts'
import { isExplicitMove } from './operation-steps.ts'
import { assignedBrokers } from '../placement/placement-change.ts'
import { isOnOtherStore } from '../machine/store-replacement.ts'

/** The health of all brokers, including this one, as this broker currently sees it. */
export interface BrokerConditions {
  isVoting(broker: BrokerId): boolean
  /** A broker whose disk is nearly full receives no new replicas. */
  isFull(broker: BrokerId): boolean
}

/** Broker health for deciding whether an operation may start. A broker counts as alive only while it runs on its registered store. */
export function registeredHealth(peers: Peers): BrokerConditions {
  return { isVoting: peers.isVotingAsRegistered, isFull: peers.isFull }
}

/** The metadata together with broker health. */
export interface LiveView extends BrokerConditions {
  readonly metadata: Metadata
  /** The brokers that may receive replicas. Computed once instead of once per partition. */
  readonly eligible: readonly BrokerId[]
}

export function liveViewOf(metadata: Metadata, { isVoting, isFull }: BrokerConditions): LiveView {
  return { metadata, eligible: metadata.loads().map(({ id }) => id), isVoting, isFull }
}

/** Returns an error if the partition lacks a live majority, which it needs to change its replicas. */
export function missingMajority(
  topic: string,
  { partition, replicas }: PartitionPlacement,
  { isVoting }: LiveView,
): SynodError | undefined {
  const alive = replicas.filter(isVoting).length
  const needed = majority(replicas.length)
  if (alive >= needed) return undefined
  return new SynodError(
    'would-lose-quorum',
    `Partition ${partition} of '${topic}' has ${alive} of ${replicas.length} replicas alive; ${needed} are needed to move one.`,
    {
      hint: 'Bring the missing brokers back first: GET /v1/brokers shows them. If they are permanently lost: synod cluster recover',
      facts: { topic, partition, replicas: replicas.map(String) },
    },
  )
}

/**
 * Returns an error if every broker that could take over a replica of this partition is down or has a full disk. If no such broker exists at
 * all, it returns undefined: the state machine then rejects the operation, or it fails later.
 */
export function missingSpareBroker(
  topic: string,
  { partition, replicas }: PartitionPlacement,
  { eligible, isVoting, isFull }: LiveView,
): SynodError | undefined {
  const others = eligible.filter((broker) => !replicas.includes(broker))
  const alive = others.filter(isVoting)
  if (others.length === 0 || alive.some((broker) => !isFull(broker))) return undefined
  if (alive.length > 0) {
    return new SynodError(
      'not-enough-brokers',
      `Partition ${partition} of '${topic}' has nowhere to go: the disks of the other brokers (${alive.join(', ')}) are nearly full.`,
      { hint: 'Free disk space there, or add another broker first: GET /v1/brokers.' },
    )
  }
  const dead = others.join(', ')
  return new SynodError(
    'not-enough-brokers',
    `Partition ${partition} of '${topic}' has nowhere to go: every live broker already holds it.`,
    { hint: `Start a broker that is missing (${dead}) or add another one first: GET /v1/brokers.` },
  )
}

/** Returns an error if a broker is down. A rebalance needs all brokers, or it would plan around one that is only restarting. */
export function missingBroker({ eligible, isVoting }: LiveView): SynodError | undefined {
  const dead = eligible.find((broker) => !isVoting(broker))
  if (dead === undefined) return undefined
  return new SynodError(
    'not-enough-brokers',
    `A rebalance needs all brokers, but broker ${dead} is not alive.`,
    {
      hint: sh`Start it. If it is permanently lost: synod broker remove ${dead} --force`,
    },
  )
}

/** Describes the first partition that blocks a running operation, and what to do about it. */
export function whyWaiting(operation: Operation, view: LiveView): string | undefined {
  const { state, subject } = operation
  // Skip erasures: the controller stores the reason why they wait in the operation itself.
  if (state !== 'running' || subject.kind === 'erase') return undefined
  const absent = subject.kind === 'rebalance' ? missingBroker(view) : undefined
  if (absent !== undefined) return `The operation is waiting. ${messageWithHint(absent)}`
  for (const { name, partitions } of topicsOf(operation, view.metadata)) {
    for (const placement of partitions) {
      if (!isConcerned(placement, operation, view.metadata)) continue
      const missing =
        subject.kind === 'replace-store'
          ? missingMajority(name, placement, without(subject.broker, view))
          : (missingMajority(name, placement, view) ?? missingTarget(name, placement, view))
      if (missing !== undefined) return `The operation is waiting. ${messageWithHint(missing)}`
    }
  }
  return undefined
}

/** The topics that the operation may affect. */
function topicsOf({ subject }: Operation, metadata: Metadata): Iterable<Topic> {
  if (subject.kind !== 'move-replicas') return metadata.topics()
  const found = metadata.partition(subject.group)
  return found === undefined ? [] : [found.topic]
}

/** The view with `broker` counted as not voting. Its new store cannot vote until it has replaced the old one. */
function without(broker: BrokerId, view: LiveView): LiveView {
  return { ...view, isVoting: (id) => id !== broker && view.isVoting(id) }
}

/** Whether the operation has something left to do in this partition. */
function isConcerned(placement: PartitionPlacement, { id, subject }: Operation, metadata: Metadata): boolean {
  switch (subject.kind) {
    case 'move-replicas':
    case 'restore-replicas':
    case 'rebalance':
      return placement.change?.operation === id
    case 'replace-store': {
      const member = metadata.broker(subject.broker)
      return member !== undefined && isOnOtherStore(placement, member, subject.store)
    }
    case 'unsafe-recover':
    case 'erase':
      return false
    default:
      // A replica that is moving to the broker also keeps it from leaving.
      return assignedBrokers(placement).includes(subject.broker)
  }
}

/** Returns an error if a move has no live target broker: the one that is already copying, or one that could start. */
function missingTarget(
  topic: string,
  placement: PartitionPlacement,
  view: LiveView,
): Pick<SynodError, 'message' | 'hint'> | undefined {
  const { partition, learners, change } = placement
  if (change === undefined) return missingSpareBroker(topic, placement, view)
  const dead = learners.find((broker) => !view.isVoting(broker))
  if (dead === undefined) return undefined
  return {
    message: `Partition ${partition} of '${topic}' goes to broker ${dead}, which is not alive.`,
    hint: isExplicitMove(placement, view.metadata)
      ? `Start it, or cancel that move: POST /v1/operations/${change.operation}/cancel.`
      : 'Start it.',
  }
}
