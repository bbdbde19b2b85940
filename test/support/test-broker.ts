import { randomUUID } from 'node:crypto'
import { fixedSecrets } from '../../src/base/cluster-secrets.ts'
import { Composition } from '../../src/broker/composition.ts'
import type { ControlPlane } from '../../src/broker/control-plane.ts'
import type { Node } from '../../src/replication/node.ts'
import type { Membership } from '../../src/broker/membership/membership.ts'
import type { DiskMonitor } from '../../src/broker/monitors/disk-monitor.ts'
import type { Provided } from '../../src/broker/services.ts'
import type { BrokerConfig } from '../../src/broker/config/config.ts'
import { memoryShares } from '../../src/broker/config/memory.ts'
import { SCHEMA } from '../../src/broker/config/schema.ts'
import { InvariantError } from '../../src/base/invariant.ts'
import type { LogFields, Logger } from '../../src/base/observability/logger.ts'
import { NO_STAGES } from '../../src/base/observability/stages.ts'
import type { Metadata } from '../../src/services/metadata/machine/metadata.ts'
import { Partition } from '../../src/services/log/replica/partition.ts'
import { decodeBody, encodeBody, jsonCodec } from '../../src/replication/routing/call.ts'
import type { JournaledStore } from '../../src/replication/storage/journaled-store.ts'
import {
  MemoryDerivedDatabase,
  MemoryIdentityFile,
  MemoryNotes,
  openMemoryStore,
} from './memory/log-store.ts'
import type { DiskSpace } from '../../src/replication/storage/folder.ts'
import type { StoreTuning } from '../../src/replication/storage/options.ts'
import { brokerId, storeId, type BrokerId, type GroupId } from '../../src/base/ids.ts'
import type { ObjectStore } from '../../src/base/object-store/store.ts'
import { PARQUET } from '../../src/services/log/blocks/parquet.ts'
import { TestTransport, type MemoryNetwork } from './memory/network.ts'
import { MemorySockets, portOf } from './memory/sockets.ts'
import { PausableKeyValue } from './memory/pausable-key-value.ts'
import type { VirtualClock } from './virtual-clock.ts'

/** The data that outlives a broker's process. */
export interface TestDisk {
  readonly journal: PausableKeyValue
  readonly index: PausableKeyValue
  readonly keys: MemoryDerivedDatabase
  readonly identity: MemoryIdentityFile
  readonly notes: MemoryNotes
}

export function emptyDisk(): TestDisk {
  return {
    journal: new PausableKeyValue(),
    index: new PausableKeyValue(),
    keys: new MemoryDerivedDatabase(),
    identity: new MemoryIdentityFile(),
    notes: new MemoryNotes(),
  }
}

/** Takes a backup of the disk. */
export function copyOf({ journal, index, keys, identity, notes }: TestDisk): TestDisk {
  return {
    journal: journal.copy(),
    index: index.copy(),
    keys: keys.copy(),
    identity,
    notes: notes.copy(),
  }
}

export interface TestBrokerOptions {
  readonly config: BrokerConfig
  readonly disk: TestDisk
  readonly clock: VirtualClock
  readonly network: MemoryNetwork
  /** Each broker has its own wall clock. */
  readonly wallMs: () => number
  readonly tuning: Partial<StoreTuning> | undefined
  readonly archive?: ObjectStore | undefined
}

/** A broker without HTTP: the composition of `src/broker/broker.ts` over a disk and a network in memory. */
export class TestBroker {
  readonly id: BrokerId
  readonly store: JournaledStore
  readonly composition: Composition
  readonly transport: TestTransport
  readonly warnings: string[] = []
  /** The logged changes of conditions, such as `peer-down 3 began`. */
  readonly changes: string[] = []
  /** Errors that would have ended a real process. */
  readonly failures: unknown[] = []
  space: DiskSpace = { freeBytes: 2 ** 40, full: false }
  /** The cluster has removed this broker. A real process would stop. */
  isRemoved = false
  readonly #options: TestBrokerOptions

  static async open(options: TestBrokerOptions): Promise<TestBroker> {
    const { clock, disk, config } = options
    const opened: { broker?: TestBroker } = {}
    const store = await openMemoryStore(disk, {
      brokerId: config.brokerId,
      randomStoreId: () => storeId(randomUUID().replaceAll('-', '')),
      nowMs: () => clock.nowMs(),
      schedule: (run, delayMs) => void clock.later(run, delayMs),
      onFailure: (error) => opened.broker?.failures.push(error),
      onWarning: (sentence) => void opened.broker?.warnings.push(sentence),
      onDamaged: (report) => opened.broker?.composition.monitors.damage.onDamage(report),
      onIdle: () => opened.broker?.composition.writerIdle(),
      space: async () => opened.broker?.space ?? { freeBytes: 0, full: false },
      ...(options.tuning === undefined ? {} : { tuning: options.tuning }),
    })
    const broker = new TestBroker(options, store)
    opened.broker = broker
    await broker.composition.listen()
    return broker
  }

  private constructor(options: TestBrokerOptions, store: JournaledStore) {
    const { config, clock, network, wallMs } = options
    this.#options = options
    this.id = config.brokerId
    this.store = store
    const bootId = randomUUID()
    const { options: wired, bootstrapCalls } = new MemorySockets(network.board, this.id).wiring(clock)
    const clusterId = () => store.identity.clusterId
    this.transport = new TestTransport(network, { ...wired, bootId, clusterId, logger: { warn: () => {} } })
    this.composition = new Composition({
      config,
      store,
      transport: this.transport,
      secrets: fixedSecrets(...config.clusterSecrets),
      archive: { store: options.archive, codec: PARQUET },
      bootstrapCalls,
      clock,
      wallMs,
      bootId,
      newId: randomUUID,
      logger: this.#logger(),
      stages: NO_STAGES,
      publicUrl: () => `http://broker-${this.id}`,
      onRemoved: () => (this.isRemoved = true),
      onFatal: (error) => void this.failures.push(error),
    })
  }

  get node(): Node<Metadata> {
    return this.composition.node
  }

  get disk(): DiskMonitor {
    return this.composition.monitors.disk
  }

  get membership(): Membership {
    return this.composition.membership
  }

  get isReady(): boolean {
    return this.composition.isReady
  }

  get control(): ControlPlane {
    const { control } = this.composition
    if (control === undefined) throw new Error(`Broker ${this.id} is in no cluster yet.`)
    return control
  }

  get services(): Provided {
    const { provided } = this.composition.services
    if (provided === undefined) throw new Error(`Broker ${this.id} is in no cluster yet.`)
    return provided
  }

  partition(group: GroupId): Partition | undefined {
    return this.node.registry.get(group, Partition)
  }

  /** Serves a call as if another broker had sent it, and returns the JSON part of the reply. */
  async serve(kind: string, group: number, value: unknown, ...bytes: Uint8Array[]): Promise<unknown> {
    const body = Buffer.concat([encodeBody(jsonCodec(), value), ...bytes])
    const reply = await this.node.router.calls.serve({ kind, group: group as GroupId, body }, 5_000)
    return decodeBody(jsonCodec(), reply).value
  }

  /** Joins the cluster and registers this broker. `isReady` is true afterwards. */
  join(): Promise<void> {
    return this.composition.join()
  }

  /** Shuts down gracefully. */
  async stop(): Promise<void> {
    await this.composition.leave()
    await this.composition.stop()
  }

  /** Stops without notifying the peers. Pending writes are lost. */
  async kill(): Promise<TestDisk> {
    this.composition.halt()
    await this.transport.stop()
    return copyOf(this.#options.disk)
  }

  #logger(): Logger {
    const info: Logger['info'] = ({ condition, peer, change }) => {
      if (condition !== undefined) this.changes.push([condition, peer, change].filter(Boolean).join(' '))
    }
    const warn: Logger['warn'] = (facts, message) => {
      info(facts, message)
      this.warnings.push(message)
    }
    const logger: Logger = {
      debug: () => {},
      info,
      warn,
      error: (facts, message) => {
        // A broker survives a bug in its background work, but a test must not.
        if (isBugInTask(facts)) this.failures.push(facts['error'])
        warn(facts, message)
      },
    }
    return logger
  }
}

/** Whether a log line reports a mistake in the code of a background task. Errors of a disk, which tests inject, are none. */
export function isBugInTask({ task, error }: LogFields): boolean {
  const kinds = [InvariantError, TypeError, RangeError, ReferenceError]
  return task !== undefined && kinds.some((kind) => error instanceof kind)
}

/** The configuration of an in-memory broker. */
export function testConfig(id: number, seeds: readonly number[]): BrokerConfig {
  return {
    brokerId: brokerId(id),
    dataFolder: '',
    processes: 1,
    public: { host: '127.0.0.1', port: 0, tls: {} },
    internal: { host: '127.0.0.1', port: 0, tls: { mode: 'require' } },
    management: { host: '127.0.0.1' },
    kafka: SCHEMA.shape.kafka.parse({}),
    publicUrl: undefined,
    seeds: seeds.map((seed) => ({ id: brokerId(seed), host: 'memory', port: portOf(seed) })),
    clusterSecrets: [],
    groupShards: 16,
    failureDomain: '',
    autoCreateTopics: false,
    autoCreateGroups: true,
    fastPath: true,
    console: 'on',
    allowedOrigins: [],
    anyOriginTopics: [],
    trustedProxies: [],
    archive: { graceMs: 1_000, requestsPerSecond: 1_000 },
    webhooks: { allow: [] },
    produceTimeoutMs: 10_000,
    heartbeatMs: 100,
    suspectMs: 1_000,
    scrubIntervalMs: 86_400_000,
    // Balancing would undo the leader moves that tests make.
    leaderBalance: 'off',
    replaceAfterMs: undefined,
    upgrade: { hold: false, delayMs: 600_000 },
    memory: memoryShares(64 * 1024 * 1024),
    logLevel: 'error',
    insecure: false,
    insecurePlaintext: false,
    insecureInternal: false,
  }
}
