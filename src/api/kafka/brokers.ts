import type { KafkaCall } from './handler.ts'

/** How long Metadata still lists a dead broker. This is about as long as Kafka does. */
const LISTED_AFTER_DEATH_MS = 10_000

export interface KafkaNode {
  readonly nodeId: number
  readonly host: string
  readonly port: number
  readonly rack: string | null
}

/** The brokers that a client should use now. Any of them serves any request, so a leader or a coordinator is only a hint. */
export class KafkaNodes {
  readonly self: KafkaNode
  /** The live brokers that have the client's listener. This broker is always included. */
  readonly all: readonly KafkaNode[]
  /**
   * The brokers that Metadata lists, including those that died a moment ago. A transactional librdkafka producer hangs forever if its
   * group's coordinator disappears from the list before it has looked up a new one.
   */
  readonly listed: readonly KafkaNode[]
  readonly #byId: ReadonlyMap<number, KafkaNode>
  readonly #alive: ReadonlySet<number>

  constructor({ caller, options }: Pick<KafkaCall, 'caller' | 'options'>) {
    const { cluster } = caller.ports
    const members = cluster.brokers()
    const rackOf = (id: number): string | null => {
      const domain = members.find((member) => member.id === id)?.failureDomain
      return domain === undefined || domain === `broker-${id}` ? null : domain
    }
    this.self = { nodeId: cluster.broker, ...options.address(), rack: rackOf(cluster.broker) }
    const alive = members.filter(({ state }) => state === 'alive')
    this.#alive = new Set(alive.map(({ id }) => id))
    const nowMs = performance.now()
    const others = members.flatMap(({ id, [options.listener]: kafka, membership }) => {
      // If this broker has never seen the other one alive, count the downtime from this process's start (time 0).
      const aliveAtMs = membership === 'removed' ? -Infinity : (options.aliveAtMs.get(id) ?? 0)
      const isRecent = this.#alive.has(id) || nowMs - aliveAtMs < LISTED_AFTER_DEATH_MS
      return kafka === undefined || id === cluster.broker || options.isOnlyAddress || !isRecent
        ? []
        : [{ nodeId: id, ...kafka, rack: rackOf(id) }]
    })
    this.listed = [this.self, ...others].sort((a, b) => a.nodeId - b.nodeId)
    this.all = this.listed.filter((node) => node === this.self || this.#alive.has(node.nodeId))
    this.#byId = new Map(this.all.map((node) => [node.nodeId, node]))
  }

  isAlive(broker: number): boolean {
    return this.#alive.has(broker)
  }

  /**
   * Where a client should send the requests for a Paxos group: to its leader, or else to a replica, or else to the first broker.
   * All brokers that see the same state choose the same one.
   */
  for(leader: number | undefined, replicas: readonly number[] = []): KafkaNode {
    const id =
      leader !== undefined && this.#byId.has(leader) ? leader : replicas.find((each) => this.#byId.has(each))
    return id === undefined ? this.all[0]! : this.#byId.get(id)!
  }
}
