import type { Operation, OperationSubject } from '../../port/operation.ts'
import type { PartitionPlacement } from '../../../../base/topic.ts'
import type { MemberTable } from '../tables/member-table.ts'
import { inProgress, leavingProblem, noBroker, targetProblem } from './operation-checks.ts'
import type { CommandOf, OperationSpec } from '../commands.ts'
import { OPERATIONS_RUNNING_MAX } from '../tables/operation-table.ts'
import { OUTDATED, refused, withoutEvents, type MetadataApplied, type MetadataEvent } from '../outcomes.ts'
import {
  beginChange,
  cancelChange,
  forgetFactor,
  recordConfiguration,
  rememberFactor,
  sameBrokers,
  switchOver,
} from '../../placement/placement-change.ts'
import {
  recoverUnsafely,
  countReplaced,
  endReplacement,
  isWanted,
  startReplacement,
  votersOf,
} from './replacement-commands.ts'
import { isReplacement } from '../store-replacement.ts'
import type { Tables } from '../tables/tables.ts'

/** Moving a partition has two steps: the new replicas have caught up, and the configuration is recorded. */
const MOVE_STEPS = 2

export const OPERATION_HANDLERS = {
  startOperation: start,
  changeReplicas: change,
  abandonChange: abandon,
  switchReplicas,
  recordConfiguration: record,
  cancelOperation: cancel,
  endOperation: end,
  activateBroker: activate,
  recoverUnsafely,
}

function start(command: CommandOf<'startOperation'>, tables: Tables): MetadataApplied {
  const { operations } = tables
  const before = operations.startedBy(command.requestId)
  if (before !== undefined) return withoutEvents({ kind: 'operation', operation: before })
  if (operations.running().length >= OPERATIONS_RUNNING_MAX) {
    const detail = `${OPERATIONS_RUNNING_MAX} operations are already running.`
    return refused({ code: 'overloaded', detail, hint: 'Wait for some of them: GET /v1/operations.' })
  }
  const { wish } = command
  if (wish.kind === 'move-replicas') return startMove(command, wish, tables)
  if (wish.kind === 'replace-store') return startReplacement(command, wish, tables)
  if ('steps' in wish) return startOnCluster(command, wish, tables)
  return startOnBroker(command, wish, tables)
}

function startOnCluster(
  command: CommandOf<'startOperation'>,
  { kind, steps }: Extract<OperationSpec, { steps: number }>,
  tables: Tables,
): MetadataApplied {
  const other = tables.operations.running().find(({ subject }) => subject.kind === kind)
  if (other !== undefined) return refused(inProgress('The placement of replicas', other.id))
  return withoutEvents({ kind: 'operation', operation: tables.beginOperation(command, { kind }, steps) })
}

function startMove(
  command: CommandOf<'startOperation'>,
  wish: Extract<OperationSpec, { kind: 'move-replicas' }>,
  tables: Tables,
): MetadataApplied {
  const topic = tables.topics.get(wish.topic)?.topic
  const placement = topic?.partitions[wish.partition]
  if (topic === undefined || topic.id !== wish.topicId || placement === undefined)
    return withoutEvents({ kind: 'not-found', name: wish.topic })
  if (placement.change !== undefined)
    return refused(inProgress(`Partition ${wish.partition} of '${topic.name}'`, placement.change.operation))
  const problem = targetProblem(wish.target, topic, tables.members)
  if (problem !== undefined) return refused(problem)
  const subject = { ...wish, topicId: topic.id, group: placement.group }
  const operation = tables.beginOperation(command, subject, MOVE_STEPS)
  const isThere = sameBrokers(placement.replicas, wish.target)
  const after = beginChange(isThere ? forgetFactor(placement) : placement, operation.id, wish.target)
  const events = [replace(after, tables)]
  if (!isThere) return { outcome: { kind: 'operation', operation }, events }
  const ended = tables.operations.end(operation.id, { state: 'done', atMs: command.startedAtMs })
  return { outcome: { kind: 'operation', operation: ended }, events }
}

function startOnBroker(
  command: CommandOf<'startOperation'>,
  wish: Exclude<OperationSpec, { kind: 'move-replicas' | 'replace-store' } | { steps: number }>,
  tables: Tables,
): MetadataApplied {
  const { members, operations, topics } = tables
  const { broker } = wish
  const member = members.present(broker)
  if (member === undefined) return refused(noBroker(broker))
  const other = operations.runningOn(broker)
  const isSuperseded = wish.kind === 'remove-broker' && other?.subject.kind !== 'remove-broker'
  if (other !== undefined && !isSuperseded) return refused(inProgress(`Broker ${broker}`, other.id))
  const problem = leavingProblem(broker, wish.kind === 'remove-broker' && wish.isForced, tables)
  // An automatic repair moves as much as it can. An operator's request is rejected up front.
  if (problem !== undefined && wish.kind !== 'repair-broker') return refused(problem)
  if (other !== undefined) {
    const reason = `Broker ${broker} is removed instead.`
    operations.end(other.id, { state: 'cancelled', atMs: command.startedAtMs, problem: reason })
  }
  const ownSteps = wish.kind === 'remove-broker' ? 1 : 0
  const operation = tables.beginOperation(command, wish, topics.load(broker).replicaCount + ownSteps)
  if (wish.kind === 'repair-broker') return withoutEvents({ kind: 'operation', operation })
  const drained = members.become(broker, 'draining')
  return { outcome: { kind: 'operation', operation }, events: [{ kind: 'broker-changed', broker: drained }] }
}

function change(command: CommandOf<'changeReplicas'>, tables: Tables): MetadataApplied {
  const found = tables.topics.partition(command.group)
  if (found === undefined || tables.operations.get(command.operation)?.state !== 'running') return OUTDATED
  const { placement } = found
  if (placement.change !== undefined || placement.configuration !== command.configuration) return OUTDATED
  const added = command.target.filter((broker) => !placement.replicas.includes(broker))
  if (added.some((broker) => tables.members.get(broker)?.membership !== 'active')) return OUTDATED
  const isShrinking = command.keepsFactor === true && command.target.length < placement.replicas.length
  const before = isShrinking ? rememberFactor(placement) : placement
  const after = beginChange(before, command.operation, command.target)
  if (after.change === undefined) countStep(command.operation, tables)
  return carriedOut(replace(after, tables))
}

/** A partition has reached its target. Operations on a broker count that broker's replicas instead. */
function countStep(id: string, { operations }: Tables): void {
  const operation = operations.get(id)
  if (operation?.subject.kind === 'restore-replicas' || operation?.subject.kind === 'rebalance')
    operations.progress(id, operation.stepsDone + 1)
}

function abandon(command: CommandOf<'abandonChange'>, tables: Tables): MetadataApplied {
  const placement = tables.topics.partition(command.group)?.placement
  if (placement?.change?.operation !== command.operation) return OUTDATED
  if (placement.change.phase !== 'learning' && command.reverts !== true) return OUTDATED
  // An explicit move has no alternative brokers: it waits or is cancelled.
  if (tables.operations.get(command.operation)?.subject.kind === 'move-replicas') return OUTDATED
  const after = cancelChange(placement)
  return after === undefined ? OUTDATED : carriedOut(replace(after, tables))
}

function switchReplicas(command: CommandOf<'switchReplicas'>, tables: Tables): MetadataApplied {
  const placement = tables.topics.partition(command.group)?.placement
  if (placement?.change?.operation !== command.operation || placement.change.phase !== 'learning')
    return OUTDATED
  if (tables.operations.get(command.operation)?.subject.kind === 'move-replicas')
    tables.operations.progress(command.operation, MOVE_STEPS - 1)
  return carriedOut(replace(switchOver(placement), tables))
}

function record(command: CommandOf<'recordConfiguration'>, tables: Tables): MetadataApplied {
  const placement = tables.topics.partition(command.group)?.placement
  if (placement === undefined || command.number <= placement.configuration) return OUTDATED
  // A removed broker holds no replicas, so a configuration that includes it must be stale.
  if (command.replicas.some((broker) => tables.members.present(broker) === undefined)) return OUTDATED
  const after = recordConfiguration(placement, command.number, command.replicas, votersOf(command))
  const ended = after.change === undefined ? placement.change?.operation : undefined
  const isChosen = ended !== undefined && endMove(ended, after, command.atMs, tables)
  const event = replace(isChosen ? forgetFactor(after) : after, tables)
  countReplaced(placement, after, tables)
  if (ended !== undefined) countStep(ended, tables)
  for (const { id, subject, stepsTotal } of tables.operations.running()) {
    if (!isLeaving(subject)) continue
    const ownSteps = subject.kind === 'remove-broker' ? 1 : 0
    const left = tables.topics.load(subject.broker).replicaCount + ownSteps
    tables.operations.progress(id, stepsTotal - left)
  }
  return carriedOut(event)
}

/** Returns whether an explicit move has reached its target. One that ends on other brokers was reverted. */
function endMove(id: string, after: PartitionPlacement, atMs: number, tables: Tables): boolean {
  const operation = tables.operations.get(id)
  if (operation?.state !== 'running' || operation.subject.kind !== 'move-replicas') return false
  const isThere = sameBrokers(after.replicas, operation.subject.target)
  tables.operations.end(id, { state: isThere ? 'done' : 'cancelled', atMs })
  return isThere
}

function cancel(command: CommandOf<'cancelOperation'>, tables: Tables): MetadataApplied {
  const { operations, members, topics } = tables
  const operation = operations.get(command.operation)
  if (operation === undefined) {
    const detail = `There is no operation '${command.operation}'.`
    return refused({ code: 'not-found', detail, hint: 'List them with GET /v1/operations.' })
  }
  if (operation.state !== 'running') {
    const detail = `Operation ${operation.id} is ${operation.state}.`
    return refused({ code: 'operation-ended', detail })
  }
  if (isReplacement(operation) && isWanted(operation, members)) {
    const { broker } = operation.subject
    const detail = `Operation ${operation.id} replaces the lost store of broker ${broker} and cannot be cancelled.`
    const hint = `Remove the broker instead: synod broker remove ${broker} --force`
    return refused({ code: 'reassignment-in-progress', detail, hint })
  }
  const events: MetadataEvent[] = []
  for (const placement of topics.changing()) {
    if (placement.change?.operation !== operation.id) continue
    // A change that is already switching completes, unless it is an explicit move, which is reverted.
    if (placement.change.phase === 'switching' && operation.subject.kind !== 'move-replicas') continue
    const after = cancelChange(placement)
    if (after !== undefined) events.push(replace(after, tables))
  }
  const isReverting = topics.changing().some(({ change }) => change?.operation === operation.id)
  if (operation.subject.kind === 'move-replicas' && isReverting)
    return { outcome: { kind: 'operation', operation }, events }
  const ended = operations.end(operation.id, { state: 'cancelled', atMs: command.atMs })
  events.push(...backToActive(ended, members))
  return { outcome: { kind: 'operation', operation: ended }, events }
}

function end(command: CommandOf<'endOperation'>, tables: Tables): MetadataApplied {
  const { operations, members, topics } = tables
  const operation = operations.get(command.operation)
  if (operation?.state !== 'running') return OUTDATED
  if (isReplacement(operation)) return endReplacement(command, operation, tables)
  const { subject } = operation
  const isOnBroker = 'broker' in subject
  // Replicas may have been placed on the broker after this command was proposed.
  if (command.state === 'done' && isOnBroker && topics.load(subject.broker).replicaCount > 0) return OUTDATED
  const { state, atMs, problem } = command
  const ended = operations.end(operation.id, { state, atMs, problem })
  const outcome = { kind: 'operation', operation: ended } as const
  if (state === 'failed') return { outcome, events: backToActive(ended, members) }
  if (subject.kind !== 'remove-broker') return withoutEvents(outcome)
  const broker = members.become(subject.broker, 'removed')
  return { outcome, events: [{ kind: 'broker-removed', broker }] }
}

function activate({ broker }: CommandOf<'activateBroker'>, { members, operations }: Tables): MetadataApplied {
  const member = members.present(broker)
  if (member === undefined) return refused(noBroker(broker))
  const running = operations.runningOn(broker)
  if (running !== undefined) return refused(inProgress(`Broker ${broker}`, running.id))
  if (member.membership === 'active') return withoutEvents({ kind: 'carried-out' })
  return carriedOut({ kind: 'broker-changed', broker: members.become(broker, 'active') })
}

/** Whether the operation empties a broker. Each replica is then one step. */
function isLeaving(
  subject: OperationSubject,
): subject is Extract<OperationSubject, { kind: 'drain-broker' | 'remove-broker' | 'repair-broker' }> {
  const { kind } = subject
  return kind === 'drain-broker' || kind === 'remove-broker' || kind === 'repair-broker'
}

/** After a cancelled or failed drain or removal, the broker may receive replicas again. */
function backToActive({ subject }: Operation, members: MemberTable): MetadataEvent[] {
  if (subject.kind !== 'drain-broker' && subject.kind !== 'remove-broker') return []
  return [{ kind: 'broker-changed', broker: members.become(subject.broker, 'active') }]
}

function replace(placement: PartitionPlacement, tables: Tables): MetadataEvent {
  const topic = tables.topics.replace(placement)
  return { kind: 'placement-changed', topic, placement }
}

function carriedOut(event: MetadataEvent): MetadataApplied {
  return { outcome: { kind: 'carried-out' }, events: [event] }
}
