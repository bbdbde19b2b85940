import { EventEmitter } from 'node:events'
import { Waiters } from '../../base/time/waiters.ts'
import type { BrokerId, GroupId } from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'
import type { LinkView } from '../../consensus/paxos/link-view.ts'
import type { Message } from '../../consensus/paxos/messages.ts'
import type { StoreStatus } from '../../consensus/paxos/may-vote.ts'
import { notLeader } from '../errors.ts'
import type { AnyReplica, HostedGroup } from './group-kind.ts'

/** A leader change wakes at most this many callers at once. The others wait for their timeout. */
export const WATCHERS_MAX = 10_000

type GroupClass<Group> = abstract new (...parameters: never[]) => Group

/** This broker's replicas, by group. */
export class Registry {
  readonly #replicas = new Map<GroupId, AnyReplica>()
  readonly #partitions = new Map<GroupId, HostedGroup>()
  /** Callers that wait for a group to get a leader. */
  readonly leaderChanges = new Waiters<GroupId>({ wakeMax: WATCHERS_MAX })
  /** `role`: the replica of a partition has a new role, ballot or leader, or was removed. */
  readonly events = new EventEmitter<{ role: [group: GroupId] }>()
  /** Repairs by replicas that were removed. They are kept so that the counter never falls. */
  #formerRepairedCount = 0
  /** The groups whose replicas have stopped, by broker. Brokers without any are left out. */
  readonly #stopped = new Map<BrokerId, ReadonlySet<GroupId>>()
  #links: LinkView | undefined
  #storeStatus: StoreStatus | undefined

  get replicaCount(): number {
    return this.#partitions.size
  }

  get leaderCount(): number {
    let count = 0
    for (const partition of this.#partitions.values()) if (partition.replica.isLeader) count++
    return count
  }

  /** Corrupt entries that were found and are not repaired yet. */
  get damagedCount(): number {
    let count = 0
    for (const replica of this.#replicas.values()) count += replica.paxos.damagedCount
    return count
  }

  /** Entries repaired since the broker started. */
  get repairedCount(): number {
    let count = this.#formerRepairedCount
    for (const replica of this.#replicas.values()) count += replica.repairedCount
    return count
  }

  /** Adds a partition of a topic. */
  add(hosted: HostedGroup): void {
    this.#partitions.set(hosted.replica.group, hosted)
    this.addReplica(hosted.replica)
  }

  /** Adds a replica that receives messages but is not counted or balanced as a partition. */
  addReplica(replica: AnyReplica): void {
    this.#replicas.set(replica.group, replica)
    if (this.#links !== undefined) replica.links(this.linksOf(replica.group, this.#links))
    if (this.#storeStatus !== undefined) replica.onStoreStatus(this.#storeStatus)
  }

  remove(group: GroupId): HostedGroup | undefined {
    const partition = this.#partitions.get(group)
    this.#formerRepairedCount += partition?.replica.repairedCount ?? 0
    this.#partitions.delete(group)
    this.#replicas.delete(group)
    this.roleChanged(group)
    return partition
  }

  roleChanged(group: GroupId): void {
    this.events.emit('role', group)
    this.leaderChanges.wake(group)
  }

  partition(group: GroupId): HostedGroup | undefined {
    return this.#partitions.get(group)
  }

  /** Undefined if the group is not hosted here, or is of another class. */
  get<Group extends HostedGroup>(group: GroupId, groupClass: GroupClass<Group>): Group | undefined {
    const hosted = this.#partitions.get(group)
    return hosted instanceof groupClass ? hosted : undefined
  }

  /** Like `get`, for calls that must run at the leader. Errors: 'no-leader'. */
  leading<Group extends HostedGroup>(group: GroupId, groupClass: GroupClass<Group>): Group {
    this.leader(group)
    const hosted = this.get(group, groupClass)
    if (hosted === undefined) throw notLeader(undefined)
    return hosted
  }

  /**
   * Throws 'no-leader' unless this broker leads the group. The error's hint comes only from the local replica: if brokers without
   * a replica passed on their hints, they could send a caller back and forth forever.
   */
  leader(group: GroupId): AnyReplica {
    const replica = this.#replicas.get(group)
    if (replica?.isLeader !== true) throw notLeader(replica?.paxos.leader)
    return replica
  }

  partitions(): IterableIterator<HostedGroup> {
    return this.#partitions.values()
  }

  /** All replicas on this broker, including that of the metadata. */
  replicas(): IterableIterator<AnyReplica> {
    return this.#replicas.values()
  }

  replica(group: GroupId): AnyReplica | undefined {
    return this.#replicas.get(group)
  }

  /** Drops messages for unknown groups: only the metadata creates replicas, and Paxos tolerates the loss. */
  receive(from: BrokerId, group: GroupId, message: Message): void {
    this.#replicas.get(group)?.receive(from, message)
  }

  /** Passes a new view of the peers to the groups that have a replica on a changed broker. */
  linksChanged(links: LinkView, changed: ReadonlySet<BrokerId> | 'self'): void {
    this.#links = links
    for (const replica of this.#replicas.values()) {
      const concerned = changed === 'self' || [...changed].some((broker) => replica.paxos.concerns(broker))
      if (concerned) replica.links(this.linksOf(replica.group, links))
    }
  }

  /** The failure detector's view as it applies to one group: a broker whose replica of that group has stopped counts as dead. */
  linksOf(group: GroupId, links: LinkView): LinkView {
    if (this.#stopped.size === 0) return links
    const isRunning = (broker: BrokerId) => !this.hasStopped(group, broker)
    const peers = Array.from(links.peers, ([broker, peer]) => {
      const linked = new Set([...peer.links].filter(isRunning))
      return [broker, { ...peer, alive: peer.alive && isRunning(broker), links: linked }] as const
    })
    return { ...links, peers: new Map(peers) }
  }

  /** Replaces what is known about the replicas whose state machines have failed on that broker, which may be this one. */
  setStopped(broker: BrokerId, groups: readonly GroupId[]): void {
    const [before, after] = [this.#stopped.get(broker) ?? new Set<GroupId>(), new Set(groups)]
    if (after.size === 0) this.#stopped.delete(broker)
    else this.#stopped.set(broker, after)
    for (const group of [...before, ...after]) {
      if (before.has(group) === after.has(group)) continue
      if (this.#links !== undefined) this.#replicas.get(group)?.links(this.linksOf(group, this.#links))
      this.leaderChanges.wake(group)
    }
  }

  stoppedAt(broker: BrokerId): GroupId[] {
    return [...(this.#stopped.get(broker) ?? [])]
  }

  hasStopped(group: GroupId, broker: BrokerId): boolean {
    return this.#stopped.get(broker)?.has(group) === true
  }

  /** Whether so many of these replicas have stopped that the others cannot form a majority. */
  isStopped(group: GroupId, replicas: readonly BrokerId[]): boolean {
    if (this.#stopped.size === 0) return false
    return replicas.filter((broker) => !this.hasStopped(group, broker)).length < majority(replicas.length)
  }

  /** Notifies every replica, because the status of the store decides whether it may vote. */
  storeStatusChanged(storeStatus: StoreStatus): void {
    this.#storeStatus = storeStatus
    for (const replica of this.#replicas.values()) replica.onStoreStatus(storeStatus)
  }

  /** The groups that this broker leads, including the metadata. */
  led(): readonly AnyReplica[] {
    return [...this.#replicas.values()].filter((replica) => replica.isLeader)
  }

  resignAll(): void {
    for (const replica of this.#replicas.values()) if (replica.isLeader) replica.resign()
  }
}
