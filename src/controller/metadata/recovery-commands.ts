import type { CommandOf } from './commands.ts'
import { OUTDATED, type MetadataApplied, type MetadataEvent } from './outcomes.ts'
import type { Operation } from '../../types/operation.ts'
import type { Tables } from './tables.ts'

/**
 * Records that an operator made one broker the only voter of its partitions (docs/protocol.md#unsafe-recovery). The
 * groups themselves were already changed offline.
 */
export function recoverUnsafely(
  command: CommandOf<'recoverUnsafely'>,
  { topics, operations }: Tables,
  begin: () => Operation,
): MetadataApplied {
  const { broker, store, atMs, requestId } = command
  const operation = operations.startedBy(requestId) ?? begin()
  if (operation.state !== 'running') return OUTDATED
  const events: MetadataEvent[] = []
  for (const { group, configuration } of command.groups) {
    const placement = topics.partition(group)?.placement
    if (placement === undefined || placement.configuration >= configuration) continue
    const { change } = placement
    const moving = change === undefined ? undefined : operations.get(change.operation)
    if (moving?.subject.kind === 'move-replicas' && moving.state === 'running')
      operations.end(moving.id, { state: 'failed', atMs, problem: `Broker ${broker} goes on alone.` })
    const alone = {
      ...placement,
      replicas: [broker],
      configuration,
      voters: [{ broker, store }],
      learners: [],
      change: undefined,
    }
    events.push({ kind: 'placement-changed', topic: topics.replace(alone), placement: alone })
  }
  operations.progress(operation.id, operation.stepsDone + command.groups.length)
  if (!command.isLast) return { outcome: { kind: 'carried-out' }, events }
  const ended = operations.end(operation.id, { state: 'done', atMs, problem: command.note })
  return { outcome: { kind: 'operation', operation: ended }, events }
}
