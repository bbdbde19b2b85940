import { z } from '@hono/zod-openapi'

import { leadershipShape } from './leadership.ts'
import { bounded, brokerIdSchema, count, partitionNumber, time, topicNameSchema } from './schemas.ts'
import { currentRate, stageLatenciesSchema } from './statistics-schemas.ts'

const replicaSchema = z
  .object({
    broker: brokerIdSchema('The broker that holds the replica.'),
    acceptedSlot: count('The last slot that the replica accepted.'),
    lagMs: count('The lag behind the leader, in milliseconds.'),
    lagSlots: count('The lag behind the leader, in log entries.'),
    inSync: z.boolean(),
    state: z.enum(['leader', 'synced', 'preparing', 'syncing', 'learner', 'unreachable']),
  })
  .openapi('Replica')

const leadershipSchema = z
  .object({ ...leadershipShape, since: time('When it was elected.') })
  .openapi('Leadership')

const slotRunSchema = z
  .object({
    firstSlot: count('The first of these slots.'),
    lastSlot: count('The last of these slots.'),
    ballot: z.string().describe('The ballot in which they were proposed.'),
    proposer: brokerIdSchema('The leader of that ballot.'),
  })
  .openapi('SlotRun')

export const paxosSchema = z
  .object({
    topic: topicNameSchema,
    partition: partitionNumber,
    answeredBy: brokerIdSchema('The broker that reported this state.'),
    ballot: z.string().describe('The current ballot.'),
    leader: brokerIdSchema('Omitted until the replicas elect a leader.').optional(),
    role: z.enum(['leader', 'candidate', 'follower', 'retired']),
    promised: z.string().describe('The highest ballot promised.'),
    accepted: z.string().describe('The ballot of the last accepted entry.'),
    acceptedSlot: count('The last slot accepted.'),
    chosen: count('The highest slot known to be chosen.'),
    highWatermark: count('The first offset that is not yet readable.'),
    replicas: z.array(replicaSchema),
    voters: z.array(brokerIdSchema('A broker whose replica votes.')).describe('A majority of them decides.'),
    inSyncNeeded: count(
      'Writes need this many replicas in sync: a majority, or `minInSync` if that is higher.',
    ),
    maxLagMs: count('A replica that lags by more milliseconds is not in sync.'),
    maxLagSlots: count('A replica that lags by more slots is not in sync.'),
    leaderships: z
      .array(leadershipSchema)
      .describe('The last 16 elections that running brokers have seen, newest first.'),
    logEnd: z
      .array(slotRunSchema)
      .describe(
        'The proposers of the last 64 chosen slots, oldest first. It omits slots that are older than all running brokers.',
      ),
  })
  .openapi('Paxos')

export const brokerSchema = z
  .object({
    id: brokerIdSchema('The broker’s id.'),
    url: z.string().describe('The broker’s URL for clients.'),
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
    featureLevelMax: count('The highest feature level that the broker supports.'),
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

export const brokerListSchema = z.object({ items: z.array(brokerSchema) }).openapi('BrokerList')

export const clusterSchema = z
  .object({
    id: z.string().describe('The cluster’s id.'),
    name: z.string().describe('Its name for people. Until one is set, it is made from the id.'),
    controller: brokerIdSchema('The leader of the metadata group. Omitted while there is none.').optional(),
    broker: brokerIdSchema('The responding broker.'),
    version: z.string().describe('The version of the responding broker.'),
    featureLevel: count('The active feature level. Absent while the broker is starting.').optional(),
    brokerCount: count('The number of brokers.'),
    aliveCount: count('The number of live brokers.'),
    fencedBrokers: z
      .array(brokerIdSchema('A broker.'))
      .describe('Brokers that are reachable but excluded from voting. `GET /v1/brokers` gives the reasons.'),
    dev: z
      .object({
        restartAfterMs: count('How long a killed broker stays down. Omitted with `--no-restart`.').optional(),
      })
      .optional()
      .describe('Present only under `synod dev`, where `POST /v1/brokers/{broker}/kill` works.'),
  })
  .openapi('Cluster')

export const healthSchema = z
  .object({
    status: z.enum(['ok', 'unavailable']),
    reason: z.string().optional().describe('Why the broker is unavailable.'),
    clockWarning: z
      .string()
      .optional()
      .describe('Only from `/readyz`: a current or recent problem with the broker’s clock.'),
  })
  .openapi('Health')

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
    stepsDone: count('The number of completed steps.'),
    stepsTotal: count('The total number of steps: partitions, or the phases of a move.'),
    startedAt: time('When the operation was requested.'),
    endedAt: time('Omitted while the operation is running.').optional(),
    problem: z
      .string()
      .optional()
      .describe(
        'Why the operation failed, was cancelled or is waiting. For `unsafe-recover`: the operator, and the data ' +
          'that may be lost.',
      ),
  })
  .openapi('Operation')

export const operationListSchema = z
  .object({ items: z.array(operationSchema).describe('Newest first.') })
  .openapi('OperationList')

export const replicasSchema = z
  .strictObject({
    brokers: bounded(
      z
        .array(
          z
            .string()
            .regex(/^\d{1,5}$/)
            .openapi({ description: 'The id of a broker.', example: '1' }),
        )
        .min(1)
        .max(7),
    ).describe('The brokers that should hold the partition, preferred leader first.'),
  })
  .openapi('Replicas')
