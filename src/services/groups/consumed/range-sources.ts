import { setMaxListeners } from 'node:events'
import { SynodError } from '../../../base/errors.ts'
import type { Heartbeats } from '../../../replication/hosting/heartbeats.ts'
import type { Registry } from '../../../replication/hosting/registry.ts'
import { mayAnswerForLeader } from '../../log/replica-choice.ts'
import { Partition } from '../../log/replica/partition.ts'
import type { Call, CallContext } from '../../../replication/routing/call.ts'
import type { Router } from '../../../replication/routing/router.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import { InvariantError } from '../../../base/invariant.ts'
import type { PartitionPlacement } from '../../../base/topic.ts'
import type { HeldBack } from '../../log/port/transaction.ts'

export interface ReplicaRange {
  readonly start: number
  readonly end: number
  readonly leader?: BrokerId | undefined
  /** True if the reporting replica is not up to date, so the partition's real end may be far beyond the reported `end`. */
  readonly isPartial?: boolean | undefined
  /** A slot number that changes whenever compaction may have removed records from the replica. 0 if it was never compacted. */
  readonly compactionSlot?: number | undefined
  /** All gaps that transactions or a restore have left in the log are below this offset. */
  readonly gapsBelow?: number | undefined
  readonly heldBack?: HeldBack | undefined
}

interface RangeRequest {
  /** The logs to report on, each as the id of its partition's Paxos group and the end offset that the caller already knows. */
  readonly known: readonly (readonly [log: GroupId, end: number])[]
  /** How long to wait for one of the logs to grow beyond its known end. */
  readonly waitMs: number
}

interface Parts {
  readonly registry: Registry
  readonly router: Router
  readonly heartbeats: Heartbeats
}

const REPLY_MS = 1_000
/** The most long polls to other brokers. Further requests return at once, which leaves most of the transport to other calls. */
const WAITING_REQUESTS_MAX = 2_000

/** Asks replicas, here or at other brokers, where their logs start and end. One request covers many partitions. */
export class RangeSources {
  readonly #parts: Parts
  readonly #call: Call<RangeRequest, (ReplicaRange | null)[]>
  readonly #pending = new Map<AbortController, BrokerId>()

  constructor(parts: Parts) {
    this.#parts = parts
    this.#call = parts.router.calls.define({
      name: 'groups.ranges',
      effect: 'read-only',
      run: (request, context) => this.#serve(request, context),
    })
    parts.heartbeats.events.on('change', () => {
      for (const [abort, broker] of this.#pending) if (!this.#reaches(broker)) abort.abort()
    })
  }

  local(log: GroupId): Partition | undefined {
    return this.#parts.registry.get(log, Partition)
  }

  /** Chooses the broker to ask for a log's range: this one if its replica keeps up with the leader, otherwise `freshest`. */
  nearest(placement: PartitionPlacement, hint: BrokerId | undefined): BrokerId | undefined {
    const { router } = this.#parts
    const local = this.local(placement.group)
    // Use the local replica only if it reaches its leader. Otherwise it gets no new records, and waiting for them is futile.
    return local !== undefined && mayAnswerForLeader(local, router) && router.reachesLeader(local.group)
      ? router.calls.self
      : this.freshest(placement, hint)
  }

  /** The leader, or else any live replica. `hint` is the leader that a replica last named. */
  freshest({ group: log, replicas }: PartitionPlacement, hint: BrokerId | undefined): BrokerId | undefined {
    const { router } = this.#parts
    const others = replicas.filter((broker) => broker !== router.calls.self)
    const known = router.isCutOff(log) ? undefined : this.local(log)?.replica.paxos.leader
    return [known, hint, ...others, router.calls.self].find(
      (broker) => broker !== undefined && replicas.includes(broker) && this.#reaches(broker),
    )
  }

  /** One element per partition, and null if the broker has no replica. Empty if the broker did not reply. */
  async ask(
    broker: BrokerId,
    { known, waitMs }: RangeRequest,
    abort = new AbortController(),
  ): Promise<(ReplicaRange | null)[]> {
    const { calls } = this.#parts.router
    if (broker !== calls.self) {
      if (this.#pending.size >= WAITING_REQUESTS_MAX) waitMs = 0
      this.#pending.set(abort, broker)
    }
    try {
      const context = { group: known[0]![0], timeoutMs: waitMs + REPLY_MS, abort }
      return await calls.at(broker, this.#call, { known, waitMs }, context)
    } catch (error) {
      if (error instanceof InvariantError) throw error
      return []
    } finally {
      this.#pending.delete(abort)
    }
  }

  #reaches(broker: BrokerId): boolean {
    return this.#parts.router.calls.routes.reaches(broker)
  }

  async #serve(request: RangeRequest, { abort }: CallContext): Promise<(ReplicaRange | null)[]> {
    const { known, waitMs } = request
    const catchUps = known.flatMap(([log]) => this.local(log)?.replica.readership.beforeRead() ?? [])
    if (catchUps.length > 0) await Promise.all(catchUps)
    const hasNoNews = known.every(([log, end]) => (this.local(log)?.highWatermark ?? Infinity) <= end)
    if (waitMs > 0 && hasNoNews && !abort?.signal.aborted) await this.#growth(request, abort?.signal)
    return known.map(([log]) => {
      const local = this.local(log)
      if (local === undefined) return null
      const {
        logStart: start,
        highWatermark: end,
        isCurrent,
        replica,
        compactionSlot,
        gapsBelow,
        heldBack,
      } = local
      return {
        start,
        end,
        leader: replica.paxos.leader,
        isPartial: !isCurrent,
        compactionSlot,
        gapsBelow,
        heldBack,
      }
    })
  }

  async #growth({ known, waitMs }: RangeRequest, cancelled: AbortSignal | undefined): Promise<void> {
    const waits = new AbortController()
    // Pass null as the abort reason. Without a reason, each abort would build an exception with a stack trace.
    const endWaits = () => waits.abort(null)
    setMaxListeners(0, waits.signal)
    cancelled?.addEventListener('abort', endWaits)
    const bounds = { recordsMax: 1, bytesMax: 1, waitMs, signal: waits.signal }
    try {
      await Promise.race(known.map(([log, fromOffset]) => this.local(log)!.read({ ...bounds, fromOffset })))
    } catch (error) {
      // Ignore expected errors, as from a stopped or trimmed replica. The read only served to wait; the reply reports the new state.
      if (!(error instanceof SynodError)) throw error
    } finally {
      endWaits()
      cancelled?.removeEventListener('abort', endWaits)
    }
  }
}
