import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { PartitionPlacement, Topic } from '../../../base/topic.ts'

/** The broker to which Kafka's clients send a partition's requests. It is the partition's leader, or will forward to it. */
export interface NamedLeader {
  readonly broker: BrokerId
  /** Kafka's leader epoch. It is at least 1, and higher than that of every leader that was named before. */
  readonly epoch: number
}

/** The metadata records the named leaders, so that all brokers give the same one under the same epoch. */
export interface NamedLeaders {
  /** According to this broker's metadata. */
  of(group: GroupId): NamedLeader | undefined
  /** Records these leaders, and waits briefly until `of` returns them. Without a controller, it resolves and has changed nothing. */
  name(leaders: ReadonlyMap<GroupId, BrokerId>): Promise<void>
  /** Names this broker for each partition that it leads while another broker is named. */
  claim(): Promise<void>
  /** The broker that should lead: the first replica, or the one at which a light topic is gathered. */
  preferred(topic: Topic, placement: PartitionPlacement): BrokerId
  /** The broker that should lead all partitions, if the topic is gathered. */
  commonLeader(topic: Topic): BrokerId | undefined
}
