import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { PartitionPlacement, Topic } from '../../../base/topic.ts'
import { KafkaNodes, type KafkaNode } from '../brokers.ts'
import type { KafkaCall } from '../handler.ts'
import { KAFKA_ERROR } from '../wire/errors.ts'

/** Kafka's "unknown". A client that gets it as an epoch accepts any later epoch. */
const UNKNOWN = -1
export const NO_LEADER = { leaderId: UNKNOWN, leaderEpoch: UNKNOWN }

/** The brokers and the leaders that a response names. DESIGN.md says how they get their epochs. */
export class KafkaLeaders {
  readonly nodes: KafkaNodes
  readonly #call: KafkaCall

  constructor(call: KafkaCall) {
    this.nodes = new KafkaNodes(call)
    this.#call = call
  }

  /** Kafka's tools take the first replica for the preferred leader, and would report a gathered topic as unbalanced. */
  replicasOf(topic: Topic, placement: PartitionPlacement): readonly BrokerId[] {
    const { replicas } = placement
    const preferred = this.#call.caller.ports.namedLeaders.preferred(topic, placement)
    return preferred === replicas[0] ? replicas : [preferred, ...replicas.filter((id) => id !== preferred)]
  }

  /** First records a leader for each partition that needs a new one. */
  static async renewed(call: KafkaCall, topics: readonly Topic[]): Promise<KafkaLeaders> {
    const before = new KafkaLeaders(call)
    // A broker that is cut off reaches no controller that could record a leader.
    if (before.nodes.elsewhere !== undefined) return before
    const wanted = new Map<GroupId, BrokerId>()
    for (const topic of call.options.isOnlyAddress ? [] : topics)
      for (const placement of topic.partitions) {
        const { leaderId, leaderEpoch } = before.of(topic, placement)
        if (leaderId !== UNKNOWN && leaderEpoch === UNKNOWN) wanted.set(placement.group, leaderId as BrokerId)
      }
    if (wanted.size === 0) return before
    await call.caller.ports.namedLeaders.name(wanted)
    return new KafkaLeaders(call)
  }

  /** The recorded leader if clients can use it. Otherwise another broker without an epoch, or none if the partition has no majority. */
  of(topic: Topic, { partition, group, replicas }: PartitionPlacement): typeof NO_LEADER {
    const { nodes } = this
    const { log, namedLeaders, cluster } = this.#call.caller.ports
    if (nodes.elsewhere !== undefined && !cluster.reachesMajority(replicas))
      return { leaderId: nodes.elsewhere.nodeId, leaderEpoch: UNKNOWN }
    const leader = log.leaderOf(topic, partition)
    if (!nodes.hasMajority(replicas, leader)) return NO_LEADER
    const named = this.#call.options.isOnlyAddress ? undefined : namedLeaders.of(group)
    // If the recorded leader only lacks this listener, name another broker under its epoch. The leader would replace a new record.
    return named !== undefined && nodes.servesKafka(named.broker)
      ? { leaderId: nodes.for(named.broker, replicas).nodeId, leaderEpoch: named.epoch }
      : { leaderId: nodes.for(leader, replicas).nodeId, leaderEpoch: UNKNOWN }
  }
}

/** Tells a client that this broker turns away where to go instead (KIP-951), which saves it a Metadata request. */
export class LeaderHints {
  readonly #call: KafkaCall
  #leaders: KafkaLeaders | undefined
  readonly #hinted = new Set<number>()

  constructor(call: KafkaCall) {
    this.#call = call
  }

  /** Adds `currentLeader` to the result of a partition. The caller must have the right to see the topic. */
  add<Result extends object>(topic: Topic | undefined, partition: number, result: Result): Result {
    if (!('errorCode' in result) || result.errorCode !== KAFKA_ERROR.NOT_LEADER_OR_FOLLOWER) return result
    const currentLeader = topic && this.#leaderElsewhere(topic, partition)
    if (currentLeader === undefined) return result
    this.#hinted.add(currentLeader.leaderId)
    return { ...result, currentLeader }
  }

  /** Whether another broker has been named as the leader since the epoch that a client has sent. */
  hasMoved(topic: Topic, partition: number, sentEpoch: number): boolean {
    const epoch =
      this.#call.caller.ports.namedLeaders.of(topic.partitions[partition]!.group)?.epoch ?? UNKNOWN
    return sentEpoch !== UNKNOWN && sentEpoch < epoch && this.#leaderElsewhere(topic, partition) !== undefined
  }

  #leaderElsewhere(topic: Topic, partition: number): typeof NO_LEADER | undefined {
    const placement = topic.partitions[partition]
    if (placement === undefined) return undefined
    const leaders = (this.#leaders ??= new KafkaLeaders(this.#call))
    const leader = leaders.of(topic, placement)
    return leader.leaderEpoch === UNKNOWN || leader.leaderId === leaders.nodes.self.nodeId
      ? undefined
      : leader
  }

  /** The addresses of the leaders that were added. */
  get nodeEndpoints(): readonly KafkaNode[] | undefined {
    return this.#leaders?.nodes.all.filter(({ nodeId }) => this.#hinted.has(nodeId))
  }
}
