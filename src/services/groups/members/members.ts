import { SynodError } from '../../../base/errors.ts'
import { withStartDeadline } from '../../../replication/routing/call.ts'
import { requireWhole } from '../../log/port/copy.ts'
import type { GroupMember, GroupRef, MemberCommit, MemberListener } from '../port/groups.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { PartitionPlacement } from '../../../base/topic.ts'
import type { CoordinatorHost, GroupKey } from '../coordinator/leadership.ts'
import type { MemberHeartbeat, MemberId } from '../coordinator/member-messages.ts'
import { groupKey, type ShardRouter } from '../shard-router.ts'
import { outputSource } from '../delivery-token.ts'
import { LocalMember, type AcceptedJoin } from './local-member.ts'
import { ShardHeartbeats } from './shard-heartbeats.ts'

type Host = Pick<CoordinatorHost, 'self' | 'clock' | 'newId'>

interface Named {
  readonly key: GroupKey
  readonly member: string
}

function defineCalls(shards: ShardRouter) {
  return {
    join: shards.define(
      'groups.join',
      'idempotent',
      ({ members }, { key, isResumed, ...member }: Named & { instance: string; isResumed: boolean }) =>
        members.join(key, member, isResumed),
    ),
    heartbeat: shards.define('groups.heartbeat', 'read-only', ({ members }, heartbeat: MemberHeartbeat) =>
      members.heartbeat(heartbeat),
    ),
    commit: shards.define(
      'groups.commit',
      'idempotent',
      ({ members }, { key, member, commit }: Named & { commit: MemberCommit }) =>
        members.commit(key, member, commit),
    ),
    leave: shards.define('groups.leave', 'idempotent', ({ members }, id: MemberId) =>
      members.leave(id, 'left'),
    ),
    drain: shards.define('groups.drain', 'idempotent', ({ members }, id: MemberId) =>
      members.leave(id, 'draining'),
    ),
    remove: withStartDeadline(
      shards.define('groups.removeMember', 'idempotent', ({ members }, { key, member }: Named) =>
        members.remove(key, member),
      ),
    ),
  }
}

/** The members whose clients are connected to this broker. */
export class Members {
  readonly #shards: ShardRouter
  readonly #host: Host
  readonly #calls: ReturnType<typeof defineCalls>
  readonly #heartbeats = new Map<GroupId, ShardHeartbeats>()
  readonly #members = new Set<LocalMember>()
  #stopError: SynodError | undefined

  constructor(shards: ShardRouter, host: Host) {
    this.#shards = shards
    this.#host = host
    this.#calls = defineCalls(shards)
  }

  async join(
    ref: GroupRef,
    member: string,
    listener: MemberListener,
    isResumed = false,
  ): Promise<GroupMember> {
    requireWhole(ref.topic)
    const shards = this.#shards
    const shard = await shards.shardOf(ref)
    const admission = await this.#joinInstance(ref, member, isResumed)
    if (this.#stopError !== undefined) throw this.#stopError
    // Pin the group's id, so that this member's later calls cannot reach a group that was deleted and recreated under the same name.
    const joined = { ...ref, id: admission.id.group }
    const local: LocalMember = new LocalMember(
      {
        clock: this.#host.clock,
        heartbeats: this.#heartbeatsOf(shard),
        rejoin: () => this.#joinInstance(joined, member, true),
        commit: (commit) =>
          shards.call(joined, this.#calls.commit, { key: groupKey(joined), member, commit }),
        leave: (id) => shards.call(joined, this.#calls.leave, id),
        drain: (id) => shards.call(joined, this.#calls.drain, id),
        sourceOf: ({ partition, seekFence }) =>
          outputSource(ref.topic.id, shard.group, joined.id, partition, seekFence),
        onEnded: () => this.#members.delete(local),
      },
      listener,
      admission,
    )
    this.#members.add(local)
    return local
  }

  remove(ref: GroupRef, member: string): Promise<void> {
    return this.#shards.call(ref, this.#calls.remove, { key: groupKey(ref), member })
  }

  /** Ends all members without leaving. They keep their partitions for at least a lease, so clients can resume at another broker. */
  stop(): void {
    this.#stopError = new SynodError('draining', 'The broker is shutting down.')
    for (const member of this.#members) member.fail(this.#stopError)
  }

  async #joinInstance(ref: GroupRef, member: string, isResumed: boolean): Promise<AcceptedJoin> {
    const instance = this.#host.newId()
    const sentAtMs = this.#host.clock.nowMs()
    const reply = await this.#shards.call(ref, this.#calls.join, {
      key: groupKey(ref),
      member,
      instance,
      isResumed,
    })
    return { id: { group: reply.group, member, instance }, sentAtMs, reply }
  }

  #heartbeatsOf(shard: PartitionPlacement): ShardHeartbeats {
    let heartbeats = this.#heartbeats.get(shard.group)
    if (heartbeats === undefined) {
      const { clock, self } = this.#host
      heartbeats = new ShardHeartbeats(clock, (heartbeat) =>
        this.#shards.atShard(shard, this.#calls.heartbeat, { ...heartbeat, broker: self }, heartbeat.waitMs),
      )
      this.#heartbeats.set(shard.group, heartbeats)
    }
    return heartbeats
  }
}
