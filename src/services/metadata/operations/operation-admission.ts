import { sh } from '../../../base/codec/shell-word.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { invalidParameter, SynodError } from '../../../base/errors.ts'
import { missingBroker, missingMajority, missingSpareBroker, type LiveView } from './operation-blockers.ts'
import type { OperationSpec } from '../machine/commands/definition.ts'

/**
 * Rejects an operation that could not finish now. This depends on broker health, so it cannot be checked on apply.
 * Errors: 'would-lose-quorum', 'not-enough-brokers', 'invalid-parameter'.
 */
export function checkAdmission(spec: OperationSpec, view: LiveView): void {
  const { metadata, isVoting } = view
  if (spec.kind === 'move-replicas') return checkTarget(spec, view)
  if ('steps' in spec) {
    const missing = missingBroker(view)
    if (missing !== undefined) throw missing
    return
  }
  const { broker } = spec
  if (metadata.broker(broker) === undefined) return
  if (spec.kind === 'remove-broker') checkForce(broker, spec.isForced, isVoting(broker))
  const isForced = spec.kind === 'remove-broker' && spec.isForced
  for (const topic of metadata.topics()) {
    for (const placement of topic.partitions) {
      if (!placement.replicas.includes(broker)) continue
      const missing =
        missingMajority(topic.name, placement, view) ??
        // A forced removal needs no spare broker, because it may leave a partition with fewer replicas.
        (isForced ? undefined : missingSpareBroker(topic.name, placement, view))
      if (missing !== undefined) throw missing
    }
  }
}

/** Removing a dead broker gives up its copies, so it requires force. Removing a live one never does. */
function checkForce(broker: BrokerId, isForced: boolean, isBrokerAlive: boolean): void {
  if (isForced && isBrokerAlive) {
    throw invalidParameter(
      `Broker ${broker} is alive, so it cannot be removed by force.`,
      'Remove it without force: its replicas then move to others first.',
    )
  }
  if (!isForced && !isBrokerAlive) {
    throw new SynodError(
      'would-lose-quorum',
      `Broker ${broker} is dead. Removing it would give up its copies.`,
      { hint: sh`Start it again. If it is permanently lost: synod broker remove ${broker} --force` },
    )
  }
}

/** Throws if a move would add a replica on a broker that is down, which could not copy the log. */
function checkTarget(
  { topic: name, partition, target }: Extract<OperationSpec, { kind: 'move-replicas' }>,
  { metadata, isVoting }: LiveView,
): void {
  const current = metadata.topic(name)?.partitions[partition]?.replicas ?? []
  const dead = target.find(
    (broker) => !current.includes(broker) && metadata.broker(broker) !== undefined && !isVoting(broker),
  )
  if (dead === undefined) return
  throw new SynodError(
    'not-enough-brokers',
    `Broker ${dead} is not alive, so it cannot copy the partition.`,
    { hint: 'Start it first, or choose another one: GET /v1/brokers.' },
  )
}
