import type { BrokerId } from '../../types/ids.ts'
import { SynodError } from '../../errors.ts'
import { missingMajority, missingPlace, type Present } from './operation-obstacles.ts'
import type { OperationSpec } from '../metadata/commands.ts'

/**
 * What only the present shows, and so no command can check: whether an operation could come to its end now. Errors:
 * 'would-lose-quorum', 'not-enough-brokers', 'invalid-parameter'.
 */
export function checkAdmission(wish: OperationSpec, present: Present): void {
  const { metadata, isAlive } = present
  if (wish.kind === 'move-replicas') return checkTarget(wish, present)
  const { broker } = wish
  if (metadata.broker(broker) === undefined) return
  if (wish.kind === 'remove-broker') checkForce(broker, wish.isForced, isAlive(broker))
  const isForced = wish.kind === 'remove-broker' && wish.isForced
  for (const topic of metadata.topics()) {
    for (const placement of topic.partitions) {
      if (!placement.replicas.includes(broker)) continue
      const missing =
        missingMajority(topic.name, placement, present) ??
        // Who is gone for good may leave a partition with fewer replicas.
        (isForced ? undefined : missingPlace(topic.name, placement, present))
      if (missing !== undefined) throw missing
    }
  }
}

/** A live broker is moved away from with all copies in place; one that is gone takes its copies with it. */
function checkForce(broker: BrokerId, isForced: boolean, isBrokerAlive: boolean): void {
  if (isForced && isBrokerAlive) {
    throw new SynodError('invalid-parameter', `Broker ${broker} is alive: it needs no force.`, {
      hint: 'Remove it without force: its replicas then move to others first.',
    })
  }
  if (!isForced && !isBrokerAlive) {
    throw new SynodError('would-lose-quorum', `Broker ${broker} is dead: its copies would be given up.`, {
      hint: `Start it again. If it is gone for good: DELETE /v1/brokers/${broker}?force=true`,
    })
  }
}

/** New replicas copy the log: from the beginning nobody waits for a broker that is not there. */
function checkTarget(
  { topic: name, partition, target }: Extract<OperationSpec, { kind: 'move-replicas' }>,
  { metadata, isAlive }: Present,
): void {
  const present = metadata.topic(name)?.partitions[partition]?.replicas ?? []
  const dead = target.find(
    (broker) => !present.includes(broker) && metadata.broker(broker) !== undefined && !isAlive(broker),
  )
  if (dead === undefined) return
  throw new SynodError(
    'not-enough-brokers',
    `Broker ${dead} is not alive: it could not copy the partition.`,
    {
      hint: 'Start it first, or choose another one: GET /v1/brokers.',
    },
  )
}
