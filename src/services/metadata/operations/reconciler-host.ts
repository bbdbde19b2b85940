import type { BrokerId, Replica as ReplicaId } from '../../../base/ids.ts'
import type { PartitionPlacement } from '../../../base/topic.ts'
import { SynodError } from '../../../base/errors.ts'
import type { GroupState } from '../../../replication/routing/inspect.ts'
import type { RoutedGroup } from '../../../replication/routing/router.ts'
import type { MetadataCommand } from '../machine/commands.ts'
import type { Metadata } from '../machine/metadata.ts'
import { assignedBrokers } from '../placement/placement-change.ts'
import type { BrokerHealth } from './operation-obstacles.ts'
import { recordOf } from './operation-steps.ts'

const PARTITIONS_PER_ROUND = 64

/** The broker as the reconciler sees it. `isAlive` is true for `self`. Calls reject with a SynodError. */
export interface ReconcilerHost extends BrokerHealth {
  readonly self: BrokerId
  readonly metadata: Metadata
  isController(): boolean
  /** The voters of the metadata group. */
  voters(): readonly ReplicaId[]
  submit(command: MetadataCommand): Promise<unknown>
  /** A group's state as its leader reports it; undefined if no leader is known. */
  stateOf(routed: RoutedGroup): Promise<GroupState | undefined>
  /** Asks a group's leader to replace configuration `after` with one of these voters. */
  order(routed: RoutedGroup, voters: readonly ReplicaId[], after: number): Promise<void>
  /** Reconfigures the metadata group. */
  orderOwn(voters: readonly ReplicaId[]): Promise<unknown>
  nowMs(): number
  wallMs(): number
  requestId(): string
  /** The replicas of a broker that is down for this long are rebuilt elsewhere; undefined: never. */
  readonly replaceAfterMs?: number | undefined
  readonly upgrade: { readonly hold: boolean; readonly delayMs: number }
  later(run: () => void, delayMs: number): { cancel(): void }
  say(facts: Readonly<Record<string, unknown>>, message: string): void
  fatal(error: unknown): void
}

/** Every step is idempotent, so the next round simply retries one that failed. */
export function retryNextRound(error: unknown): void {
  if (!(error instanceof SynodError)) throw error
}

type Step = (placement: PartitionPlacement, state: GroupState, routed: RoutedGroup) => Promise<void>

/** Polls the leaders of a bounded number of partitions per round. A failing partition does not block the others. */
export class PartitionPoller {
  readonly #host: ReconcilerHost
  #next = 0

  constructor(host: ReconcilerHost) {
    this.#host = host
  }

  /** Records a partition's configuration if it is newer than the metadata's; otherwise runs `step`. */
  async poll(placements: readonly PartitionPlacement[], step: Step): Promise<void> {
    await Promise.all(
      this.#window(placements).map((placement) => this.#pollOne(placement, step).catch(retryNextRound)),
    )
  }

  #window(all: readonly PartitionPlacement[]): readonly PartitionPlacement[] {
    if (all.length <= PARTITIONS_PER_ROUND) return all
    const from = this.#next % all.length
    this.#next = from + PARTITIONS_PER_ROUND
    return [...all, ...all].slice(from, this.#next)
  }

  async #pollOne(placement: PartitionPlacement, step: Step): Promise<void> {
    const { stateOf, submit, wallMs, isAlive } = this.#host
    const { group, configuration } = placement
    const replicas = assignedBrokers(placement).toSorted((a, b) => Number(isAlive(b)) - Number(isAlive(a)))
    const routed = { group, replicas }
    const state = await stateOf(routed)
    if (state === undefined || !state.isElected) return
    if (state.configuration > configuration) await submit(recordOf(group, state, wallMs()))
    else await step(placement, state, routed)
  }
}
