import type { Ports } from '../../../../src/api/service/ports.ts'
import { SynodError } from '../../../../src/base/errors.ts'
import { brokerId, type BrokerId } from '../../../../src/base/ids.ts'
import type { TopicConfig } from '../../../../src/base/topic-settings.ts'
import type { Topic } from '../../../../src/base/topic.ts'
import type { AppendRequest, Log, ReadRequest, ReadResult } from '../../../../src/services/log/port/log.ts'
import type { RecordDraft } from '../../../../src/services/log/port/record.ts'
import { textRecord } from '../../../support/cluster.ts'
import { startLocalCluster, type BrokerFlags } from '../../../support/local-broker.ts'
import { BY_OPERATOR } from '../../../support/operator.ts'
import type { Scope } from '../../../support/runner/scope.ts'

export type TestPorts = Awaited<ReturnType<typeof openPorts>>

/**
 * The ports of a real broker in this process, the first of its cluster. A test injects a fault by replacing a method of a
 * port, which does not affect the broker itself.
 */
export async function openPorts(t: Scope, brokerCount = 1, flags: BrokerFlags = {}) {
  const [broker] = await startLocalCluster(t, brokerCount, { leaderBalance: 'off', ...flags })
  const { ports } = broker!
  const watchers = new Set<unknown>()
  const copies = Object.entries(ports).map(([name, port]) => [name, copyOf(port)])
  return {
    ...(Object.fromEntries(copies) as { -readonly [Name in keyof Ports]: Ports[Name] }),
    log: new WatchedLog(ports),
    topics: Object.assign(copyOf(ports.topics), {
      watchers,
      watch(name: string, listener: (topic: Topic) => void) {
        const end = ports.topics.watch(name, listener)
        watchers.add(listener)
        return () => {
          watchers.delete(listener)
          end()
        }
      },
      async add(name: string, partitions = 1, config: Partial<TopicConfig> = {}): Promise<Topic> {
        const spec = { partitions, replicationFactor: undefined, config }
        return (await ports.topics.create(name, spec, BY_OPERATOR)).topic
      },
      change: (name: string, config: Partial<TopicConfig>, partitions?: number): Promise<Topic> =>
        ports.topics.alter(name, { config, partitions }, undefined, BY_OPERATOR),
    }),
  } satisfies Ports
}

/** An object whose own methods call those of `port`. */
function copyOf<Port extends object>(port: Port): Port {
  const copy: Record<string, unknown> = {}
  for (let owner = port; owner !== Object.prototype; owner = Object.getPrototypeOf(owner))
    for (const name of Object.getOwnPropertyNames(owner)) {
      const member: unknown = Reflect.get(port, name)
      copy[name] = typeof member === 'function' ? member.bind(port) : member
    }
  return copy as Port
}

/** HTTP never appends spans. */
type DraftAppend = Omit<AppendRequest, 'records'> & { readonly records: readonly RecordDraft[] }

/** A broker's log, which notes the calls that it gets, and lets a test delay or fail them. */
export class WatchedLog implements Log {
  readonly appends: DraftAppend[] = []
  readonly reads: ReadRequest[] = []
  /** The reads that may wait for records, and have not returned. */
  waitingCount = 0
  /** Overrides the leaders of partitions. */
  readonly leaders = new Map<number, BrokerId | undefined>()
  /** Throw here to reject the append, or return a promise to delay it. */
  beforeAppend: (request: DraftAppend) => void | Promise<void> = () => undefined
  beforeRead: (request: ReadRequest) => void | Promise<void> = () => undefined
  afterRead: (result: ReadResult, request: ReadRequest) => ReadResult = (result) => result
  readonly #ports: Ports
  #overtaking: Promise<void> | undefined

  constructor(ports: Ports) {
    this.#ports = ports
  }

  async append(request: AppendRequest) {
    this.appends.push(request as DraftAppend)
    await this.beforeAppend(request as DraftAppend)
    return this.#ports.log.append(request)
  }

  async read(request: ReadRequest): Promise<ReadResult> {
    this.reads.push(request)
    await this.beforeRead(request)
    const waiting = Number(request.waitMs > 0)
    this.waitingCount += waiting
    try {
      const result = await this.#ports.log.read(request)
      if (this.#overtaking === undefined) return this.afterRead(result, request)
      await this.#overtaking
      return await this.#ports.log.read(request)
    } finally {
      this.waitingCount -= waiting
    }
  }

  resolve(...call: Parameters<Log['resolve']>): Promise<number> {
    return this.#ports.log.resolve(...call)
  }

  finalEnd(...call: Parameters<Log['finalEnd']>): Promise<number> {
    return this.#ports.log.finalEnd(...call)
  }

  producers(...call: Parameters<Log['producers']>): ReturnType<Log['producers']> {
    return this.#ports.log.producers(...call)
  }

  readableReplicas(): readonly BrokerId[] {
    return []
  }

  leaderOf(topic: Topic, partition: number): BrokerId | undefined {
    return this.leaders.has(partition)
      ? this.leaders.get(partition)
      : this.#ports.log.leaderOf(topic, partition)
  }

  /** Stores one batch without noting the call. Resolves with its first offset. */
  async put(
    topic: Topic,
    partition: number,
    records: readonly (Partial<Omit<RecordDraft, 'value'>> & { readonly value: Uint8Array | string })[],
  ): Promise<number> {
    const { baseOffset } = await this.#ports.log.append({
      topic,
      partition,
      records: records.map((record) => ({ ...textRecord(''), ...record, value: Buffer.from(record.value) })),
      idempotency: undefined,
      expectedOffset: undefined,
      acks: 'majority',
    })
    return baseOffset!
  }

  trim(topic: Topic, partition: number, beforeOffset: number): Promise<number> {
    return this.#ports.topics.trim(topic, partition, beforeOffset)
  }

  /** Readers see the log again only after the whole change, as if they had been slow. */
  async overtake(change: () => Promise<void>): Promise<void> {
    this.#overtaking = change()
    await this.#overtaking
    this.#overtaking = undefined
  }

  /** The offset that the next record will get. */
  end(topic: Topic, partition = 0): Promise<number> {
    return this.resolve(topic, partition, { kind: 'latest' })
  }
}

/** Lets the API see a second broker, to which it can redirect. `log.leaders` decides what that one leads. */
export function announceBroker2({ cluster }: TestPorts): void {
  const self = cluster.brokers()[0]!
  cluster.brokers = () => [self, { ...self, id: brokerId(2), publicUrl: 'http://127.0.0.1:8081' }]
}

/** A hook of `WatchedLog` that always fails. */
export function failWith(...error: ConstructorParameters<typeof SynodError>): () => never {
  return () => {
    throw new SynodError(...error)
  }
}

/** `held` stays pending until `release` is called. */
export function gate() {
  let release = (): void => undefined
  const held = new Promise<void>((resolve) => (release = resolve))
  return { held, release }
}
