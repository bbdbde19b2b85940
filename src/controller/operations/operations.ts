import type { BrokerId } from '../../types/ids.ts'
import { invariant } from '../../types/invariant.ts'
import type { Operation } from '../../types/operation.ts'
import type { Topic } from '../../types/topic.ts'
import { SynodError } from '../../errors.ts'
import type { ControllerCalls } from '../controller-calls.ts'
import type { MetadataGroup } from '../metadata/metadata-group.ts'
import { presentOf, whyWaiting, type Present, type BrokerHealth } from './operation-obstacles.ts'
import type { OperationSpec } from '../metadata/commands.ts'
import type { ControllerRequest } from '../requests.ts'

/** Long changes as any broker offers them: seen in its own copy of the metadata, started and cancelled at the controller. */
export class Operations {
  readonly #group: MetadataGroup
  readonly #calls: ControllerCalls
  readonly #drawRequestId: () => string
  readonly #sight: BrokerHealth

  constructor(
    options: { group: MetadataGroup; calls: ControllerCalls; drawRequestId: () => string } & BrokerHealth,
  ) {
    this.#group = options.group
    this.#calls = options.calls
    this.#drawRequestId = options.drawRequestId
    this.#sight = options
  }

  /** The newest first, as this broker knows them; at most `limit`. */
  list(limit?: number): readonly Operation[] {
    const { metadata } = this.#group
    const present = presentOf(metadata, this.#sight)
    const newest = metadata.operations().toReversed().slice(0, limit)
    return newest.map((operation) => withLiveStatus(operation, present))
  }

  /** One that was started on another broker a moment ago is asked for. */
  async find(id: string): Promise<Operation | undefined> {
    if (this.#group.metadata.operation(id) === undefined) await this.#calls.catchUp()
    const operation = this.#group.metadata.operation(id)
    if (operation === undefined) return undefined
    return withLiveStatus(operation, presentOf(this.#group.metadata, this.#sight))
  }

  moveReplicas(topic: Topic, partition: number, target: readonly BrokerId[]): Promise<Operation> {
    return this.#start({
      kind: 'move-replicas',
      topic: topic.name,
      topicId: topic.id,
      partition,
      target,
    })
  }

  drain(broker: BrokerId): Promise<Operation> {
    return this.#start({ kind: 'drain-broker', broker })
  }

  remove(broker: BrokerId, isForced: boolean): Promise<Operation> {
    return this.#start({ kind: 'remove-broker', broker, isForced })
  }

  /** A drained broker may hold replicas again. */
  async activate(broker: BrokerId): Promise<void> {
    await this.#calls.change({ kind: 'activateBroker', broker })
  }

  /** Raises the feature level now. Error: 'upgrade-unfinished' if a broker is too old. */
  async finishUpgrade(): Promise<void> {
    await this.#calls.change({ kind: 'finishUpgrade' })
  }

  cancel(id: string): Promise<Operation> {
    return this.#change({ kind: 'cancelOperation', operation: id })
  }

  #start(wish: OperationSpec): Promise<Operation> {
    return this.#change({ kind: 'startOperation', requestId: this.#drawRequestId(), wish })
  }

  async #change(request: ControllerRequest): Promise<Operation> {
    const { operation: id } = await this.#calls.change(request)
    invariant(id !== undefined, 'A request about an operation is answered with one.')
    const operation = this.#group.metadata.operation(id)
    if (operation !== undefined) return operation
    throw new SynodError('not-found', `Operation ${id} has ended and is forgotten.`)
  }
}

/** What keeps one from going on is not in the metadata: it depends on who is alive. */
function withLiveStatus(operation: Operation, present: Present): Operation {
  const problem = operation.problem ?? whyWaiting(operation, present)
  return problem === operation.problem ? operation : { ...operation, problem }
}
