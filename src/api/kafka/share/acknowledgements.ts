import type { Topic } from '../../../base/topic.ts'
import { recordIdText } from '../../service/groups/deliveries.ts'
import type { ShareVerdict, ShareWorker } from '../../service/groups/share-worker.ts'
import type { KafkaCall } from '../handler.ts'
import { topicOfKafkaId } from '../topic-ids.ts'
import { KafkaError, type KafkaFailure } from '../wire/errors.ts'
import type { Request } from '../wire/messages.ts'

/** The action for each of Kafka's acknowledge types. Type 0 (an offset without a record) counts as accepted: it needs no delivery. */
const VERDICTS = ['accept', 'accept', 'release', 'reject', 'renew'] as const

type Topics = Request<'ShareAcknowledge'>['topics']
type Partition = Topics[number]['partitions'][number]

/** The error of each partition's acknowledgements, or undefined for success, by Kafka topic id and partition. */
export type AckResults = Map<string, Map<number, KafkaFailure | undefined>>

export function unknownTopicId(): KafkaError {
  return new KafkaError('UNKNOWN_TOPIC_ID', 'This broker knows no topic with this id.')
}

/** Applies a request's acks, and returns a result for each partition that had any. One invalid ack fails its whole partition. */
export async function acknowledge(worker: ShareWorker, topics: Topics, call: KafkaCall): Promise<AckResults> {
  const results: AckResults = new Map()
  const failureOf = (error: unknown) => call.failure(error, { scope: 'partition' })
  const settling = [...byTopic(topics)].map(async ([topicId, partitions]) => {
    const topic = topicOfKafkaId(call.caller, topicId)
    const own = new Map<number, KafkaFailure | undefined>()
    const verdicts: ShareVerdict[] = []
    results.set(topicId, own)
    for (const partition of partitions.values()) {
      try {
        if (topic === undefined) throw unknownTopicId()
        for (const verdict of verdictsOf(worker, topic, partition)) verdicts.push(verdict)
        own.set(partition.partitionIndex, undefined)
      } catch (error) {
        own.set(partition.partitionIndex, failureOf(error))
      }
    }
    if (verdicts.length === 0) return
    try {
      const lost = await worker.settle(topic!, verdicts)
      for (const record of lost)
        own.set(record.partition, own.get(record.partition) ?? failureOf(notHeld(record)))
    } catch (error) {
      const failure = failureOf(error)
      for (const { partition } of verdicts) own.set(partition, failure)
    }
  })
  await Promise.all(settling)
  return results
}

function byTopic(topics: Topics): Map<string, Map<number, Partition>> {
  const all = new Map<string, Map<number, Partition>>()
  for (const { topicId, partitions } of topics)
    for (const partition of partitions.filter(
      ({ acknowledgementBatches }) => acknowledgementBatches.length > 0,
    )) {
      const own = all.get(topicId) ?? new Map<number, Partition>()
      if (own.has(partition.partitionIndex))
        throw new KafkaError(
          'INVALID_REQUEST',
          'The request has acknowledgements for one partition in two places.',
        )
      all.set(topicId, own.set(partition.partitionIndex, partition))
    }
  return all
}

/** Expands acknowledged offset ranges to one action per record. Throws at the first record not leased to this consumer. */
function verdictsOf(
  worker: ShareWorker,
  topic: Topic,
  { partitionIndex, acknowledgementBatches }: Partition,
) {
  const verdicts: ShareVerdict[] = []
  let end = 0
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of acknowledgementBatches) {
    const count = lastOffset - firstOffset + 1
    const hasTypes = (types.length === 1 || types.length === count) && types.every((type) => type in VERDICTS)
    if (firstOffset < end || count < 1 || !hasTypes)
      throw new KafkaError(
        'INVALID_REQUEST',
        'Acknowledgements must ascend without overlap, and have one type from 0 to 4 for the range or for each offset.',
      )
    end = lastOffset + 1
    for (let step = 0; step < count; step++) {
      const as = VERDICTS[types[step] ?? types[0]!]!
      const verdict = { partition: partitionIndex, offset: firstOffset + step, as }
      if (worker.holds(topic, verdict)) verdicts.push(verdict)
      // An offset that the consumer does not hold is an error, unless it is a gap (type 0), which clients may list between ranges.
      else if (types[step] !== 0) throw notHeld(verdict)
    }
  }
  return verdicts
}

function notHeld(record: Pick<ShareVerdict, 'partition' | 'offset'>): KafkaError {
  const detail = `This consumer does not hold record ${recordIdText(record)}. It was acknowledged before, or its lock has expired.`
  return new KafkaError('INVALID_RECORD_STATE', detail)
}
