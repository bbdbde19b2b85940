import type { ErrorCode } from '../../../../src/base/errors.ts'
import type { AppendReceipt } from '../../../../src/services/log/port/log.ts'
import type { Idempotency, RecordDraft } from '../../../../src/services/log/port/record.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { Outcome } from '../../../support/history/operation.ts'
import { textRecord } from '../../../support/cluster.ts'
import type { Random } from '../../../support/random.ts'
import { TRACED } from '../../harness/trace.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import { rejectionOf, type Rejection } from '../broker/connection.ts'
import { sleep } from '../context.ts'
import type { Clients } from './clients.ts'

type Identity = 'key' | 'sequence' | 'none'

/** Errors that a retry cannot fix. */
const FINAL: ReadonlySet<ErrorCode | 'refused' | 'lost'> = new Set(['topic-deleted', 'topic-closed'])
/** Errors that a correct client must never receive. */
const WRONG: ReadonlySet<ErrorCode | 'refused' | 'lost'> = new Set([
  'producer-fenced',
  'sequence-gap',
  'idempotency-key-reused',
  'offset-mismatch',
  'topic-not-found',
])
/** The attempts of a producer without deduplication. It retries only after definite rejections. */
const PLAIN_TRIES_MAX = 4

interface Batch {
  readonly topic: Topic
  readonly partition: number
  readonly values: readonly string[]
  readonly records: readonly RecordDraft[]
  readonly idempotency: Idempotency | undefined
  readonly acks: 'majority' | 'all'
  readonly tryCountMax: number
}

interface Result {
  readonly outcome: Outcome
  readonly receipt: AppendReceipt | undefined
}

/** Sends one batch at a time, and retries it as long as that is safe. */
export class Producer {
  readonly #name: string
  readonly #clients: Clients
  readonly #random: Random
  readonly #identity: Identity
  #sentCount = 0
  /** The current partition and sequence number, if the producer uses sequence numbers. */
  #stream: { readonly id: string; readonly topic: Topic; readonly partition: number; seq: number } | undefined

  constructor(name: string, identity: Identity, clients: Clients, random: Random) {
    this.#name = name
    this.#identity = identity
    this.#clients = clients
    this.#random = random
  }

  async run(): Promise<void> {
    const { context } = this.#clients
    for (;;) {
      await sleep(context, this.#random.exponential(context.swarm.produceEveryMs))
      if (this.#clients.isOver) return
      const topic = this.#stream?.topic ?? (await this.#clients.anyTopic(this.#random))
      if (topic !== undefined)
        await this.produce(topic, this.#stream?.partition ?? this.#random.integer(topic.partitions.length))
    }
  }

  /** Sends one batch and records its outcome. Without `entry`, each attempt goes to a random broker. */
  async produce(topic: Topic, partition: number, entry?: SimulatedBroker): Promise<void> {
    const { context, histories, trims } = this.#clients
    const batch = this.#batch(topic, partition)
    const startMs = context.queue.nowMs
    const { outcome, receipt } = await this.#send(batch, entry)
    const base = receipt?.baseOffset
    context.trace.note(
      TRACED.CLIENT,
      batch.partition,
      base ?? batch.values.length,
      () =>
        `${this.#name}: ${batch.values.join(' ')} in ${topic.name}/${batch.partition}: ${outcome} ${base}`,
    )
    if (outcome !== 'ok') this.#stream = undefined
    else if (this.#stream !== undefined) this.#stream.seq += batch.records.length
    if (base !== undefined && receipt !== undefined)
      for (const place of batch.values.keys())
        trims.stored(topic, partition, { offset: base + place, atMs: receipt.appendedAtMs })
    histories.produced(topic, {
      type: 'produce',
      producer: this.#name,
      identity: this.#identity,
      startMs,
      endMs: context.queue.nowMs,
      outcome,
      records: batch.values.map((value, place) => ({
        value,
        partition: batch.partition,
        offset: base === undefined ? undefined : base + place,
      })),
    })
  }

  async #send(batch: Batch, entry: SimulatedBroker | undefined): Promise<Result> {
    const { context } = this.#clients
    let isPerhapsStored = false
    for (let tries = 1; ; tries++) {
      const answer = await this.#try(entry ?? this.#clients.anyBroker(this.#random), batch)
      if ('receipt' in answer) return { outcome: 'ok', receipt: answer.receipt }
      const { code, isDefinite } = answer.rejection
      context.trace.note(
        TRACED.CLIENT,
        batch.partition,
        tries,
        () => `${this.#name}: ${batch.values[0]} in ${batch.topic.name}/${batch.partition}: ${code}`,
      )
      context.judge.demand(!WRONG.has(code), 'rejection', () => `${this.#name} received ${code}`)
      isPerhapsStored ||= !isDefinite
      const isOver = FINAL.has(code) || (this.#identity === 'none' && isPerhapsStored)
      if (isOver || tries >= batch.tryCountMax)
        return { outcome: isPerhapsStored ? 'unknown' : 'failed', receipt: undefined }
      await sleep(context, this.#random.exponential(context.swarm.retryAfterMs))
    }
  }

  async #try(
    broker: SimulatedBroker,
    batch: Batch,
  ): Promise<{ readonly receipt: AppendReceipt } | { readonly rejection: Rejection }> {
    const { topic, partition, records, idempotency, acks } = batch
    try {
      const receipt = await broker.ask(async (ports) =>
        ports.log.append({
          topic: this.#clients.asKnownTo(ports, topic),
          partition,
          records,
          idempotency,
          expectedOffset: undefined,
          acks,
        }),
      )
      return { receipt }
    } catch (error) {
      return { rejection: rejectionOf(error) }
    }
  }

  #batch(topic: Topic, partition: number): Batch {
    const { swarm } = this.#clients.context
    const random = this.#random
    const values = Array.from(
      { length: 1 + random.integer(swarm.recordsMax) },
      () => `${this.#name}-${++this.#sentCount}`,
    )
    if (this.#identity === 'sequence')
      this.#stream ??= { id: `${this.#name}-${this.#sentCount}`, topic, partition, seq: 0 }
    const padding = ' '.repeat(1 + random.integer(swarm.valueBytesMax + 1))
    return {
      topic,
      partition,
      values,
      records: values.map((value) => ({
        ...textRecord(value + padding),
        key: swarm.keyCount > 0 ? `k${random.integer(swarm.keyCount)}` : undefined,
      })),
      idempotency: this.#idempotency(values[0] as string),
      acks: random.chance(swarm.allAcksRate) ? 'all' : 'majority',
      tryCountMax: this.#identity === 'none' ? PLAIN_TRIES_MAX : Infinity,
    }
  }

  #idempotency(key: string): Idempotency | undefined {
    if (this.#stream !== undefined) {
      const { id, seq } = this.#stream
      return { kind: 'producer', id, epoch: 0, seq }
    }
    return this.#identity === 'key' ? { kind: 'key', key, fingerprint: FINGERPRINT } : undefined
  }
}

export const FINGERPRINT = new Uint8Array(32).fill(7)
