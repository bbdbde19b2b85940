import type { AnyReplica } from '../../../replication/hosting/group-kind.ts'
import type { Call } from '../../../replication/routing/call.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { Node } from '../../../replication/node.ts'
import type { Gathering, GatheringState } from './gathering.ts'
import { LeaderRanks } from './leader-domains.ts'
import type { LeadershipReport, NonPreferredLeader } from './leader-moves.ts'

/** Limits the size of a report. The controller moves at most ten leaders per second anyway. */
const TRANSFERABLE_MAX = 20
const TIMEOUT_MS = 2_000

interface Poll {
  readonly gathering: GatheringState
  readonly withLoads: boolean
}

/**
 * Tells the balancer which partitions each broker leads. The balancer asks even in an idle cluster, so a report has a few
 * hundred bytes, however many idle partitions there are.
 */
export class LeadershipReports {
  readonly #node: Node
  readonly #startedMs: number
  readonly #gathering: Gathering
  readonly #call: Call<Poll, LeadershipReport & Pick<Poll, 'gathering'>>

  constructor(node: Node, gathering: Gathering) {
    this.#gathering = gathering
    this.#node = node
    this.#startedMs = node.clock.nowMs()
    this.#call = node.router.calls.define({
      name: 'leaderships',
      effect: 'idempotent',
      run: (poll) => {
        gathering.merge(poll.gathering)
        const loads = poll.withLoads ? gathering.measure() : []
        return { ...this.#report(), loads, gathering: gathering.state(poll.gathering.period) }
      },
    })
  }

  /** The reports of those brokers that respond in time. */
  async of(brokers: readonly BrokerId[], withLoads: boolean): Promise<Map<BrokerId, LeadershipReport>> {
    const poll = { gathering: this.#gathering.state(), withLoads }
    const reports = await this.#node.router.calls.askAll(brokers, this.#call, poll, { timeoutMs: TIMEOUT_MS })
    for (const { gathering } of reports.values()) this.#gathering.merge(gathering)
    return reports
  }

  #report(): LeadershipReport {
    const { registry, heartbeats, clock } = this.#node
    const misplaced: NonPreferredLeader[] = []
    const planned: NonPreferredLeader[] = []
    const others: NonPreferredLeader[] = []
    let ledCount = 0
    for (const { replica } of registry.partitions()) {
      if (!replica.isLeader) continue
      ledCount++
      const waiting = this.#waitingLeader(replica)
      const sample = waiting?.isMisplaced ? misplaced : waiting?.isPlanned ? planned : others
      if (waiting !== undefined && sample.length < TRANSFERABLE_MAX) sample.push(waiting)
    }
    return {
      upMs: clock.nowMs() - Math.max(this.#startedMs, heartbeats.diskTroubleAtMs),
      isUnfit: heartbeats.view?.selfDraining === true || heartbeats.view?.selfFull === true,
      ledCount,
      transferable: [...misplaced, ...planned, ...others],
    }
  }

  /**
   * The broker that should lead instead of this one, and could take over now: the best replica in a better failure domain, or else the
   * preferred leader, unless that is in a worse one.
   */
  #waitingLeader(replica: AnyReplica): NonPreferredLeader | undefined {
    const { router, metadata, heartbeats, clock } = this.#node
    const { group } = replica
    const placed = metadata.partition(group)
    if (placed === undefined) return undefined
    const { self } = router.calls
    const { replicas } = placed.placement
    const ranks = new LeaderRanks(placed.topic.config, (broker) => metadata.broker(broker)?.failureDomain)
    const canLead = (id: BrokerId): boolean =>
      heartbeats.mayLead(id) &&
      replica.paxos.progress(clock.moment()).some(({ broker, inSync }) => broker === id && inSync)
    const ownRank = ranks.of(self)
    const better = ranks.ordered(replicas).find((id) => ranks.of(id) < ownRank && canLead(id))
    if (better !== undefined) return { group, to: better, isMisplaced: true }
    const planned = this.#gathering.plannedLeader(group)
    const to = planned ?? replicas[0]!
    if (to === self || ranks.of(to) !== ownRank || !canLead(to)) return undefined
    return planned === undefined ? { group, to } : { group, to, isPlanned: true }
  }
}
