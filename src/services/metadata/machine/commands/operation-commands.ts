import { z } from 'zod'
import { sh } from '../../../../base/codec/shell-word.ts'
import { beginChange, cancelChange, forgetFactor, sameBrokers } from '../../placement/placement-change.ts'
import type { Operation } from '../../port/operation.ts'
import { doneWith, IGNORED, rejectWith, type MetadataApplied, type MetadataEvent } from '../outcomes.ts'
import { isReplacement } from '../store-replacement.ts'
import type { MemberTable } from '../tables/member-table.ts'
import { OPERATIONS_RUNNING_MAX } from '../tables/operation-table.ts'
import type { OperationStart, Tables } from '../tables/tables.ts'
import { defineCommand, FIELD, OPERATION_SPEC, type OperationSpec } from './definition.ts'
import { MOVE_STEPS } from './move-commands.ts'
import { inProgress, leavingProblem, noBroker, targetProblem } from './operation-checks.ts'
import { endReplacement, isWanted, startReplacement } from './replacement-commands.ts'
import { topicGone } from './topic-checks.ts'

const startOperation = defineCommand({
  kind: 'startOperation',
  effect: 'idempotent',
  needs: 'operate',
  fields: { requestId: FIELD.requestId, startedAtMs: FIELD.whole, spec: OPERATION_SPEC },
  prepare(request: { readonly requestId: string; readonly spec: OperationSpec }, controller) {
    controller.admit(request.spec)
    return { ...request, startedAtMs: controller.wallMs() }
  },
  apply({ spec, ...start }, tables) {
    const { operations } = tables
    const before = operations.startedBy(start.requestId)
    if (before !== undefined) return doneWith({ operation: before.id })
    if (operations.running().length >= OPERATIONS_RUNNING_MAX) {
      const detail = `${OPERATIONS_RUNNING_MAX} operations are already running.`
      return rejectWith({ code: 'overloaded', detail, hint: 'Wait for some of them: GET /v1/operations.' })
    }
    if (spec.kind === 'move-replicas') return startMove(start, spec, tables)
    if (spec.kind === 'replace-store') return startReplacement(start, spec, tables)
    if ('steps' in spec) return startOnCluster(start, spec, tables)
    return startOnBroker(start, spec, tables)
  },
})

const cancelOperation = defineCommand({
  kind: 'cancelOperation',
  effect: 'idempotent',
  needs: 'operate',
  fields: { operation: FIELD.operation, atMs: FIELD.whole },
  prepare: (request: { readonly operation: string }, controller) => ({
    ...request,
    atMs: controller.wallMs(),
  }),
  apply(command, tables) {
    const { operations, members, topics } = tables
    const operation = operations.find(command.operation)
    if (operation === undefined) {
      const detail = `There is no operation '${command.operation}'.`
      return rejectWith({ code: 'not-found', detail, hint: 'List them with GET /v1/operations.' })
    }
    if (operation.state !== 'running') {
      const detail = `Operation ${operation.id} is ${operation.state}.`
      return rejectWith({ code: 'operation-ended', detail })
    }
    if (isReplacement(operation) && isWanted(operation, members)) {
      const { broker } = operation.subject
      const detail = `Operation ${operation.id} replaces the lost store of broker ${broker} and cannot be cancelled.`
      const hint = sh`Remove the broker instead: synod broker remove ${broker} --force`
      return rejectWith({ code: 'reassignment-in-progress', detail, hint })
    }
    const events: MetadataEvent[] = []
    for (const placement of topics.changing()) {
      if (placement.change?.operation !== operation.id) continue
      // If a move's voters may already be changing, let it finish despite the cancellation. The exception is a move that an operator
      // requested explicitly, which is reverted.
      if (placement.change.phase === 'switching' && operation.subject.kind !== 'move-replicas') continue
      const after = cancelChange(placement)
      if (after !== undefined) events.push(tables.changePlacement(after))
    }
    const isReverting = topics.changing().some(({ change }) => change?.operation === operation.id)
    if (operation.subject.kind === 'move-replicas' && isReverting)
      return doneWith({ operation: operation.id }, events)
    const ended = operations.end(operation.id, { state: 'cancelled', atMs: command.atMs })
    events.push(...backToActive(ended, members))
    return doneWith({ operation: ended.id }, events)
  },
})

const endOperation = defineCommand({
  kind: 'endOperation',
  fields: {
    operation: FIELD.operation,
    state: z.enum(['done', 'failed']),
    problem: z.string().max(1_000).optional(),
    atMs: FIELD.whole,
  },
  apply({ operation: id, ...end }, tables) {
    const { operations, members, topics } = tables
    const operation = operations.find(id)
    if (operation?.state !== 'running') return IGNORED
    if (isReplacement(operation)) return endReplacement(operation, end, tables)
    const { subject } = operation
    // Do not finish while the broker has replicas. Some may have been placed on it after this command was proposed.
    if (end.state === 'done' && 'broker' in subject && topics.load(subject.broker).replicaCount > 0)
      return IGNORED
    const ended = operations.end(id, end)
    if (end.state === 'failed') return doneWith({ operation: id }, backToActive(ended, members))
    if (subject.kind !== 'remove-broker') return doneWith({ operation: id })
    const broker = members.become(subject.broker, 'removed')
    return doneWith({ operation: id }, [{ kind: 'broker-removed', broker }])
  },
})

export const OPERATION_COMMANDS = [startOperation, cancelOperation, endOperation]

function startOnCluster(
  start: OperationStart,
  { kind, steps }: Extract<OperationSpec, { steps: number }>,
  tables: Tables,
): MetadataApplied {
  const other = tables.operations.running().find(({ subject }) => subject.kind === kind)
  if (other !== undefined) return rejectWith(inProgress('The placement of replicas', other.id))
  return doneWith({ operation: tables.beginOperation(start, { kind }, steps).id })
}

function startMove(
  start: OperationStart,
  spec: Extract<OperationSpec, { kind: 'move-replicas' }>,
  tables: Tables,
): MetadataApplied {
  const topic = tables.topics.get(spec.topic)?.topic
  const placement = topic?.partitions[spec.partition]
  if (topic === undefined || topic.id !== spec.topicId || placement === undefined)
    return rejectWith(topicGone(spec.topic))
  if (placement.change !== undefined)
    return rejectWith(
      inProgress(`Partition ${spec.partition} of '${topic.name}'`, placement.change.operation),
    )
  const problem = targetProblem(spec.target, topic, tables.members)
  if (problem !== undefined) return rejectWith(problem)
  const subject = { ...spec, topicId: topic.id, group: placement.group }
  const operation = tables.beginOperation(start, subject, MOVE_STEPS)
  const isThere = sameBrokers(placement.replicas, spec.target)
  const after = beginChange(isThere ? forgetFactor(placement) : placement, operation.id, spec.target)
  const events = [tables.changePlacement(after)]
  if (isThere) tables.operations.end(operation.id, { state: 'done', atMs: start.startedAtMs })
  return doneWith({ operation: operation.id }, events)
}

function startOnBroker(
  start: OperationStart,
  spec: Exclude<OperationSpec, { kind: 'move-replicas' | 'replace-store' } | { steps: number }>,
  tables: Tables,
): MetadataApplied {
  const { members, operations, topics } = tables
  const { broker } = spec
  const member = members.present(broker)
  if (member === undefined) return rejectWith(noBroker(broker))
  const other = operations.runningOn(broker)
  const isSuperseded = spec.kind === 'remove-broker' && other?.subject.kind !== 'remove-broker'
  if (other !== undefined && !isSuperseded) return rejectWith(inProgress(`Broker ${broker}`, other.id))
  const problem = leavingProblem(broker, spec.kind === 'remove-broker' && spec.isForced, tables)
  // Reject a drain or removal if some replica has nowhere to go. An automatic repair starts anyway, and moves the replicas that it can.
  if (problem !== undefined && spec.kind !== 'repair-broker') return rejectWith(problem)
  if (other !== undefined) {
    const reason = `Broker ${broker} is removed instead.`
    operations.end(other.id, { state: 'cancelled', atMs: start.startedAtMs, problem: reason })
  }
  const ownSteps = spec.kind === 'remove-broker' ? 1 : 0
  const operation = tables.beginOperation(start, spec, topics.load(broker).replicaCount + ownSteps)
  if (spec.kind === 'repair-broker') return doneWith({ operation: operation.id })
  const drained = members.become(broker, 'draining')
  return doneWith({ operation: operation.id }, [{ kind: 'broker-changed', broker: drained }])
}

/** After a cancelled or failed drain or removal, the broker may receive replicas again. */
function backToActive({ subject }: Operation, members: MemberTable): MetadataEvent[] {
  if (subject.kind !== 'drain-broker' && subject.kind !== 'remove-broker') return []
  return [{ kind: 'broker-changed', broker: members.become(subject.broker, 'active') }]
}
