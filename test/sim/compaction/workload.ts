import type { Ports } from '../../../src/api/service/ports.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { keyHash } from '../../../src/services/log/port/key-hash.ts'
import type { Freshness } from '../../../src/services/log/port/log.ts'
import type { RecordDraft } from '../../../src/services/log/port/record.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { Random } from '../../support/random.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { sleep } from '../brokers/context.ts'
import { OWN_TOPIC_PREFIX } from '../brokers/oracles/settled.ts'
import type { Workload } from '../brokers/world.ts'
import { PROGRESS_MAX_MS, type Runner } from '../harness/runner.ts'
import { Model, type Written } from './model.ts'

const TOPIC = `${OWN_TOPIC_PREFIX}compaction`
const KEYS = ['ada', 'bob', 'cy', 'di', 'ed', 'flo', 'gus', 'hal']
/** Two of these fill a batch of survivors, so that a round takes several. */
const LARGE_BYTES = 70_000
const RETRY_MS = 100
const LINEARIZABLE: Freshness = { consistency: 'linearizable' }
/** Failed rounds are retried after growing pauses. */
const SETTLED_MAX_MS = 4 * PROGRESS_MAX_MS

/** Clients write, read, erase and trim one partition. In most runs it is compacted as often as its settings allow. */
export class CompactionWorkload implements Workload {
  readonly statistics = { 'records written': 0, erasures: 0, 'reads with gaps': 0 }
  readonly #clients: Clients
  readonly #runner: Runner
  readonly #random: Random
  readonly #isCompacted: boolean
  readonly #model: Model
  /** For each key, the offset below which an erasure has ended. */
  readonly #erased = new Map<string, number>()
  #topic!: Topic
  #runningCount = 0

  constructor(clients: Clients, runner: Runner, random: Random) {
    this.#clients = clients
    this.#runner = runner
    this.#random = random
    this.#isCompacted = random.chance(0.8)
    this.#model = new Model(this.#isCompacted, clients.context.judge)
  }

  async begin(): Promise<void> {
    this.#start(async () => {
      const cleanup = this.#isCompacted ? ('compact' as const) : ('delete' as const)
      const config = {
        cleanup,
        compactWithinMs: 1_000,
        tombstoneMs: 1_000,
        compactAfterMs: this.#random.pick([0, 0, 500]),
      }
      const spec = { partitions: 1, replicationFactor: undefined, config }
      this.#topic = (await this.#insist(({ topics }) => topics.create(TOPIC, spec, BY_OPERATOR))).topic
      for (let count = 0; count < 2; count++) this.#repeat(150, () => this.#write())
      this.#repeat(200, () => {
        const from = this.#random.chance(0.5) ? 0 : this.#random.integer(this.#model.knownEnd + 1)
        return this.#readAll(this.#clients.anyBroker(this.#random), from)
      })
      if (!this.#isCompacted || this.#random.chance(0.5))
        this.#repeat(1_500, () => this.#erase([this.#random.pick(KEYS)]))
      if (this.#random.chance(0.3)) this.#repeat(2_000, () => this.#trim())
    })
  }

  async finish(): Promise<void> {
    const whyBusy = () => (this.#runningCount > 0 ? 'the clients of compaction wait' : undefined)
    await this.#runner.until(SETTLED_MAX_MS, whyBusy)
    let whyNotDone = 'trimmed survivors are not freed'
    this.#start(async () => {
      await this.#erase([])
      for (const broker of this.#clients.context.brokers.values())
        while ((whyNotDone = await this.#whyNotCompacted(broker)) !== '')
          await sleep(this.#clients.context, 500)
    })
    await this.#runner.until(SETTLED_MAX_MS, () => whyBusy() && (whyNotDone || whyBusy()), 'compaction')
    this.#model.checkReads()
    await this.#runner.pass(3_000)
  }

  async #whyNotCompacted(broker: SimulatedBroker): Promise<string> {
    // The log often ends in a gap by now.
    await this.#readAll(broker, Math.max(0, this.#model.knownEnd - 1))
    const read = await this.#readAll(broker)
    if (read === undefined) return `broker ${broker.id} cannot read the partition`
    const [found, expected] = [read.offsets.join(), this.#model.survivors(read.logStart).join()]
    return found === expected ? '' : `broker ${broker.id} has the offsets ${found} instead of ${expected}`
  }

  async #write(): Promise<void> {
    const random = this.#random
    const { written } = this.#model
    const records = Array.from({ length: 1 + random.integer(3) }, (_, index): Written => {
      const id = written.length + index
      const value = random.chance(0.15)
        ? undefined
        : `value ${id}`.padEnd(random.chance(0.1) ? LARGE_BYTES : 0)
      return { id, key: random.pick(KEYS), value }
    })
    written.push(...records)
    const idempotency = {
      kind: 'key',
      key: `write ${records[0]!.id}`,
      fingerprint: new Uint8Array(32),
    } as const
    const request = {
      partition: 0,
      records: records.map(draftOf),
      idempotency,
      expectedOffset: undefined,
      acks: 'majority',
    } as const
    const { baseOffset } = await this.#insist((ports) =>
      ports.log.append({ ...request, topic: this.#topicAt(ports) }),
    )
    for (const [index, record] of records.entries()) record.offset = baseOffset! + index
    this.statistics['records written'] += records.length
  }

  /** Undefined if a read fails. */
  async #readAll(
    broker: SimulatedBroker,
    start = 0,
  ): Promise<{ logStart: number; offsets: number[] } | undefined> {
    const { judge } = this.#clients.context
    const freshness = this.#random.chance(0.3) ? LINEARIZABLE : undefined
    const erased = new Map(freshness === undefined ? [] : this.#erased)
    const all = { logStart: 0, offsets: [] as number[] }
    for (let fromOffset = start; ;) {
      const limits = {
        recordsMax: this.#random.pick([2, 1_000]),
        bytesMax: 1_000_000,
        waitMs: 0,
        signal: undefined,
      }
      try {
        const read = await broker.ask((ports) =>
          ports.log.read({ topic: this.#topicAt(ports), partition: 0, fromOffset, freshness, ...limits }),
        )
        this.#model.saw(fromOffset, read)
        const records = read.batches
          .flatMap((batch) => batch.records)
          .filter(({ offset }) => offset >= fromOffset)
        for (const { key, offset } of records)
          judge.demand(
            offset >= (erased.get(String(key)) ?? 0),
            'compaction',
            () => `offset ${offset} was read after its erasure`,
          )
        if (records.length < read.nextOffset - fromOffset) this.statistics['reads with gaps']++
        all.offsets.push(...records.map(({ offset }) => offset))
        if (read.nextOffset >= read.highWatermark) return all
        judge.demand(
          read.nextOffset > fromOffset,
          'compaction',
          () => `a read from ${fromOffset} does not advance`,
        )
        fromOffset = read.nextOffset
      } catch (error) {
        const { logStart } = rejectionOf(error)
        if (logStart === undefined) return undefined
        judge.demand(
          logStart <= this.#model.trimmedBelow,
          'compaction',
          () => `the log begins at ${logStart} without a trim`,
        )
        fromOffset = all.logStart = logStart
        all.offsets = []
      }
    }
  }

  async #erase(keys: readonly string[]): Promise<void> {
    const beforeOffset = this.#model.knownEnd
    for (const key of keys) this.#model.erasedBelow.set(key, beforeOffset)
    const id = `erasure ${this.statistics.erasures++}`
    const ask = async (ports: Ports, { process }: SimulatedBroker) => {
      const keyHashes = keys.map((key) => keyHash(process!.store.identity.clusterId, key))
      return process!.composition.services.provided?.log.erase(this.#topicAt(ports), 0, {
        id,
        keyHashes,
        beforeOffset,
      })
    }
    while ((await this.#insist(ask)) === undefined) await sleep(this.#clients.context, RETRY_MS)
    for (const key of keys) this.#erased.set(key, beforeOffset)
  }

  async #trim(): Promise<void> {
    const beforeOffset = this.#random.integer(this.#model.knownEnd + 1)
    this.#model.trimmedBelow = Math.max(this.#model.trimmedBelow, beforeOffset)
    await this.#insist((ports) => ports.topics.trim(this.#topicAt(ports), 0, beforeOffset))
  }

  #topicAt(ports: Ports): Topic {
    return this.#clients.asKnownTo(ports, this.#topic)
  }

  async #insist<Value>(call: (ports: Ports, broker: SimulatedBroker) => Promise<Value>): Promise<Value> {
    for (;;) {
      const broker = this.#clients.anyBroker(this.#random)
      try {
        return await broker.ask(async (ports) => call(ports, broker))
      } catch (error) {
        rejectionOf(error)
        await sleep(this.#clients.context, RETRY_MS)
      }
    }
  }

  #repeat(meanMs: number, step: () => Promise<unknown>): void {
    this.#start(async () => {
      while (!this.#clients.isOver) {
        await step()
        await sleep(this.#clients.context, this.#random.exponential(meanMs))
      }
    })
  }

  #start(work: () => Promise<void>): void {
    this.#runningCount++
    work().then(
      () => this.#runningCount--,
      (error: unknown) => this.#clients.context.failed(error),
    )
  }
}

function draftOf({ id, key, value }: Written): RecordDraft {
  const form = value === undefined ? 'tombstone' : 'text'
  return { form, key, value: Buffer.from(value ?? ''), contentType: undefined, timestampMs: id, headers: [] }
}
