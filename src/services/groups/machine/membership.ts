import { invariant } from '../../../base/invariant.ts'
import type { PartitionClaim } from '../port/groups.ts'
import { GROUP_LIMITS } from '../port/settings.ts'
import type { CommitCommand, JoinCommand, LeaveCommand, MemberInstance, ResultOf } from './commands.ts'
import type { OrderedPartitions } from './ordered-partitions.ts'
import { rebalance } from './rebalance.ts'
import type { ShardState } from './shard-state.ts'
import { sortedPartitions, type ConsumerGroup, type GroupPartition } from './state.ts'

const FORMER_INSTANCES_MAX = 4

/** The members of ordered groups: joins, leaves and commits. Heartbeats never reach the log. */
export class GroupMembership {
  readonly #state: ShardState
  readonly #partitions: OrderedPartitions
  readonly #kafkaNames = new Set<string>()

  constructor(state: ShardState, partitions: OrderedPartitions) {
    this.#state = state
    this.#partitions = partitions
  }

  join(
    group: ConsumerGroup,
    { member: name, instance, isResumed }: Omit<JoinCommand, 'kind' | 'group'>,
  ): ResultOf<'join'> {
    const state = this.#state
    if (group.mode !== 'ordered')
      return {
        error: 'group-config-differs',
        detail: `Group '${group.name}' is a queue, so it has no members.`,
      }
    const known = group.members.get(name)
    if (known === undefined) return this.#add(group, name, instance)
    if (known.instance === instance) return {}
    if (known.former.includes(instance))
      return {
        error: 'member-fenced',
        detail: `Another process has joined group '${group.name}' as '${name}'.`,
      }

    known.former = [...known.former, known.instance].slice(-FORMER_INSTANCES_MAX)
    known.instance = instance
    if (known.isDraining) this.#partitions.unbalanced.add(group)
    known.isDraining = undefined
    state.save(known)
    state.reassigned.add(group)
    for (const partition of sortedPartitions(known)) {
      if (isResumed !== true) this.#partitions.countSilence(partition)
      this.#partitions.raiseFence(partition, 'assigned')
    }
    return {}
  }

  leave(group: ConsumerGroup, { members, why, silentMs = 0 }: LeaveCommand): ResultOf<'leave'> {
    const state = this.#state
    if (why === 'draining') return this.#drain(group, members)
    const stopsAt = { left: 0, expired: group.longLeaseEndsAt, removed: this.leaseEndsAt(group, silentMs) }[
      why
    ]
    for (const leaving of members) {
      const member = group.members.get(leaving.member)
      if (member?.instance !== leaving.instance) continue
      for (const partition of sortedPartitions(member)) {
        if (why === 'expired') this.#partitions.countSilence(partition)
        if (stopsAt > state.now) this.#partitions.block(partition, holderName(leaving), stopsAt)
        else this.#partitions.free(partition)
      }
      invariant(member.partitions.size === 0, 'A member that has left owns no partition.')
      state.removeMember(member)
      this.#partitions.unbalanced.add(group)
    }
    if (why === 'left') {
      const stopped = new Set<GroupPartition['formerHolder']>(members.map(holderName))
      for (const partition of group.partitions)
        if (stopped.has(partition.formerHolder)) this.#partitions.free(partition)
    }
    return {}
  }

  commit(group: ConsumerGroup, command: CommitCommand): ResultOf<'commit'> {
    const { member, positions = [], failed = [], release = [], extend = [], silent = [] } = command
    const partitions = this.#partitions
    const fenced = new Set<number>()
    const claimed = (claim: PartitionClaim): GroupPartition | undefined => {
      const partition = this.owned(group, member, claim)
      if (partition === undefined) fenced.add(claim.partition)
      return partition
    }
    // Check the releases' fencing tokens first. Applying a failed record below issues a new token, which would make them look stale.
    const released = release.map(claimed)
    for (const position of positions) {
      const partition = claimed(position)
      if (partition === undefined) continue
      partitions.skipTo(partition, position.logStart ?? 0)
      partitions.commit(partition, position.nextOffset)
    }
    for (const failure of failed) {
      const partition = claimed(failure)
      if (partition === undefined) continue
      partitions.commit(partition, failure.offset)
      // Count the failure only if the record is unfinished. A transaction whose response was lost may have acknowledged it.
      if (failure.offset === partition.next)
        partitions.fail(partition, { ...failure, as: failure.isReleased === true ? 'released' : 'failed' })
      // Always issue a new fencing token, because a member that reports a failed record pauses the partition until it gets one. A retry of
      // this commit then carries a stale token, so the failure is not counted twice.
      partitions.raiseFence(partition, 'failed')
    }
    for (const partition of released) if (partition !== undefined) partitions.free(partition)
    for (const partition of extend.map(claimed))
      if (partition?.releaseBy !== undefined)
        partitions.setReleaseBy(partition, Math.max(partition.releaseBy, this.leaseEndsAt(group)))
    for (const { endOffset, isAlone, ...claim } of silent) {
      const partition = claimed(claim)
      if (partition === undefined || endOffset <= partition.next) continue
      partition.silence = { endOffset, isAlone }
      this.#state.save(partition)
    }
    return { fenced: [...fenced] }
  }

  /** Returns the partition if the member owns it and has sent its current fencing token. */
  owned(group: ConsumerGroup, member: string, claim: PartitionClaim): GroupPartition | undefined {
    const partition = group.partitions[claim.partition]
    return partition?.owner === member && partition.fence === claim.fence ? partition : undefined
  }

  /** The shard time by which a member that gets no further responses has stopped working. */
  leaseEndsAt(group: ConsumerGroup, silentMs = 0): number {
    return Math.max(this.#state.now + group.config.leaseMs - Math.floor(silentMs), group.longLeaseEndsAt)
  }

  /** Rebalances the groups that need it; call it after each command. Those with KIP-848 members wait for the end of the entry. */
  rebalancePending(): void {
    const { unbalanced } = this.#partitions
    for (const group of unbalanced) {
      if (includesKafkaConsumer(group)) this.#kafkaNames.add(group.name)
      else this.#rebalance([group])
      unbalanced.delete(group)
    }
  }

  /** Rebalances groups with KIP-848 members. That visits all their topics, so call it once per log entry, not after each command. */
  rebalanceKafkaGroups(): void {
    if (this.#kafkaNames.size === 0) return
    for (const name of [...this.#kafkaNames].sort())
      this.#rebalance(this.#state.groupsNamed(name).filter(includesKafkaConsumer))
    this.#kafkaNames.clear()
  }

  #rebalance(groups: readonly ConsumerGroup[]): void {
    const state = this.#state
    rebalance(groups, this.#partitions, (member) =>
      member.kafka === undefined ? this.leaseEndsAt(member.group) : state.now + member.kafka.releaseMs,
    )
    for (const group of groups) state.reassigned.add(group)
  }

  #drain(group: ConsumerGroup, members: readonly MemberInstance[]): ResultOf<'leave'> {
    for (const { member: name, instance } of members) {
      const member = group.members.get(name)
      if (member?.instance !== instance) continue
      member.isDraining = true
      this.#state.save(member)
      this.#partitions.unbalanced.add(group)
    }
    return {}
  }

  #add(group: ConsumerGroup, name: string, instance: string): ResultOf<'join'> {
    const state = this.#state
    const { membersPerGroup, membersPerShard } = GROUP_LIMITS
    const error = 'too-many-members'
    if (group.members.size >= membersPerGroup)
      return { error, detail: `Group '${group.name}' has reached the limit of ${membersPerGroup} members.` }
    if (state.totals.members >= membersPerShard)
      return {
        error,
        detail: `The shard of group '${group.name}' has reached the limit of ${membersPerShard} members.`,
      }
    state.addMember({
      kind: 'member',
      group,
      id: ++state.serial,
      name,
      instance,
      former: [],
      partitions: new Set(),
    })
    this.#partitions.unbalanced.add(group)
    return {}
  }
}

export function includesKafkaConsumer({ members }: ConsumerGroup): boolean {
  for (const { kafka } of members.values()) if (kafka !== undefined) return true
  return false
}

function holderName({ member, instance }: MemberInstance): string {
  return `${member} ${instance}`
}
