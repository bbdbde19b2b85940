import {
  invalidField,
  invalidParameter,
  isChangeableRefusal,
  SynodError,
  type ErrorFacts,
} from '../../../base/errors.ts'
import {
  DEFAULT_TOPIC_CONFIG,
  defaultPriority,
  hasKeyIndex,
  isCompacted,
} from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import { KEY_TEXT } from '../../../services/access/keys.ts'
import { TOKEN_TEXT } from '../../../services/access/tokens.ts'
import {
  CONDITIONS_PER_BATCH_MAX,
  keyIndexRequired,
  wrongPartition,
} from '../../../services/log/port/keys.ts'
import type { KeyCondition } from '../../../services/log/port/log.ts'
import { hashPartition } from '../../../services/log/port/partitioner.ts'
import type { Idempotency, RecordDraft, TextOrBytes } from '../../../services/log/port/record.ts'
import type { TransactionRef } from '../../../services/log/port/transaction.ts'
import type { Caller } from '../caller.ts'
import { schemaRefusal, type SentValues } from '../schemas/topic-schema.ts'
import { findPartition } from '../topics.ts'
import { authorizeKeys, isKeyProducer, keyProducerOptions, wholeTopicNeeded } from './key-producers.ts'
import { draftBytes } from './record-limits.ts'

/** Options that apply to all records of one request. */
export interface AppendOptions {
  /** How retries are deduplicated. With an idempotency key, the protocol handler supplies the hash of the request. */
  readonly idempotency: Idempotency | undefined
  readonly expectedOffset: number | undefined
  readonly acks: 'majority' | 'all'
  readonly transaction?: TransactionRef | undefined
}

/** A record and its explicit partition, if it has one. */
export interface PlacedDraft {
  readonly draft: RecordDraft
  readonly partition: number | undefined
  /** In a topic with `priorities`, this names the partition instead. */
  readonly priority?: number | undefined
  /** For a conditional write: the state that the record's key must be in. */
  readonly expected?: Omit<KeyCondition, 'key'> | undefined
}

/** The records of a request that go to one partition. They are stored atomically. */
export interface PlanPart {
  readonly partition: number
  readonly drafts: RecordDraft[]
  /** The index of each draft in the request. */
  readonly positions: number[]
  conditions?: readonly KeyCondition[] | undefined
}

/** Where the records of a request go. */
export interface AppendPlan {
  readonly topic: Topic
  readonly options: AppendOptions
  readonly parts: readonly PlanPart[]
  /** The request alone decides the partitions, so every broker would choose the same ones. */
  readonly isPinned: boolean
  /** Set if the records break a topic setting. The append then fails with this error, unless it retries one that was already stored. */
  readonly refusal?: SynodError | undefined
}

/**
 * Checks one record or a list of records against their topic, and groups them by partition. Errors include 'record-too-large',
 * 'partition-not-found', and 'invalid-parameter' if Producer-Seq or Expected-Offset spans several partitions.
 * It returns a promise only if the topic has a schema, and that may reject with 'schema-mismatch'. `place` then names the records.
 */
export function planAppend(
  caller: Caller,
  topic: Topic,
  records: PlacedDraft | PlacedDraft[],
  asked: AppendOptions,
  place?: SentValues['place'],
): AppendPlan | Promise<AppendPlan> {
  try {
    const plan = planParts(caller, topic, records, asked)
    return topic.config.schema === null ? plan : withSchemaChecked(caller, plan, records, place)
  } catch (refusal) {
    if (asked.idempotency === undefined || !isChangeableRefusal(refusal)) throw refusal
    const plain = ({ draft, partition, priority }: PlacedDraft) => ({ draft, partition, priority })
    const unconditional = Array.isArray(records) ? records.map(plain) : plain(records)
    return { ...planParts(caller, withoutRecordRules(topic), unconditional, asked), topic, refusal }
  }
}

async function withSchemaChecked(
  caller: Caller,
  plan: AppendPlan,
  records: PlacedDraft | PlacedDraft[],
  place: SentValues['place'] = (index) => (Array.isArray(records) ? { index } : undefined),
): Promise<AppendPlan> {
  const all = Array.isArray(records) ? records : [records]
  const at = (position: number) => all[position]!.draft
  const refusal = await schemaRefusal(caller, plan.topic, { count: all.length, at, place })
  if (refusal === undefined) return plan
  if (plan.options.idempotency === undefined) throw refusal
  return { ...plan, parts: plan.parts.map((part) => ({ ...part, conditions: undefined })), refusal }
}

/**
 * A copy of the topic without the settings that reject records. A retry that the current settings reject is planned with it, so that it
 * reaches the same partitions as the first attempt, and can find that attempt's receipts.
 */
export function withoutRecordRules(topic: Topic): Topic {
  const { partitioner, priorities } = topic.config
  return { ...topic, config: { ...DEFAULT_TOPIC_CONFIG, partitioner, priorities, maxRecordBytes: Infinity } }
}

function planParts(
  caller: Caller,
  topic: Topic,
  records: PlacedDraft | PlacedDraft[],
  asked: AppendOptions,
): AppendPlan {
  const { sticky } = caller.service
  let options = asked
  if (isKeyProducer(caller, topic)) {
    checkKeyProducer(caller, topic, [records].flat())
    options = keyProducerOptions(caller, topic, asked)
  }
  if (!Array.isArray(records)) {
    checkRecord(caller, topic, records.draft)
    const pinned = pinnedPartition(records, topic, options)
    const part: PlanPart = {
      partition: pinned ?? sticky.next(topic),
      drafts: [records.draft],
      positions: [0],
    }
    if (records.expected !== undefined) part.conditions = conditionsOf(topic, [records])
    return { topic, options, parts: [part], isPinned: pinned !== undefined }
  }
  for (const [position, { draft }] of records.entries()) checkRecord(caller, topic, draft, position)
  const parts = new Map<number, PlanPart>()
  let free: number | undefined
  let isConditional = false
  for (const [position, record] of records.entries()) {
    const partition = pinnedPartition(record, topic, options) ?? (free ??= sticky.next(topic))
    let part = parts.get(partition)
    if (part === undefined) parts.set(partition, (part = { partition, drafts: [], positions: [] }))
    part.drafts.push(record.draft)
    part.positions.push(position)
    isConditional ||= record.expected !== undefined
  }
  const conditions = isConditional ? conditionsOf(topic, records) : undefined
  if (conditions !== undefined && parts.size > 1)
    throw invalidParameter(
      `A batch with conditions is stored atomically in one partition, but the records go to ${parts.size}.`,
      'Send one request per key.',
    )
  if (conditions !== undefined) for (const part of parts.values()) part.conditions = conditions
  const option = onePartitionOption(options)
  if (parts.size > 1 && option !== undefined)
    throw invalidParameter(
      `${option} applies to one partition, but the records go to ${parts.size}.`,
      'Send one request per partition, and set `partition` in each record.',
    )
  return { topic, options, parts: [...parts.values()], isPinned: free === undefined }
}

/** Collects the conditions of conditional writes, whose records all have keys. Errors: 'key-index-required', 'batch-too-large'. */
function conditionsOf(topic: Topic, records: readonly PlacedDraft[]): KeyCondition[] {
  if (!hasKeyIndex(topic.config)) throw keyIndexRequired(topic)
  const conditions = records.flatMap(({ draft, expected }) =>
    expected === undefined ? [] : { key: draft.key!, ...expected },
  )
  if (conditions.length <= CONDITIONS_PER_BATCH_MAX) return conditions
  throw new SynodError('batch-too-large', `The batch has ${conditions.length} conditions.`, {
    hint: `Send at most ${CONDITIONS_PER_BATCH_MAX}. Only the first record of a key needs one.`,
  })
}

/**
 * Chooses a partition from the first of: the explicit partition, the priority or its default, the record's key, the request's idempotency
 * key or producer id (so that a retry reaches the same partition). Undefined if any partition will do. Errors: 'partition-not-found',
 * 'key-misplaced', 'invalid-parameter'.
 */
export function pinnedPartition(
  { draft, partition, priority }: PlacedDraft,
  topic: Topic,
  { idempotency, expectedOffset }: AppendOptions,
): number | undefined {
  if (priority !== undefined) return partitionOfPriority(topic, priority, partition)
  if (partition !== undefined) {
    findPartition(topic, partition)
    const home =
      draft.key !== undefined && hasKeyIndex(topic.config) ? partitionOfKey(topic, draft.key) : partition
    if (home !== partition) throw wrongPartition(partition, home)
    return partition
  }
  if (topic.config.priorities !== null) return defaultPriority(topic.config)
  const key = draft.key ?? (idempotency?.kind === 'key' ? idempotency.key : idempotency?.id)
  if (key !== undefined) return partitionOfKey(topic, key)
  if (expectedOffset === undefined || topic.partitions.length === 1) return undefined
  throw invalidParameter(
    'Expected-Offset applies to one partition, but the request names none.',
    'Name the partition, or give the record a key.',
  )
}

function partitionOfPriority(
  { name, config }: Topic,
  priority: number,
  partition: number | undefined,
): number {
  const { priorities } = config
  if (partition !== undefined)
    throw invalidParameter(
      'A record has both `priority` and `partition`.',
      'Leave out `partition`: the priority chooses it.',
    )
  if (priorities === null)
    throw invalidParameter(
      `A record has priority ${priority}, but topic '${name}' has no priorities.`,
      'Leave out `priority`, or create a topic with {"config":{"priorities":3}}.',
    )
  if (priority < priorities) return priority
  throw invalidParameter(
    `A record has priority ${priority}, but topic '${name}' has priorities=${priorities}.`,
    `Use a priority from 0, the most urgent, to ${priorities - 1}.`,
  )
}

export function partitionOfKey(topic: Topic, key: TextOrBytes): number {
  return (
    defaultPriority(topic.config) ?? hashPartition(topic.config.partitioner, key, topic.partitions.length)
  )
}

/** Restricts a caller with key grants to its keys, and to their partitions. Errors: 'forbidden', 'unauthenticated'. */
export function checkKeyProducer(caller: Caller, topic: Topic, records: readonly PlacedDraft[]): void {
  authorizeKeys(
    caller,
    topic,
    records.map(({ draft }) => draft),
  )
  if (
    records.some(
      ({ draft, partition }) => partition !== undefined && partition !== partitionOfKey(topic, draft.key!),
    )
  )
    throw wholeTopicNeeded(
      caller,
      topic,
      'A grant for keys cannot choose the partition. Leave out `partition`.',
    )
}

/** The option that restricts a request to one partition, if it has one. */
export function onePartitionOption(options: AppendOptions): string | undefined {
  if (options.idempotency?.kind === 'producer' && !allowsGaps(options)) return 'Producer-Seq'
  return options.expectedOffset === undefined ? undefined : 'Expected-Offset'
}

export function allowsGaps({ idempotency }: AppendOptions): boolean {
  return idempotency?.kind === 'producer' && idempotency.gaps === true
}

/** Checks a record against its topic's settings. `index` is its position in a batch. Errors: 'record-too-large', 'key-required', 'invalid-field'. */
export function checkRecord(caller: Caller, topic: Topic, draft: RecordDraft, index?: number): void {
  const bytesMax = Math.min(caller.options.maxRecordBytes, topic.config.maxRecordBytes)
  const byteCount = draftBytes(draft)
  if (byteCount > bytesMax) throw recordTooLarge(byteCount, bytesMax, index)
  const { key } = draft
  if (key === undefined && isCompacted(topic.config)) throw keyRequired(topic, index)
  if (typeof key === 'string' && key.startsWith('synod_') && (KEY_TEXT.test(key) || TOKEN_TEXT.test(key)))
    throw invalidField(
      'The key of a record is a credential, which every reader would get.',
      'Send credentials as `Authorization: Bearer …`. The key of a record names what it is about, such as a customer.',
    )
}

export function keyRequired({ name }: Topic, index: number | undefined, facts: ErrorFacts = {}): SynodError {
  const pointer = index === undefined ? '' : ` /records/${index}`
  return new SynodError(
    'key-required',
    `The record${pointer} has no key, but topic '${name}' is compacted.`,
    {
      hint: 'A compacted topic keeps the latest record of each key. Add ?key=… to the URL, or "key" to each record of a batch.',
      facts,
    },
  )
}

export function recordTooLarge(byteCount: number, bytesMax: number, index: number | undefined): SynodError {
  const pointer = index === undefined ? '' : ` /records/${index}`
  return new SynodError('record-too-large', `The record${pointer} has ${byteCount} bytes.`, {
    hint: `A record of this topic has at most ${bytesMax} bytes: split it, or raise maxRecordBytes with PATCH.`,
    facts: { maxRecordBytes: bytesMax },
  })
}
