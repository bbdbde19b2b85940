// Commands carry values from clients, and a command that throws would stop every replica of the shard at every restart.
// So each replica checks the fields first. It does so by hand, because a schema library costs more than most commands.
import { ASSIGNORS, CONSUMER_PROTOCOLS } from '../port/kafka-consumers.ts'
import { kafkaSettingProblem } from '../port/kafka-settings.ts'
import { KAFKA_GROUP_LIMITS } from '../port/kafka.ts'
import { GROUP_NAME_BYTES_MAX } from '../port/name.ts'
import { GROUP_LIMITS, GROUP_MODES } from '../port/settings.ts'
import { RECORD_ACTIONS } from '../port/status.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../../base/topic.ts'
import { SELECTION_LIMITS } from '../../log/port/selection.ts'
import { countInRuns, type ShardCommand, type ShardRefusal, type RecordRun } from './commands.ts'

type Check = (value: unknown) => boolean
type Shape = Readonly<Record<string, Check>>

const NAME_BYTES_MAX = 249
const REQUEST_CHARS_MAX = 300
/** The most records that an ack or release may list. It exceeds a delivery, since clients may list records they do not hold. */
const NAMED_RECORDS_MAX = 10 * GROUP_LIMITS.recordsPerDelivery

const integer =
  (min: number, max: number): Check =>
  (value) =>
    typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max
const text =
  (bytesMax: number): Check =>
  (value) =>
    typeof value === 'string' && Buffer.byteLength(value) <= bytesMax
const oneOf =
  (...allowed: readonly unknown[]): Check =>
  (value) =>
    allowed.includes(value)
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value)
const list =
  (check: Check): Check =>
  (value) =>
    Array.isArray(value) && value.every(check)
const object =
  (shape: Shape): Check =>
  (value) =>
    typeof value === 'object' && value !== null && invalidField(shape, value) === undefined

const natural = integer(0, Number.MAX_SAFE_INTEGER)
/** Checks a record's offset. The maximum is one below the largest safe integer, so that the next offset is safe too. */
const offset = integer(0, Number.MAX_SAFE_INTEGER - 1)
const flag = optional(oneOf(true, false))
const request: Check = (value) => typeof value === 'string' && value.length <= REQUEST_CHARS_MAX
const duration = optional((value) => typeof value === 'number' && value >= 0 && value <= 2 ** 40)
const partitionCount = integer(1, PARTITIONS_PER_TOPIC_MAX)
const member = text(GROUP_LIMITS.memberBytes)

const RECORD = { partition: natural, offset }
const POSITION = { partition: natural, nextOffset: natural }
const CLAIM = { partition: natural, fence: natural }
const FAILURE = {
  delayMs: duration,
  delayMsMin: duration,
  reason: optional(text(Infinity)),
  park: flag,
  mayDismiss: flag,
}
const LOG = { partition: integer(0, PARTITIONS_PER_TOPIC_MAX - 1), start: natural }

const transaction = object({ producerId: natural, serial: natural })
const selected = text(SELECTION_LIMITS.bytes)
const texts = optional(list(selected))
const anyText = text(Infinity)
const deadLetterOwner = optional(
  object({
    id: anyText,
    group: anyText,
    subject: optional(anyText),
    matched: optional(list(Array.isArray)),
    names: optional(list(anyText)),
    issuedAtMs: optional(Number.isFinite),
  }),
)
/** A backup stores the hash of a key in four bytes. */
const keyHash = integer(0, 2 ** 32 - 1)
const keys = object({ from: natural, hashes: list((hash) => hash === null || keyHash(hash)) })
const sparse = object({ from: natural, offsets: list(offset) })
const run: Check = (value) =>
  Array.isArray(value) &&
  value.length === 3 &&
  value.every(natural) &&
  value[2] > 0 &&
  offset(value[1] + (value[2] - 1))
const runs =
  (recordsMax: number): Check =>
  (value) =>
    list(run)(value) && countInRuns(value as RecordRun[]) <= recordsMax

const groupName = text(GROUP_NAME_BYTES_MAX)
const kafkaText = text(KAFKA_GROUP_LIMITS.textBytes)
const int32 = integer(-(2 ** 31), 2 ** 31 - 1)
const namedBytes = list(
  (pair) => Array.isArray(pair) && kafkaText(pair[0]) && text(KAFKA_GROUP_LIMITS.memberBytes)(pair[1]),
)
const KAFKA_MEMBER = { member: kafkaText, instance: optional(kafkaText) }
const KAFKA_CLAIM = { name: groupName, ...KAFKA_MEMBER, generation: int32 }
const KAFKA_OFFSET = {
  partition: natural,
  offset: integer(-1, Number.MAX_SAFE_INTEGER),
  metadata: optional(
    (value) => typeof value === 'string' && value.length <= KAFKA_GROUP_LIMITS.offsetMetadataChars,
  ),
  leaderEpoch: optional(int32),
}

/** The validators of each command's fields. The type requires one per field, except `group`: an invalid id matches no group. */
export const COMMAND_SHAPES: {
  [C in ShardCommand as C['kind']]: Record<Exclude<keyof C, 'kind' | 'group'>, Check>
} = {
  create: {
    request,
    topicId: text(NAME_BYTES_MAX),
    name: groupName,
    mode: optional(oneOf(...GROUP_MODES)),
    selection: optional(
      object({ keys: texts, keysBase64: texts, keyPrefixes: texts, filter: optional(selected) }),
    ),
    config: object({}),
    deadLetterOwner,
    partitions: partitionCount,
    hasPriorities: flag,
    starts: list(object(POSITION)),
    restored: optional(
      object({
        paused: oneOf(true, false),
        ends: optional(list(object(POSITION))),
        progress: optional(text(Infinity)),
      }),
    ),
  },
  alter: {
    request,
    ifRevision: optional(Number.isFinite),
    config: optional(object({})),
    deadLetterOwner,
    paused: flag,
    seek: optional(list(object(POSITION))),
  },
  delete: { ifRevision: optional(Number.isFinite) },
  deleteTopic: { topicId: text(NAME_BYTES_MAX) },
  expire: { groups: list(object({ id: natural, usedAtMs: Number.isFinite })) },
  grow: { partitions: partitionCount },
  trim: { logs: list(object(LOG)) },
  tick: { level: optional(natural) },
  recover: {
    topics: list(
      object({
        topicId: text(NAME_BYTES_MAX),
        ends: optional(list(object(POSITION))),
        term: optional(request),
      }),
    ),
  },
  lease: {
    request,
    worker: optional(member),
    limit: integer(1, Infinity),
    partitions: optional(list(natural)),
    logs: list(object({ ...LOG, end: natural, sparse: optional(sparse), keys: optional(keys) })),
  },
  settle: {
    // Ids start at 1, because 0 marks a record that belongs to no delivery.
    delivery: integer(1, Number.MAX_SAFE_INTEGER),
    runs: runs(GROUP_LIMITS.recordsPerDelivery),
    ack: optional(runs(NAMED_RECORDS_MAX)),
    nack: optional(list(object({ ...RECORD, ...FAILURE }))),
    release: optional(runs(NAMED_RECORDS_MAX)),
    rest: optional(object({ ...FAILURE, as: oneOf('done', 'failed', 'released', 'abandoned') })),
    delayMs: duration,
    holdGroup: flag,
    extend: flag,
    unlessRepeated: flag,
    gaps: optional(list(run)),
    lost: optional(list(run)),
  },
  stage: {
    transaction,
    holder: natural,
    runs: optional(runs(GROUP_LIMITS.recordsPerDelivery)),
    done: optional(runs(GROUP_LIMITS.recordsPerDelivery)),
  },
  marker: { transaction, isCommit: oneOf(true, false) },
  skip: { gaps: list(run), lost: optional(list(run)) },
  act: {
    request,
    action: oneOf(...Object.keys(RECORD_ACTIONS)),
    runs: runs(GROUP_LIMITS.openPerShard),
    waiting: optional(list(object({ partition: natural, offset, key: optional(integer(0, 2 ** 32 - 1)) }))),
    isNamed: flag,
  },
  refill: { partition: natural, key: Number.isInteger, from: natural, to: natural, offsets: list(offset) },
  join: { member, instance: request, isResumed: flag },
  leave: {
    members: list(object({ member, instance: request })),
    why: oneOf('left', 'expired', 'removed', 'draining'),
    silentMs: duration,
  },
  commit: {
    member,
    positions: optional(list(object({ ...CLAIM, ...POSITION, logStart: optional(natural) }))),
    failed: optional(list(object({ ...CLAIM, ...RECORD, ...FAILURE, isReleased: flag }))),
    release: optional(list(object(CLAIM))),
    extend: optional(list(object(CLAIM))),
    silent: optional(list(object({ ...CLAIM, endOffset: natural, isAlone: oneOf(true, false) }))),
  },
  store: {
    ...KAFKA_CLAIM,
    topics: list(
      object({
        topicId: text(NAME_BYTES_MAX),
        partitions: partitionCount,
        offsets: list(object(KAFKA_OFFSET)),
      }),
    ),
    mayCreate: flag,
    creator: optional(natural),
    transaction: optional(transaction),
  },
  unstore: {
    name: groupName,
    topics: list(object({ topicId: text(NAME_BYTES_MAX), partitions: list(natural) })),
  },
  classicJoin: {
    name: groupName,
    ...KAFKA_MEMBER,
    clientId: kafkaText,
    clientHost: kafkaText,
    sessionMs: integer(KAFKA_GROUP_LIMITS.sessionMsMin, KAFKA_GROUP_LIMITS.sessionMsMax),
    rebalanceMs: natural,
    protocolType: kafkaText,
    protocols: (value) =>
      namedBytes(value) && (value as unknown[]).length <= KAFKA_GROUP_LIMITS.protocolsPerMember,
    topicIds: list(text(NAME_BYTES_MAX)),
    isNew: flag,
    mayCreate: flag,
  },
  classicSync: {
    ...KAFKA_CLAIM,
    protocolType: optional(kafkaText),
    protocol: optional(kafkaText),
    assignments: namedBytes,
  },
  classicLeave: { name: groupName, members: list(object(KAFKA_MEMBER)) },
  consumerBeat: {
    name: groupName,
    ...KAFKA_MEMBER,
    protocol: oneOf(...CONSUMER_PROTOCOLS),
    epoch: natural,
    profile: object({
      clientId: kafkaText,
      clientHost: kafkaText,
      rack: optional(kafkaText),
      topicNames: list(text(NAME_BYTES_MAX)),
      regex: optional(text(KAFKA_GROUP_LIMITS.memberBytes)),
      assignor: optional(oneOf(...ASSIGNORS)),
      rebalanceMs: natural,
    }),
    topics: list(object({ topicId: text(NAME_BYTES_MAX), partitions: partitionCount })),
    owned: optional(list(object({ topicId: text(NAME_BYTES_MAX), partitions: list(int32) }))),
    mayCreate: flag,
    creator: optional(natural),
  },
  consumerLeave: { name: groupName, ...KAFKA_MEMBER, id: optional(natural), mayReturn: flag },
  configureKafkaGroup: {
    name: groupName,
    changes: (value) =>
      object({})(value) && Object.entries(value as object).every((entry) => !kafkaSettingProblem(...entry)),
  },
  deleteKafkaGroup: { name: groupName, groups: list(natural) },
}

export function isCommandKind(kind: string): boolean {
  return Object.hasOwn(COMMAND_SHAPES, kind)
}

export function checkCommand(command: ShardCommand): ShardRefusal | undefined {
  const field = invalidField(COMMAND_SHAPES[command.kind], command)
  if (field === undefined) return undefined
  return {
    error: 'invalid-field',
    detail: `The field '${field}' of the ${command.kind} request is malformed or out of bounds.`,
  }
}

function invalidField(shape: Shape, value: object): string | undefined {
  for (const field in shape) if (!shape[field]!((value as Record<string, unknown>)[field])) return field
  return undefined
}
