import { crc32 } from 'node:zlib'
import { hasCode, SynodError } from '../../base/errors.ts'
import { topicDeleted } from '../../replication/errors.ts'
import type { Node } from '../../replication/node.ts'
import type { Call } from '../../replication/routing/call.ts'
import { Shards, type ShardSource } from '../../replication/shards/shards.ts'
import type { Metadata } from '../metadata/machine/metadata.ts'
import type { GroupRef } from './port/groups.ts'
import type { PartitionPlacement } from '../../base/topic.ts'
import type { Coordinator } from './coordinator/coordinator.ts'
import { COMMAND_TIMEOUT_MS, groupNotFound, type GroupKey } from './coordinator/leadership.ts'

/** The most concurrent calls to all shards. It is below what a broker link allows one caller, so bursts queue instead of failing. */
const CALLS_MAX = 4_096

/** Finds the shard of a group, and runs calls at its coordinator. All of these calls must be safe to repeat. */
export class ShardRouter extends Shards<Coordinator> {
  constructor(node: Node<Metadata>, source: ShardSource<Coordinator>) {
    super(node, {
      ...source,
      createTopic: () =>
        source.createTopic().catch((error: unknown) => {
          throw hasCode(error, 'outcome-unknown') ? unconfirmed(error) : error
        }),
      subject: 'group',
      timeoutMs: COMMAND_TIMEOUT_MS,
      runningMax: CALLS_MAX,
      reword: { 'outcome-unknown': unconfirmed, 'not-enough-in-sync': tooFewInSync },
    })
  }

  /** Returns all shards, or throws 'no-quorum' if this broker must not write. Even a client's fetch writes to its shard's log. */
  writable(): Promise<readonly PartitionPlacement[]> {
    this.requireWritable()
    return this.all()
  }

  /** Errors: 'topic-deleted'; 'group-not-found' if there are no shards yet. */
  async shardOf(ref: GroupRef): Promise<PartitionPlacement> {
    const { topic } = ref
    const shards = await this.writable()
    if (this.host.metadata.groupStatus(topic.partitions[0]!.group) === 'deleted')
      throw topicDeleted(topic.name)
    if (shards.length === 0) throw groupNotFound(groupKey(ref), false)
    return shards[shardIndex(ref.name, shards.length)]!
  }

  async call<Request, Reply>(ref: GroupRef, call: Call<Request, Reply>, request: Request): Promise<Reply> {
    return this.limited(await this.shardOf(ref), call, request, ref.holder)
  }
}

function tooFewInSync(cause: SynodError): SynodError {
  const detail = 'Too few of the brokers that store this group are in sync.'
  return new SynodError('no-quorum', detail, { retryAfterMs: 1_000, cause })
}

function unconfirmed(cause: SynodError): SynodError {
  const detail = "The group's coordinator did not confirm the request, so it may or may not have succeeded."
  const hint = 'Retry the same request. Calls to a consumer group are safe to repeat.'
  return new SynodError(cause.code, detail, { hint, isSafeToRetry: true, cause })
}

export function groupKey({ topic, name, id }: GroupRef): GroupKey {
  return { topic: topic.name, topicId: topic.id, partitions: topic.partitions.length, name, id }
}

/** The shard that keeps the groups of this name. The result must never change, because groups would get lost. */
export function shardIndex(name: string, shardCount: number): number {
  return crc32(name) % shardCount
}
