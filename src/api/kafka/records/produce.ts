import { loadCodec } from '../../../base/codec/kafka/compression.ts'
import { hasCode, SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { BATCH_BYTES_MAX, kafkaIdempotency } from '../../../services/log/port/record.ts'
import type { RecordSpans } from '../../../services/log/port/record-spans.ts'
import { BatchProducer, type AdmitBatch } from '../../service/produce/batch-producer.ts'
import { mismatchText } from '../../../base/json-schema/mismatch.ts'
import type { PlacedMismatch } from '../../service/schemas/topic-schema.ts'
import { produceRulesOf } from '../admin/topic-config.ts'
import { LeaderHints } from '../cluster/leaders.ts'
import { kafkaApi, type KafkaCall } from '../handler.ts'
import { ProduceTransaction } from '../transactions/partitions.ts'
import { KafkaError } from '../wire/errors.ts'
import type { Request, Response } from '../wire/messages.ts'
import { BatchOutcomes, type PartitionOutcome, type StartedBatch } from './batch-outcomes.ts'
import { readBatchHeader, readBatchRecords, type SentBatch } from './batch-reader.ts'
import { findPartitions, partitionTurn } from './named-partitions.ts'
import { BrokenRule, brokenRuleOf } from './record-rules.ts'

const TOPIC_IDS_FROM = 13
/** The valid values of `acks`. All of them replicate to a majority; with 0, the client just does not wait for the result. */
const ACKS = [0, 1, -1]
const RECORD_ERRORS_MAX = 1_000

interface Write {
  readonly request: Request<'Produce'>
  readonly call: KafkaCall
  readonly admit: AdmitBatch
}

export const produceRecords = kafkaApi('Produce', {
  scope: 'partition',
  isPipelined: true,
  rate: 'produceBytesPerSecond',
  async handle(request, call) {
    const { caller, connection } = call
    caller.meter.pay('produceBytesPerSecond', call.byteCount)
    if (!ACKS.includes(request.acks))
      throw new KafkaError('INVALID_REQUIRED_ACKS', `acks is ${request.acks}. Use 0, 1 or all.`)
    const started = await connection
      .state(BatchProducer)
      .inOrder(caller, (admit) => startAll({ request, call, admit }))
    const outcomes = await connection.state(BatchOutcomes).collect(started)
    const hints = new LeaderHints(call)
    const response = respond(request, call, (position, partition) => {
      const { group } = started[position]!
      return hints.add(group && caller.ports.topics.ofGroup(group), partition, outcomes[position]!)
    })
    return response && { ...response, nodeEndpoints: hints.nodeEndpoints }
  },
  reject: (request, failure, call) => respond(request, call, () => failure),
})

/** Starts appending each partition's batch, in request order. The returned outcome promises resolve with errors, and never reject. */
async function startAll(write: Write): Promise<StartedBatch[]> {
  const { request, call } = write
  const named = request.topicData.map(({ name, topicId, partitionData }) => ({
    name,
    topicId: call.version >= TOPIC_IDS_FROM ? topicId : undefined,
    entries: partitionData,
  }))
  const found = (await findPartitions(call, 'produce', named, ({ index }) => index)).flat()
  call.caller.meter.payPartitions(found.length)
  const transactions =
    request.transactionalId === null
      ? undefined
      : new ProduceTransaction(call, request.transactionalId, found)
  const started: StartedBatch[] = []
  for (const { topic, partition, entry, failure } of found) {
    const group = topic?.partitions[partition]?.group
    let producer: SentBatch['producer']
    try {
      if (failure !== undefined) {
        started.push({ group, outcome: failure })
        continue
      }
      const sent = readBatchHeader(entry.records)
      producer = sent.producer
      started.push({ group, producer, ...(await start(write, { topic, partition, sent }, transactions)) })
    } catch (error) {
      started.push({ group, producer, outcome: call.failure(error) })
      await partitionTurn(call)
    }
  }
  return started
}

/** Validates one partition's batch, and resolves as soon as its append has begun. `outcome` gives the eventual result. */
async function start(
  { call, admit }: Write,
  { topic, partition, sent }: { topic: Topic; partition: number; sent: SentBatch },
  transactions: ProduceTransaction | undefined,
): Promise<{ readonly outcome: PartitionOutcome | Promise<PartitionOutcome> }> {
  const { codec, producer } = sent
  const mayResume = call.connection.state(BatchOutcomes).begin(topic.partitions[partition]!.group, producer)
  const rules = produceRulesOf(topic.config)
  const { batchBytesMax, usesAppendTime } = rules
  const byteCount = sent.bytes.length
  const refusal = byteCount > batchBytesMax ? batchTooLarge(topic, byteCount, batchBytesMax) : undefined
  // Reject a batch over the topic's size limit, unless it could be an idempotent retry of one stored before that limit was lowered.
  if (refusal !== undefined && (producer === undefined || byteCount > BATCH_BYTES_MAX)) throw refusal
  if (sent.isTransactional && transactions === undefined)
    throw new KafkaError(
      'INVALID_TXN_STATE',
      'The batch is transactional, but the request has no transactional id.',
    )
  const transaction = sent.isTransactional ? await transactions!.of(producer!) : undefined
  if (transaction !== undefined && 'errorCode' in transaction) return { outcome: transaction }
  await loadCodec(codec)
  const unpack = () => readBatchRecords(sent, usesAppendTime)
  const isCompressed = codec !== 0
  const check = (records: RecordSpans) =>
    refusal ?? brokenRuleOf(records, rules, isCompressed, call.caller.ports.cluster)
  const batch = await admit({ topic, partition, byteCount, isCompressed, check, unpack })
  const idempotency = producer && kafkaIdempotency(producer.id, producer.epoch, producer.seq, mayResume)
  const outcome = batch
    .append(idempotency, transaction)
    .finally(batch.end)
    .then(
      ({ baseOffset = -1, appendedAtMs }) => ({
        baseOffset,
        logAppendTimeMs: usesAppendTime ? appendedAtMs : -1,
      }),
      (error: unknown) => {
        if (hasCode(error, 'key-required')) return keylessRecords(call, error)
        if (hasCode(error, 'schema-mismatch')) return mismatchedRecords(call, error)
        return (transactions?.appendFailure ?? call.failure)(withOwnCode(error))
      },
    )
  return { outcome }
}

/** Singles out the errors for which Kafka has a more specific code than Synod. */
function withOwnCode(error: unknown): unknown {
  if (error instanceof BrokenRule) return new KafkaError(error.kafkaCode, error.message)
  const isUnknown = hasCode(error, 'sequence-gap') && error.facts['isUnknown'] === true
  return isUnknown ? new KafkaError('UNKNOWN_PRODUCER_ID', error.message) : error
}

function batchTooLarge({ name }: Topic, byteCount: number, bytesMax: number): SynodError {
  return new SynodError(
    'record-too-large',
    `The batch has ${byteCount} bytes, and max.message.bytes of topic '${name}' is ${bytesMax}.`,
    { hint: 'Send smaller batches, or raise that setting.' },
  )
}

/** The error for keyless records in a compacted topic, listing their indexes (KIP-467). It replaces the usual HTTP-specific message. */
function keylessRecords(call: KafkaCall, error: SynodError) {
  const indexes = (error.facts['indexes'] as number[]).slice(0, RECORD_ERRORS_MAX)
  return {
    ...call.failure(error),
    errorMessage: 'The topic is compacted, so each record needs a key.',
    recordErrors: indexes.map((batchIndex) => ({ batchIndex })),
  }
}

function mismatchedRecords(call: KafkaCall, error: SynodError) {
  const errors = error.facts['errors'] as PlacedMismatch[]
  const message = (each: PlacedMismatch) =>
    `The record does not match the topic's schema: ${mismatchText(each)}.`
  return {
    ...call.failure(error),
    errorMessage: `Record ${errors[0]!.index} of the batch does not match the topic's schema: ${mismatchText(errors[0]!)}.`,
    recordErrors: errors.map((each) => ({ batchIndex: each.index!, batchIndexErrorMessage: message(each) })),
  }
}

function respond(
  request: Request<'Produce'>,
  call: KafkaCall,
  outcomeAt: (position: number, partition: number) => PartitionOutcome,
): Response<'Produce'> | undefined {
  let position = 0
  const responses = request.topicData.map(({ name, topicId, partitionData }) => ({
    name,
    topicId,
    partitionResponses: partitionData.map(({ index }) => ({
      index,
      baseOffset: -1,
      ...outcomeAt(position++, index),
    })),
  }))
  if (request.acks !== 0) return { responses }
  // A producer with acks=0 gets no response, so the broker reports an error by disconnecting. The producer then reloads its metadata.
  if (
    responses.some(({ partitionResponses }) => partitionResponses.some((outcome) => 'errorCode' in outcome))
  )
    call.connection.close()
  return undefined
}
