import assert from 'node:assert/strict'
import type { TestContext } from 'node:test'
import type { Ports } from '../../src/api/service/ports.ts'
import type { Provided } from '../../src/broker/services.ts'
import type { BrokerConfig } from '../../src/broker/config/config.ts'
import { SynodError, type ErrorCode } from '../../src/base/errors.ts'
import type { ObjectStore } from '../../src/base/object-store/store.ts'
import type { StoreTuning } from '../../src/replication/storage/options.ts'
import { brokerId, type BrokerId } from '../../src/base/ids.ts'
import type { AppendRequest, ReadRequest } from '../../src/services/log/port/log.ts'
import type { RecordDraft } from '../../src/services/log/port/record.ts'
import type { TopicConfig } from '../../src/base/topic-settings.ts'
import type { Topic } from '../../src/base/topic.ts'
import { pauseAsyncHooks } from './runner/async-hooks.ts'
import { MemoryNetwork } from './memory/network.ts'
import { emptyDisk, TestBroker, testConfig, type TestDisk } from './test-broker.ts'
import { turns, VirtualClock } from './virtual-clock.ts'
import { cleanUpAfter } from './runner/scope.ts'

/** Each polling step advances virtual time by `STEP_MS` and runs `STEP_TURNS` turns of the event loop. */
const STEP_MS = 5
const STEP_TURNS = 4

export interface ClusterOptions {
  readonly size?: number
  readonly config?: Partial<BrokerConfig>
  /** The failure domain of each broker, in the order of their ids. */
  readonly domains?: readonly string[]
  readonly tuning?: Partial<StoreTuning>
  /** The archive target of each broker. */
  readonly archive?: (id: number) => ObjectStore | undefined
}

/**
 * Whole brokers in one process, with virtual time and an in-memory network and disks. Time passes only inside `until`,
 * `finish` and `pass`, so long waits are fast and machine load does not affect the result.
 */
export class TestCluster {
  readonly clock = new VirtualClock()
  readonly network = new MemoryNetwork()
  readonly ids: readonly number[]
  /** Added to each broker's wall clock. */
  readonly wallOffsetMs = new Map<number, number>()
  readonly #options: ClusterOptions
  readonly #disks = new Map<number, TestDisk>()
  readonly #running = new Map<number, TestBroker>()

  constructor(t: TestContext, options: ClusterOptions = {}) {
    this.#options = options
    this.ids = Array.from({ length: options.size ?? 3 }, (_, place) => place + 1)
    t.after(pauseAsyncHooks())
    cleanUpAfter(t, async () => {
      for (const broker of this.#running.values()) await broker.kill()
    })
  }

  /** A cluster whose brokers are all ready. */
  static async start(t: TestContext, options: ClusterOptions = {}): Promise<TestCluster> {
    const cluster = new TestCluster(t, options)
    for (const id of cluster.ids) await cluster.open(id)
    await cluster.allReady()
    return cluster
  }

  broker(id: number): TestBroker {
    const broker = this.#running.get(id)
    if (broker === undefined) throw new Error(`Broker ${id} does not run.`)
    return broker
  }

  get brokers(): readonly TestBroker[] {
    return [...this.#running.values()]
  }

  services(id: number): Provided {
    return this.broker(id).services
  }

  /** What the API of this broker would call. */
  ports(id: number): Ports {
    return this.broker(id).composition.ports
  }

  disk(id: number): TestDisk {
    let disk = this.#disks.get(id)
    if (disk === undefined) this.#disks.set(id, (disk = emptyDisk()))
    return disk
  }

  /** Starts a broker on its disk; it joins in the background. */
  async open(id: number): Promise<TestBroker> {
    const broker = await TestBroker.open({
      config: {
        ...testConfig(id, this.ids),
        failureDomain: this.#options.domains?.[id - 1] ?? '',
        ...this.#options.config,
      },
      disk: this.disk(id),
      clock: this.clock,
      network: this.network,
      wallMs: () => 1_700_000_000_000 + this.clock.nowMs() + (this.wallOffsetMs.get(id) ?? 0),
      tuning: this.#options.tuning,
      archive: this.#options.archive?.(id),
    })
    this.#running.set(id, broker)
    broker.join().catch((error: unknown) => broker.failures.push(error))
    return broker
  }

  async kill(id: number): Promise<void> {
    const broker = this.broker(id)
    this.#running.delete(id)
    this.#disks.set(id, await broker.kill())
  }

  async stop(id: number): Promise<void> {
    const broker = this.broker(id)
    await this.finish(broker.stop())
    this.#running.delete(id)
  }

  /** Replaces the disk of a stopped broker. */
  putBack(id: number, disk: TestDisk): void {
    this.#disks.set(id, disk)
  }

  wipe(id: number): void {
    this.#disks.set(id, emptyDisk())
  }

  async allReady(): Promise<void> {
    await this.until(() => {
      for (const broker of this.brokers) assert.ok(broker.isReady, `Broker ${broker.id} is not ready.`)
    })
  }

  /** Lets time pass until `check` does not throw; after `withinMs` of virtual time its last error is thrown. */
  async until<T>(check: () => T, options: { readonly withinMs?: number } = {}): Promise<T> {
    let result!: T
    await this.#advance(options.withinMs, (isLast) => {
      try {
        result = isLast ? check() : withoutStackTraces(check)
        return true
      } catch (error) {
        if (isLast) throw error
        return false
      }
    })
    return result
  }

  /** Lets time pass until the promise is settled. */
  async finish<T>(promise: Promise<T>, options: { readonly withinMs?: number } = {}): Promise<T> {
    let isSettled = false
    const settled = () => (isSettled = true)
    promise.then(settled, settled)
    await this.#advance(options.withinMs, () => isSettled)
    assert.ok(isSettled, 'The promise is still open.')
    return promise
  }

  async pass(ms: number): Promise<void> {
    await this.#advance(ms, () => false)
  }

  /** Advances the time in steps until `isDone` returns true, or for `forMs`. */
  async #advance(forMs: number | undefined, isDone: (isLast: boolean) => boolean): Promise<void> {
    const endMs = this.clock.nowMs() + (forMs ?? 20_000)
    for (;;) {
      await turns(STEP_TURNS)
      for (const { failures } of this.#running.values()) if (failures.length > 0) throw failures[0]
      const isLast = this.clock.nowMs() >= endMs
      if (isDone(isLast) || isLast) return
      this.clock.advance(STEP_MS)
    }
  }

  /** Checks that the promise is rejected with this code, and returns the error. */
  async refused(
    promise: Promise<unknown>,
    code: ErrorCode,
    options: { readonly withinMs?: number } = {},
  ): Promise<SynodError> {
    const outcome = await this.finish(
      promise.then(
        (value) => ({ value }),
        (error: unknown) => ({ error }),
      ),
      options,
    )
    assert.ok('error' in outcome, `Expected '${code}', got ${JSON.stringify(outcome)}.`)
    assert.ok(outcome.error instanceof SynodError, String(outcome.error))
    assert.equal(outcome.error.code, code, outcome.error.message)
    return outcome.error
  }

  /** Creates a topic, and waits until each partition has a leader and all replicas are in sync. */
  async topic(name = 'orders', config: Partial<TopicConfig> = {}, partitions = 1): Promise<Topic> {
    const spec = { partitions, replicationFactor: undefined, config }
    const { topic } = await this.finish(this.brokers[0]!.services.directory.create(name, spec))
    await this.until(() => {
      for (const { partition, group, replicas } of topic.partitions) {
        const { paxos } = this.broker(this.leaderOf(topic, partition)).partition(group)!.replica
        assert.equal(paxos.inSyncCount, replicas.length)
      }
    })
    return topic
  }

  /** Returns the partition's leader. Fails unless exactly one broker leads it. */
  leaderOf(topic: Topic, partition = 0): number {
    const { group } = topic.partitions[partition]!
    const leaders = this.brokers.filter((broker) => broker.partition(group)?.replica.isLeader)
    assert.equal(leaders.length, 1, `Led by ${leaders.length}.`)
    return leaders[0]!.id
  }

  /** Running brokers other than these. */
  others(...except: readonly number[]): number[] {
    return this.brokers.map(({ id }) => Number(id)).filter((id) => !except.includes(id))
  }

  isolate(id: number): void {
    this.network.isolate(brokerId(id))
  }

  /** Appends through broker `at`. */
  append(
    at: number,
    topic: Topic,
    value: string | readonly string[],
    more: Partial<Omit<AppendRequest, 'topic' | 'records'>> = {},
  ): Promise<{
    readonly baseOffset: number | undefined
    readonly duplicate: boolean
    readonly leader: BrokerId
  }> {
    const values = typeof value === 'string' ? [value] : value
    return this.services(at).log.append({
      topic,
      partition: 0,
      records: values.map(textRecord),
      idempotency: undefined,
      expectedOffset: undefined,
      acks: 'majority',
      ...more,
    })
  }

  /** Values from an offset on, as broker `at` serves them. With a limit, it reads only once. */
  async read(
    at: number,
    topic: Topic,
    more: Partial<Omit<ReadRequest, 'topic'>> = {},
  ): Promise<readonly string[]> {
    const { batches, highWatermark } = await this.services(at).log.read({ ...readAll(topic), ...more })
    const from = more.fromOffset ?? 0
    const records = batches.flatMap((batch) => batch.records).filter((record) => record.offset >= from)
    const values = records.map((record) => Buffer.from(record.value).toString())
    // One read from the disk returns only so many batches.
    const next = (records.at(-1)?.offset ?? Infinity) + 1
    if (next >= highWatermark || 'recordsMax' in more || 'bytesMax' in more) return values
    return [...values, ...(await this.read(at, topic, { ...more, fromOffset: next }))]
  }
}

/** A check may fail thousands of times before it passes, and the stack traces are the most expensive part of that. */
function withoutStackTraces<T>(check: () => T): T {
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  try {
    return check()
  } finally {
    Error.stackTraceLimit = stackTraceLimit
  }
}

export function readAll(topic: Topic): ReadRequest {
  return {
    topic,
    partition: 0,
    fromOffset: 0,
    recordsMax: 1_000,
    bytesMax: 1024 * 1024,
    waitMs: 0,
    signal: undefined,
  }
}

export function textRecord(text: string): RecordDraft {
  return {
    form: 'text',
    key: undefined,
    value: Buffer.from(text),
    contentType: undefined,
    timestampMs: undefined,
    headers: [],
  }
}
