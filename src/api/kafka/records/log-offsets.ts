import type { Topic } from '../../../base/topic.ts'
import { AdminRequest } from '../../service/administration.ts'
import type { Caller } from '../../service/caller.ts'
import { lookUpBound, lookUpTiers, lookUpTimestamp } from '../../service/read/offset-lookup.ts'
import { kafkaApi } from '../handler.ts'
import { KafkaError } from '../wire/errors.ts'
import { READ_UNCOMMITTED } from './fetch.ts'
import { askPartitions, findPartitions } from './named-partitions.ts'

/** The special timestamp values of ListOffsets. The last three concern Kafka's tiered storage. */
const ASKS_FOR = {
  latest: -1,
  earliest: -2,
  highest: -3,
  earliestLocal: -4,
  latestTiered: -5,
  pendingUpload: -6,
}
/** An offset has the epoch of every batch. Clients order positions by epoch first, so after a higher one they would never commit again. */
const RECORDS_EPOCH = { leaderEpoch: 0 }
const TRIM_TO_END = -1

export const listOffsets = kafkaApi('ListOffsets', {
  scope: 'partition',
  rate: 'readBytesPerSecond',
  async handle(request, call) {
    const named = request.topics.map(({ name, partitions }) => ({ name, entries: partitions }))
    const found = await findPartitions(call, 'see-topic', named, ({ partitionIndex }) => partitionIndex)
    const isUncommitted = request.isolationLevel === READ_UNCOMMITTED
    const resultOf = await askPartitions(call, found, (topic, partition, { timestamp }) =>
      listOffset(call.caller, topic, partition, timestamp, isUncommitted),
    )
    const topics = request.topics.map(({ name }, index) => ({
      name,
      partitions: found[index]!.map((one) => ({ partitionIndex: one.partition, ...resultOf(one) })),
    }))
    return { topics }
  },
  reject: (request, { errorCode }) => ({
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  }),
})

/** Answers ListOffsets for one partition. An omitted field is encoded as -1, which means "none". */
async function listOffset(
  caller: Caller,
  topic: Topic,
  partition: number,
  timestamp: number,
  isUncommitted: boolean,
): Promise<{ readonly offset?: number; readonly timestamp?: number }> {
  if (timestamp >= 0 || timestamp === ASKS_FOR.highest) {
    const timestampMs = timestamp >= 0 ? Math.min(timestamp, Number.MAX_SAFE_INTEGER) : 'highest'
    const record = await lookUpTimestamp(caller, topic, partition, {
      kind: 'timestamp',
      timestampMs,
      isUncommitted,
    })
    return record === undefined
      ? {}
      : { offset: record.offset, timestamp: record.timestampMs, ...RECORDS_EPOCH }
  }
  if (timestamp < ASKS_FOR.pendingUpload)
    throw new KafkaError('UNSUPPORTED_VERSION', `The timestamp ${timestamp} has no meaning.`)
  if (timestamp <= ASKS_FOR.earliestLocal) {
    const tiers = await lookUpTiers(caller, topic, partition)
    if (timestamp !== ASKS_FOR.earliestLocal)
      return tiers === undefined
        ? {}
        : { offset: tiers.archivedBelow - Number(timestamp === ASKS_FOR.latestTiered), ...RECORDS_EPOCH }
    if (tiers !== undefined) return { offset: tiers.localFrom, ...RECORDS_EPOCH }
  }
  const kind = timestamp !== ASKS_FOR.latest ? 'earliest' : isUncommitted ? 'end' : 'latest'
  return { offset: await lookUpBound(caller, topic, partition, kind), ...RECORDS_EPOCH }
}

/** Every epoch ends where the log does, because a new leader never truncates committed records. */
export const offsetForLeaderEpoch = kafkaApi('OffsetForLeaderEpoch', {
  scope: 'partition',
  async handle(request, call) {
    const named = request.topics.map(({ topic, partitions }) => ({ name: topic, entries: partitions }))
    const found = await findPartitions(call, 'see-topic', named, ({ partition }) => partition)
    const resultOf = await askPartitions(call, found, async (topic, partition, { leaderEpoch }) => {
      const current = call.caller.ports.namedLeaders.of(topic.partitions[partition]!.group)?.epoch ?? 0
      return {
        endOffset: await lookUpBound(call.caller, topic, partition, 'end'),
        leaderEpoch: Math.max(0, Math.min(leaderEpoch, current)),
      }
    })
    const topics = request.topics.map(({ topic }, index) => ({
      topic,
      partitions: found[index]!.map((one) => ({ partition: one.partition, ...resultOf(one) })),
    }))
    return { topics }
  },
  reject: (request, { errorCode }) => ({
    topics: request.topics.map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partition }) => ({ partition, errorCode })),
    })),
  }),
})

export const deleteRecords = kafkaApi('DeleteRecords', {
  scope: 'partition',
  async handle(request, call) {
    const named = request.topics.map(({ name, partitions }) => ({ name, entries: partitions }))
    const found = await findPartitions(call, 'manage', named, ({ partitionIndex }) => partitionIndex)
    const resultOf = await askPartitions(call, found, (topic, partition, { offset }) =>
      trim(call.caller, topic, partition, offset),
    )
    const topics = request.topics.map(({ name }, index) => ({
      name,
      partitions: found[index]!.map((one) => ({
        partitionIndex: one.partition,
        lowWatermark: -1,
        ...resultOf(one),
      })),
    }))
    return { topics }
  },
  reject: (request, { errorCode }) => ({
    topics: request.topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, lowWatermark: -1 })),
    })),
  }),
})

async function trim(
  caller: Caller,
  topic: Topic,
  partition: number,
  offset: number,
): Promise<{ readonly lowWatermark: number }> {
  if (topic.config.cleanup === 'compact')
    throw new KafkaError(
      'POLICY_VIOLATION',
      `Topic '${topic.name}' is compacted, and would lose latest values.`,
    )
  if (offset < TRIM_TO_END || !Number.isSafeInteger(offset))
    throw new KafkaError('OFFSET_OUT_OF_RANGE', `${offset} is not an offset.`)
  const beforeOffset = offset === TRIM_TO_END ? await lookUpBound(caller, topic, partition, 'latest') : offset
  return { lowWatermark: await new AdminRequest(caller).trim(topic, partition, beforeOffset) }
}
