import { z } from 'zod'
import type { Clock } from '../../base/time/clock.ts'
import { groupId, type BrokerId, type GroupId } from '../../base/ids.ts'
import type { PaxosState } from '../../base/status.ts'
import { formatBallot } from '../../consensus/paxos/ballot.ts'
import type { Registry } from '../hosting/registry.ts'
import type { LogStore } from '../storage/log-store.ts'
import { jsonCodec, type Call } from './call.ts'
import type { RoutedGroup, Router } from './router.ts'

/** The live state of a group at one replica. */
export interface PaxosGroupState extends PaxosState {
  /** The number of the configuration that is in force at this replica. */
  readonly configuration: number
  /** This replica was elected leader in its current configuration, so the previous configuration's voters are no longer needed. */
  readonly isElected: boolean
  /** The size of this replica's log on disk. */
  readonly sizeBytes: number
}

const STATE_TIMEOUT_MS = 1_000
/** The maximum number of groups in one request. */
const GROUPS_MAX = 1_000

interface InspectorOptions {
  readonly registry: Registry
  readonly router: Router
  readonly clock: Clock
  readonly store: Pick<LogStore, 'groupBytes'>
}

/** Reports the leader of a group and the progress of its replicas. */
export class Inspector {
  readonly #self: BrokerId
  readonly #options: InspectorOptions
  readonly #states: Call<GroupId[], readonly (PaxosGroupState | null)[]>

  constructor(options: InspectorOptions) {
    this.#options = options
    this.#self = options.router.calls.self
    this.#states = options.router.calls.define({
      name: 'state',
      request: jsonCodec(z.array(z.number().transform(groupId)).max(GROUPS_MAX)),
      effect: 'read-only',
      run: (groups) => groups.map((group) => this.#here(group) ?? null),
    })
  }

  /** The state of the local replica, if there is one. */
  #here(group: GroupId): PaxosGroupState | undefined {
    const { registry, router, clock, store } = this.#options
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
      sizeBytes: store.groupBytes(group),
      leader: router.reachesLeader(group) ? paxos.leader : undefined,
      role: paxos.role,
      promised: formatBallot(paxos.promised),
      accepted: formatBallot(paxos.acceptedBallot),
      acceptedSlot: paxos.lastSlot,
      chosen: paxos.commit,
      highWatermark: partition?.highWatermark ?? 0,
      // Only the leader knows which replicas are in sync. A follower may be missing entries without noticing.
      replicas: paxos
        .progress(clock.moment())
        .map((each) => (paxos.role === 'leader' ? each : { ...each, inSync: false })),
    }
  }

  /** A group's state at one broker. Undefined if the broker has no replica, or does not respond. */
  async at(broker: BrokerId, group: GroupId): Promise<PaxosGroupState | undefined> {
    const context = { group, timeoutMs: STATE_TIMEOUT_MS }
    const states = await this.#options.router.calls.ask(broker, this.#states, [group], context)
    return states?.[0] ?? undefined
  }

  /**
   * A group's state at its leader, or undefined if no replica leads. It asks all replicas in turn, because right after a reconfiguration
   * none of the others may know the new leader. It keeps no cache, because copies are deleted based on its result.
   */
  async leaderState({ group, replicas }: RoutedGroup): Promise<PaxosGroupState | undefined> {
    const asked = new Set<BrokerId>()
    let next = this.#options.router.leaderOf(group) ?? replicas[0]
    while (next !== undefined) {
      asked.add(next)
      const state = await this.at(next, group)
      if (state?.role === 'leader') return state
      next = [state?.leader, ...replicas].find((broker) => broker !== undefined && !asked.has(broker))
    }
    return undefined
  }
}
