import { crc32 } from 'node:zlib'
import type { Ports } from '../../../src/api/service/ports.ts'
import type { GroupRef } from '../../../src/services/groups/port/groups.ts'
import type { GroupConfig, GroupMode } from '../../../src/services/groups/port/settings.ts'
import type { RecordId } from '../../../src/services/groups/port/status.ts'
import type { Topic } from '../../../src/base/topic.ts'
import type { GroupOperation } from '../../support/history/groups/operation.ts'
import type { Stage } from './clients/caller.ts'
import { LeaseOracle } from './oracles/lease-oracle.ts'
import type { SparseTopic } from './sparse-topic.ts'
import { LEASE_MS, type Style } from './swarm.ts'

/** Receives both the outputs of workers and the dead letters. */
export const OUTPUT_TOPIC = 'outputs'

/** A group under test, and everything that the run has observed of it. */
export class TestedGroup {
  readonly name: string
  readonly style: Style
  readonly mode: GroupMode
  readonly config: GroupConfig
  /** Replaced when partitions are added. */
  topic: Topic
  /** Set if that is the topic. */
  readonly sparse: SparseTopic | undefined
  readonly history: GroupOperation[] = []
  readonly leases: LeaseOracle
  /** The highest revision in any response. */
  revision = 0
  /** The deliveries for which a worker has reported a failure or an abandonment. */
  readonly failedDeliveries = new Set<number>()
  /** When the removal of a member by an administrator took effect. */
  readonly removals: { readonly member: string; readonly atMs: number }[] = []
  readonly dismissed: RecordId[] = []
  /** The inputs of the acknowledged outputs, by the output's value. */
  readonly outputs = new Map<string, RecordId>()
  readonly #stage: Stage

  constructor(name: string, style: Style, topic: Topic, sparse: SparseTopic | undefined, stage: Stage) {
    const { maxAttempts, retryMs, maxOpen, timeoutMs, maxConcurrency, ratePerSecond, hasDeadLetters } =
      stage.context.swarm
    this.name = name
    this.style = style
    this.topic = topic
    this.sparse = sparse
    this.#stage = stage
    this.leases = new LeaseOracle(name, stage.context)
    this.mode = style === 'queue' || style === 'keyed' ? 'queue' : 'ordered'
    this.config = {
      leaseMs: LEASE_MS,
      timeoutMs,
      maxRetryMs: 1_000,
      maxConcurrency: this.mode === 'queue' ? maxConcurrency : null,
      concurrencyPerKey: null,
      ratePerSecond: this.mode === 'queue' ? ratePerSecond : null,
      maxAttempts,
      retryMs,
      order: style === 'keyed' ? 'key' : 'none',
      // An ordered group without room to park a record exceeds `maxAttempts` on purpose.
      maxOpen: this.mode === 'queue' ? maxOpen : 10_000,
      deadLetterTopic: hasDeadLetters ? OUTPUT_TOPIC : null,
    }
  }

  refAt(ports: Ports): GroupRef {
    return { topic: this.#stage.clients.asKnownTo(ports, this.topic), name: this.name }
  }

  knownEnd(partition: number): number {
    return this.sparse?.knownEnd(partition) ?? this.#stage.clients.histories.knownEnd(this.topic, partition)
  }

  /** Without `maxAttempts`, the records work after the fault phase, because the group could never finish otherwise. */
  isPoison({ partition, offset }: RecordId): boolean {
    const { isHealed, swarm } = this.#stage.context
    if (isHealed && swarm.maxAttempts === null) return false
    return crc32(`${this.name} ${partition} ${offset} ${swarm.faultPhaseMs}`) / 2 ** 32 < swarm.poisonRate
  }
}
