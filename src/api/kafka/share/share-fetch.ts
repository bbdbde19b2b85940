import { sleep } from '../../../base/time/clock.ts'
import type { LeasedRecord } from '../../../services/groups/port/groups.ts'
import { GROUP_SETTINGS } from '../../../services/groups/port/settings.ts'
import type { ShareSource } from '../../service/groups/share-worker.ts'
import { LeaderHints, NO_LEADER } from '../cluster/leaders.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { kafkaBatches } from '../records/batch-writer.ts'
import { kafkaTopicId, topicOfKafkaId } from '../topic-ids.ts'
import { KAFKA_ERROR, KafkaError } from '../wire/errors.ts'
import type { Request, Response } from '../wire/messages.ts'
import { acknowledge, unknownTopicId } from './acknowledgements.ts'
import { inShareSession, SESSION_EPOCH, updateSession, type ShareSession } from './sessions.ts'

const DELIVERY_COUNT_MAX = 2 ** 15 - 1
/** How long to delay a ShareFetch response that has errors and no records, because clients fetch again immediately. */
const ERROR_PAUSE_MS = 100

type PartitionData = NonNullable<
  NonNullable<Response<'ShareFetch'>['responses']>[number]['partitions']
>[number]
type AddData = (topicId: string, partition: number, data: PartitionData) => void

const shareFetch = kafkaApi('ShareFetch', {
  scope: 'group',
  rate: 'readBytesPerSecond',
  handle(request, call) {
    const hasAcks = request.topics.some(({ partitions }) =>
      partitions.some((each) => each.acknowledgementBatches.length > 0),
    )
    if (request.shareSessionEpoch === SESSION_EPOCH.open && hasAcks)
      throw new KafkaError(
        'INVALID_REQUEST',
        'The request that opens a share session cannot acknowledge records.',
      )
    return inShareSession(request, call, async (session) => {
      const topics = new Map<string, Map<number, PartitionData>>()
      const hints = new LeaderHints(call)
      const add: AddData = (topicId, partitionIndex, data) => {
        const hinted = hints.add(topicOfKafkaId(call.caller, topicId), partitionIndex, data)
        const own = topics.get(topicId) ?? new Map<number, PartitionData>()
        const known = own.get(partitionIndex) ?? { partitionIndex, currentLeader: NO_LEADER }
        topics.set(topicId, own.set(partitionIndex, { ...known, ...hinted }))
      }
      updateSession(session, request)
      for (const [topicId, partitions] of await acknowledge(session.worker, request.topics, call))
        for (const [partition, failure] of partitions)
          add(topicId, partition, {
            acknowledgeErrorCode: failure?.errorCode,
            acknowledgeErrorMessage: failure?.errorMessage,
          })
      if (request.shareSessionEpoch !== SESSION_EPOCH.close && request.maxRecords > 0 && !request.isRenewAck)
        await fetchRecords(session, request, call, add)
      const responses = Array.from(topics, ([topicId, partitions]) => ({
        topicId,
        partitions: [...partitions.values()],
      }))
      return { acquisitionLockTimeoutMs: lockMsOf(session), responses, nodeEndpoints: hints.nodeEndpoints }
    })
  },
  reject: (_, failure) => failure,
})

const shareAcknowledge = kafkaApi('ShareAcknowledge', {
  scope: 'group',
  handle(request, call) {
    if (request.shareSessionEpoch === SESSION_EPOCH.open)
      throw new KafkaError('INVALID_SHARE_SESSION_EPOCH', 'Only a ShareFetch can open a share session.')
    return inShareSession(request, call, async (session) => {
      const results = await acknowledge(session.worker, request.topics, call)
      const responses = request.topics.map(({ topicId, partitions }) => ({
        topicId,
        partitions: partitions.map(({ partitionIndex }) => ({
          partitionIndex,
          currentLeader: NO_LEADER,
          ...results.get(topicId)?.get(partitionIndex),
        })),
      }))
      return { acquisitionLockTimeoutMs: lockMsOf(session), responses }
    })
  },
  reject: (_, failure) => failure,
})

export const SHARE_FETCH_APIS = [shareFetch, shareAcknowledge]

function lockMsOf({ worker }: ShareSession): number {
  return worker.leaseMs ?? GROUP_SETTINGS.leaseMs.default
}

async function fetchRecords(
  session: ShareSession,
  request: Request<'ShareFetch'>,
  call: KafkaCall,
  add: AddData,
) {
  const { caller, signal } = call
  let [hasErrors, byteCount] = [false, 0]
  const fail = (topicId: string, partitions: Iterable<number>, error: unknown): void => {
    const failure = call.failure(error, { scope: 'partition' })
    // Replace REQUEST_TIMED_OUT, which clients do not expect here. Records that the fetch may have leased return when the lease expires.
    const errorCode =
      failure.errorCode === KAFKA_ERROR.REQUEST_TIMED_OUT
        ? KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER
        : failure.errorCode
    for (const partition of partitions) add(topicId, partition, { ...failure, errorCode })
    hasErrors = true
  }
  const sources: ShareSource[] = []
  for (const [topicId, wanted] of session.partitions) {
    const topic = topicOfKafkaId(caller, topicId)
    const exists = (partition: number) => topic?.partitions[partition] !== undefined
    const partitions = [...wanted].filter(exists).sort((a, b) => a - b)
    if (partitions.length > 0) sources.push({ topic: topic!, partitions })
    if (partitions.length === wanted.size) continue
    const error = topic
      ? new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', 'The topic has no such partition.')
      : unknownTopicId()
    fail(
      topicId,
      [...wanted].filter((partition) => !exists(partition)),
      error,
    )
  }
  const waitMs = Math.max(0, request.maxWaitMs)
  const limits = { recordsMax: request.maxRecords, bytesMax: request.maxBytes, waitMs, signal }
  for (const outcome of await session.worker.fetch(sources, limits)) {
    const topicId = kafkaTopicId(outcome.topic)
    if ('error' in outcome) fail(topicId, outcome.partitions, outcome.error)
    else
      for (const partition of new Set(outcome.fetched.records.map((leased) => leased.partition))) {
        const data = encodeLeased(outcome.fetched.records.filter((leased) => leased.partition === partition))
        for (const part of data.records) byteCount += part.length
        add(topicId, partition, data)
      }
  }
  caller.meter.pay('readBytesPerSecond', byteCount)
  if (hasErrors && byteCount === 0) await sleep(caller.options.timers, Math.min(waitMs, ERROR_PAUSE_MS))
}

/** Encodes exactly the leased records of one partition. It sorts them by offset, because retries are leased in order of their due time. */
function encodeLeased(leased: LeasedRecord[]) {
  const acquiredRecords: { firstOffset: number; lastOffset: number; deliveryCount: number }[] = []
  const slices: { batch: LeasedRecord['batch']; from: number; until: number }[] = []
  for (const {
    batch,
    record: { offset },
    attempt,
  } of leased.sort((a, b) => a.record.offset - b.record.offset)) {
    const deliveryCount = Math.min(attempt, DELIVERY_COUNT_MAX)
    const [range, slice] = [acquiredRecords.at(-1), slices.at(-1)]
    if (range?.lastOffset === offset - 1 && range.deliveryCount === deliveryCount) range.lastOffset = offset
    else acquiredRecords.push({ firstOffset: offset, lastOffset: offset, deliveryCount })
    if (slice?.batch === batch && slice.until === offset) slice.until++
    else slices.push({ batch, from: offset, until: offset + 1 })
  }
  return {
    acquiredRecords,
    records: slices.flatMap(({ batch, from, until }) => kafkaBatches(batch, from, until)),
  }
}
