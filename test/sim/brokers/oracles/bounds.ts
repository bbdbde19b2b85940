import { Partition } from '../../../../src/services/log/replica/partition.ts'
import { DEFAULT_STORE_TUNING } from '../../../../src/replication/storage/options.ts'
import type { SimulatedBroker } from '../broker/broker.ts'
import { replicasOf } from './settled.ts'
import type { BrokersContext } from '../context.ts'

/** The limit of `DEFAULT_TUNING` for undecided entries plus the in-memory tail. */
const GROUP_BYTES_MAX = 34 * 1024 * 1024

/** Checks periodically that memory use stays bounded and that watermarks never decrease. */
export class Bounds {
  readonly #context: BrokersContext
  /** Keyed by object, so that a recreated replica starts from zero. */
  readonly #seen = new WeakMap<Partition, { readonly highWatermark: number; readonly logStart: number }>()

  constructor(context: BrokersContext) {
    this.#context = context
  }

  poll(): void {
    for (const broker of this.#context.brokers.values()) this.#checkBroker(broker)
  }

  #checkBroker(broker: SimulatedBroker): void {
    const { process, id } = broker
    if (process === undefined) return
    const { judge } = this.#context
    const { host, registry, consistencyChecks } = process.composition.node
    judge.demand(
      consistencyChecks.differenceCount === 0,
      'replicas',
      () => `broker ${id} differs from another one`,
    )
    const { bytes, bytesMax } = host.queued
    judge.demand(bytes >= 0 && bytes <= bytesMax, 'bounds', () => `broker ${id} queues ${bytes} bytes`)
    const { pendingBytes } = process.store.usage()
    judge.demand(
      pendingBytes <= DEFAULT_STORE_TUNING.pendingBytesMax,
      'bounds',
      () => `${pendingBytes} bytes wait for the disk of broker ${id}`,
    )
    for (const { group, paxos } of replicasOf(process))
      judge.demand(
        paxos.memoryBytes <= GROUP_BYTES_MAX,
        'bounds',
        () => `group ${group} of broker ${id} holds ${paxos.memoryBytes} bytes`,
      )
    for (const partition of registry.partitions())
      if (partition instanceof Partition) this.#rise(partition, `group ${partition.group} of broker ${id}`)
  }

  #rise(partition: Partition, where: string): void {
    const before = this.#seen.get(partition) ?? { highWatermark: 0, logStart: 0 }
    const { highWatermark, logStart } = partition
    this.#seen.set(partition, { highWatermark, logStart })
    for (const [name, from, to] of [
      ['high watermark', before.highWatermark, highWatermark],
      ['first offset', before.logStart, logStart],
    ] as const)
      this.#context.judge.demand(
        to >= from,
        'watermark',
        () => `the ${name} of ${where} fell from ${from} to ${to}`,
      )
  }
}
