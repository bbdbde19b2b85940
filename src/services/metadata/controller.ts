import { SynodError } from '../../base/errors.ts'
import type { BrokerId } from '../../base/ids.ts'
import { majority } from '../../base/majority.ts'
import {
  PARTITIONS_PER_TOPIC_MAX,
  REPLICATION_FACTOR_DEFAULT,
  REPLICATION_FACTOR_MAX,
} from '../../base/topic.ts'
import { definitionFor, type CommandRequest, type MetadataCommand } from './machine/commands.ts'
import type { Node } from '../../replication/node.ts'
import { METADATA_TIMEOUT_MS, type MetadataGroup } from './machine/metadata-group.ts'
import type { CommandResult } from './machine/outcomes.ts'
import { checkAdmission } from './operations/operation-admission.ts'
import { liveViewOf, registeredHealth } from './operations/operation-blockers.ts'
import { machineCount, place, type BrokerLoad } from './placement/placement.ts'

/** 'position' asks for the controller's commit index. 'dryRun' fails as its request would, and changes nothing. */
export type ControllerRequest =
  | CommandRequest
  | { readonly kind: 'position' }
  | { readonly kind: 'dryRun'; readonly request: CommandRequest }

/** The controller's reply. A broker sees the result once it has applied the metadata log up to `slot`. */
export interface ControllerResponse extends CommandResult {
  readonly slot: number
}

interface ControllerOptions extends Pick<Node, 'peers' | 'store' | 'clock' | 'wallMs'> {
  readonly group: MetadataGroup
}

/** Runs on the leader of the metadata group. Validates requests, places partitions and proposes commands. */
export class Controller {
  readonly #options: ControllerOptions

  constructor(options: ControllerOptions) {
    this.#options = options
  }

  /** Errors: 'no-leader' if this broker is not the controller, and the errors of the request itself. */
  async handle(request: ControllerRequest): Promise<ControllerResponse> {
    const { group } = this.#options
    // Catch up first, because a newly elected controller may not have applied all chosen commands yet.
    const known = await group.replica.readBarrier()
    if (request.kind === 'position') return { slot: known }
    await group.reached(known, METADATA_TIMEOUT_MS)
    if (request.kind === 'dryRun') {
      const problem = group.metadata.problemOf(this.#prepare(request.request))
      if (problem !== undefined) throw new SynodError(problem.code, problem.detail, problem)
      return { slot: known }
    }
    const earlier = this.#earlierResult(request)
    if (earlier !== undefined) return { slot: known, ...earlier }
    await this.#formCluster()
    const { outcome, slot } = await group.submit(this.#prepare(request))
    if (outcome.kind === 'rejected')
      throw new SynodError(outcome.problem.code, outcome.problem.detail, outcome.problem)
    return outcome.kind === 'done' ? { slot, ...outcome.result } : { slot }
  }

  #prepare(request: CommandRequest): MetadataCommand {
    const { group, wallMs, peers } = this.#options
    const { metadata, voters } = group
    return definitionFor(request).prepare(request, {
      metadata,
      voters,
      wallMs,
      place: (...asked) => this.#place(...asked),
      admit: (spec) => checkAdmission(spec, liveViewOf(metadata, registeredHealth(peers))),
    })
  }

  /**
   * The result of a request that was already executed. Validating the retry could fail by now, which would wrongly
   * report that nothing happened.
   */
  #earlierResult(request: CommandRequest): CommandResult | undefined {
    // An unsafe recovery sends several commands with the same request id, so a known id does not mean a retry there.
    if (!('requestId' in request) || request.kind === 'recoverUnsafely') return undefined
    const { metadata } = this.#options.group
    const former = metadata.formerRequest(request.requestId)
    if (former !== undefined) return { created: former.created, topicId: former.topicId }
    const operation = metadata.operationStartedBy(request.requestId)
    return operation && { operation: operation.id }
  }

  /** The first command copies the cluster's id from the stores into the metadata. */
  async #formCluster(): Promise<void> {
    const { group, store } = this.#options
    if (group.metadata.clusterId !== '') return
    const level = group.metadata.supportedLevels.min
    await group.submit({
      kind: 'formCluster',
      clusterId: store.identity.clusterId,
      level,
      founders: group.voters,
    })
  }

  /** Prefers live brokers with free disk space. If they are too few, or on too few machines, uses all live brokers, then all brokers. */
  #place(
    partitionCount: number,
    asked: number | null,
    leaderDomains: string | null,
    already = 0,
  ): readonly (readonly BrokerId[])[] {
    const { group, peers, clock } = this.#options
    const { isVotingAsRegistered, isFull, isStoreLost } = peers
    const total = already + partitionCount
    if (!isCount(total, PARTITIONS_PER_TOPIC_MAX)) {
      const detail = `A topic has 1 to ${PARTITIONS_PER_TOPIC_MAX} partitions, not ${total}.`
      throw new SynodError('invalid-config', detail, { hint: 'Use more topics, or fewer partitions.' })
    }
    const loads = group.metadata.loads()
    const replicationFactor =
      asked ?? Math.min(REPLICATION_FACTOR_DEFAULT, Math.max(loads.length, group.voters.length))
    if (!isCount(replicationFactor, REPLICATION_FACTOR_MAX)) {
      const detail = `The replication factor must be 1 to ${REPLICATION_FACTOR_MAX}, not ${replicationFactor}.`
      throw new SynodError('invalid-config', detail, { hint: 'Use 3 to survive one lost broker, 5 for two.' })
    }
    const alive = loads.filter(({ id }) => isVotingAsRegistered(id))
    const withSpace = alive.filter(({ id }) => !isFull(id))
    const machinesWanted = Math.min(replicationFactor, machineCount(loads))
    if (machinesWanted < replicationFactor && loads.length >= replicationFactor) this.#requireFounders()
    const isEnough = (some: readonly BrokerLoad[]) =>
      some.length >= replicationFactor && machineCount(some) >= machinesWanted
    const brokers = [withSpace, alive].find(isEnough) ?? loads
    const placed = place({
      partitionCount,
      replicationFactor,
      brokers,
      leaderDomains,
      seed: Math.floor(clock.random() * 2 ** 32),
    })
    // Fail if a new partition would have no majority. Its first voters are its brokers' registered stores, even if some of those stores are
    // lost and have not been replaced yet.
    const doomed = placed.find((set) => set.filter((id) => !isStoreLost(id)).length < majority(set.length))
    if (doomed === undefined) return placed
    const detail = `New partitions would have no majority, because broker ${doomed.filter(isStoreLost).join(', ')} lost its store.`
    throw new SynodError('no-quorum', detail, {
      hint: 'Retry when the store is replaced or the broker is removed: GET /v1/operations.',
      retryAfterMs: 1_000,
    })
  }

  /** Throws until all initial brokers have registered. Placing replicas earlier could put two on one machine and leave another unused. */
  #requireFounders(): void {
    const { voters, metadata } = this.#options.group
    const missing = voters.filter((broker) => metadata.broker(broker) === undefined)
    if (missing.length === 0) return
    const detail = `The new cluster is still waiting for broker ${missing.join(', ')} to register.`
    throw new SynodError('no-leader', detail, {
      hint: 'Try again in a moment, and check that all brokers are running.',
      retryAfterMs: 1_000,
    })
  }
}

function isCount(value: number, max: number): boolean {
  return Number.isInteger(value) && value >= 1 && value <= max
}
