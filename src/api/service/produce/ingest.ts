import { createHash } from 'node:crypto'

import { invalidParameter, type SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import type { Idempotency } from '../../../services/log/port/record.ts'
import type { Caller, Interrupt } from '../caller.ts'
import { schemaRefusal } from '../schemas/topic-schema.ts'
import { draining } from '../service.ts'
import { findOrCreateTopic } from '../topics.ts'
import { IngestLane, type IngestLine, type LaneOwner } from './ingest-lane.ts'
import { isKeyProducer, keyProducerOptions } from './key-producers.ts'
import {
  allowsGaps,
  checkKeyProducer,
  checkRecord,
  onePartitionOption,
  pinnedPartition,
  withoutRecordRules,
  type AppendOptions,
  type PlacedDraft,
} from './plan.ts'

/** An ingest (a streaming produce request) takes no further line while this many records wait for their receipts. */
export const INGEST_RECORDS_MAX = 10_000

/** Authorizes a streaming produce request, and finds or creates its topic. Throws 'invalid-parameter' for unsupported options. */
export async function findIngestTopic(
  caller: Caller,
  topicName: string,
  options: AppendOptions,
): Promise<Topic> {
  caller.authorize({ rule: 'produce-keys', topic: topicName })
  if (allowsGaps(options))
    throw invalidParameter(
      'An ingest numbers each line, so it cannot use Producer-Gaps.',
      'Send the records to …/batches.',
    )
  if (options.idempotency?.kind === 'key' && options.expectedOffset !== undefined)
    throw invalidParameter(
      'The ingest has an Idempotency-Key and an Expected-Offset.',
      'Expected-Offset applies to one partition: send it with Producer-Id, or without either.',
    )
  return findOrCreateTopic(caller, topicName)
}

/**
 * A streaming produce request. It stores any number of records, called lines, and returns their receipts in order. It bypasses the write
 * queue, and is bounded by its own limit on unacknowledged lines. Always call `end`.
 */
export class Ingest implements LaneOwner {
  readonly caller: Caller
  readonly isKeyed: boolean
  readonly #options: AppendOptions
  readonly #isKeyProducer: boolean
  readonly #firstTopic: Topic
  readonly #onChange: () => void
  readonly #lanes = new Map<number, IngestLane>()
  readonly #interrupt: Interrupt
  readonly #unwatchTopic: () => void
  #topic: Topic
  /** The partition chosen for all lines whose partition is not determined by a key or by the request. */
  #free: number | undefined
  /** The queue of lines whose receipts have not been handed out yet, in upload order. It starts at index `#head`. */
  #lines: IngestLine[] = []
  #head = 0
  #waitingBytes = 0
  #acceptedCount = 0
  #stopError: unknown

  /** `onChange` is called when lines have been stored or have failed, and when the upload stops. Throws 'draining' during shutdown. */
  constructor(caller: Caller, topic: Topic, options: AppendOptions, onChange: () => void) {
    if (caller.service.closing.aborted) throw draining()
    this.caller = caller
    this.isKeyed = options.idempotency?.kind === 'key'
    this.#isKeyProducer = isKeyProducer(caller, topic)
    this.#options = this.#isKeyProducer ? keyProducerOptions(caller, topic, options) : options
    this.#topic = this.#firstTopic = topic
    this.#onChange = onChange
    const rule = this.#isKeyProducer ? 'produce-keys' : 'produce'
    const { signal } = (this.#interrupt = caller.interrupt({ rule, topic: topic.name }))
    signal.addEventListener('abort', () => this.settled(signal.reason))
    // Track changes of the topic. A deletion or re-creation needs no handling here, because the log then rejects the append.
    this.#unwatchTopic = caller.ports.topics.watch(topic.name, (changed) => {
      if (changed.id === topic.id) this.#topic = changed
    })
  }

  get topic(): Topic {
    return this.#topic
  }

  /** Why appending has stopped: the first failed line, a lost right, or a shutdown. */
  get stopError(): unknown {
    return this.#stopError
  }

  /** Add no further lines while this is true. */
  get isFull(): boolean {
    const count = this.#lines.length - this.#head
    return count >= INGEST_RECORDS_MAX || this.#waitingBytes >= this.caller.options.ingestWindowBytesMax
  }

  /** No line is being stored, or ever will be unless more are added. */
  get isIdle(): boolean {
    return [...this.#lanes.values()].every((lane) => lane.isIdle)
  }

  /** The number of lines that `takeStored` has returned. */
  get acceptedCount(): number {
    return this.#acceptedCount
  }

  /** The lines that `takeStored` has not returned. */
  get remaining(): readonly IngestLine[] {
    return this.#lines.slice(this.#head)
  }

  /**
   * Queues a line until `flush`. `refusal` is the error of a line that breaks a topic setting. Such a line must be queued alone, and
   * succeeds only if an earlier attempt of the upload stored it before the setting changed. If the topic has a schema, it returns a promise,
   * which must settle before the next call.
   */
  add(
    placed: PlacedDraft,
    { number, byteCount }: Pick<IngestLine, 'number' | 'byteCount'>,
    refusal?: SynodError,
    isChecked = refusal !== undefined,
  ): Promise<void> | undefined {
    const { draft } = placed
    if (!isChecked && this.#topic.config.schema !== null)
      return schemaRefusal(this.caller, this.#topic, {
        count: 1,
        at: () => draft,
        place: () => undefined,
      }).then((mismatch) =>
        mismatch ? Promise.reject(mismatch) : this.add(placed, { number, byteCount }, undefined, true),
      )
    if (this.#isKeyProducer && isKeyProducer(this.caller, this.#topic))
      checkKeyProducer(this.caller, this.#topic, [placed])
    const judged = refusal === undefined ? this.#topic : withoutRecordRules(this.#topic)
    checkRecord(this.caller, judged, draft)
    // Lines without a key or partition stay in one partition, even if the topic grows meanwhile.
    const topic = placed.partition === undefined && draft.key === undefined ? this.#firstTopic : judged
    const partition =
      pinnedPartition(placed, topic, this.#options) ??
      (this.#free ??= this.caller.service.sticky.next(this.#topic))
    const line = { number, byteCount, draft, refusal }
    ;(this.#lanes.get(partition) ?? this.#openLane(partition)).add(line)
    this.#lines.push(line)
    this.#waitingBytes += byteCount
    return undefined
  }

  flush(): void {
    for (const lane of this.#lanes.values()) lane.pump()
  }

  /** Removes and returns the stored lines from the front of the queue, up to the first line that has no receipt yet. */
  takeStored(): readonly IngestLine[] {
    const first = this.#head
    while (this.#lines[this.#head]?.receipt !== undefined)
      this.#waitingBytes -= this.#lines[this.#head++]!.byteCount
    const stored = this.#lines.slice(first, this.#head)
    this.#acceptedCount += stored.length
    // Compact only when half of the array is consumed, which amortises the copy.
    if (this.#head * 2 >= this.#lines.length) {
      this.#lines = this.#lines.slice(this.#head)
      this.#head = 0
    }
    return stored
  }

  /** Starts no further append. Those in flight still finish. */
  stop(error: unknown): void {
    this.#stopError ??= error
  }

  settled(error: unknown): void {
    this.stop(error)
    this.#onChange()
  }

  end(): void {
    this.#interrupt.release()
    this.#unwatchTopic()
  }

  #openLane(partition: number): IngestLane {
    const options = this.#options
    const [first] = this.#lanes.keys()
    const option = onePartitionOption(options)
    if (first !== undefined && option !== undefined)
      throw invalidParameter(
        `${option} applies to one partition, but earlier lines go to ${first}, this one to ${partition}.`,
        'Send one request per partition, and set `partition` in each line.',
      )
    const { idempotency } = options
    const numbered = idempotency?.kind === 'key' ? producerOfKey(idempotency.key) : idempotency
    const lane = new IngestLane(this, partition, { ...options, idempotency: numbered })
    this.#lanes.set(partition, lane)
    return lane
  }
}

/**
 * Turns an idempotency key into a producer id, because an endless request has no body hash to deduplicate by. The lines of each partition
 * then get sequence numbers. Clients cannot choose the same id, because it contains a space.
 */
function producerOfKey(key: string): Idempotency {
  const id = `ingest ${createHash('sha256').update(key).digest('base64url')}`
  return { kind: 'producer', id, epoch: 0, seq: 0 }
}
