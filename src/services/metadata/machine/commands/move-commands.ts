import { z } from 'zod'
import { REPLICATION_FACTOR_MAX, type PartitionPlacement } from '../../../../base/topic.ts'
import {
  beginChange,
  cancelChange,
  forgetFactor,
  recordConfiguration,
  rememberFactor,
  sameBrokers,
  switchOver,
} from '../../placement/placement-change.ts'
import type { OperationSubject } from '../../port/operation.ts'
import { doneWith, IGNORED } from '../outcomes.ts'
import type { Tables } from '../tables/tables.ts'
import { defineCommand, FIELD } from './definition.ts'
import { countReplaced } from './replacement-commands.ts'

// The commands with which the controller moves one partition. It may repeat them, so an outdated command is ignored.

/** Moving a partition has two steps: the new replicas have caught up, and the configuration is recorded. */
export const MOVE_STEPS = 2

const { group, whole, replicas } = FIELD

/** Starts to move one partition for an operation that plans its own moves, if the partition is still in `configuration`. */
const changeReplicas = defineCommand({
  kind: 'changeReplicas',
  fields: {
    operation: FIELD.operation,
    group,
    configuration: whole,
    target: replicas,
  },
  apply(command, tables) {
    const found = tables.topics.partition(command.group)
    if (found === undefined || tables.operations.find(command.operation)?.state !== 'running') return IGNORED
    const { placement } = found
    if (placement.change !== undefined || placement.configuration !== command.configuration) return IGNORED
    const added = command.target.filter((broker) => !placement.replicas.includes(broker))
    if (added.some((broker) => tables.members.get(broker)?.membership !== 'active')) return IGNORED
    const isShrinking = command.target.length < placement.replicas.length
    const before = isShrinking ? rememberFactor(placement) : placement
    const after = beginChange(before, command.operation, command.target)
    if (after.change === undefined) countStep(command.operation, tables)
    return doneWith({}, [tables.changePlacement(after)])
  },
})

/** Cancels a replica move whose target broker is down. If the voters may already have changed, it acts only with `reverts` set. */
const abandonChange = defineCommand({
  kind: 'abandonChange',
  fields: { operation: FIELD.operation, group, reverts: z.literal(true).optional() },
  apply(command, tables) {
    const placement = tables.topics.partition(command.group)?.placement
    if (placement?.change?.operation !== command.operation) return IGNORED
    if (placement.change.phase !== 'learning' && command.reverts !== true) return IGNORED
    // Never abandon a move whose target an operator chose. It waits for that broker, or is cancelled.
    if (tables.operations.find(command.operation)?.subject.kind === 'move-replicas') return IGNORED
    const after = cancelChange(placement)
    return after === undefined ? IGNORED : doneWith({}, [tables.changePlacement(after)])
  },
})

/** The new replicas have caught up. From now on the controller may ask the leader to reconfigure. */
const switchReplicas = defineCommand({
  kind: 'switchReplicas',
  fields: { operation: FIELD.operation, group },
  apply(command, tables) {
    const placement = tables.topics.partition(command.group)?.placement
    if (placement?.change?.operation !== command.operation || placement.change.phase !== 'learning')
      return IGNORED
    if (tables.operations.find(command.operation)?.subject.kind === 'move-replicas')
      tables.operations.progress(command.operation, MOVE_STEPS - 1)
    return doneWith({}, [tables.changePlacement(switchOver(placement))])
  },
})

/** Records that a leader was elected in configuration `number`. */
const recordElected = defineCommand({
  kind: 'recordConfiguration',
  fields: {
    group,
    number: whole,
    replicas,
    // The voters' stores, in the order of `replicas`. If omitted, the voters have their registered stores.
    stores: z.array(FIELD.store).max(REPLICATION_FACTOR_MAX).readonly().optional(),
    atMs: whole,
  },
  apply(command, tables) {
    const placement = tables.topics.partition(command.group)?.placement
    if (placement === undefined || command.number <= placement.configuration) return IGNORED
    // A removed broker holds no replicas, so a configuration that includes it must be stale.
    if (command.replicas.some((broker) => tables.members.present(broker) === undefined)) return IGNORED
    const { stores } = command
    const voters =
      stores?.length === command.replicas.length
        ? command.replicas.map((broker, index) => ({ broker, store: stores[index]! }))
        : undefined
    // If the partition now has fewer replicas, remember its replication factor so that they are added back. After an unsafe recovery, this
    // command may be applied before the recovery's own `recoverUnsafely` command.
    const isShrunk = command.replicas.length < placement.replicas.length
    const after = recordConfiguration(
      isShrunk ? rememberFactor(placement) : placement,
      command.number,
      command.replicas,
      voters,
    )
    const ended = after.change === undefined ? placement.change?.operation : undefined
    const isChosen = ended !== undefined && endMove(ended, after, command.atMs, tables)
    const event = tables.changePlacement(isChosen ? forgetFactor(after) : after)
    countReplaced(placement, after, tables)
    if (ended !== undefined) countStep(ended, tables)
    for (const { id, subject, stepsTotal } of tables.operations.running()) {
      if (!isLeaving(subject)) continue
      const ownSteps = subject.kind === 'remove-broker' ? 1 : 0
      const left = tables.topics.load(subject.broker).replicaCount + ownSteps
      tables.operations.progress(id, stepsTotal - left)
    }
    return doneWith({}, [event])
  },
})

export const MOVE_COMMANDS = [changeReplicas, abandonChange, switchReplicas, recordElected]

/** Adds one finished partition move to the progress of a 'rebalance' or 'restore-replicas' operation. Ignores other operations. */
function countStep(id: string, { operations }: Tables): void {
  const operation = operations.find(id)
  if (operation?.subject.kind === 'restore-replicas' || operation?.subject.kind === 'rebalance')
    operations.progress(id, operation.stepsDone + 1)
}

/** Ends a move that an operator requested, and returns whether it reached its target. If not, it was reverted, and is cancelled. */
function endMove(id: string, after: PartitionPlacement, atMs: number, tables: Tables): boolean {
  const operation = tables.operations.find(id)
  if (operation?.state !== 'running' || operation.subject.kind !== 'move-replicas') return false
  const isThere = sameBrokers(after.replicas, operation.subject.target)
  tables.operations.end(id, { state: isThere ? 'done' : 'cancelled', atMs })
  return isThere
}

/** Whether the operation empties a broker. Each replica is then one step. */
function isLeaving(
  subject: OperationSubject,
): subject is Extract<OperationSubject, { kind: 'drain-broker' | 'remove-broker' | 'repair-broker' }> {
  const { kind } = subject
  return kind === 'drain-broker' || kind === 'remove-broker' || kind === 'repair-broker'
}
