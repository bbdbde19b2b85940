import { invariant } from '../../../../base/invariant.ts'
import {
  isKafkaRejection,
  type ClassicJoin,
  type ClassicSync,
  type KafkaMemberId,
  type KafkaRejection,
} from '../../port/kafka.ts'
import { GROUP_LIMITS } from '../../port/settings.ts'
import type { OrderedPartitions } from '../ordered-partitions.ts'
import type { ShardState } from '../shard-state.ts'
import { sortedById } from '../state.ts'
import { findClassicMember, findInGeneration, staticMember, UNKNOWN_MEMBER } from './claims.ts'
import type { KafkaResults } from './commands.ts'
import type { KafkaRegistry } from './registry.ts'
import { hasKafkaMembers, memberBytes, storedBytes, type ClassicMember, type KafkaGroup } from './state.ts'

/** A group's first rebalance waits this long for each further member, because members often start together. */
const GATHER_MS = 300
/** The lowest rebalance timeout that a member can choose. Each rebalance rewrites every stored member, so they must not be frequent. */
const PHASE_MS_MIN = 2_000
/** How often a rebalance checks whether non-Kafka workers have released their partitions. */
const HANDOVER_POLL_MS = 250
/** A rebalance that waits for absent static members checks again after this time. */
const ABSENT_POLL_MS = 5_000

const INCONSISTENT: KafkaRejection = { rejected: 'INCONSISTENT_GROUP_PROTOCOL' }
const FULL: KafkaRejection = { rejected: 'GROUP_MAX_SIZE_REACHED' }

/** Kafka's classic group protocol: members join a rebalance (a round), and their leader sends opaque assignments. */
export class ClassicGroups {
  readonly #state: ShardState
  readonly #partitions: OrderedPartitions
  readonly #registry: KafkaRegistry

  constructor(state: ShardState, partitions: OrderedPartitions, registry: KafkaRegistry) {
    this.#state = state
    this.#partitions = partitions
    this.#registry = registry
  }

  join(name: string, join: ClassicJoin): KafkaResults['classicJoin'] {
    const state = this.#state
    const existing = state.kafka.groups.get(name)
    if (join.isNew && existing?.members.has(join.member) === true) return {}
    const former = formerSelf(existing, join)
    if (former !== undefined && isKafkaRejection(former)) return former
    const rejection = this.#checkJoin(name, join, former)
    if (rejection !== undefined) return rejection
    const group = this.#registry.findOrAdd(name)
    if (group === undefined) return FULL

    const isFirst = group.members.size === 0
    const member = newMember(group, join, former?.id ?? ++state.serial, former?.assignment)
    this.#replace(group, former === undefined ? [] : [former], [member])
    group.protocol = 'classic'
    group.protocolType = join.protocolType
    if (group.leader === former?.member) group.leader = member.member
    state.kafka.save(group)
    if (former !== undefined && keepsGeneration(member, former)) return {}
    member.isJoining = true
    if (isFirst || (former === undefined && group.gatherUntil > state.now))
      group.gatherUntil = state.now + GATHER_MS
    this.#beginRound(group)
    return {}
  }

  /** Only the first sync from the leader of a generation has an effect. */
  sync(name: string, sync: ClassicSync): KafkaResults['classicSync'] {
    const { kafka } = this.#state
    const sender = findInGeneration(kafka.groups.get(name), sync)
    if (isKafkaRejection(sender)) return sender
    const { group } = sender
    if (group.phase !== 'syncing' || group.leader !== sender.member) return {}
    const assignments = new Map(sync.assignments)
    const members = sortedById(group.members)
    const assigned = members.map((each) => ({ ...each, assignment: assignments.get(each.member) ?? '' }))
    if (!kafka.hasSpace(group.bytes, storedBytes(assigned.map(({ assignment }) => assignment)))) return FULL
    this.#replace(group, members, assigned)
    group.phase = 'stable'
    this.#wakeAt(group, undefined)
    return {}
  }

  leave(name: string, ids: readonly KafkaMemberId[]): KafkaResults['classicLeave'] {
    const group = this.#state.kafka.groups.get(name)
    const found = ids.map((id) =>
      id.member === '' && id.instance !== undefined
        ? (staticMember(group, id.instance) ?? UNKNOWN_MEMBER)
        : findClassicMember(group, id),
    )
    const leaving = new Set(found.filter((each): each is ClassicMember => !isKafkaRejection(each)))
    if (leaving.size > 0) this.remove(group!, [...leaving])
    return { answers: found.map((each) => (isKafkaRejection(each) ? each : null)) }
  }

  remove(group: KafkaGroup, members: readonly ClassicMember[]): void {
    this.#replace(group, members, [])
    this.#beginRound(group)
  }

  deadlinePassed(group: KafkaGroup): void {
    if (group.phase === 'joining') return this.#advanceRound(group)
    const leader = group.members.get(group.leader)
    invariant(leader !== undefined, 'The leader of a generation is one of its members.')
    this.remove(group, [leader])
  }

  #checkJoin(name: string, join: ClassicJoin, former: ClassicMember | undefined): KafkaRejection | undefined {
    const { kafka, named } = this.#state
    const group = kafka.groups.get(name)
    if (group === undefined && !join.mayCreate && !named.has(name)) return { rejected: 'GROUP_ID_NOT_FOUND' }
    if (group?.protocol !== 'classic' && hasKafkaMembers(group)) return INCONSISTENT
    const others = [...(group?.members.values() ?? [])].filter((member) => member !== former)
    if (others.length > 0 && group!.protocolType !== join.protocolType) return INCONSISTENT
    if (commonProtocols([join, ...others]).length === 0) return INCONSISTENT
    // The positions of a queue, or of a group with a selection, cannot serve as a Kafka consumer's offsets.
    const groups = join.topicIds.flatMap((topicId) => this.#state.find(topicId, name) ?? [])
    if (groups.some(({ mode, selection }) => mode === 'queue' || selection !== undefined)) return INCONSISTENT

    const { membersPerGroup, membersPerShard } = GROUP_LIMITS
    const isCrowded = others.length >= membersPerGroup || kafka.totals.members >= membersPerShard
    if (former === undefined && isCrowded) return FULL
    const addedBytes = memberBytes(join) - (former ? memberBytes({ ...former, assignment: undefined }) : 0)
    return kafka.hasSpace(group?.bytes ?? 0, addedBytes) ? undefined : FULL
  }

  #beginRound(group: KafkaGroup): void {
    if (group.phase !== 'joining') this.#enter(group, 'joining')
    this.#advanceRound(group)
  }

  /** Completes the join phase of a rebalance if possible, and otherwise schedules the next check. */
  #advanceRound(group: KafkaGroup): void {
    const { now } = this.#state
    const isOverdue = now >= group.phaseEndsAt
    const absent = [...group.members.values()].filter(({ isJoining }) => !isJoining)
    // At the timeout, drop the members that have not rejoined. Static members stay until their session ends.
    const dropped = isOverdue ? absent.filter(({ instance }) => instance === undefined) : []
    this.#replace(group, dropped, [])
    const members = sortedById(group.members)
    const joined = members.filter(({ isJoining }) => isJoining)
    if (members.length === 0) return this.#becomeEmpty(group)
    if (!isOverdue && absent.length > 0) return this.#wakeAt(group, group.phaseEndsAt)
    if (joined.length === 0) return this.#wakeAt(group, now + ABSENT_POLL_MS)
    if (!isOverdue && now < group.gatherUntil)
      return this.#wakeAt(group, Math.min(group.gatherUntil, group.phaseEndsAt))
    if (!isOverdue && this.#hasOtherWorkers(group)) return this.#wakeAt(group, now + HANDOVER_POLL_MS)

    group.generation++
    group.gatherUntil = 0
    group.classicProtocol = electProtocol(members)
    group.leader = (joined.find(({ member }) => member === group.leader) ?? joined[0]!).member
    const unassigned = members.map((member) => ({ ...member, isJoining: false, assignment: undefined }))
    this.#replace(group, members, unassigned)
    this.#enter(group, 'syncing')
    this.#wakeAt(group, group.phaseEndsAt)
  }

  #enter(group: KafkaGroup, phase: 'joining' | 'syncing'): void {
    const timeouts = Array.from(group.members.values(), ({ rebalanceMs }) => rebalanceMs)
    group.phase = phase
    group.phaseEndsAt = this.#state.now + Math.max(PHASE_MS_MIN, ...timeouts)
  }

  #becomeEmpty(group: KafkaGroup): void {
    group.generation++
    group.phase = 'stable'
    group.classicProtocol = group.leader = ''
    this.#registry.retire(group)
  }

  #wakeAt(group: KafkaGroup, dueAt: number | undefined): void {
    group.dueAt = dueAt
    this.#state.kafka.save(group)
  }

  #hasOtherWorkers({ name, subscribers }: KafkaGroup): boolean {
    for (const group of this.#state.named.get(name) ?? [])
      if (
        subscribers.has(group.topicId) &&
        !group.partitions.every((each) => this.#partitions.isUnheld(each))
      )
        return true
    return false
  }

  /** Removes and adds members. A topic's first subscriber takes it from non-Kafka workers, and the last to leave hands it back. */
  #replace(group: KafkaGroup, removed: readonly ClassicMember[], added: readonly ClassicMember[]): void {
    const state = this.#state
    const topicIds = new Set([...removed, ...added].flatMap((member) => member.topicIds))
    const consumed = [...topicIds].flatMap((topicId) => state.find(topicId, group.name) ?? [])
    const wasHeld = consumed.map((each) => state.kafka.holds(each))
    for (const member of removed) state.kafka.removeMember(member)
    for (const member of added) state.kafka.addMember(member)
    const turned = consumed.filter((each, index) => state.kafka.holds(each) !== wasHeld[index])
    for (const each of turned.sort((a, b) => a.id - b.id)) {
      state.save(each)
      if (each.members.size > 0) this.#partitions.unbalanced.add(each)
      for (const partition of each.partitions) this.#partitions.skipTrimmed(partition)
    }
  }
}

/** The member that this join replaces. Undefined if the join adds a member. */
function formerSelf(group: KafkaGroup | undefined, join: ClassicJoin) {
  if (!join.isNew) return findClassicMember(group, join)
  return join.instance === undefined ? undefined : staticMember(group, join.instance)
}

function newMember(
  group: KafkaGroup,
  { member, instance, clientId, clientHost, sessionMs, rebalanceMs, protocols, topicIds }: ClassicJoin,
  id: number,
  assignment: string | undefined,
): ClassicMember {
  const profile = { member, instance, clientId, clientHost, sessionMs, rebalanceMs, protocols, topicIds }
  return { kind: 'classicMember', group, id, ...profile, isJoining: false, assignment }
}

/** Whether a rejoining member gets the current generation, without a rebalance. */
function keepsGeneration(member: ClassicMember, former: ClassicMember): boolean {
  const { group } = member
  if (group.phase === 'joining') return false
  if (member.member !== former.member)
    // A restarted static member avoids a rebalance only in a stable group. While syncing, the leader would assign to its old id.
    return (
      group.phase === 'stable' &&
      member.topicIds.join() === former.topicIds.join() &&
      electProtocol(sortedById(group.members)) === group.classicProtocol
    )
  // A rejoin of the leader forces a rebalance, because it wants to reassign, for example after a topic has grown.
  if (group.phase === 'stable' && group.leader === member.member) return false
  return JSON.stringify(member.protocols) === JSON.stringify(former.protocols)
}

function commonProtocols(members: readonly Pick<ClassicJoin, 'protocols'>[]): string[] {
  return members
    .map(({ protocols }) => protocols.map(([name]) => name))
    .reduce((common, names) => common.filter((name) => names.includes(name)))
}

/** Each member votes for its favourite among the protocols that all support. The oldest member breaks a tie. */
function electProtocol(members: readonly ClassicMember[]): string {
  const common = commonProtocols(members)
  const votes = members.map(({ protocols }) => protocols.find(([name]) => common.includes(name))![0])
  const countOf = (name: string) => votes.filter((vote) => vote === name).length
  return common.reduce((best, name) => (countOf(name) > countOf(best) ? name : best))
}
