import { hasCode, isLeaderless, SynodError } from '../../base/errors.ts'
import type { GroupId } from '../../base/ids.ts'
import type { PartitionPlacement } from '../../base/topic.ts'
import type { Registry } from '../../replication/hosting/registry.ts'
import { isDamagedHere } from '../../replication/replica/serve.ts'
import type { Call } from '../../replication/routing/call.ts'
import type { Router } from '../../replication/routing/router.ts'
import { readableEnd, type Freshness } from './port/log.ts'
import { Partition } from './replica/partition.ts'

/** How long another broker may take for a read, on top of the read's own `waitMs`. */
export const READ_TIMEOUT_MS = 5_000

/** Chooses the replica for a read: the local one, the leader, or another one if a disk is damaged. */
export class ReplicaChoice {
  readonly #registry: Registry
  readonly #router: Router

  constructor(registry: Registry, router: Router) {
    this.#registry = registry
    this.#router = router
  }

  /**
   * Runs a read at the local replica if that is caught up and has all offsets below `needed`, and otherwise at the leader. If there is no
   * leader, a lagging replica may serve the records that it has, but may not report where the log ends.
   */
  nearest<Reply>(
    group: GroupId,
    needed: number,
    freshness: Freshness | undefined,
    ask: {
      needsEnd: boolean
      isUncommitted: boolean | undefined
      here(local: Partition): Promise<Reply>
      atLeader(): Promise<Reply>
    },
  ): Promise<Reply> {
    if (!isLocal(freshness)) return ask.atLeader()
    const local = this.#registry.get(group, Partition)
    const catchUp = local?.replica.readership.beforeRead()
    if (catchUp !== undefined) return catchUp.then(() => this.nearest(group, needed, freshness, ask))
    const hasNeeded = local !== undefined && needed <= readableEnd(local, ask.isUncommitted)
    if (hasNeeded && mayAnswerForLeader(local, this.#router)) return ask.here(local)
    return ask.atLeader().catch((error: unknown) => {
      if (!isLeaderless(error)) throw error
      const lagging = this.#localWith(group, needed, ask.isUncommitted)
      if (lagging !== undefined && (lagging.isCurrent || !ask.needsEnd)) return ask.here(lagging)
      throw freshness?.afterOffset === undefined ? error : replicaBehind(freshness.afterOffset, error)
    })
  }

  /** Whether a follower has missed a file of the archive. Only the leader can tell that it has not just been replaced. */
  needsLeader(error: unknown, { group }: PartitionPlacement, freshness: Freshness | undefined): boolean {
    return (
      hasCode(error, 'archive-damaged') &&
      isLocal(freshness) &&
      this.#registry.replica(group)?.isLeader === false
    )
  }

  /** Asks the other replicas one at a time, and skips those that fail. */
  async *askOthers<Request, Reply>(
    placement: PartitionPlacement,
    call: Call<Request, Reply>,
    request: Request,
  ): AsyncGenerator<Reply> {
    const { calls } = this.#router
    for (const broker of this.#router.replicasOf(placement)) {
      if (broker === calls.self) continue
      const reply = await calls.ask(broker, call, request, {
        group: placement.group,
        timeoutMs: READ_TIMEOUT_MS,
      })
      if (reply !== undefined) yield reply
    }
  }

  #localWith(group: GroupId, needed: number, isUncommitted: boolean | undefined): Partition | undefined {
    const local = this.#registry.get(group, Partition)
    return local !== undefined && needed <= readableEnd(local, isUncommitted) ? local : undefined
  }
}

/** Whether the local replica may answer for the leader. A follower that is cut off may miss new records. */
export function mayAnswerForLeader(local: Partition, router: Router): boolean {
  return local.isCurrent && !router.isCutOff(local.group)
}

function isLocal(freshness: Freshness | undefined): boolean {
  return freshness === undefined || freshness.consistency === 'local'
}

/** Whether the disk of this broker, or of the leader that it asked, is damaged, and any other replica may respond instead. */
export function mayAskOthers(error: unknown, freshness: Freshness | undefined): boolean {
  return isLocal(freshness) && (isDamagedHere(error) || hasCode(error, 'replica-damaged'))
}

function replicaBehind(afterOffset: number, cause: unknown): SynodError {
  return new SynodError(
    'replica-behind',
    `This broker does not have the record at offset ${afterOffset} yet, and reaches no leader.`,
    { hint: 'Retry in a moment, or ask another broker.', retryAfterMs: 1_000, cause },
  )
}
