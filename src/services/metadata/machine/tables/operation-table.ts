import type { BrokerId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { Operation, OperationState } from '../../port/operation.ts'

/** Further operations are rejected with 'overloaded'. */
export const OPERATIONS_RUNNING_MAX = 1_000
/** How many ended operations are kept. The oldest are dropped first. */
export const OPERATIONS_KEPT_MAX = 1_000

/** An operation with the id of the request that started it, to detect duplicates. */
export interface OperationEntry {
  readonly operation: Operation
  readonly startedBy: string
}

export function operationId(number: number): string {
  return `op${number}`
}

export function operationNumber(id: string): number {
  return Number(id.slice(2))
}

/** All operations, oldest first. */
export class OperationTable {
  readonly #entries = new Map<string, OperationEntry>()
  readonly #running = new Map<string, Operation>()
  readonly #changed = new Set<string>()

  get(id: string): Operation | undefined {
    return this.#entries.get(id)?.operation
  }

  all(): readonly Operation[] {
    return this.entries().map(({ operation }) => operation)
  }

  entries(): readonly OperationEntry[] {
    return [...this.#entries.values()]
  }

  running(): readonly Operation[] {
    return [...this.#running.values()]
  }

  startedBy(requestId: string): Operation | undefined {
    for (const { operation, startedBy } of this.#entries.values())
      if (startedBy === requestId) return operation
    return undefined
  }

  runningOn(broker: BrokerId): Operation | undefined {
    return this.running().find(({ subject }) => 'broker' in subject && subject.broker === broker)
  }

  start(entry: OperationEntry): void {
    invariant(!this.#entries.has(entry.operation.id), 'An operation starts once.')
    this.#put(entry)
  }

  /** `stepsDone` never falls. */
  progress(id: string, stepsDone: number): void {
    const entry = this.#running.has(id) ? this.#entries.get(id) : undefined
    if (entry === undefined || stepsDone <= entry.operation.stepsDone) return
    const { stepsTotal } = entry.operation
    this.#put({
      ...entry,
      operation: { ...entry.operation, stepsDone: Math.min(stepsDone, stepsTotal) },
    })
  }

  end(
    id: string,
    ended: {
      readonly state: Exclude<OperationState, 'running'>
      readonly atMs: number
      readonly problem?: string | undefined
    },
  ): Operation {
    const entry = this.#entries.get(id)
    invariant(entry?.operation.state === 'running', 'Only a running operation can end.', id)
    const { operation } = entry
    const stepsDone = ended.state === 'done' ? operation.stepsTotal : operation.stepsDone
    const { state, atMs, problem } = ended
    const after: Operation = { ...operation, state, stepsDone, endedAtMs: atMs, problem }
    this.#put({ ...entry, operation: after })
    this.#forgetOldest()
    return after
  }

  /** Entries must be restored oldest first. */
  restore(entry: OperationEntry): void {
    this.#put(entry)
    this.#changed.clear()
  }

  /** The entries that changed since the last call; undefined means deleted. */
  takeChanged(): readonly (readonly [id: string, entry: OperationEntry | undefined])[] {
    const changed = [...this.#changed].map((id) => [id, this.#entries.get(id)] as const)
    this.#changed.clear()
    return changed
  }

  #put(entry: OperationEntry): void {
    const { operation } = entry
    this.#entries.set(operation.id, entry)
    if (operation.state === 'running') this.#running.set(operation.id, operation)
    else this.#running.delete(operation.id)
    this.#changed.add(operation.id)
  }

  #forgetOldest(): void {
    let spare = this.#entries.size - this.#running.size - OPERATIONS_KEPT_MAX
    for (const [id, { operation }] of this.#entries) {
      if (spare <= 0) return
      if (operation.state === 'running') continue
      this.#entries.delete(id)
      this.#changed.add(id)
      spare--
    }
  }
}
