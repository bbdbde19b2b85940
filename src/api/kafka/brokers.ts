import { majority } from '../../base/majority.ts'
import type { MemberStatus } from '../../base/status.ts'
import type { KafkaCall } from './handler.ts'

/** How long Metadata still lists a dead broker. This is about as long as Kafka does. */
const LISTED_AFTER_DEATH_MS = 10_000
/** A broker that is cut off names each of the others for this long in turn, because some of them may really be down. */
const TURN_MS = 10_000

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
   * group's coordinator disappears from the list before it has looked up a new one. A broker that is cut off lists all.
   */
  readonly listed: readonly KafkaNode[]
  /** All brokers that have a Kafka port, also dead ones. */
  readonly registered: readonly KafkaNode[]
  /**
   * Set while this broker is cut off: one of the brokers that it cannot reach, to name in place of the leaders and coordinators that it
   * has lost. Naming none would not do, because clients keep asking a broker that responds.
   */
  readonly elsewhere: KafkaNode | undefined
  readonly #byId: ReadonlyMap<number, KafkaNode>
  readonly #withKafkaPort: ReadonlySet<number>
  readonly #states: ReadonlyMap<number, MemberStatus['state']>

  constructor({ caller, options }: Pick<KafkaCall, 'caller' | 'options'>) {
    const { cluster } = caller.ports
    const members = cluster.brokers()
    const rackOf = (id: number): string | null => {
      const domain = members.find((member) => member.id === id)?.failureDomain
      return domain === undefined || domain === `broker-${id}` ? null : domain
    }
    this.self = { nodeId: cluster.broker, ...options.address(), rack: rackOf(cluster.broker) }
    this.#states = new Map(members.map(({ id, state }) => [id, state]))
    this.#withKafkaPort = new Set(members.flatMap(({ id, kafka }) => (kafka === undefined ? [] : id)))
    const nowMs = performance.now()
    const others = members.flatMap(({ id, [options.listener]: kafka }) =>
      kafka === undefined || id === cluster.broker || options.isOnlyAddress
        ? []
        : [{ nodeId: id, ...kafka, rack: rackOf(id) }],
    )
    this.registered = [this.self, ...others].sort((a, b) => a.nodeId - b.nodeId)
    const { isCutOff } = caller.service.isolation
    const lost = isCutOff ? others.filter(({ nodeId }) => !cluster.reachesMajority([nodeId])) : []
    this.elsewhere = lost.length === 0 ? undefined : lost[Math.floor(nowMs / TURN_MS) % lost.length]
    // If this broker has never seen another one alive, count the downtime from this process's start (time 0).
    const isRecent = (id: number) =>
      this.isAlive(id) || nowMs - (options.aliveAtMs.get(id) ?? 0) < LISTED_AFTER_DEATH_MS
    this.listed = this.registered.filter((node) => isCutOff || node === this.self || isRecent(node.nodeId))
    this.all = this.listed.filter((node) => node === this.self || this.isAlive(node.nodeId))
    this.#byId = new Map(this.all.map((node) => [node.nodeId, node]))
  }

  isAlive(broker: number): boolean {
    return this.#states.get(broker) === 'alive'
  }

  /** Whether the broker serves Kafka clients now, although perhaps not on this client's listener. */
  servesKafka(broker: number): boolean {
    return this.has(broker) || (this.isAlive(broker) && this.#withKafkaPort.has(broker))
  }

  /** Whether a client should use this broker now. */
  has(broker: number): boolean {
    return this.#byId.has(broker)
  }

  /** Whether enough replicas are up to elect a leader. A fenced broker gets its votes back one by one, so it counts if there is a leader. */
  hasMajority(replicas: readonly number[], leader: number | undefined): boolean {
    const isUp = (id: number): boolean => {
      const state = this.#states.get(id) ?? 'dead'
      return state === 'fenced' ? leader !== undefined : state !== 'dead'
    }
    return replicas.filter(isUp).length >= majority(replicas.length)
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
