import { groupId, type GroupId } from '../../base/ids.ts'
import { isInternalTopic } from '../../base/topic.ts'
import type { Node } from '../../replication/node.ts'
import type { Owners } from '../access/owner.ts'
import { isSingle, type IdState } from './machine/id-table.ts'
import {
  isForbiddenTransaction,
  type OffsetsTarget,
  type TopicGroup,
  type TopicPartition,
} from './port/transactions.ts'

/** Compares transactions with the present rights of their owners (DESIGN.md#owners). */
export class Ownership {
  readonly #owners: Owners
  readonly #metadata: Node['metadata']
  /** Updates this broker's metadata. Call it before acting on a missing right: a key that is not known here yet looks revoked. */
  readonly catchUp: () => Promise<void>

  constructor(owners: Owners, metadata: Node['metadata'], catchUp: () => Promise<void>) {
    this.#owners = owners
    this.#metadata = metadata
    this.catchUp = catchUp
  }

  /** Whether the owner can no longer use its transactional id. */
  isAbandoned(state: IdState): boolean {
    return this.isForbidden({ ...state, unfinished: undefined })
  }

  /** Whether the owner could no longer make the writes of its transaction. */
  isForbidden(state: IdState): boolean {
    const { owner, id, unfinished } = state
    if (owner === undefined) return false
    const partitions = partitionsAmong(this.#metadata, unfinished?.participants ?? [])
    return isForbiddenTransaction(this.#owners.rightsOf(owner), {
      id: isSingle(state) ? undefined : id.slice(1),
      partitions,
      groups: groupsAmong(this.#metadata, unfinished?.groups),
    })
  }
}

/** Encodes a consumer group for a transaction's state. The topic is named by partition 0's Paxos group, which a recreation changes. */
export function offsetsKey({ topic, group }: OffsetsTarget): string {
  return `${topic.partitions[0]!.group}/${group}`
}

/** The groups with these keys whose topics still exist. */
export function groupsAmong(metadata: Node['metadata'], keys: readonly string[] = []): TopicGroup[] {
  return keys.flatMap((key) => {
    const slash = key.indexOf('/')
    const placed = metadata.partition(groupId(Number(key.slice(0, slash))))
    return placed === undefined ? [] : { topic: placed.topic.name, group: key.slice(slash + 1) }
  })
}

/** The participants that are partitions of users' topics, and still exist. */
export function partitionsAmong(
  metadata: Node['metadata'],
  participants: readonly GroupId[],
): TopicPartition[] {
  return participants.flatMap((participant) => {
    const placed = metadata.partition(participant)
    if (placed === undefined || isInternalTopic(placed.topic.name)) return []
    return { topic: placed.topic.name, partition: placed.placement.partition }
  })
}
