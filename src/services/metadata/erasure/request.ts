import { rejectInternalTopic, SynodError } from '../../../base/errors.ts'
import type { Author } from '../../access/principal.ts'
import { keyHash } from '../../log/port/key-hash.ts'
import type { Log } from '../../log/port/log.ts'
import type { TextOrBytes } from '../../log/port/record.ts'
import type { ControllerCalls } from '../controller-calls.ts'
import { erasureLimitProblem } from '../machine/commands/erasure-commands.ts'
import { topicGone } from '../machine/commands/topic-checks.ts'
import type { Metadata } from '../machine/metadata.ts'
import type { ErasureScope } from '../machine/tables/operation-table.ts'
import type { Operations } from '../operations/operations.ts'
import type { Operation } from '../port/operation.ts'

const LOOKUPS_AT_ONCE = 32

interface Parts {
  readonly metadata: Metadata
  readonly controller: Pick<ControllerCalls, 'catchUp'>
  readonly operations: Pick<Operations, 'startErasure'>
  readonly log: Pick<Log, 'resolve'>
}

/**
 * Starts an erasure, at any broker. Only hashes of the keys are passed on. The offsets are fixed here, so that the erasure covers all that
 * was acknowledged before the request, and spares all that is produced after the response.
 */
export async function requestErasure(
  { metadata, controller, operations, log }: Parts,
  name: string,
  keys: readonly TextOrBytes[],
  by: Author,
  internal: ErasureScope['partitions'] = [],
): Promise<Operation> {
  rejectInternalTopic(name)
  // Catch up first, because stale metadata could lack some of the topic's partitions.
  await controller.catchUp()
  const topic = metadata.topic(name)
  const problem =
    topic === undefined && keys.length > 0
      ? topicGone(name)
      : erasureLimitProblem(metadata.erasures(), by.principal)
  if (problem !== undefined) throw new SynodError(problem.code, problem.detail, problem)
  const partitions: ErasureScope['partitions'][number][] = []
  while (topic !== undefined && partitions.length < topic.partitions.length) {
    const next = topic.partitions.slice(partitions.length, partitions.length + LOOKUPS_AT_ONCE)
    const found = next.map(async ({ partition, group }) => ({
      group,
      beforeOffset: await log.resolve(topic, partition, { kind: 'end' }, { consistency: 'linearizable' }),
    }))
    partitions.push(...(await Promise.all(found)))
  }
  const keyHashes = [...new Set(keys.map((key) => keyHash(metadata.clusterId, key)))]
  return operations.startErasure({ name, keyHashes, partitions: [...partitions, ...internal], by })
}
