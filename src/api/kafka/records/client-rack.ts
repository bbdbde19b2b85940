import type { Topic } from '../../../base/topic.ts'
import { KafkaNodes } from '../brokers.ts'
import type { KafkaCall } from '../handler.ts'

/** The failure domain that a consumer names with `client.rack`, so that it can fetch from a replica there (KIP-392). */
export class ClientRack {
  /** Whether this broker is in that failure domain. */
  readonly isHere: boolean
  readonly #call: KafkaCall
  /** The live brokers of that failure domain that the client can reach. */
  readonly #brokers: ReadonlySet<number>

  constructor(call: KafkaCall, rackId: string) {
    this.#call = call
    const near = rackId === '' ? [] : new KafkaNodes(call).all.filter(({ rack }) => rack === rackId)
    this.#brokers = new Set(near.map(({ nodeId }) => nodeId))
    this.isHere = this.#brokers.has(call.caller.ports.cluster.broker)
  }

  /** The broker from which the consumer should fetch a partition. Undefined if none is nearer than this one. */
  nearerReplica(topic: Topic, partition: number): number | undefined {
    if (this.#brokers.size === 0) return undefined
    const { cluster, log } = this.#call.caller.ports
    // A replica in the client's rack never sends the client on, so two brokers cannot pass it back and forth.
    if (this.isHere && topic.partitions[partition]!.replicas.includes(cluster.broker)) return undefined
    const near = log.readableReplicas(topic, partition).filter((id) => this.#brokers.has(id))
    return near.length === 0 || near.includes(cluster.broker) ? undefined : near[partition % near.length]
  }
}
