import type { AnyReplica } from '../../../replication/hosting/group-kind.ts'
import type { Call } from '../../../replication/routing/call.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { Node } from '../../../replication/node.ts'
import type { LeadershipReport, NonPreferredLeader } from './leader-moves.ts'

/** Limits the size of a report. The controller moves at most ten leaders per second anyway. */
const TRANSFERABLE_MAX = 20
const TIMEOUT_MS = 2_000

/**
 * Tells the balancer which partitions each broker leads. The balancer asks even in an idle cluster, so a report has a few
 * hundred bytes, however many partitions there are.
 */
export class LeadershipReports {
  readonly #node: Node
  readonly #startedMs: number
  readonly #call: Call<undefined, LeadershipReport>

  constructor(node: Node) {
    this.#node = node
    this.#startedMs = node.clock.nowMs()
    this.#call = node.router.calls.define({
      name: 'leaderships',
      effect: 'read-only',
      run: () => this.#report(),
    })
  }

  /** The reports of those brokers that respond in time. */
  of(brokers: readonly BrokerId[]): Promise<Map<BrokerId, LeadershipReport>> {
    return this.#node.router.calls.askAll(brokers, this.#call, undefined, { timeoutMs: TIMEOUT_MS })
  }

  #report(): LeadershipReport {
    const { registry, heartbeats, clock } = this.#node
    const transferable: NonPreferredLeader[] = []
    let ledCount = 0
    for (const { replica } of registry.partitions()) {
      if (!replica.isLeader) continue
      ledCount++
      if (transferable.length >= TRANSFERABLE_MAX) continue
      const to = this.#waitingLeader(replica)
      if (to !== undefined) transferable.push({ group: replica.group, to })
    }
    return {
      upMs: clock.nowMs() - Math.max(this.#startedMs, heartbeats.diskTroubleAtMs),
      isUnfit: heartbeats.view?.selfDraining === true || heartbeats.view?.selfFull === true,
      ledCount,
      transferable,
    }
  }

  /** The preferred leader, if that is another broker and it could take over now. */
  #waitingLeader(replica: AnyReplica): BrokerId | undefined {
    const { router, metadata, heartbeats, clock } = this.#node
    const preferred = metadata.partition(replica.group)?.placement.replicas[0]
    if (preferred === undefined || preferred === router.calls.self) return undefined
    if (!heartbeats.mayLead(preferred)) return undefined
    const progress = replica.paxos.progress(clock.moment())
    return progress.some(({ broker, inSync }) => broker === preferred && inSync) ? preferred : undefined
  }
}
