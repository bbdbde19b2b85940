import { groupConfigDiffers, hasCode, SynodError } from '../../../base/errors.ts'
import { Waiters } from '../../../base/time/waiters.ts'
import type { MemberCommit } from '../port/groups.ts'
import { consumerTimes } from '../port/kafka-settings.ts'
import { groupDifferences, leaseSettingsOf } from '../port/settings.ts'
import type { MemberInstance } from '../machine/commands.ts'
import type { GroupKey, ShardLeadership } from './leadership.ts'
import { MemberLeases } from './member-leases.ts'
import {
  digestOf,
  type Joined,
  type MemberBeat,
  type MemberHeartbeat,
  type MemberId,
  type MemberReply,
} from './member-messages.ts'

/** A removed member that is still connected has this long to stop before its partitions move. */
const REMOVAL_GRACE_MS = 2_000

export class MemberRequests {
  readonly leases: MemberLeases
  readonly #leadership: ShardLeadership
  readonly #id: string
  /** The members of each broker's waiting heartbeat, by group. */
  readonly #watched = new Map<number, Map<number, MemberBeat[]>>()
  /** The heartbeats that are waiting for a change, by broker id. */
  readonly #heartbeats = new Waiters<number>()

  constructor(leadership: ShardLeadership) {
    this.#leadership = leadership
    this.#id = leadership.host.newId()
    this.leases = new MemberLeases(leadership, (group) => {
      for (const [broker, groups] of this.#watched)
        if (this.#hasNews(groups.get(group) ?? [])) this.#heartbeats.wake(broker)
    })
  }

  async join(key: GroupKey, member: MemberInstance, isResumed: boolean): Promise<Joined> {
    const { group } = await this.#leadership.reach(key)
    if (group.mode !== 'ordered')
      throw groupConfigDiffers(group.name, groupDifferences({ mode: 'ordered' }, group))
    const id = { ...member, group: group.id }
    try {
      await this.#leadership.submit({ kind: 'join', ...id, isResumed })
    } catch (error) {
      // Ignore 'member-fenced', which a retried join gets if another process has since joined under the same name. The reply below carries
      // the member's state, and so reports whether it is fenced.
      if (!hasCode(error, 'member-fenced')) throw error
    }
    this.leases.hear([{ ...id, client: 'new', running: 0, seen: 0 }])
    return {
      ...(await this.#reply([id], 0)),
      group: group.id,
      paused: group.paused,
      ...leaseSettingsOf(group.config),
    }
  }

  /** Renews the leases. It replies when a member has news, after `waitMs`, or when the broker sends its next heartbeat. */
  async heartbeat({ broker, coordinator, members, waitMs }: MemberHeartbeat): Promise<MemberReply> {
    const { clock, signal } = this.#leadership
    const arrivedMs = clock.nowMs()
    this.leases.hear(members)
    this.#heartbeats.wake(broker)
    if (coordinator === this.#id && !this.#hasNews(members)) {
      const groups = new Map<number, MemberBeat[]>(members.map(({ group }) => [group, []]))
      for (const beat of members) groups.get(beat.group)!.push(beat)
      this.#watched.set(broker, groups)
      await this.#heartbeats.next(broker, waitMs, clock, signal)
      if (this.#watched.get(broker) === groups) this.#watched.delete(broker)
    }
    return this.#reply(members, clock.nowMs() - arrivedMs)
  }

  /** Commits for a member. Returns the partitions with a stale fencing token. Errors: 'offset-out-of-range', 'partition-not-found'. */
  async commit(key: GroupKey, member: string, commit: MemberCommit): Promise<readonly number[]> {
    const leadership = this.#leadership
    const { group, topic } = await leadership.reach(key)
    const { positions = [], failed = [] } = commit
    await leadership.host.ends.check(topic, [
      ...positions.map(({ partition, nextOffset, logStart = 0 }) => ({
        partition,
        nextOffset: Math.max(nextOffset, logStart),
      })),
      ...failed.map(({ partition, offset }) => ({ partition, nextOffset: offset + 1 })),
    ])
    const command = { kind: 'commit', group: group.id, member } as const
    const { fenced } = await leadership.submit({ ...commit, ...command })
    // After reporting a failed record, the client stops reading that partition until it gets a new fencing token. If the commit did not
    // issue one, release the partition, so that it is assigned again with a new token.
    const release = failed.filter(({ partition, fence }) => group.partitions[partition]?.fence === fence)
    if (release.length > 0) await leadership.submit({ ...command, release })
    return fenced
  }

  async leave({ group, ...member }: MemberId, why: 'left' | 'draining'): Promise<void> {
    await this.#leadership.submit({ kind: 'leave', group, members: [member], why })
  }

  /** Removes a member for an administrator, without waiting for its lease. Error: 'not-found'. */
  async remove(key: GroupKey, member: string): Promise<void> {
    const leadership = this.#leadership
    await leadership.confirm()
    const { group } = await leadership.reach(key)
    const instance = group.members.get(member)?.instance
    const { name } = group
    if (leadership.machine.kafka.groups.get(name)?.members.get(member)?.topicIds.includes(group.topicId))
      return void (await leadership.submit({ kind: 'classicLeave', name, members: [{ member }] }))
    if (instance === undefined)
      throw new SynodError('not-found', `Group '${group.name}' has no member '${member}'.`, {
        hint: `GET /v1/topics/${key.topic}/groups/${encodeURIComponent(name)} lists the members.`,
      })
    // Give a KIP-848 member an extra heartbeat interval, because it learns of its removal only with its next heartbeat.
    const settings = group.members.get(member)!.kafka && leadership.machine.kafka.groups.get(name)!.settings
    const graceMs = REMOVAL_GRACE_MS + (settings ? consumerTimes(settings, 'consumer').heartbeatMs : 0)
    const silentMs = Math.max(this.leases.heardMs(group.id, member), group.config.leaseMs - graceMs)
    await leadership.submit({
      kind: 'leave',
      group: group.id,
      members: [{ member, instance }],
      why: 'removed',
      silentMs,
    })
  }

  #hasNews(beats: readonly MemberBeat[]): boolean {
    return beats.some((beat) => digestOf(this.leases.stateOf(beat)) !== beat.seen)
  }

  /** Builds a reply with the members' states. It first awaits all proposed entries, as one may set a deadline that a member must know. */
  async #reply(members: readonly MemberId[], heldMs: number): Promise<MemberReply> {
    const leadership = this.#leadership
    await leadership.flush()
    leadership.signal.throwIfAborted()
    const states = members.map((id) => this.leases.stateOf(id))
    return { coordinator: this.#id, slot: leadership.appliedSlot, heldMs, states }
  }
}
