import {
  sameReplica,
  type BrokerId,
  type GroupId,
  type ReplicaId,
  type StoreId,
} from '../../../src/base/ids.ts'
import type { Random } from '../../support/random.ts'
import type { RecordReplica } from './broker/observed-replica.ts'
import type { CoreContext } from './context.ts'

const POLL_EVERY_MS = 100

/** A reconfiguration in progress. */
interface Change {
  readonly voters: readonly ReplicaId[]
  /** The change is abandoned if it is not complete by this time. */
  readonly giveUpAtMs: number
  isOrdered: boolean
}

interface GroupRecord {
  /** Brokers that have been given a replica. */
  readonly holders: Set<BrokerId>
  learners: readonly ReplicaId[]
  change: Change | undefined
  /** Requested configurations. An appended stop-sign can still be chosen after its change was abandoned. */
  ordered: { readonly after: number; readonly voters: readonly ReplicaId[] }[]
}

/**
 * An omniscient stand-in for the controller. It adds learners, requests reconfigurations, and deletes the replicas of
 * former voters. Brokers see its decisions after a delay, or when they restart.
 */
export class Membership {
  private readonly context: CoreContext
  private readonly random: Random
  private readonly records = new Map<GroupId, GroupRecord>()

  constructor(context: CoreContext, random: Random) {
    this.context = context
    this.random = random
    const { voters } = context.configuration
    for (const group of context.groups) {
      const holders = new Set(voters.map((voter) => voter.broker))
      this.records.set(group, { holders, learners: [], change: undefined, ordered: [] })
      this.nextChange(group)
      this.dropLater(group)
    }
  }

  isHolder(group: GroupId, broker: BrokerId): boolean {
    return this.record(group).holders.has(broker)
  }

  learners(group: GroupId): readonly ReplicaId[] {
    return this.record(group).learners
  }

  /**
   * Whether a group can lose the broker permanently, whichever pending change is chosen. The previous configuration
   * counts until the newest one has had a leader, because possibly no replica knows that it has ended.
   */
  canSpare(group: GroupId, broker: BrokerId): boolean {
    const { protocol } = this.context.oracles.of(group)
    const { number } = protocol.newest
    const before = protocol.hasLed(number) ? [] : [protocol.votersOf(number - 1)]
    return [this.newest(group), ...this.possible(group), ...before].every(
      (voters) => voters.length >= 3 || voters.every((voter) => voter.broker !== broker),
    )
  }

  /** Abandons all changes when the fault phase ends. */
  finish(): void {
    for (const group of this.context.groups) this.settle(group)
  }

  private record(group: GroupId): GroupRecord {
    return this.records.get(group) as GroupRecord
  }

  private newest(group: GroupId): readonly ReplicaId[] {
    return this.context.oracles.of(group).protocol.newest.voters
  }

  /** The voters of each configuration that may follow the newest. */
  private possible(group: GroupId): (readonly ReplicaId[])[] {
    const { number } = this.context.oracles.of(group).protocol.newest
    const record = this.record(group)
    record.ordered = record.ordered.filter((order) => order.after >= number)
    return record.ordered.map((order) => order.voters)
  }

  private nextChange(group: GroupId): void {
    const { context, random } = this
    const everyMs = context.swarm.reconfigureEveryMs
    if (everyMs === Infinity) return
    context.queue.after(random.exponential(everyMs), () => {
      if (context.isHealed) return
      if (this.record(group).change === undefined) this.begin(group)
      else this.nextChange(group)
    })
  }

  /** Draws the next voters: adds, removes or replaces one, or picks a random set. */
  private begin(group: GroupId): void {
    const { context, random } = this
    const all = [...context.brokers.values()].map(({ id, disk }) => ({ broker: id, store: disk.storeId }))
    const now = this.newest(group)
    const others = all.filter(({ broker }) => !now.some((voter) => voter.broker === broker))
    const dropped = random.pick(now)
    const kept = now.filter((voter) => voter !== dropped)
    const added = others.length > 0 ? [random.pick(others)] : []
    const anySet = all.filter(() => random.chance(0.5))
    const kind = random.integer(4)
    const drawn = [[...now, ...added], kept, [...added, ...kept], anySet][kind] ?? now
    const voters = this.renewed(now) ?? drawn
    const learners = voters.filter((voter) => !now.some((other) => sameReplica(other, voter)))
    if (learners.some((learner) => this.isLost(learner)) || !context.faultyDisks.isMinorityOf(voters))
      return this.nextChange(group)
    const record = this.record(group)
    record.change = { voters, giveUpAtMs: context.queue.nowMs + random.between(500, 4_000), isOrdered: false }
    for (const { broker } of learners) record.holders.add(broker)
    context.trace.fault(`group ${group} should have voters ${voters.map((voter) => voter.broker).join(' ')}`)
    this.announce(group, learners)
    this.poll(group)
  }

  /** Usually proposes to replace a lost store with its broker's new one. Undefined if no store was lost. */
  private renewed(now: readonly ReplicaId[]): readonly ReplicaId[] | undefined {
    const { context, random } = this
    const next = now.map((voter) => {
      const store = context.brokers.get(voter.broker)?.disk.storeId ?? voter.store
      return store === voter.store ? voter : { broker: voter.broker, store }
    })
    const isSame = next.every((voter) => now.includes(voter))
    return isSame || !random.chance(0.8) ? undefined : next
  }

  /** A store that has lost writes never gets a vote again. */
  private isLost({ broker, store }: ReplicaId): boolean {
    const { faultyDisks, brokers, oracles } = this.context
    return (
      broker === faultyDisks.lossy &&
      oracles.hasLostWrites(broker) &&
      brokers.get(broker)?.self.store === store
    )
  }

  private poll(group: GroupId): void {
    const { context } = this
    context.queue.after(POLL_EVERY_MS * this.random.between(0.2, 1), () => {
      const record = this.record(group)
      const { change } = record
      if (change === undefined || context.isHealed) return
      if (this.isDone(group) || context.queue.nowMs > change.giveUpAtMs) {
        this.settle(group)
        return this.nextChange(group)
      }
      this.order(group, change)
      this.poll(group)
    })
  }

  private isDone(group: GroupId): boolean {
    const { newest } = this.context.oracles.of(group).protocol
    const { change } = this.record(group)
    return (
      change?.isOrdered === true &&
      newest.voters.length === change.voters.length &&
      newest.voters.every((voter) => change.voters.some((other) => sameReplica(other, voter)))
    )
  }

  /** Sends the request to every replica that considers itself the leader. */
  private order(group: GroupId, change: Change): void {
    for (const broker of this.context.brokers.values()) {
      const replica = broker.replica(group)
      if (replica?.paxos.role !== 'leader') continue
      change.isOrdered = true
      const after = this.context.oracles.of(group).protocol.newest.number
      this.record(group).ordered.push({ after, voters: change.voters })
      broker.call(group, (leader) => leader.reconfigure(change.voters, this.context.swarm.proposeTimeoutMs))
    }
  }

  /** Ends a completed or abandoned change, and removes its learners. */
  private settle(group: GroupId): void {
    const record = this.record(group)
    record.change = undefined
    this.announce(group, [])
  }

  /**
   * Deletes replicas that neither vote nor learn, at random times. This is safe once the newest configuration has had a
   * leader, because a majority of its voters has then adopted it (docs/explanation/protocol-leaders.md#reconfiguration).
   */
  private dropLater(group: GroupId): void {
    const { context, random } = this
    const everyMs = context.swarm.dropEveryMs
    if (everyMs === Infinity) return
    context.queue.after(random.exponential(everyMs), () => {
      const record = this.record(group)
      const { protocol } = context.oracles.of(group)
      const needed = [protocol.newest.voters, record.learners, ...this.possible(group)].flat()
      const isNeeded = (broker: BrokerId): boolean => needed.some((replica) => replica.broker === broker)
      const idle = [...record.holders].filter((broker) => !isNeeded(broker))
      if (idle.length > 0 && protocol.hasLed(protocol.newest.number)) this.drop(group, random.pick(idle))
      this.dropLater(group)
    })
  }

  private drop(group: GroupId, broker: BrokerId): void {
    const { context } = this
    this.record(group).holders.delete(broker)
    context.trace.fault(`the replica of group ${group} on broker ${broker} will be deleted`)
    context.queue.after(context.isHealed ? 1 : this.random.exponential(50), () =>
      context.brokers.get(broker)?.run((process) => process.applyPlacement(group)),
    )
  }

  private announce(group: GroupId, learners: readonly ReplicaId[]): void {
    const { context, random } = this
    this.record(group).learners = learners
    for (const broker of context.brokers.values())
      context.queue.after(context.isHealed ? 1 : random.exponential(50), () =>
        broker.run((process) => process.applyPlacement(group)),
      )
  }
}

/** Whether the broker votes in the group's newest configuration. The final checks apply only to voters. */
export function isVoting(context: CoreContext, broker: BrokerId, replica: RecordReplica): boolean {
  const { newest } = context.oracles.of(replica.group).protocol
  return newest.voters.some((voter) => voter.broker === broker)
}

/** Whether the broker has a replacement store that lacks a vote in some group. */
export function hasNewStore(
  { configuration, groups, oracles }: CoreContext,
  id: BrokerId,
  store: StoreId,
): boolean {
  const isGivenVote = (voters: readonly ReplicaId[]) =>
    voters.some((voter) => sameReplica(voter, { broker: id, store }))
  const isFirst = configuration.voters.some((voter) => voter.store === store)
  return !isFirst && groups.some((group) => !isGivenVote(oracles.of(group).protocol.newest.voters))
}
