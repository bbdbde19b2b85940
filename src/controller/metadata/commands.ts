import { Buffer } from 'node:buffer'
import { z } from 'zod'
import type { BrokerId } from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import type { BrokerInfo } from '../../types/topic.ts'
import {
  DEFAULT_TOPIC_CONFIG,
  mapSettings,
  type SettingName,
  type TopicConfig,
} from '../../types/topic-settings.ts'
import { OPERATION_COMMANDS, type OperationCommand } from './operation-schema.ts'
import { isTopicName, mergeConfig, type ConfigChange } from './topic-config.ts'

/** Bounds of the metadata. */
export const COMMAND_BYTES_MAX = 256 * 1024
export const PARTITIONS_PER_TOPIC_MAX = 1_000
export const PARTITIONS_PER_CLUSTER_MAX = 20_000
export const REPLICATION_FACTOR_MAX = 7

/** The replicas of each new partition; the first of each is its preferred leader. */
export type Replicas = readonly (readonly BrokerId[])[]

/** Gives the cluster its name; the first command of all. */
interface FormCluster {
  readonly kind: 'formCluster'
  readonly clusterId: string
}

/** Says who a broker is and where it is reached; sent at each start. */
export interface RegisterBroker {
  readonly kind: 'registerBroker'
  readonly broker: BrokerInfo
}

/** A broker's registered store is lost: the wish that another one takes over its votes. */
export interface ReplaceStore {
  readonly kind: 'replaceStore'
  readonly broker: BrokerId
  readonly store: string
}

/** What a request names; what it leaves out does not make an existing topic different. */
export interface AskedTopic {
  readonly partitions?: number | undefined
  readonly replicationFactor?: number | undefined
  readonly config: ConfigChange
}

/**
 * The placement and the whole configuration are in the command, chosen once by the controller that proposed it: replicas
 * that filled in their own defaults could differ. `requestId` makes a command that was proposed twice tell the same.
 */
export interface CreateTopic {
  readonly kind: 'createTopic'
  readonly name: string
  readonly requestId: string
  readonly createdAtMs: number
  readonly partitions: Replicas
  readonly config: TopicConfig
  readonly asked: AskedTopic
}

export interface AlterTopic {
  readonly kind: 'alterTopic'
  readonly name: string
  readonly requestId: string
  /** Only if nothing changed since. */
  readonly ifRevision?: number | undefined
  readonly config?: ConfigChange | undefined
  /** More partitions, if there are `after` of them now. */
  readonly addPartitions?: { readonly after: number; readonly replicas: Replicas } | undefined
}

export interface DeleteTopic {
  readonly kind: 'deleteTopic'
  readonly name: string
  readonly ifRevision?: number | undefined
  /** The topic that was meant: one made anew under the name stays. */
  readonly topicId?: string | undefined
}

export type Command =
  FormCluster | RegisterBroker | ReplaceStore | CreateTopic | AlterTopic | DeleteTopic | OperationCommand

const whole = z.int().min(0)
const brokerNumber = z
  .int()
  .min(1)
  .max(0xffff)
  .transform((value) => value as BrokerId)
const topicName = z.string().refine(isTopicName)
const requestId = z.string().min(1).max(64)
const replicaList = z
  .array(z.array(brokerNumber).min(1).max(REPLICATION_FACTOR_MAX))
  .min(1)
  .max(PARTITIONS_PER_TOPIC_MAX)

/** Types only: bounds and cross checks give a reason, so they are the metadata's own. */
const configChange = z
  .strictObject(
    mapSettings<{ [Name in SettingName]: z.ZodType<TopicConfig[Name]> }>((setting) => {
      if (setting.kind === 'flag') return z.boolean()
      if (setting.kind === 'word') return z.enum(setting.words)
      return setting.nullMeans === undefined ? whole : whole.nullable()
    }),
  )
  .partial()
/** A command that is older than a setting lacks it. */
const config = configChange.transform((given) => mergeConfig(DEFAULT_TOPIC_CONFIG, given))

const store = z.string().regex(/^[0-9a-f]{32}$/)

const broker = z.strictObject({
  id: brokerNumber,
  store,
  publicUrl: z.string().max(2_048),
  internalHost: z.string().min(1).max(255),
  internalPort: z.int().min(1).max(65_535),
  failureDomain: z.string().max(255),
  version: z.string().max(64),
})

const command: z.ZodType<Command> = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('formCluster'), clusterId: z.string().min(1).max(64) }),
  z.strictObject({ kind: z.literal('registerBroker'), broker }),
  z.strictObject({ kind: z.literal('replaceStore'), broker: brokerNumber, store }),
  z.strictObject({
    kind: z.literal('createTopic'),
    name: topicName,
    requestId,
    createdAtMs: whole,
    partitions: replicaList,
    config,
    asked: z.strictObject({
      partitions: whole.optional(),
      replicationFactor: whole.optional(),
      config: configChange,
    }),
  }),
  z.strictObject({
    kind: z.literal('alterTopic'),
    name: topicName,
    requestId,
    ifRevision: whole.optional(),
    config: configChange.optional(),
    addPartitions: z.strictObject({ after: whole, replicas: replicaList }).optional(),
  }),
  z.strictObject({
    kind: z.literal('deleteTopic'),
    name: topicName,
    ifRevision: whole.optional(),
    topicId: z.string().min(1).max(32).optional(),
  }),
  ...OPERATION_COMMANDS,
])

/** The body of the DATA entry that holds the command: one JSON object. */
export function encodeCommand(value: Command): Uint8Array {
  const body = Buffer.from(JSON.stringify(value))
  invariant(body.length <= COMMAND_BYTES_MAX, 'The size of a command is in its bounds.', body.length)
  return body
}

/** What zod reports for an unknown kind of command, an unknown field, and an unknown word. */
const UNKNOWN_CODES = ['invalid_union', 'unrecognized_keys', 'invalid_value']

/**
 * The command of a body, or what is wrong with it. Bodies come from the network. `unknown` names the part that this version does not
 * know, if a newer version may have written the command.
 */
export function decodeCommand(
  body: Uint8Array,
): { readonly command: Command } | { readonly problem: string; readonly unknown?: string } {
  if (body.length > COMMAND_BYTES_MAX) return { problem: `A command of ${body.length} bytes is too long.` }
  let parsed: unknown
  try {
    parsed = JSON.parse(Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString('utf8'))
  } catch {
    return { problem: 'A command is not JSON.' }
  }
  const checked = command.safeParse(parsed)
  if (checked.success) return { command: checked.data }
  const issue = checked.error.issues[0]
  const problem = `A command does not have its shape at '${issue?.path.join('.') ?? ''}'.`
  const kind = (parsed as { kind?: unknown } | null)?.kind
  const novel = checked.error.issues.find(({ code }) => UNKNOWN_CODES.includes(code))
  if (typeof kind !== 'string' || novel === undefined) return { problem }
  const path = novel.code === 'unrecognized_keys' ? [...novel.path, novel.keys[0]] : novel.path
  return { problem, unknown: [kind, ...path.filter((part) => part !== 'kind')].join('.') }
}

/** Stops a broker that meets a command of a newer version. If it skipped the command, it would give later topics other ids than its peers. */
export class UnknownCommandError extends Error {
  override readonly name = 'UnknownCommandError'

  constructor(unknown: string) {
    super(
      `The cluster's metadata uses '${unknown}', which this version of Synod does not know: upgrade this broker.`,
    )
  }
}
