import { invalidParameter, SynodError } from '../../base/errors.ts'
import { sh } from '../../base/codec/shell-word.ts'
import { AUDIT_TOPIC, isInternalTopic } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import type { ControllerCalls } from './controller-calls.ts'
import type { Metadata } from './machine/metadata.ts'
import type { Topics } from './port/topics.ts'

/** Resets a stopped partition of an internal topic, which an operator cannot delete (docs/guides/recovery.md#a-stopped-partition). */
export function partitionReset(
  { metadata, registry }: Node<Metadata>,
  controller: ControllerCalls,
): Topics['resetPartition'] {
  return async (name, partition, by) => {
    if (!isInternalTopic(name))
      throw new SynodError('invalid-parameter', 'Only a partition of an internal topic can be reset.', {
        hint: `Delete the topic, and restore it from a backup: ${sh`synod topic delete ${name}`}`,
      })
    await controller.catchUp()
    const placement = metadata.topic(name)?.partitions[partition]
    if (placement === undefined)
      throw new SynodError('partition-not-found', `There is no partition ${name}/${partition}.`, {
        hint: '`synod doctor` names the partitions that have stopped.',
      })
    if (!registry.isStopped(placement.group, placement.replicas))
      throw invalidParameter(
        `Partition ${name}/${partition} has not stopped, so it is not reset.`,
        'A reset is only for a partition that has stopped on most of its brokers. `synod doctor` names those.',
      )
    // Delete the audit topic instead, so that its readers notice that offsets start over. The next audit event creates a new one.
    if (name === AUDIT_TOPIC) await controller.change({ kind: 'deleteTopic', name, by })
    else await controller.change({ kind: 'resetPartition', group: placement.group, by })
  }
}
