import { CODEC } from '../../../base/codec/kafka/batch-format.ts'
import { PollReader, type PollResult } from '../../service/read/poll-reader.ts'
import { LeaderHints } from '../cluster/leaders.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { KAFKA_ERROR, type KafkaFailure } from '../wire/errors.ts'
import { gapFiller, kafkaBatches } from './batch-writer.ts'
import { ClientRack } from './client-rack.ts'
import { findPartitions } from './named-partitions.ts'

const FETCH_IDS_FROM = 13
const ZSTD_FROM = 10
/** The isolation level that is the default of most clients. */
export const READ_UNCOMMITTED = 0
/** Replaces the records of a former leader. The client may have asked the new one too, and kafka-python's iterator would return both copies. */
const MOVED = { errorCode: KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER, errorMessage: '' }

/** Fetch sessions only make requests smaller, so the broker always declines them by returning session id 0. */
export const fetchRecords = kafkaApi('Fetch', {
  scope: 'partition',
  rate: 'readBytesPerSecond',
  async handle(request, call) {
    const { caller, connection, version } = call
    // Reject an incremental fetch. It lists only the partitions that changed, and this broker keeps no fetch sessions.
    if (request.sessionEpoch > 0) return { errorCode: KAFKA_ERROR.FETCH_SESSION_ID_NOT_FOUND }
    const named = request.topics.map(({ topic, topicId, partitions }) => ({
      name: topic,
      topicId: version >= FETCH_IDS_FROM ? topicId : undefined,
      entries: partitions,
    }))
    const found = await findPartitions(call, 'read', named, ({ partition }) => partition)
    const all = found.flat()
    const rack = new ClientRack(call, request.rackId)
    const nearer = all.map(({ topic, partition }) => topic && rack.nearerReplica(topic, partition))
    const partitions = all.flatMap(({ topic, partition, entry }, at) =>
      topic === undefined || nearer[at] !== undefined
        ? []
        : { topic, partition, fromOffset: entry.fetchOffset, bytesMax: entry.partitionMaxBytes },
    )
    const isUncommitted = request.isolationLevel === READ_UNCOMMITTED
    const results = await connection.state(PollReader).poll(caller, {
      partitions,
      bytesMax: request.maxBytes,
      bytesMin: request.minBytes,
      // Do not long-poll if any partition has an error or a nearer replica. As in Kafka, both are reported at once.
      waitMs: partitions.length < all.length || all.length === 0 ? 0 : request.maxWaitMs,
      isUncommitted,
      staysLocal: rack.isHere,
      left: call.signal,
      kafkaCodecMax: version >= ZSTD_FROM ? CODEC.zstd : CODEC.lz4,
      encode: kafkaBatches,
    })
    const hints = new LeaderHints(call)
    let [position, asked] = [0, 0]
    const responses = request.topics.map(({ topic, topicId }, index) => ({
      topic,
      topicId,
      partitions: found[index]!.map(({ topic: known, partition, entry, failure }) => {
        const preferredReadReplica = nearer[asked++]
        if (preferredReadReplica !== undefined)
          return { ...notFetched(partition, { errorCode: KAFKA_ERROR.NONE }), preferredReadReplica }
        if (failure !== undefined) return notFetched(partition, failure)
        const result = fetched(call, results[position++]!, isUncommitted)
        const hasMoved = hints.hasMoved(known, partition, entry.currentLeaderEpoch)
        return hints.add(known, partition, hasMoved ? notFetched(partition, MOVED) : result)
      }),
    }))
    return { responses, nodeEndpoints: hints.nodeEndpoints }
  },
  reject: (request, failure) => ({
    responses: request.topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) => notFetched(partition, failure)),
    })),
  }),
})

function fetched(call: KafkaCall, result: PollResult, isUncommitted: boolean) {
  const { wanted, bounds, parts, recordsEnd, nextOffset } = result
  if (bounds === undefined) return notFetched(wanted.partition, call.failure(result.error))
  call.caller.meter.pay('readBytesPerSecond', result.byteCount)
  return {
    partitionIndex: wanted.partition,
    highWatermark: bounds.logEnd ?? bounds.highWatermark,
    lastStableOffset: bounds.highWatermark,
    logStartOffset: bounds.logStart,
    // The list is always empty, because the log already filters out aborted records.
    abortedTransactions: isUncommitted ? null : [],
    records: nextOffset > recordsEnd ? [...parts, gapFiller(nextOffset - 1, call.caller.wallMs())] : parts,
  }
}

function notFetched(partitionIndex: number, { errorCode }: Pick<KafkaFailure, 'errorCode'>) {
  return { partitionIndex, errorCode, highWatermark: -1, abortedTransactions: null, records: [] }
}
