import type { Author } from '../../access/principal.ts'
import type { BrokerId } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Operation, PlannedMove } from '../port/operation.ts'
import type { Topic } from '../../../base/topic.ts'
import { errorAfterCommit, type ControllerCalls } from '../controller-calls.ts'
import type { MetadataGroup } from '../machine/metadata-group.ts'
import { liveViewOf, whyWaiting, type LiveView, type BrokerConditions } from './operation-blockers.ts'
import { checkAdmission } from './operation-admission.ts'
import { snapshotOf } from './operation-plan.ts'
import { reserveMove, type MoveSpaceParts } from './move-space.ts'
import { planRebalance } from './rebalance-plan.ts'
import type { CommandOf, CommandRequest } from '../machine/commands.ts'
import type { OperationSpec } from '../machine/commands/definition.ts'

/** Reads operations from this broker's metadata, and starts or cancels them through the controller. */
export class Operations {
  readonly #group: MetadataGroup
  readonly #calls: ControllerCalls
  readonly #health: BrokerConditions
  readonly #space: MoveSpaceParts

  constructor(group: MetadataGroup, calls: ControllerCalls, health: BrokerConditions, space: MoveSpaceParts) {
    this.#space = space
    this.#group = group
    this.#calls = calls
    this.#health = health
  }

  /** Newest first. */
  list(limit?: number): readonly Operation[] {
    const { metadata } = this.#group
    const view = liveViewOf(metadata, this.#health)
    const newest = metadata.operations().toReversed().slice(0, limit)
    return newest.map((operation) => withLiveStatus(operation, view))
  }

  /** Catches up with the controller before it reports an operation as unknown. */
  async find(id: string): Promise<Operation | undefined> {
    if (this.#group.metadata.operation(id) === undefined) await this.#calls.catchUp()
    const operation = this.#group.metadata.operation(id)
    if (operation === undefined) return undefined
    return withLiveStatus(operation, liveViewOf(this.#group.metadata, this.#health))
  }

  async moveReplicas(
    topic: Topic,
    partition: number,
    target: readonly BrokerId[],
    by?: Author,
  ): Promise<Operation> {
    const placement = this.#group.metadata.topic(topic.name)?.partitions[partition]
    // Reserve disk space only if the partition exists and is not moving. Otherwise the controller rejects the move, and says why.
    if (placement !== undefined && placement.change === undefined)
      await reserveMove(
        this.#space,
        topic.name,
        placement,
        target.filter((broker) => !this.#health.isFull(broker)),
      )
    return this.#start({ kind: 'move-replicas', topic: topic.name, topicId: topic.id, partition, target }, by)
  }

  drain(broker: BrokerId, by?: Author): Promise<Operation> {
    return this.#start({ kind: 'drain-broker', broker }, by)
  }

  remove(broker: BrokerId, isForced: boolean, by?: Author): Promise<Operation> {
    return this.#start({ kind: 'remove-broker', broker, isForced }, by)
  }

  /** The changes that a rebalance would make now, by topic and partition. */
  async planRebalance(): Promise<readonly PlannedMove[]> {
    await this.#calls.catchUp()
    const { metadata } = this.#group
    checkAdmission({ kind: 'rebalance', steps: 0 }, liveViewOf(metadata, this.#health))
    return planRebalance(snapshotOf(metadata, this.#health), Infinity)
      .map(({ group, target }) => {
        const { topic, placement } = metadata.partition(group)!
        return { topic: topic.name, partition: placement.partition, from: placement.replicas, to: target }
      })
      .sort((a, b) => a.topic.localeCompare(b.topic, 'en') || a.partition - b.partition)
  }

  async rebalance(by?: Author): Promise<Operation> {
    return this.#start({ kind: 'rebalance', steps: (await this.planRebalance()).length }, by)
  }

  /** Lets a drained broker receive replicas again. */
  async activate(broker: BrokerId, by?: Author): Promise<void> {
    await this.#calls.change({ kind: 'activateBroker', broker, by })
  }

  /** Raises the feature level now. Error: 'upgrade-unfinished' if a broker is too old. */
  async finishUpgrade(by?: Author): Promise<void> {
    await this.#calls.change({ kind: 'finishUpgrade', by })
  }

  async renameCluster(name: string, by?: Author): Promise<void> {
    await this.#calls.change({ kind: 'renameCluster', name, by })
  }

  cancel(id: string, by?: Author): Promise<Operation> {
    return this.#change({ kind: 'cancelOperation', operation: id, by })
  }

  /** Sends the controller an erasure whose key hashes and offsets `requestErasure` has prepared. */
  startErasure(
    erasure: Omit<CommandOf<'startErasure'>, 'kind' | 'requestId' | 'startedAtMs'>,
  ): Promise<Operation> {
    return this.#change({ kind: 'startErasure', requestId: this.#calls.newRequestId(), ...erasure })
  }

  #start(spec: OperationSpec, by: Author | undefined): Promise<Operation> {
    return this.#change({ kind: 'startOperation', requestId: this.#calls.newRequestId(), spec, by })
  }

  async #change(request: CommandRequest): Promise<Operation> {
    const { operation: id } = await this.#calls.change(request)
    invariant(id !== undefined, 'The response names the operation.')
    const operation = this.#group.metadata.operation(id)
    if (operation !== undefined) return operation
    throw errorAfterCommit(`operation ${id} has ended and is no longer stored`, {
      hint: 'See GET /v1/cluster for its effect.',
    })
  }
}

/** Adds the reason why an operation waits. It depends on which brokers are alive, so it is not stored. */
function withLiveStatus(operation: Operation, view: LiveView): Operation {
  const problem = operation.problem ?? whyWaiting(operation, view)
  return problem === operation.problem ? operation : { ...operation, problem }
}
