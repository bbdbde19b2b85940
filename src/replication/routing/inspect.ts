import { z } from 'zod'
import type { Clock } from '../../base/time/clock.ts'
import { groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import type { PaxosState } from '../../base/status.ts'
import type { PartitionPlacement, Topic } from '../../base/topic.ts'
import { SynodError } from '../../base/errors.ts'
import { formatBallot } from '../../consensus/paxos/ballot.ts'
import type { LogStore } from '../storage/log-store.ts'
import type { Registry } from '../hosting/registry.ts'
import { json, type Call } from './call.ts'
import type { RoutedGroup, Router } from './router.ts'

/** The live state of a group at one replica. */
export interface GroupState extends PaxosState {
  /** The number of the configuration that is in force at this replica. */
  readonly configuration: number
  /** This replica was elected leader in that configuration, so the former voters are no longer needed. */
  readonly isElected: boolean
  readonly logStart: number
  readonly sizeBytes: number
  /** The replica may hold only a part of the log, so its offsets and size are not those of the partition. */
  readonly isPartial?: boolean
}

const STATE_TIMEOUT_MS = 1_000
/** The maximum number of groups in one request. */
const GROUPS_MAX = 1_000

interface InspectorOptions {
  readonly registry: Registry
  readonly router: Router
  readonly store: Pick<LogStore, 'groupBytes'>
  readonly clock: Clock
}

/** Reports the leader of a group and the progress of its replicas. */
export class Inspector {
  readonly #self: BrokerId
  readonly #options: InspectorOptions
  readonly #states: Call<GroupId[], readonly (GroupState | null)[]>

  constructor(options: InspectorOptions) {
    this.#options = options
    this.#self = options.router.calls.self
    this.#states = options.router.calls.define({
      name: 'state',
      request: json(z.array(z.number().transform(groupId)).max(GROUPS_MAX)),
      reply: json(),
      effect: () => 'read-only',
      run: (groups) => groups.map((group) => this.here(group) ?? null),
    })
  }

  /** The state of the local replica, if there is one. */
  here(group: GroupId): GroupState | undefined {
    const { registry, router, store, clock } = this.#options
    const replica = registry.replica(group)
    if (replica === undefined) return undefined
    const { paxos } = replica
    const partition = registry.partition(group)
    return {
      answeredBy: this.#self,
      ballot: formatBallot(paxos.ballot),
      configuration: paxos.configuration.number,
      voters: paxos.configuration.voters,
      isElected: paxos.role === 'leader' && paxos.ballot.config === paxos.configuration.number,
      leader: router.reachesLeader(group) ? paxos.leader : undefined,
      role: paxos.role,
      promised: formatBallot(paxos.promised),
      accepted: formatBallot(paxos.acceptedBallot),
      acceptedSlot: paxos.lastSlot,
      chosen: paxos.commit,
      logStart: partition?.logStart ?? 0,
      highWatermark: partition?.highWatermark ?? 0,
      sizeBytes: store.groupBytes(group),
      isPartial: partition?.isCurrent === false,
      // Only the leader knows which replicas are in sync. A follower may be missing entries without noticing.
      replicas: paxos
        .progress(clock.moment())
        .map((each) => (paxos.role === 'leader' ? each : { ...each, inSync: false })),
    }
  }

  /** One state per group, null where the broker has no replica. Empty if the broker does not respond. */
  at(broker: BrokerId, groups: GroupId[]): Promise<readonly (GroupState | null)[]> {
    const context = { group: groups[0]!, timeoutMs: STATE_TIMEOUT_MS }
    return this.#options.router.calls.at(broker, this.#states, groups, context).catch(() => [])
  }

  /**
   * The state of each partition, from its leader if possible. It follows a redirect only once, because leaders may keep
   * changing.
   */
  async topic(topic: Topic): Promise<readonly (GroupState | undefined)[]> {
    const states: (GroupState | undefined)[] = topic.partitions.map((placement) => this.here(placement.group))
    await this.#askEach(topic, states, (placement) => this.#options.router.firstToAsk(placement))
    // The broker that was asked may no longer hold a replica.
    await this.#askEach(topic, states, (placement) =>
      states[placement.partition] === undefined ? this.#options.router.firstToAsk(placement) : undefined,
    )
    await this.#askEach(topic, states, ({ partition }) => {
      const state = states[partition]
      // The leader that this broker's own replica knows has been asked already.
      if (state === undefined || state.answeredBy === this.#self) return undefined
      return state.leader === state.answeredBy ? undefined : state.leader
    })
    return states
  }

  async partition(topic: Topic, partition: number): Promise<GroupState> {
    const placement = topic.partitions[partition]!
    const states = await this.topic({ ...topic, partitions: [{ ...placement, partition: 0 }] })
    const state = states[0]
    if (state === undefined) {
      throw new SynodError('no-leader', `No replica of partition ${partition} of '${topic.name}' answers.`, {
        retryAfterMs: 1_000,
      })
    }
    return state
  }

  /** Replaces the states of those partitions for which `choose` names another broker. */
  async #askEach(
    topic: Topic,
    states: (GroupState | undefined)[],
    choose: (placement: PartitionPlacement) => BrokerId | undefined,
  ): Promise<void> {
    const byBroker = new Map<BrokerId, PartitionPlacement[]>()
    for (const placement of topic.partitions) {
      const broker = choose(placement)
      if (broker === undefined || broker === this.#self) continue
      byBroker.set(broker, [...(byBroker.get(broker) ?? []), placement])
    }
    await Promise.all([...byBroker].map(([broker, placements]) => this.#ask(broker, placements, states)))
  }

  async #ask(
    broker: BrokerId,
    placements: readonly PartitionPlacement[],
    into: (GroupState | undefined)[],
  ): Promise<void> {
    for (let at = 0; at < placements.length; at += GROUPS_MAX) {
      const asked = placements.slice(at, at + GROUPS_MAX)
      const states = await this.at(
        broker,
        asked.map(({ group }) => group),
      )
      if (states.length === 0) return
      states.forEach((state, index) => {
        const { group, partition } = asked[index]!
        if (state === null) this.#options.router.forgetLeader(group)
        else into[partition] = state
      })
    }
  }
}

/**
 * A group's state at its leader, or undefined if no replica leads. It asks all replicas in turn, because right after a
 * reconfiguration none of the others may know the new leader.
 */
export async function leaderState(
  { group, replicas }: RoutedGroup,
  router: Pick<Router, 'leaderOf'>,
  inspector: Pick<Inspector, 'at'>,
): Promise<GroupState | undefined> {
  const asked = new Set<BrokerId>()
  let next = router.leaderOf(group) ?? replicas[0]
  while (next !== undefined) {
    asked.add(next)
    const [state] = await inspector.at(next, [group])
    if (state?.role === 'leader') return state
    next = [state?.leader, ...replicas].find((broker) => broker !== undefined && !asked.has(broker))
  }
  return undefined
}
