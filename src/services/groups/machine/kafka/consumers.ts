import { CONSUMER_LIMITS } from '../../port/kafka-consumers.ts'
import { consumerTimes } from '../../port/kafka-settings.ts'
import { isKafkaRejection, type KafkaRejection } from '../../port/kafka.ts'
import { GROUP_LIMITS } from '../../port/settings.ts'
import { isRefusal, type ResultOf, type ShardRefusal } from '../commands.ts'
import type { GroupMembership } from '../membership.ts'
import type { OrderedPartitions } from '../ordered-partitions.ts'
import type { ShardState } from '../shard-state.ts'
import { sortedPartitions, type ConsumerGroup, type GroupPartition, type KafkaMemberSpec } from '../state.ts'
import type { BeatCommand, ConsumerLeaveCommand, KafkaResults } from './commands.ts'
import {
  byTopicId,
  findConsumer,
  isHandingOver,
  keptHoldings,
  membershipsOf,
  mustRelease,
  nameInGroups,
  staticConsumer,
  storedHoldings,
  usableBy,
} from './consumer-views.ts'
import { offsetsBlocker, type KafkaOffsets } from './offsets.ts'
import type { KafkaRegistry } from './registry.ts'
import { consumerBytes, hasKafkaMembers, type KafkaConsumer } from './state.ts'

/** The instance id of every Kafka member in an ordered group. It is constant, because the member's epoch fences stale requests. */
export const KAFKA_INSTANCE = 'kafka'
/** A member that may soon get a partition sends heartbeats this often. */
const HANDOVER_HEARTBEAT_MS = 500

const FULL: KafkaRejection = { rejected: 'GROUP_MAX_SIZE_REACHED' }
const FENCED: KafkaRejection = { rejected: 'FENCED_MEMBER_EPOCH' }

interface Parts {
  readonly state: ShardState
  readonly partitions: OrderedPartitions
  readonly membership: GroupMembership
  readonly registry: KafkaRegistry
  readonly offsets: KafkaOffsets
}

/** The members of KIP-848 and of share groups. The first kind is also a member of each topic's ordered group. */
export class KafkaConsumerRules {
  readonly #parts: Parts

  constructor(parts: Parts) {
    this.#parts = parts
  }

  /** Answers a heartbeat from the current state. Undefined if the heartbeat would change the state, and so must go through the log. */
  answer(beat: BeatCommand): KafkaResults['consumerBeat'] | undefined {
    const consumer = this.#sender(beat)
    if (consumer === undefined || isKafkaRejection(consumer)) return consumer
    if (beat.epoch === 0) return undefined
    const groups = this.#groupsOf(beat)
    const kept = keptHoldings(consumer, groups, beat)
    const { sessionMs, terms } = this.#leaseSettingsOf(beat)
    const wanted = new Set(beat.topics.map(({ topicId }) => topicId))
    const memberships = membershipsOf(consumer, groups)
    const isSettled =
      JSON.stringify(beat.profile) === JSON.stringify(consumer.profile) &&
      sessionMs === consumer.sessionMs &&
      kept.size === consumer.held.length &&
      !hasLost(consumer, kept) &&
      memberships.filter(({ isDraining }) => !isDraining).length === wanted.size &&
      memberships.every(
        ({ group, isDraining, partitions, kafka }) =>
          (wanted.has(group.topicId) ? !isDraining : isDraining && partitions.size > 0) &&
          kafka!.releaseMs === terms.releaseMs &&
          [...partitions].every((partition) => kept.has(partition) || !mustRelease(partition)),
      ) &&
      usableBy(consumer, groups).every((partition) => kept.has(partition))
    return isSettled ? this.#stateOf(consumer, []) : undefined
  }

  beat(beat: BeatCommand): ResultOf<'consumerBeat'> {
    const { state, registry, offsets, partitions } = this.#parts
    const { name, member, epoch, protocol, profile, topics } = beat
    const former = this.#sender(beat)
    if (former !== undefined && isKafkaRejection(former)) return former
    const kept =
      former && epoch > 0
        ? keptHoldings(former, this.#groupsOf(beat), beat)
        : new Map<GroupPartition, number>()
    if (former !== undefined && hasLost(former, kept)) {
      this.#remove(former)
      return FENCED
    }
    const blocker = this.#blocker(beat, former)
    if (blocker !== undefined) return blocker
    const created = topics.filter(({ topicId }) => !state.find(topicId, name)).map(({ topicId }) => topicId)
    for (const topic of topics) {
      const found = offsets.findOrCreate(beat, topic)
      if (isRefusal(found)) return found
    }
    const group = registry.findOrAdd(name)
    if (group === undefined) return FULL
    Object.assign(group, { protocol, protocolType: protocol, dueAt: undefined })

    const { sessionMs, terms } = this.#leaseSettingsOf(beat)
    const id = epoch === 0 ? ++state.serial : former!.id
    const identity = {
      kind: 'consumer',
      group,
      id,
      member,
      instance: former ? former.instance : beat.instance,
    } as const
    const draft: KafkaConsumer = {
      ...identity,
      profile,
      sessionMs,
      epoch,
      previousEpoch: epoch,
      held: [],
      isAway: undefined,
    }
    const groups = this.#groupsOf(beat)
    for (const each of membershipsOf(draft, groups))
      for (const partition of sortedPartitions(each))
        if (!kept.has(partition) && mustRelease(partition)) partitions.free(partition)
    this.#subscribe(draft, groups, new Set(topics.map(({ topicId }) => topicId)), terms, kept)

    const newEpoch = ++group.generation
    for (const partition of usableBy(draft, groups)) if (!kept.has(partition)) kept.set(partition, newEpoch)
    const consumer = {
      ...draft,
      epoch: newEpoch,
      previousEpoch: epoch || newEpoch,
      held: storedHoldings(kept),
    }
    this.#replace(former, consumer)
    state.kafka.save(group)
    return this.#stateOf(consumer, created)
  }

  leave({ name, id, mayReturn, ...leaving }: ConsumerLeaveCommand): ResultOf<'consumerLeave'> {
    const consumer = findConsumer(this.#parts.state.kafka.groups.get(name), leaving)
    if (isKafkaRejection(consumer)) return consumer
    if (mayReturn === true && consumer.instance !== undefined)
      this.#replace(consumer, { ...consumer, held: [], isAway: true })
    else if ((id ?? consumer.id) === consumer.id) this.#remove(consumer)
    return {}
  }

  /** Removes a KIP-848 member that received this partition and missed its release deadline. Call it before freeing the partition. */
  deadlinePassed(partition: GroupPartition): void {
    const { state } = this.#parts
    const { group, index, owner = '', releaseBy = Infinity } = partition
    if (releaseBy > state.now || group.members.get(owner)?.kafka === undefined) return
    const consumer = [...state.kafka.groups.get(group.name)!.consumers.values()].find(
      (each) => nameInGroups(each) === owner,
    )!
    if (consumer.held.some(([id, held]) => id === group.id && held === index)) this.#remove(consumer)
  }

  /** Finds the member that sent the heartbeat. For a join (epoch 0), returns the existing member that it replaces, if there is one. */
  #sender({
    name,
    protocol,
    member,
    instance,
    epoch,
  }: BeatCommand): KafkaConsumer | KafkaRejection | undefined {
    const group = this.#parts.state.kafka.groups.get(name)
    if (group?.protocol !== protocol && hasKafkaMembers(group)) {
      const detail = `The members of this group use the ${group!.protocol} protocol. It can change only while the group is empty.`
      return { rejected: 'GROUP_ID_NOT_FOUND', detail }
    }
    if (epoch > 0) {
      const known = findConsumer(group, { member, instance })
      // Accept any epoch since the last one that the member is known to have received, as responses with newer ones may have been lost.
      return isKafkaRejection(known) ||
        (!known.isAway && epoch >= known.previousEpoch && epoch <= known.epoch)
        ? known
        : FENCED
    }
    const known = group?.consumers.get(member)
    if (known !== undefined) return known.instance === instance ? known : { rejected: 'FENCED_INSTANCE_ID' }
    const holder = instance === undefined ? undefined : staticConsumer(group, instance)
    return holder === undefined || holder.isAway ? holder : { rejected: 'UNRELEASED_INSTANCE_ID' }
  }

  #blocker(beat: BeatCommand, former: KafkaConsumer | undefined): KafkaRejection | ShardRefusal | undefined {
    const { state } = this.#parts
    const { membersPerGroup, membersPerShard } = GROUP_LIMITS
    const { name, topics, mayCreate } = beat
    const group = state.kafka.groups.get(name)
    const groups = topics.map(({ topicId }) => state.find(topicId, name))
    if (!mayCreate && (groups.includes(undefined) || (group === undefined && !state.named.has(name))))
      return {
        error: 'group-not-found',
        detail: `One of the topics has no group '${name}', and autoCreateGroups is off.`,
      }
    for (const each of groups) if (each && offsetsBlocker(each)) return offsetsBlocker(each)

    const isCrowded =
      (group?.consumers.size ?? 0) >= membersPerGroup || state.kafka.totals.members >= membersPerShard
    const addedBytes = consumerBytes(beat) - (former ? consumerBytes(former) : 0)
    if ((former === undefined && isCrowded) || !state.kafka.hasSpace(group?.bytes ?? 0, addedBytes))
      return FULL
    const joined = groups.filter((each) => each?.members.has(nameInGroups(former ?? beat)) !== true)
    const subscriptions = this.#groupsOf(beat).reduce((sum, { members }) => sum + members.size, joined.length)
    const used = this.#groupsOf(beat).filter(({ members }) => members.size > 0)
    const counts = new Map(used.map(({ topicId, partitions }) => [topicId, partitions.length]))
    for (const { topicId, partitions } of topics) counts.set(topicId, partitions)
    const hasSpace =
      [...counts.values()].reduce((a, b) => a + b, 0) <= CONSUMER_LIMITS.partitionsPerGroup &&
      subscriptions <= CONSUMER_LIMITS.subscriptionsPerGroup &&
      state.totals.members + joined.length <= membersPerShard &&
      joined.every((each) => (each?.members.size ?? 0) < membersPerGroup)
    return joined.length === 0 || hasSpace ? undefined : FULL
  }

  /** Joins and leaves the topics' groups to match `wanted`. The member leaves a group only after giving up its partitions. */
  #subscribe(
    consumer: KafkaConsumer,
    groups: readonly ConsumerGroup[],
    wanted: ReadonlySet<string>,
    terms: KafkaMemberSpec,
    kept: ReadonlyMap<GroupPartition, number>,
  ): void {
    const { state, membership, partitions } = this.#parts
    const id = { member: nameInGroups(consumer), instance: KAFKA_INSTANCE }
    for (const group of groups) {
      const isWanted = wanted.has(group.topicId)
      if (isWanted) membership.join(group, id)
      const member = group.members.get(id.member)
      if (member === undefined) continue
      if (!isWanted && ![...member.partitions].some((partition) => kept.has(partition))) {
        membership.leave(group, { kind: 'leave', group: group.id, members: [id], why: 'expired' })
        continue
      }
      const isDraining = !isWanted || undefined
      if (member.isDraining !== isDraining || member.kafka?.assignor !== terms.assignor)
        partitions.unbalanced.add(group)
      state.save(Object.assign(member, { isDraining, kafka: terms }))
      state.markUsed(group)
    }
  }

  #remove(consumer: KafkaConsumer): void {
    const { state, membership, registry } = this.#parts
    const { group } = consumer
    for (const { group: each, name: member, instance } of membershipsOf(consumer, this.#groupsOf(group)))
      membership.leave(each, {
        kind: 'leave',
        group: each.id,
        members: [{ member, instance }],
        why: 'expired',
      })
    state.kafka.removeConsumer(consumer)
    group.generation++
    state.kafka.save(group)
    if (!hasKafkaMembers(group)) registry.retire(group)
  }

  #replace(former: KafkaConsumer | undefined, consumer: KafkaConsumer): void {
    const { kafka } = this.#parts.state
    if (former !== undefined) kafka.removeConsumer(former)
    kafka.addConsumer(consumer)
  }

  /** A member's session timeout, and its time to release a partition. That includes one heartbeat interval for it to get the request. */
  #leaseSettingsOf({ name, protocol, profile: { rebalanceMs, assignor } }: BeatCommand) {
    const { sessionMs, heartbeatMs } = consumerTimes(
      this.#parts.state.kafka.groups.get(name)?.settings ?? {},
      protocol,
    )
    const terms: KafkaMemberSpec = { releaseMs: rebalanceMs + heartbeatMs, assignor }
    return { sessionMs, terms }
  }

  #stateOf(consumer: KafkaConsumer, created: readonly string[]) {
    const { group, epoch } = consumer
    const groups = this.#groupsOf(group)
    const { heartbeatMs } = consumerTimes(group.settings, group.protocol === 'share' ? 'share' : 'consumer')
    const isWaiting = membershipsOf(consumer, groups).some((member) => isHandingOver(member.group))
    const assignment = byTopicId(usableBy(consumer, groups))
    return {
      epoch,
      heartbeatMs: Math.min(heartbeatMs, isWaiting ? HANDOVER_HEARTBEAT_MS : Infinity),
      assignment,
      created,
    }
  }

  #groupsOf({ name }: { readonly name: string }): ConsumerGroup[] {
    return this.#parts.state.groupsNamed(name)
  }
}

/** An operator has removed the member from a topic's group, and it still works on one of those partitions. */
function hasLost(consumer: KafkaConsumer, holdings: ReadonlyMap<GroupPartition, number>): boolean {
  const name = nameInGroups(consumer)
  return [...holdings.keys()].some(({ owner }) => owner !== name)
}
