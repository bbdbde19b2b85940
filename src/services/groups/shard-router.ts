import { crc32 } from 'node:zlib'
import { hasCode, overloaded, SynodError } from '../../base/errors.ts'
import { topicDeleted } from '../../replication/errors.ts'
import type { Placements } from '../../replication/hosting/group-kind.ts'
import type { Call, CallContext, CallEffect } from '../../replication/routing/call.ts'
import type { Router } from '../../replication/routing/router.ts'
import type { Clock } from '../../base/time/clock.ts'
import type { Pool } from '../../base/pools/pool.ts'
import { WorkQueue } from '../../base/pools/work-queue.ts'
import type { GroupRef } from './port/groups.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { GroupId } from '../../base/ids.ts'
import type { PartitionPlacement } from '../../base/topic.ts'
import type { ConsumedTopics } from './consumed/consumed-topics.ts'
import type { Coordinator } from './coordinator/coordinator.ts'
import type { Coordinators } from './coordinator/coordinators.ts'
import { COMMAND_TIMEOUT_MS, groupNotFound, type GroupKey } from './coordinator/leadership.ts'
import type { ShardTopic } from './coordinator/shard.ts'

/** For all shards together. It is below a caller's share of a link, so that a burst of calls waits instead of failing. */
const CALLS_MAX = 4_096
/** For each shard. */
const QUEUED_MAX = 20_000
const QUEUED_MS_MAX = 5_000

interface Parts {
  readonly router: Router
  readonly metadata: Placements
  readonly clock: Clock
  readonly shardTopic: ShardTopic
  readonly topics: ConsumedTopics
  readonly coordinators: Coordinators
  readonly requireWritable: () => void
}

/** Finds the shard of a group, and runs calls at its coordinator. It never creates the internal topic. */
export class ShardRouter {
  readonly #parts: Parts
  readonly #limits = new Map<GroupId, WorkQueue>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Requests and replies are plain JSON, so undefined fields are missing after a hop. */
  define<Request, Reply>(
    name: string,
    effect: Exclude<CallEffect, 'not-idempotent'>,
    run: (coordinator: Coordinator, request: Request, context: CallContext) => Reply | Promise<Reply>,
  ): Call<Request, Reply> {
    const { router, coordinators } = this.#parts
    return router.calls.define<Request, Reply>({
      name,
      effect,
      run: (request, context) => run(coordinators.of(context.group), request, context),
    })
  }

  /** Empty until the first group is created. */
  async all(): Promise<readonly PartitionPlacement[]> {
    const { topics, shardTopic } = this.#parts
    return (await topics.byName(shardTopic.name))?.partitions ?? []
  }

  /** Like `all`, for a client. Even a fetch writes to the log of its shard. Error: 'no-quorum' if this broker must not write. */
  writable(): Promise<readonly PartitionPlacement[]> {
    this.#parts.requireWritable()
    return this.all()
  }

  /** Errors: 'topic-deleted'; 'group-not-found' if there are no shards yet. */
  async shardOf(ref: GroupRef): Promise<PartitionPlacement> {
    const { topic } = ref
    const shards = await this.writable()
    if (this.#parts.metadata.groupStatus(topic.partitions[0]!.group) === 'deleted')
      throw topicDeleted(topic.name)
    if (shards.length === 0) throw groupNotFound(groupKey(ref), false)
    return shards[shardIndex(ref.name, shards.length)]!
  }

  async call<Request, Reply>(ref: GroupRef, call: Call<Request, Reply>, request: Request): Promise<Reply> {
    return this.limited(await this.shardOf(ref), call, request, ref)
  }

  get pools(): Pool[] {
    return [...this.#limits.values()].map(({ places }) => places)
  }

  /** For calls whose number depends on clients. They must not wait for events. Callers take turns. */
  limited<Request, Reply>(
    shard: PartitionPlacement,
    call: Call<Request, Reply>,
    request: Request,
    ref?: Pick<GroupRef, 'holder'>,
  ): Promise<Reply> {
    const { metadata, clock } = this.#parts
    let limit = this.#limits.get(shard.group)
    if (limit === undefined) {
      const runningMax = Math.ceil(CALLS_MAX / metadata.partition(shard.group)!.topic.partitions.length)
      const name = `group-calls-${shard.partition}`
      const unit = 'places for calls that wait for a coordinator'
      this.#limits.set(shard.group, (limit = new WorkQueue({ name, unit, capacity: QUEUED_MAX, runningMax })))
    }
    const holder = ref?.holder ?? { group: `call:${call.name}`, caller: '', isAdmin: false }
    const error = () => overloaded('Too many calls are waiting for the coordinator of this group.')
    return limit.run(holder, () => this.atShard(shard, call, request, 0, ref?.holder), {
      clock,
      ms: QUEUED_MS_MAX,
      error,
    })
  }

  /** For calls whose number the caller bounds. `waitMs` is how long the call may wait at the coordinator. */
  async atShard<Request, Reply>(
    shard: PartitionPlacement,
    call: Call<Request, Reply>,
    request: Request,
    waitMs = 0,
    holder?: Holder,
  ): Promise<Reply> {
    try {
      return await this.#parts.router.atLeader(shard, call, request, waitMs + COMMAND_TIMEOUT_MS, { holder })
    } catch (cause) {
      if (hasCode(cause, 'outcome-unknown')) throw unconfirmed(cause)
      if (!hasCode(cause, 'not-enough-in-sync')) throw cause
      const detail = 'Too few of the brokers that store this group are in sync.'
      throw new SynodError('no-quorum', detail, { retryAfterMs: 1_000, cause })
    }
  }
}

/** Replaces an 'outcome-unknown', whose words are meant for producers. */
export function unconfirmed(cause: SynodError): SynodError {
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
