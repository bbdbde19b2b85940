// What a shard stores about Kafka's groups besides their offsets. The conventions of ../state.ts apply.
import { invariant } from '../../../../base/invariant.ts'
import { DeadlineHeap } from '../../../../base/time/deadline-heap.ts'
import type { ConsumerProfile } from '../../port/kafka-consumers.ts'
import type { KafkaGroupSettings } from '../../port/kafka-settings.ts'
import {
  KAFKA_GROUP_LIMITS,
  type ClassicProfile,
  type KafkaMemberId,
  type KafkaProtocol,
} from '../../port/kafka.ts'

/** The part of a shard's byte budget that large groups may fill. The rest is reserved, so that they cannot block small groups. */
export const BYTES_UNRESERVED = KAFKA_GROUP_LIMITS.shardBytes * 0.75
const BYTES_OF_SMALL_GROUP = 64 * 1024
/** The overhead that each stored string adds to the byte budget, besides its characters. */
const STRING_BYTES = 16

/**
 * The membership of one `group.id`, across its topics.
 * - The group has either `members` or `consumers`, as `protocol` says. `bytes` is the sum of their sizes.
 * - With `members`, `dueAt` is set unless the phase is `stable`, and `leader` names one of them unless the
 *   phase is `joining`.
 */
export interface KafkaGroup {
  readonly kind: 'kafkaGroup'
  readonly id: number
  readonly name: string
  /** The protocol changes only while the group has no members. */
  protocol: KafkaProtocol
  generation: number
  /** When `KafkaMachine.deadlinePassed` must look at the group. */
  dueAt: number | undefined
  protocolType: string
  /** Classic: `joining` waits for the members, and `syncing` for the leader's assignments. An empty group is `stable`. */
  phase: 'joining' | 'syncing' | 'stable'
  /** Classic: when the current phase times out. */
  phaseEndsAt: number
  /** Classic protocol: the group's first rebalance waits for further members until this shard time. */
  gatherUntil: number
  /** Classic: the protocol and the leader of the generation. */
  classicProtocol: string
  leader: string
  settings: KafkaGroupSettings

  // The remaining fields are not part of the group's row.
  /** The members of the classic protocol, by member id. */
  readonly members: Map<string, ClassicMember>
  /** The number of classic members that subscribe to each topic, by topic id. */
  readonly subscribers: Map<string, number>
  /** The KIP-848 and share group members, by member id. */
  readonly consumers: Map<string, KafkaConsumer>
  bytes: number
}

export interface ClassicMember extends ClassicProfile {
  readonly kind: 'classicMember'
  readonly group: KafkaGroup
  /** A serial number, so it also orders members by age. */
  readonly id: number
  /** The member has sent its JoinGroup for the current rebalance. */
  isJoining: boolean
  /** In base64. Undefined until the leader has assigned the generation. */
  readonly assignment: string | undefined
}

/** A partition of an ordered group, and the epoch in which a member got it. */
export type Holding = readonly [group: number, partition: number, since: number]

/** A member of KIP-848 or of a share group. It has `previousEpoch <= epoch <= group.generation`. */
export interface KafkaConsumer extends KafkaMemberId {
  readonly kind: 'consumer'
  readonly group: KafkaGroup
  /** A serial number, which each join renews. */
  readonly id: number
  readonly profile: ConsumerProfile
  readonly sessionMs: number
  readonly epoch: number
  /** The newest epoch that the member is known to have received. */
  readonly previousEpoch: number
  /** The partitions that the member was assigned, and has not given up yet. */
  readonly held: readonly Holding[]
  /** A static member has stopped, and keeps its membership for the next process. */
  readonly isAway: true | undefined
}

export type KafkaEntity = KafkaGroup | ClassicMember | KafkaConsumer

/** The fields of each kind of row. Rows store their values in this order, so add fields only at the end. */
// prettier-ignore
export const KAFKA_ROW_FIELDS = {
  kafkaGroup: ['id', 'name', 'protocol', 'generation', 'dueAt', 'protocolType', 'phase', 'phaseEndsAt', 'gatherUntil',
    'classicProtocol', 'leader', 'settings'] satisfies (keyof KafkaGroup)[],
  classicMember: ['id', 'member', 'instance', 'clientId', 'clientHost', 'sessionMs', 'rebalanceMs', 'protocols',
    'topicIds', 'isJoining', 'assignment'] satisfies (keyof ClassicMember)[],
  consumer: ['id', 'member', 'instance', 'profile', 'sessionMs', 'epoch', 'previousEpoch', 'held',
    'isAway'] satisfies (keyof KafkaConsumer)[],
}

export function newKafkaGroup(id: number, name: string): KafkaGroup {
  return {
    kind: 'kafkaGroup',
    id,
    name,
    protocol: 'classic',
    generation: 0,
    dueAt: undefined,
    protocolType: '',
    phase: 'stable',
    phaseEndsAt: 0,
    gatherUntil: 0,
    classicProtocol: '',
    leader: '',
    settings: {},
    consumers: new Map(),
    members: new Map(),
    subscribers: new Map(),
    bytes: 0,
  }
}

export function hasKafkaMembers(group: KafkaGroup | undefined): boolean {
  return group !== undefined && group.members.size + group.consumers.size > 0
}

export function storedBytes(texts: readonly string[]): number {
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text) + STRING_BYTES, 0)
}

export function memberBytes(member: ClassicProfile & { readonly assignment?: string | undefined }): number {
  const { instance = '', clientId, protocols, topicIds, assignment = '' } = member
  return storedBytes([member.member, instance, clientId, assignment, ...protocols.flat()].concat(topicIds))
}

export function consumerBytes({
  member,
  instance = '',
  profile,
}: Pick<KafkaConsumer, 'member' | 'instance' | 'profile'>): number {
  const { clientId, rack = '', regex = '', topicNames } = profile
  return storedBytes([member, instance, clientId, rack, regex].concat(topicNames))
}

/** Holds the Kafka groups of a shard. It keeps totals and deadlines in step with them, and notes what changed. */
export class KafkaState {
  readonly groups = new Map<string, KafkaGroup>()
  readonly byId = new Map<number, KafkaGroup>()
  readonly deadlines = new DeadlineHeap<KafkaGroup>((a, b) => a.id - b.id)
  readonly totals = { members: 0, bytes: 0 }
  /** Rows to write (true) or to delete (false). */
  readonly dirty = new Map<KafkaEntity, boolean>()
  /** The entities that the current entry has changed. See `AppliedEntry`. */
  changed: Set<KafkaEntity> | undefined

  /** Marks the entity's row for writing, and updates its deadline. Call it after every change of a stored field. */
  save(entity: KafkaEntity): void {
    this.#markDirty(entity, true)
    if (entity.kind !== 'kafkaGroup') return
    if (entity.dueAt === undefined) this.deadlines.delete(entity)
    else this.deadlines.set(entity, entity.dueAt)
  }

  addGroup(group: KafkaGroup): void {
    this.groups.set(group.name, group)
    this.byId.set(group.id, group)
    this.save(group)
  }

  removeGroup(group: KafkaGroup): void {
    invariant(!hasKafkaMembers(group), 'Only an empty Kafka group is removed.')
    this.groups.delete(group.name)
    this.byId.delete(group.id)
    this.deadlines.delete(group)
    this.#markDirty(group, false)
  }

  /** Removes the row of a group that has no members, offsets or settings, unless its last member has only just left. */
  removeIfUnused(name: string, named: ReadonlyMap<string, unknown>): void {
    const group = this.groups.get(name)
    if (group === undefined || group.dueAt !== undefined || hasKafkaMembers(group) || named.has(name)) return
    if (Object.keys(group.settings).length === 0) this.removeGroup(group)
  }

  addMember(member: ClassicMember): void {
    invariant(member.group.consumers.size === 0, 'The members of a Kafka group use one protocol.')
    invariant(!member.group.members.has(member.member), 'Each classic member has its own member id.')
    member.group.members.set(member.member, member)
    this.#count(member, 1)
    this.save(member)
  }

  removeMember(member: ClassicMember): void {
    invariant(member.group.members.get(member.member) === member, 'Only a current member is removed.')
    member.group.members.delete(member.member)
    this.#count(member, -1)
    this.#markDirty(member, false)
  }

  addConsumer(consumer: KafkaConsumer): void {
    invariant(consumer.group.members.size === 0, 'The members of a Kafka group use one protocol.')
    invariant(!consumer.group.consumers.has(consumer.member), 'Each consumer has its own member id.')
    consumer.group.consumers.set(consumer.member, consumer)
    this.#total(consumer.group, consumerBytes(consumer), 1)
    this.save(consumer)
  }

  removeConsumer(consumer: KafkaConsumer): void {
    invariant(
      consumer.group.consumers.get(consumer.member) === consumer,
      'Only a current consumer is removed.',
    )
    consumer.group.consumers.delete(consumer.member)
    this.#total(consumer.group, consumerBytes(consumer), -1)
    this.#markDirty(consumer, false)
  }

  /** Whether members of the classic protocol subscribe to the group's topic. They then hold all its partitions. */
  holds({ name, topicId }: { readonly name: string; readonly topicId: string }): boolean {
    return this.groups.size > 0 && this.groups.get(name)?.subscribers.has(topicId) === true
  }

  /** Whether the size limits per group and per shard let stored data, such as a group's members, grow from `ownBytes` by `addedBytes`. */
  hasSpace(ownBytes: number, addedBytes: number, smallBytes = BYTES_OF_SMALL_GROUP): boolean {
    const { groupBytes, shardBytes } = KAFKA_GROUP_LIMITS
    const totalMax = ownBytes + addedBytes <= smallBytes ? shardBytes : BYTES_UNRESERVED
    return (
      addedBytes <= 0 || (ownBytes + addedBytes <= groupBytes && this.totals.bytes + addedBytes <= totalMax)
    )
  }

  #count(member: ClassicMember, sign: 1 | -1): void {
    const { group } = member
    this.#total(group, memberBytes(member), sign)
    for (const topicId of member.topicIds) {
      const count = (group.subscribers.get(topicId) ?? 0) + sign
      if (count > 0) group.subscribers.set(topicId, count)
      else group.subscribers.delete(topicId)
    }
  }

  #total(group: KafkaGroup, bytes: number, sign: 1 | -1): void {
    group.bytes += sign * bytes
    this.totals.bytes += sign * bytes
    this.totals.members += sign
  }

  #markDirty(entity: KafkaEntity, exists: boolean): void {
    this.dirty.set(entity, exists)
    ;(this.changed ??= new Set()).add(entity)
  }
}
