import type { AnyReplica } from '../../../replication/hosting/group-kind.ts'
import { json, type Call } from '../../../replication/routing/call.ts'
import type { Clock } from '../../../base/time/clock.ts'
import { CONTROLLER_GROUP, type BrokerId } from '../../../base/ids.ts'
import type { Heartbeats } from '../../../replication/hosting/heartbeats.ts'
import type { Registry } from '../../../replication/hosting/registry.ts'
import type { Router } from '../../../replication/routing/router.ts'
import type { LeadershipReport, NonPreferredLeader } from './leader-moves.ts'
import type { Metadata } from '../machine/metadata.ts'

/** Limits the size of a report. The controller moves at most ten leaders per second anyway. */
const TRANSFERABLE_MAX = 20

interface Parts {
  readonly router: Router
  readonly registry: Registry
  readonly heartbeats: Heartbeats
  readonly metadata: Metadata
  readonly clock: Clock
}

/** Reports which partitions a broker leads. A report has a few hundred bytes, however many partitions there are. */
export class Leaderships {
  readonly #parts: Parts
  readonly #startedMs: number
  readonly #call: Call<undefined, LeadershipReport>

  constructor(parts: Parts) {
    this.#parts = parts
    this.#startedMs = parts.clock.nowMs()
    this.#call = parts.router.calls.define({
      name: 'leaderships',
      request: json(),
      reply: json(),
      effect: () => 'read-only',
      run: () => this.report(),
    })
  }

  /** Asks a broker for its report. Rejects if it does not respond in time. */
  of(broker: BrokerId, timeoutMs: number): Promise<LeadershipReport> {
    return this.#parts.router.calls.at(broker, this.#call, undefined, { group: CONTROLLER_GROUP, timeoutMs })
  }

  report(): LeadershipReport {
    const { registry, heartbeats, clock } = this.#parts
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
    const { router, metadata, heartbeats, clock } = this.#parts
    const preferred = metadata.partition(replica.group)?.placement.replicas[0]
    if (preferred === undefined || preferred === router.calls.self) return undefined
    if (!heartbeats.mayLead(preferred)) return undefined
    const progress = replica.paxos.progress(clock.moment())
    return progress.some(({ broker, inSync }) => broker === preferred && inSync) ? preferred : undefined
  }
}
