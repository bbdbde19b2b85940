import { z } from 'zod'
import { PARTITIONS_PER_TOPIC_MAX } from '../../../../base/topic.ts'
import { ANONYMOUS } from '../../../access/principal.ts'
import { ERASED_KEYS_MAX } from '../../port/operation.ts'
import { doneWith, IGNORED, rejectWith, type CommandProblem } from '../outcomes.ts'
import type { ErasureScope } from '../tables/operation-table.ts'
import { defineCommand, FIELD } from './definition.ts'

/** The most running erasures. They wait for every broker, so they must leave capacity for the operations that replace a lost one. */
const ERASURES_MAX = 200
export const ERASURES_PER_CALLER_MAX = 50

const ERASURE = {
  requestId: FIELD.requestId,
  name: z.string().max(249),
  keyHashes: z.array(z.string().length(32)).max(ERASED_KEYS_MAX).readonly(),
  partitions: z
    .array(z.strictObject({ group: FIELD.group, beforeOffset: FIELD.whole }))
    // The limit allows for the partitions of the topic plus those of `_synod.schedules`.
    .max(2 * PARTITIONS_PER_TOPIC_MAX)
    .readonly(),
}

/** Starts an erasure. It names partitions by their Paxos group ids, so it cannot affect a newer topic of the same name. */
const startErasure = defineCommand({
  kind: 'startErasure',
  effect: 'idempotent',
  needs: 'manage',
  fields: { ...ERASURE, startedAtMs: FIELD.whole },
  prepare: (request: z.output<z.ZodObject<typeof ERASURE>>, controller) => ({
    ...request,
    startedAtMs: controller.wallMs(),
  }),
  apply({ name, keyHashes, partitions, by, ...start }, tables) {
    const { operations, members } = tables
    const before = operations.startedBy(start.requestId)
    if (before !== undefined) return doneWith({ operation: before.id })
    const principal = by?.principal ?? ANONYMOUS
    const problem = erasureLimitProblem(operations.erasures(), principal)
    if (problem !== undefined) return rejectWith(problem)
    const subject = { kind: 'erase', topic: name, keyCount: keyHashes.length } as const
    const operation = tables.beginOperation(start, subject, partitions.length + members.allPresent().length)
    operations.put({ operation, startedBy: start.requestId, erasure: { keyHashes, partitions, principal } })
    return doneWith({ operation: operation.id })
  },
})

/** Stores an erasure's progress, or why an erasure or a planned move is waiting, so that every broker can show it. */
const reportProgress = defineCommand({
  kind: 'reportProgress',
  fields: {
    operation: FIELD.operation,
    stepsDone: FIELD.whole,
    recordCount: FIELD.whole,
    problem: z.string().max(1_000).optional(),
  },
  apply({ operation: id, stepsDone, recordCount, problem }, { operations }) {
    const entry = operations.get(id)
    if (entry?.operation.state !== 'running') return IGNORED
    const before = entry.operation.subject
    if (before.kind !== 'erase') {
      operations.put({ ...entry, operation: { ...entry.operation, problem } })
      return doneWith({})
    }
    // Never lower the count of erased records. A new controller starts counting from zero.
    const subject = { ...before, recordCount: Math.max(recordCount, before.recordCount ?? 0) }
    operations.put({ ...entry, operation: { ...entry.operation, subject, stepsDone, problem } })
    return doneWith({})
  },
})

export const ERASURE_COMMANDS = [startErasure, reportProgress]

export function erasureLimitProblem(
  all: readonly ErasureScope[],
  principal: string,
): CommandProblem | undefined {
  const ownCount = all.filter((each) => each.principal === principal).length
  if (all.length < ERASURES_MAX && ownCount < ERASURES_PER_CALLER_MAX) return undefined
  return {
    code: 'overloaded',
    detail: `${all.length} erasures are already running, and ${ownCount} of them are yours.`,
    hint: `Wait until some have ended. One erasure can take up to ${ERASED_KEYS_MAX} keys.`,
  }
}
