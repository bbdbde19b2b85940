/** Schemas for brokers, elections and operations, shared by the REST routes and the event feeds. */
import { z } from '@hono/zod-openapi'

import { mapStages, STAGES } from '../../../base/observability/stages.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import { LEADERSHIP_REASONS, type TermStart } from '../../../consensus/trace/leadership.ts'
import type { Operation } from '../../../services/metadata/port/operation.ts'
import {
  brokerIdSchema,
  count,
  currentRate,
  decimal,
  partitionNumber,
  time,
  topicNameSchema,
} from './schemas.ts'

export const leadershipShape = {
  ballot: z.string().openapi({ description: 'The ballot of the new leader.', example: '1.2.3' }),
  leader: brokerIdSchema('The new leader.'),
  previous: brokerIdSchema('The leader before it, if there was one.').optional(),
  reason: z
    .enum(LEADERSHIP_REASONS)
    .describe(
      '`created`: the first election. `failure`: the previous leader died or was unreachable. `shutdown`: it was ' +
        'stopped in an orderly way. `transfer`: it handed over, on request or for balance. `stepped-down`: it lost ' +
        'its majority, or its disk stalled. `reconfiguration`: the replicas changed. `restart`: the new leader ' +
        'had just started, and found no leader.',
    ),
  leaderlessMs: count(
    'How long there was no leader, if that is known. After a failure, it counts from the last message of the previous leader.',
  ).optional(),
}

export function leadershipJson({ ballot, leader, previous, reason, leaderlessMs }: TermStart) {
  return { ballot, leader: String(leader), previous: previous?.toString(), reason, leaderlessMs }
}

const latencySchema = z
  .object({
    count: count('The number of measurements.'),
    p50Ms: decimal('The median, in milliseconds.'),
    p99Ms: decimal('The 99th percentile, in milliseconds.'),
  })
  .openapi('Latency')

const stageLatenciesSchema = z.object(mapStages(() => latencySchema.optional())).openapi('StageLatencies', {
  description:
    'The latency of each stage over the last 30 to 60 seconds. Stages that did not run are omitted. ' +
    '`replication` is the time that this broker takes to store a batch on a majority.\n\n' +
    Object.entries(STAGES)
      .map(([name, meaning]) => `- \`${name}\`: ${meaning}`)
      .join('\n'),
})

export const brokerSchema = z
  .object({
    id: brokerIdSchema('The broker’s id.'),
    url: z.string().describe('The broker’s URL for clients.'),
    kafka: z.string().optional().describe('The `host:port` for Kafka clients, if the broker serves them.'),
    kafkaSecond: z.string().optional().describe('The `host:port` of its second listener for Kafka clients.'),
    state: z
      .enum(['alive', 'draining', 'dead', 'fenced'])
      .describe('`fenced`: reachable, but excluded from voting because its store lost data or was replaced.'),
    reason: z.string().optional().describe('Why the broker is fenced.'),
    pendingStore: z
      .string()
      .optional()
      .describe('The new store that is waiting to replace the broker’s lost store.'),
    membership: z.enum(['active', 'draining']).describe('A draining broker receives no new replicas.'),
    version: z.string(),
    maxFeatureLevel: count('The highest feature level that the broker supports.'),
    failureDomain: z
      .string()
      .describe('A rack or zone. The replicas of a partition are spread across failure domains.'),
    leaderCount: count('The number of partitions that the broker leads.'),
    replicaCount: count('The number of replicas that the broker holds.'),
    diskFreeBytes: count('Free space on the disk of the data folder.').optional(),
    diskSizeBytes: count('The size of that disk.').optional(),
    recordsPerSecond: currentRate.optional(),
    latency: stageLatenciesSchema.optional(),
    disk: z
      .enum(['ok', 'full', 'stalled'])
      .optional()
      .describe('Whether the broker’s disk accepts writes. Omitted while its heartbeats do not arrive.'),
    lag: z
      .object({ slots: count('In log entries.'), ms: count('In milliseconds.') })
      .optional()
      .describe(
        'The lag of this broker’s slowest replica, among the partitions that the responding broker leads. Omitted ' +
          'if there are no such replicas.',
      ),
  })
  .openapi('Broker')

export const operationSchema = z
  .object({
    id: z.string().openapi({ description: 'The operation’s id.', example: 'op7' }),
    kind: z
      .enum([
        'move-replicas',
        'drain-broker',
        'remove-broker',
        'repair-broker',
        'replace-store',
        'unsafe-recover',
        'restore-replicas',
        'rebalance',
        'erase',
      ])
      .describe('The kind of change.'),
    state: z.enum(['running', 'done', 'failed', 'cancelled']),
    topic: topicNameSchema.optional(),
    partition: partitionNumber.optional(),
    replicas: z
      .array(brokerIdSchema('A broker.'))
      .optional()
      .describe('The target replicas, preferred leader first.'),
    broker: brokerIdSchema(
      'The broker whose replicas are moved, whose store is replaced, or that ran a recovery.',
    ).optional(),
    store: z.string().optional().describe('The store that replaces the lost store, or that ran a recovery.'),
    keyCount: count('The number of keys that are erased.').optional(),
    recordCount: count(
      'At least this many records of these keys were erased. A change of leader can make it too low.',
    ).optional(),
    stepsDone: count('The number of completed steps.'),
    stepsTotal: count('The total number of steps: partitions, brokers, or the phases of a move.'),
    startedAt: time('When the operation was requested.'),
    endedAt: time('Omitted while the operation is running.').optional(),
    problem: z
      .string()
      .optional()
      .describe(
        'Why the operation failed, was cancelled or is waiting. For `unsafe-recover`: the operator, and the data ' +
          'that may be lost. For a finished `erase`: what it could not reach.',
      ),
  })
  .openapi('Operation')

export function operationJson(operation: Operation): z.infer<typeof operationSchema> {
  const { id, subject, state, stepsDone, stepsTotal, startedAtMs, endedAtMs, problem } = operation
  return {
    id,
    kind: subject.kind,
    state,
    ...subjectJson(subject),
    stepsDone,
    stepsTotal,
    startedAt: timeText(startedAtMs),
    ...(endedAtMs === undefined ? {} : { endedAt: timeText(endedAtMs) }),
    problem,
  }
}

function subjectJson(subject: Operation['subject']): Partial<z.infer<typeof operationSchema>> {
  if (subject.kind === 'replace-store' || subject.kind === 'unsafe-recover')
    return { broker: String(subject.broker), store: subject.store }
  if (subject.kind === 'erase')
    return { topic: subject.topic, keyCount: subject.keyCount, recordCount: subject.recordCount ?? 0 }
  if (subject.kind !== 'move-replicas') return 'broker' in subject ? { broker: String(subject.broker) } : {}
  const { topic, partition, target } = subject
  return { topic, partition, replicas: target.map(String) }
}
