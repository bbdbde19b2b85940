import { z } from 'zod'
import { GRANT, GRANTS_MAX } from '../../access/grants.ts'
import { KEY_ID } from '../../access/keys.ts'
import { KEY_NAME } from '../../access/principal.ts'
import type { FeatureLevel } from '../../../base/feature-level.ts'
import { brokerId, CLUSTER_NAME, GROUP_ID_MAX, groupId, storeId } from '../../../base/ids.ts'
import { DEFAULT_TOPIC_CONFIG, topicSettings, type TopicConfig } from '../../../base/topic-settings.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../../base/topic.ts'
import { issuerName, issuerSchema, issuerVersion } from '../access/issuer-schema.ts'
import { isTopicName } from './topic-config.ts'

export const PARTITIONS_PER_CLUSTER_MAX = 20_000
export const REPLICATION_FACTOR_MAX = 7
/** The most groups in one `recoverUnsafely` command. */
export const RECOVERED_GROUPS_MAX = 1_000
/** From this level on, partitions remember their replication factor, and operations restore and rebalance replicas. */
export const REPLICATION_FACTOR_LEVEL: FeatureLevel = 2

const whole = z.int().min(0)
const level = z.int().min(1)
const broker = z.int().min(1).max(0xffff).transform(brokerId)
const group = z.int().min(1).max(GROUP_ID_MAX).transform(groupId)
const storeText = z.string().regex(/^[0-9a-f]{32}$/)
const store = storeText.transform(storeId)
const operation = z.string().regex(/^op\d{1,10}$/)
const name = z.string().refine(isTopicName)
/** Keeps a late command from affecting a newer topic of the same name. */
const topicId = z.string().min(1).max(32)
/** Makes a command idempotent: a second copy returns the outcome of the first. */
const requestId = z.string().min(1).max(64)
/** The first replica is the preferred leader. */
const replicas = z.array(broker).min(1).max(REPLICATION_FACTOR_MAX).readonly()
/** The partitions remember how many replicas they had. From `REPLICATION_FACTOR_LEVEL` on. */
const keepsFactor = z.literal(true).optional()
const partitions = z.array(replicas).min(1).max(PARTITIONS_PER_TOPIC_MAX).readonly()

/** Set if a client requested the command. See `authorProblem`. */
const by = z
  .strictObject({
    principal: z.string().max(512),
    keyId: z.string().max(64).optional(),
    issuer: z.strictObject({ name: issuerName, version: issuerVersion }).optional(),
    partitionsMax: whole.optional(),
  })
  .optional()
const keyId = z.string().regex(KEY_ID)
const keyName = z.string().regex(KEY_NAME)
const grants = z.array(z.string().regex(GRANT)).max(GRANTS_MAX).readonly()

function limits<Value extends z.ZodType>(value: Value) {
  const rates = { requestsPerSecond: value, produceBytesPerSecond: value, readBytesPerSecond: value }
  return z.strictObject({ ...rates, streams: value, partitions: value }).partial()
}

/** Checks only types. topic-config.ts checks the bounds, with messages for users. */
const configChange = z
  .strictObject(
    topicSettings.map<{ [Name in keyof TopicConfig]: z.ZodType<TopicConfig[Name]> }>((setting) => {
      if (setting.kind === 'flag') return z.boolean()
      if (setting.kind === 'word') return z.enum(setting.words)
      return setting.nullMeans === undefined ? whole : whole.nullable()
    }),
  )
  .partial()

const operationSpec = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('move-replicas'),
    topic: z.string().max(249),
    topicId,
    partition: whole,
    target: replicas,
  }),
  z.strictObject({ kind: z.literal('drain-broker'), broker }),
  z.strictObject({ kind: z.literal('remove-broker'), broker, isForced: z.boolean() }),
  z.strictObject({ kind: z.literal('repair-broker'), broker }),
  z.strictObject({ kind: z.literal('replace-store'), broker, store }),
  // From `REPLICATION_FACTOR_LEVEL` on. `steps` is the number of partitions in the controller's plan.
  z.strictObject({ kind: z.literal('restore-replicas'), steps: whole }),
  z.strictObject({ kind: z.literal('rebalance'), steps: whole }),
])

function command<Kind extends string, Fields extends z.ZodRawShape>(
  kind: Kind,
  level: FeatureLevel,
  fields: Fields,
) {
  return { kind, level, schema: z.strictObject({ kind: z.literal(kind), ...fields }) }
}

/**
 * Every command of the metadata, with the feature level that introduced it. Commands are stored: never rename a field,
 * and make new fields optional.
 */
export const COMMANDS = [
  // The first command. The level rises to the highest common one as soon as all founders have registered.
  command('formCluster', 1, {
    clusterId: z.string().min(1).max(64),
    level: level.optional(),
    founders: replicas.optional(),
  }),
  command('raiseLevel', 1, { level, by }),
  command('renameCluster', 2, { name: z.string().regex(CLUSTER_NAME), by }),
  // Sent at every start of a broker.
  command('registerBroker', 1, {
    broker: z.strictObject({
      id: broker,
      store: storeText,
      publicUrl: z.string().max(2_048),
      internalHost: z.string().min(1).max(255),
      internalPort: z.int().min(1).max(65_535),
      failureDomain: z.string().max(255),
      version: z.string().max(64),
      levels: z.strictObject({ min: level, max: level }).optional(),
    }),
  }),
  // Requests that `store` take over the votes of the broker's lost store.
  command('replaceStore', 1, { broker, store: storeText }),
  // Lets a drained broker receive replicas again.
  command('activateBroker', 1, { broker, by }),

  command('createTopic', 1, {
    name,
    requestId,
    createdAtMs: whole,
    partitions,
    // Complete, except for settings above the feature level at which the command was proposed.
    config: configChange.transform((given) => topicSettings.merge(DEFAULT_TOPIC_CONFIG, given)),
    // If the topic exists, only the values that the client specified are compared.
    asked: z.strictObject({
      partitions: whole.optional(),
      replicationFactor: whole.optional(),
      config: configChange,
    }),
    by,
  }),
  command('alterTopic', 1, {
    name,
    requestId,
    ifRevision: whole.optional(),
    config: configChange.optional(),
    // Applies only if the topic has exactly `after` partitions.
    addPartitions: z.strictObject({ after: whole, replicas: partitions }).optional(),
    by,
  }),
  command('deleteTopic', 1, { name, ifRevision: whole.optional(), topicId: topicId.optional(), by }),

  command('startOperation', 1, { requestId, startedAtMs: whole, wish: operationSpec, by }),
  // Starts to move one partition for an operation that plans its own moves, if the partition is still in `configuration`.
  command('changeReplicas', 1, { operation, group, configuration: whole, target: replicas, keepsFactor }),
  // Gives up a move whose new broker is down, so that another broker can be chosen. With `reverts`, also one that is
  // switching, from `REPLICATION_FACTOR_LEVEL` on.
  command('abandonChange', 1, { operation, group, reverts: z.literal(true).optional() }),
  // The new replicas have caught up. From now on the controller may ask the leader to reconfigure.
  command('switchReplicas', 1, { operation, group }),
  // A leader was elected in configuration `number`.
  command('recordConfiguration', 1, {
    group,
    number: whole,
    replicas,
    // In the order of `replicas`. Older commands omit it and mean the registered stores.
    stores: z.array(store).max(REPLICATION_FACTOR_MAX).readonly().optional(),
    atMs: whole,
  }),
  command('cancelOperation', 1, { operation, atMs: whole, by }),
  command('endOperation', 1, {
    operation,
    state: z.enum(['done', 'failed']),
    problem: z.string().max(1_000).optional(),
    atMs: whole,
  }),
  // Records the groups in which an operator made `broker` the only voter. A recovery can take several commands with one
  // `requestId`.
  command('recoverUnsafely', 1, {
    requestId,
    broker,
    store,
    groups: z
      .array(z.strictObject({ group, configuration: whole }))
      .max(RECOVERED_GROUPS_MAX)
      .readonly(),
    groupCount: whole,
    note: z.string().max(1_000),
    isLast: z.boolean(),
    keepsFactor,
    atMs: whole,
  }),

  command('createKey', 2, {
    key: z.strictObject({
      id: keyId,
      hash: z.string().length(43),
      name: keyName,
      grants,
      limits: limits(whole),
      expiresAtMs: whole.optional(),
      createdAtMs: whole,
    }),
    by,
  }),
  command('alterKey', 2, {
    id: keyId,
    ifRevision: whole.optional(),
    change: z
      .strictObject({
        name: keyName,
        grants,
        limits: limits(whole.nullable()),
        expiresAtMs: whole.nullable(),
      })
      .partial(),
    by,
  }),
  command('revokeKey', 2, { id: keyId, ifRevision: whole.optional(), by }),
  command('putIssuer', 2, { issuer: issuerSchema(limits(whole)), ifVersion: issuerVersion.optional(), by }),
  command('deleteIssuer', 2, { name: issuerName, ifVersion: issuerVersion.optional(), by }),
] as const

export type Command = Readonly<z.output<(typeof COMMANDS)[number]['schema']>>
export type CommandOf<Kind extends Command['kind']> = Extract<Command, { kind: Kind }>
export type OperationSpec = Readonly<z.output<typeof operationSpec>>
/** The replicas of each new partition. */
export type Replicas = z.output<typeof partitions>
