import type { Ports } from '../../../src/api/service/ports.ts'
import { hasCode } from '../../../src/base/errors.ts'
import { isCompacted, type TopicConfig } from '../../../src/base/topic-settings.ts'
import type { Topic } from '../../../src/base/topic.ts'
import { NO_VALUE } from '../../../src/services/log/port/keys.ts'
import { hashPartition } from '../../../src/services/log/port/partitioner.ts'
import type { RecordDraft } from '../../../src/services/log/port/record.ts'
import { BY_OPERATOR } from '../../support/operator.ts'
import type { Random } from '../../support/random.ts'
import type { SimulatedBroker } from '../brokers/broker/broker.ts'
import { rejectionOf } from '../brokers/broker/connection.ts'
import type { Clients } from '../brokers/clients/clients.ts'
import { sleep, type BrokersContext } from '../brokers/context.ts'
import { changesMembers } from '../brokers/swarm.ts'
import type { Workload } from '../brokers/world.ts'
import { beginFaults } from '../harness/faults.ts'
import { PROGRESS_MAX_MS, type Runner } from '../harness/runner.ts'
import { leaderFaults } from './faults.ts'
import { KEY_PREFIX, type RegisterOracle, type Write } from './oracle.ts'

const TOPIC = 'registers'
const CLIENT_COUNT = 5
const RETRY_MS = 100
const ATTEMPTS_MAX = 4
const SETTLED_ATTEMPTS_MAX = PROGRESS_MAX_MS / RETRY_MS
const CREATED_MAX_MS = 120_000
/** No jump of a clock makes a partition forget an idempotency key. */
const DEDUP = { dedupWindowMs: 7 * 24 * 3_600_000 }
const CONFIGS: readonly Partial<TopicConfig>[] = [
  { keyIndex: true },
  { cleanup: 'compact', compactWithinMs: 1_000, tombstoneMs: 1_000 },
]

interface Parts {
  readonly runner: Runner
  readonly injected: Set<string>
  readonly oracle: RegisterOracle
  readonly random: Random
}

/** Clients that race to write a few keys, with and without conditions, and read their values and their table. */
export class RegistersWorkload implements Workload {
  readonly #clients: Clients
  readonly #context: BrokersContext
  readonly #parts: Parts
  readonly #keys: readonly string[]
  #topic: Topic | undefined
  #runningCount = 0

  constructor(clients: Clients, parts: Parts) {
    this.#clients = clients
    this.#context = clients.context
    this.#parts = parts
    this.#keys = Array.from({ length: parts.random.pick([1, 3, 8]) }, (_, at) => `${KEY_PREFIX}${at}`)
  }

  async begin(): Promise<void> {
    const { random, injected } = this.#parts
    this.#spawn(async () => {
      const topic = (this.#topic = await this.#create())
      const stepMs = random.pick([10, 60])
      for (let number = 0; number < CLIENT_COUNT; number++) {
        const own = random.fork(`client ${number}`)
        this.#repeat(own, stepMs, (turn) => this.#step(topic, `r${number}-${turn}`, own))
      }
      if (!isCompacted(topic.config) && random.chance(0.2)) this.#repeat(random, 700, () => this.#rebuild())
    })
    const { swarm } = this.#context
    // An operator may drain a broker, which prevents new topics until the fault phase is over.
    if (swarm.isFormedFirst && !changesMembers(swarm))
      await this.#parts.runner.until(CREATED_MAX_MS, () => (this.#topic ? undefined : 'the topic is missing'))
    beginFaults(
      leaderFaults(() => this.#topic, random),
      this.#context,
      random.fork('faults'),
      injected,
    )
  }

  async finish(): Promise<void> {
    const { runner, oracle } = this.#parts
    const whyBusy = () => (this.#runningCount > 0 ? 'clients of registers wait' : undefined)
    await runner.until(CREATED_MAX_MS, whyBusy)
    this.#spawn(() => this.#readAndDelete(this.#topic!))
    await runner.until(2 * PROGRESS_MAX_MS, whyBusy)
    oracle.finish(this.#context.judge)
    await runner.until(PROGRESS_MAX_MS, () => this.#whyNotSwept(), 'idle')
  }

  async #create(): Promise<Topic> {
    const { random } = this.#parts
    const config = { ...random.pick(CONFIGS), ...DEDUP }
    const spec = { partitions: random.pick([1, 2]), replicationFactor: undefined, config }
    const { replicasMin } = this.#context
    const asked = replicasMin > 1 ? { ...spec, replicationFactor: replicasMin } : spec
    return (await this.#insist(({ topics }) => topics.create(TOPIC, asked, BY_OPERATOR))).topic
  }

  async #rebuild(): Promise<void> {
    for (const keyIndex of [false, true])
      await this.#insist(({ topics }) =>
        topics.alter(TOPIC, { config: { keyIndex }, partitions: undefined }, undefined, BY_OPERATOR),
      )
  }

  #step(topic: Topic, name: string, random: Random): Promise<unknown> {
    const key = random.pick(this.#keys)
    const broker = this.#clients.anyBroker(random)
    const kind = random.integer(20)
    if (kind === 0) return this.#readTable(broker, topic).catch(rejectionOf)
    if (kind < 6)
      return this.#read(broker, topic, key, kind < 4 ? 'linearizable' : 'local').catch(rejectionOf)
    // A client that has just read the key would expect this, unless another one is faster.
    const current = this.#parts.oracle.stateOf(key)
    const expected = random.pick([current, current, current, NO_VALUE, 'any', undefined] as const)
    return this.#write(topic, { name, key, expected, outcome: undefined }, random)
  }

  async #write(topic: Topic, write: Write, random: Random): Promise<void> {
    const { oracle } = this.#parts
    const { name, key, expected } = write
    const isTombstone = random.chance(0.15)
    const record: RecordDraft = {
      form: isTombstone ? 'tombstone' : 'text',
      key,
      value: Buffer.from(isTombstone ? '' : name),
      contentType: undefined,
      timestampMs: undefined,
      headers: [['name', name]],
    }
    const request = {
      partition: partitionOf(topic, key),
      records: [record],
      idempotency: random.chance(0.5)
        ? ({ kind: 'key', key: name, fingerprint: Buffer.alloc(32) } as const)
        : undefined,
      expectedOffset: undefined,
      conditions: expected === undefined ? undefined : [{ key, expected }],
      acks: 'majority',
    } as const
    oracle.begun(write)
    let mayBeStored = false
    for (let attempt = 0; attempt < (request.idempotency === undefined ? 1 : ATTEMPTS_MAX); attempt++) {
      const [floor, wasStored] = [oracle.floorOf(key), oracle.isStored(write)]
      try {
        const receipt = await this.#clients
          .anyBroker(random)
          .ask((ports) => ports.log.append({ ...request, topic: this.#clients.asKnownTo(ports, topic) }))
        return oracle.acknowledged(write, receipt.baseOffset!)
      } catch (error) {
        mayBeStored ||= !rejectionOf(error).isDefinite
        if (!hasCode(error, 'key-changed')) continue
        this.#demand(!wasStored, `${name} is stored, but its retry got key-changed`)
        oracle.sighted({ by: name, key, floor, offset: error.facts['keyOffset'] as number })
        oracle.statistics['conditions failed']++
        break
      }
    }
    if (!mayBeStored) write.outcome = 'refused'
  }

  /** Returns the offset of the value. */
  async #read(broker: SimulatedBroker, topic: Topic, key: string, consistency: 'local' | 'linearizable') {
    const { oracle } = this.#parts
    const floor = consistency === 'local' ? NO_VALUE : oracle.floorOf(key)
    const request = { partition: partitionOf(topic, key), key, freshness: { consistency } }
    const batch = await broker.ask((ports) =>
      ports.latest.get({ ...request, topic: this.#clients.asKnownTo(ports, topic) }),
    )
    const offset = batch?.baseOffset ?? NO_VALUE
    oracle.sighted({ by: `a ${consistency} read at broker ${broker.id}`, key, floor, offset })
    oracle.statistics['values read']++
    return offset
  }

  /** Compaction may take a value out of the table only if the key has changed since. */
  async #readTable(broker: SimulatedBroker, topic: Topic): Promise<void> {
    const { oracle } = this.#parts
    for (const { partition } of topic.partitions) {
      const place = (ports: Ports) => ({
        topic: this.#clients.asKnownTo(ports, topic),
        partition,
        freshness: undefined,
      })
      const untilOffset = await broker.ask((ports) =>
        ports.log.resolve(place(ports).topic, partition, { kind: 'latest' }),
      )
      const rows: (readonly [unknown, number])[] = []
      for (let fromOffset = 0; fromOffset < untilOffset;) {
        const bounds = { fromOffset, untilOffset, selection: undefined, recordsMax: 4, bytesMax: 1_000 }
        const part = await broker.ask((ports) => ports.latest.scan({ ...place(ports), ...bounds }))
        for (const { key, offset } of part.batch?.records ?? []) rows.push([key, offset])
        fromOffset = part.nextOffset
      }
      for (const key of this.#keys.filter((each) => partitionOf(topic, each) === partition)) {
        const found =
          rows.flatMap(([each, offset]) => (each === key ? offset : [])).join() || String(NO_VALUE)
        const state = oracle.stateOf(key, untilOffset)
        const mayBeGone =
          isCompacted(topic.config) && found === String(NO_VALUE) && oracle.stateOf(key) !== state
        this.#demand(
          found === String(state) || mayBeGone,
          `the table at ${untilOffset} has ${key} at ${found}, not at ${state}`,
        )
      }
    }
    oracle.statistics['tables read']++
  }

  /** Every broker must come to serve the last values by itself. The oracles of the other clients do not know the topic, so it goes. */
  async #readAndDelete(topic: Topic): Promise<void> {
    for (const broker of this.#context.brokers.values()) {
      for (const key of this.#keys)
        for (let attempt = 1; ; attempt++, await sleep(this.#context, RETRY_MS)) {
          const found = await this.#read(broker, topic, key, 'local').catch(rejectionOf)
          if (found === this.#parts.oracle.stateOf(key)) break
          this.#demand(
            attempt < SETTLED_ATTEMPTS_MAX,
            `broker ${broker.id} keeps giving ${key} as ${JSON.stringify(found)}`,
          )
        }
      await this.#readTable(broker, topic).catch(rejectionOf)
    }
    await this.#insist(async ({ topics }) => {
      if ((await topics.find(TOPIC, { linearizable: true })) !== undefined)
        await topics.delete(TOPIC, undefined, BY_OPERATOR)
    })
  }

  #whyNotSwept(): string | undefined {
    // The number of the last write stays.
    const broker = [...this.#context.brokers.values()].find(({ disk }) => disk.keyRowCount > 1)
    return broker && `broker ${broker.id} keeps ${broker.disk.keyRowCount} rows of a deleted topic`
  }

  async #insist<Value>(call: (ports: Ports) => Promise<Value>): Promise<Value> {
    for (; ; await sleep(this.#context, RETRY_MS))
      try {
        return await this.#clients.anyBroker(this.#parts.random).ask(call)
      } catch (error) {
        rejectionOf(error)
      }
  }

  #repeat(random: Random, everyMs: number, step: (turn: number) => Promise<unknown>): void {
    this.#spawn(async () => {
      for (let turn = 0; !this.#clients.isOver; turn++) {
        // The faults are over, and the rest of the run is long.
        await sleep(
          this.#context,
          random.exponential(this.#context.isHealed ? Math.max(500, everyMs) : everyMs),
        )
        await step(turn)
      }
    })
  }

  #spawn(run: () => Promise<void>): void {
    this.#runningCount++
    run().then(
      () => this.#runningCount--,
      (error: unknown) => this.#context.failed(error),
    )
  }

  #demand(holds: boolean, text: string): void {
    this.#context.judge.demand(holds, 'register', () => text)
  }
}

function partitionOf({ config, partitions }: Topic, key: string): number {
  return hashPartition(config.partitioner, key, partitions.length)
}
