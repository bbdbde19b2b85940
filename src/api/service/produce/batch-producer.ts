import { hasCode, rejectInternalTopic, SynodError } from '../../../base/errors.ts'
import { majority } from '../../../base/majority.ts'
import { SerialQueue } from '../../../base/time/serial-queue.ts'
import { isCompacted, TOPIC_SETTINGS } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { AppendReceipt, AppendRequest } from '../../../services/log/port/log.ts'
import {
  ABSENT,
  nextSpan,
  SPAN,
  spanBytes,
  type RecordSpans,
} from '../../../services/log/port/record-spans.ts'
import { BATCH_BYTES_MAX, type Idempotency } from '../../../services/log/port/record.ts'
import type { TransactionRef } from '../../../services/log/port/transaction.ts'
import type { Caller } from '../caller.ts'
import { retryFor } from '../log-reads.ts'
import { schemaRefusal, type SentValues } from '../schemas/topic-schema.ts'
import { findPartition } from '../topics.ts'
import { keyRequired, recordTooLarge } from './plan.ts'
import { DEADLINE_GRACE_MS, lateAppend } from './write.ts'

/** A connection admits no further batch while it is storing this much. So one fast producer never fills the write queue. */
const WINDOW_BYTES = 3 * 1024 * 1024
/** After its batches have decompressed to this much, a request gets 'overloaded' for the rest. */
const INFLATED_BYTES_MAX = 4 * BATCH_BYTES_MAX
/** The log stores about this much per record besides its fields. */
const RECORD_OVERHEAD_BYTES = 16
const NUMBER_BYTES = 8

/** A batch for one partition, in the format of a protocol. */
export interface SentRecords {
  readonly topic: Topic
  readonly partition: number
  /** The size of the batch as the client sent it. */
  readonly byteCount: number
  /** A compressed batch may expand to as much as `BATCH_BYTES_MAX` when it is unpacked. */
  readonly isCompressed: boolean
  /** Returns an error if the batch breaks a Kafka topic config. It then fails, unless it is a retry of a batch already stored. */
  check(records: RecordSpans): SynodError | undefined
  unpack(): RecordSpans
}

/** A batch that has been admitted to the write queue. Always call `end`. */
export interface AdmittedBatch {
  append(idempotency: Idempotency | undefined, transaction?: TransactionRef): Promise<AppendReceipt>
  readonly end: () => void
}

export type AdmitBatch = (batch: SentRecords) => Promise<AdmittedBatch>

/** The state that the batches of one request share. */
interface BatchRequest {
  readonly caller: Caller
  readonly giveUpAtMs: number
  inflatedBytes: number
}

/**
 * Stores the batches of one connection, whose producer chooses the partitions and sends requests without waiting for responses. Rejecting a
 * batch would reorder its records, so under load it is slowed down first.
 */
export class BatchProducer {
  readonly #requests = new SerialQueue()
  #storingBytes = 0
  #onCapacity: (() => void) | undefined

  /**
   * Runs the `start` callbacks of requests one at a time. Each must admit its batches in order, and begin each append without awaiting it.
   * Appends then begin in the order in which they were sent, even if some had to wait for admission.
   */
  inOrder<Result>(caller: Caller, start: (admit: AdmitBatch) => Promise<Result>): Promise<Result> {
    const { timers, produceTimeoutMs } = caller.options
    const request = { caller, giveUpAtMs: timers.nowMs() + produceTimeoutMs, inflatedBytes: 0 }
    return this.#requests.run(() => start((batch) => this.#admit(request, batch)))
  }

  /** Authorizes and unpacks a batch, and waits for space in the write queue. Errors include 'overloaded' and 'partition-not-found'. */
  async #admit(request: BatchRequest, batch: SentRecords): Promise<AdmittedBatch> {
    const { caller } = request
    const { topic, partition } = batch
    const { timers } = caller.options
    // Require the right to the whole topic: a caller restricted to some record keys must not choose the partition or a producer id.
    caller.authorize({ rule: 'produce', topic: topic.name })
    rejectInternalTopic(topic.name)
    findPartition(topic, partition)
    while (this.#storingBytes >= WINDOW_BYTES)
      await new Promise<void>((resolve) => (this.#onCapacity = resolve))
    let byteCount = batch.byteCount
    const attempt = async (): Promise<AdmittedBatch> => {
      const records = await unpackInTurn(request, batch, byteCount)
      let refusal = batch.check(records) ?? refusalOf(batch, records)
      byteCount = memoryOf(records)
      const leave = caller.service.admission.enter(caller.meter.writer, byteCount)
      try {
        // The write queue counts the records while they wait for their check.
        if (topic.config.schema !== null) refusal ??= await schemaRefusal(caller, topic, valuesOf(records))
      } catch (error) {
        leave()
        throw error
      }
      this.#storingBytes += byteCount
      return {
        append: (idempotency, transaction) =>
          appendSpans(caller, {
            topic,
            partition,
            records,
            idempotency,
            transaction,
            refusal,
            expectedOffset: undefined,
            acks: acksOf(topic, partition),
            holder: caller.meter.holder,
          }),
        end: () => {
          leave()
          this.#storingBytes -= byteCount
          this.#onCapacity?.()
        },
      }
    }
    const mayRetry = (error: unknown) =>
      hasCode(error, 'overloaded') && request.inflatedBytes < INFLATED_BYTES_MAX
    return retryFor(request.giveUpAtMs - timers.nowMs(), timers, attempt, mayRetry)
  }
}

/**
 * Estimates the memory of a decoded batch, including the four numbers that locate each record header. Tiny headers can multiply the size,
 * so their effect is capped at the maximum batch size; otherwise one batch could fill the write queue for all callers.
 */
function memoryOf({ bytes, timestamps, fields }: RecordSpans): number {
  const headerNumbers = fields.length - SPAN.headers * timestamps.length
  const byteCount = Math.min(bytes.length + NUMBER_BYTES * headerNumbers, BATCH_BYTES_MAX)
  return byteCount + RECORD_OVERHEAD_BYTES * timestamps.length
}

/**
 * Decodes a batch when the scheduler allows. The bytes that decompression adds (the maximum if it fails) count against the caller's rate
 * limit. To avoid wasted work, it first checks that `queuedBytes`, the batch's size as far as known, fits in the write queue.
 */
async function unpackInTurn(
  request: BatchRequest,
  batch: SentRecords,
  queuedBytes: number,
): Promise<RecordSpans> {
  const { service, meter, account } = request.caller
  const unpack = async (): Promise<RecordSpans> => {
    await service.unpackTurns.enter(batch.byteCount, account.turn)
    service.admission.check(meter.writer, queuedBytes)
    if (!batch.isCompressed) return batch.unpack()
    let byteCount = BATCH_BYTES_MAX
    try {
      const records = batch.unpack()
      byteCount = records.bytes.length
      return records
    } finally {
      request.inflatedBytes += byteCount
      meter.pay('produceBytesPerSecond', Math.max(0, byteCount - batch.byteCount))
      void service.unpackTurns.enter(byteCount, account.turn)
    }
  }
  if (!batch.isCompressed) return unpack()
  if (request.inflatedBytes >= INFLATED_BYTES_MAX)
    throw new SynodError('overloaded', `The request decompresses to more than ${INFLATED_BYTES_MAX} bytes.`, {
      hint: 'Send this batch again in another request.',
    })
  // Decompress one batch at a time. The cost is known only afterwards, so a thousand small batches could otherwise block the event loop.
  return service.queues.decompressions.run(meter.holder, unpack)
}

/** Kafka's `min.insync.replicas` promises that many copies of each acknowledged record. Above a majority, that takes `acks=all`. */
function acksOf({ config: { minInSync }, partitions }: Topic, partition: number): AppendRequest['acks'] {
  return minInSync !== null && minInSync > majority(partitions[partition]!.replicas.length)
    ? 'all'
    : 'majority'
}

/** Checks the records against the topic's settings. Returns 'record-too-large', or 'key-required' with the offenders' `indexes`. */
function refusalOf(
  { topic, isCompressed }: SentRecords,
  { bytes, fields }: RecordSpans,
): SynodError | undefined {
  // Kafka limits only the compressed size, and connectors rely on that. A limit below the default is a safeguard, and holds for all.
  const { default: usual, max } = TOPIC_SETTINGS.maxRecordBytes
  const bytesMax = isCompressed && topic.config.maxRecordBytes >= usual ? max : topic.config.maxRecordBytes
  const needsKeys = isCompacted(topic.config)
  if (bytes.length <= bytesMax && !needsKeys) return undefined
  const indexes: number[] = []
  for (let at = 0, index = 0; at < fields.length; at = nextSpan(fields, at), index++) {
    if (spanBytes(fields, at) > bytesMax) return recordTooLarge(spanBytes(fields, at), bytesMax, index)
    if (needsKeys && fields[at + SPAN.keyLength] === ABSENT) indexes.push(index)
  }
  return indexes.length > 0 ? keyRequired(topic, indexes[0], { indexes }) : undefined
}

function valuesOf({ bytes, fields }: RecordSpans): SentValues {
  const starts: number[] = []
  for (let at = 0; at < fields.length; at = nextSpan(fields, at)) starts.push(at)
  return {
    count: starts.length,
    place: (index) => ({ index }),
    at(index) {
      const [from, length] = [
        fields[starts[index]! + SPAN.value]!,
        fields[starts[index]! + SPAN.valueLength]!,
      ]
      const value = bytes.subarray(from, from + Math.max(0, length))
      return { form: length === ABSENT ? 'tombstone' : 'unknown', value }
    },
  }
}

function appendSpans(caller: Caller, request: AppendRequest): Promise<AppendReceipt> {
  const { topic, partition } = request
  return new Promise((resolve, reject) => {
    caller.authorize({ rule: 'produce', topic: topic.name })
    const { service, ports, options } = caller
    const timeoutMs = options.produceTimeoutMs + DEADLINE_GRACE_MS
    const startedAtMs = performance.now()
    const pending = service.appends.add(startedAtMs + timeoutMs, () =>
      reject(lateAppend(partition, timeoutMs)),
    )
    void ports.log
      .append(request)
      .then(resolve, reject)
      .then(() => {
        options.stages.append(performance.now() - startedAtMs)
        return service.appends.remove(pending)
      })
  })
}
