import type { Logger } from '../../../base/observability/logger.ts'
import type { Node } from '../../../replication/node.ts'
import type { GroupAdmin } from '../../../replication/routing/group-admin.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import type { PartitionPlacement } from '../../../base/topic.ts'
import { SynodError, type ErrorCode } from '../../../base/errors.ts'
import type { PaxosGroupState } from '../../../replication/routing/inspect.ts'
import type { RoutedGroup } from '../../../replication/routing/router.ts'
import type { MetadataCommand } from '../machine/commands.ts'
import type { OperationSpec } from '../machine/commands/definition.ts'
import type { Metadata } from '../machine/metadata.ts'
import { assignedBrokers } from '../placement/placement-change.ts'
import type { MoveSpaceParts } from './move-space.ts'
import type { BrokerConditions } from './operation-blockers.ts'
import { recordOf } from './operation-steps.ts'

const PARTITIONS_PER_ROUND = 64
/** The same error is logged at most this often. */
const LOG_EVERY_MS = 60_000

/** The parts of the broker that the reconciler uses. Their calls reject with a SynodError. */
export interface ReconcilerHost
  extends Pick<Node<Metadata>, 'self' | 'metadata' | 'clock' | 'wallMs' | 'newId' | 'tasks'>, MoveSpaceParts {
  readonly config: {
    /** The replicas of a broker that is down for this long are rebuilt elsewhere; undefined: never. */
    readonly replaceAfterMs?: number | undefined
    readonly upgrade: { readonly hold: boolean; readonly delayMs: number }
  }
  readonly logger: Pick<Logger, 'info'>
  readonly peers: BrokerConditions
  readonly metadataGroup: Pick<MetadataGroup, 'isController' | 'voterReplicas' | 'reconfigure'> & {
    submit(command: MetadataCommand): Promise<unknown>
  }
  readonly admin: Pick<GroupAdmin, 'reconfigure'>
  readonly eraser?: { wake(): void }
  readonly archives?: readonly { wake(): void }[]
}

/** Returns a handler for the error of a step. Every step is idempotent, so the next round simply retries it. */
export function retryNextRound({ clock, logger }: ReconcilerHost): (error: unknown) => void {
  const loggedAtMs = new Map<ErrorCode, number>()
  return (error) => {
    if (!(error instanceof SynodError)) throw error
    const { code, message: reason } = error
    if (clock.nowMs() - (loggedAtMs.get(code) ?? -Infinity) < LOG_EVERY_MS) return
    loggedAtMs.set(code, clock.nowMs())
    logger.info({ code, reason }, 'A background task of the controller failed, and will be retried.')
  }
}

/** Starts an operation that no client has requested. */
export function startAutomatic({ metadataGroup, newId, wallMs }: ReconcilerHost, spec: OperationSpec) {
  return metadataGroup.submit({
    kind: 'startOperation',
    requestId: newId(),
    startedAtMs: wallMs(),
    spec,
  })
}

/** Ends the operation as done, or as failed if `problem` is given. */
export function endOperation({ metadataGroup, wallMs }: ReconcilerHost, operation: string, problem?: string) {
  const state = problem === undefined ? 'done' : 'failed'
  return metadataGroup.submit({ kind: 'endOperation', operation, state, problem, atMs: wallMs() })
}

type Step = (placement: PartitionPlacement, state: PaxosGroupState, routed: RoutedGroup) => Promise<void>

/** Polls the leaders of a bounded number of partitions per round. A failing partition does not block the others. */
export class PartitionPoller {
  readonly #host: ReconcilerHost
  readonly #retryNextRound: (error: unknown) => void
  #next = 0

  constructor(host: ReconcilerHost) {
    this.#host = host
    this.#retryNextRound = retryNextRound(host)
  }

  /** Records a partition's configuration if it is newer than the metadata's; otherwise runs `step`. */
  async poll(placements: readonly PartitionPlacement[], step: Step): Promise<void> {
    await Promise.all(
      this.#window(placements).map((placement) => this.#pollOne(placement, step).catch(this.#retryNextRound)),
    )
  }

  #window(all: readonly PartitionPlacement[]): readonly PartitionPlacement[] {
    if (all.length <= PARTITIONS_PER_ROUND) return all
    const from = this.#next % all.length
    this.#next = from + PARTITIONS_PER_ROUND
    return [...all, ...all].slice(from, this.#next)
  }

  async #pollOne(placement: PartitionPlacement, step: Step): Promise<void> {
    const { inspector, metadataGroup, wallMs, peers } = this.#host
    const { group, configuration } = placement
    const replicas = assignedBrokers(placement).toSorted(
      (a, b) => Number(peers.isVoting(b)) - Number(peers.isVoting(a)),
    )
    const routed = { group, replicas }
    const state = await inspector.leaderState(routed)
    if (state === undefined || !state.isElected) return
    if (state.configuration > configuration) await metadataGroup.submit(recordOf(group, state, wallMs()))
    else await step(placement, state, routed)
  }
}
