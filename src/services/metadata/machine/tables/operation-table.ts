import type { BrokerId, GroupId } from '../../../../base/ids.ts'
import { invariant } from '../../../../base/invariant.ts'
import type { KeyHash } from '../../../log/port/key-hash.ts'
import type { Operation, OperationState } from '../../port/operation.ts'
import type { StoredState } from '../../../../replication/replica/row-machine.ts'
import { JsonTable, numberBytes } from './json-table.ts'

/** The most operations that may run at once. Further ones are rejected with 'overloaded'. */
export const OPERATIONS_RUNNING_MAX = 1_000
/** How many ended operations are kept. The oldest are dropped first. */
export const OPERATIONS_KEPT_MAX = 1_000

/** What a running erasure removes. It is stored beside the operation, so that clients never see it, and is dropped at the end. */
export interface ErasureScope {
  readonly keyHashes: readonly KeyHash[]
  /** For each partition, the offset below which the keys' records are erased. */
  readonly partitions: readonly { readonly group: GroupId; readonly beforeOffset: number }[]
  readonly principal: string
}

/** An operation with the id of the request that started it, to detect duplicates. */
interface OperationEntry {
  readonly operation: Operation
  readonly startedBy: string
  readonly erasure?: ErasureScope
}

export interface OperationEnd {
  readonly state: Exclude<OperationState, 'running'>
  readonly atMs: number
  readonly problem?: string | undefined
}

/** All operations, oldest first. An id is 'op' and a number. */
export class OperationTable extends JsonTable<string, OperationEntry> {
  readonly #running = new Map<string, Operation>()

  constructor(stored: StoredState) {
    super(stored, {
      tag: 4,
      keyOf: ({ operation }) => operation.id,
      keyBytes: (id) => numberBytes(Number(id.slice(2)), 4),
      complete: ({ operation, ...rest }) => ({
        operation: { ...operation, endedAtMs: operation.endedAtMs, problem: operation.problem },
        ...rest,
      }),
    })
  }

  find(id: string): Operation | undefined {
    return this.get(id)?.operation
  }

  all(): readonly Operation[] {
    return Array.from(this.entries.values(), ({ operation }) => operation)
  }

  running(): readonly Operation[] {
    return [...this.#running.values()]
  }

  startedBy(requestId: string): Operation | undefined {
    for (const { operation, startedBy } of this.entries.values())
      if (startedBy === requestId) return operation
    return undefined
  }

  runningOn(broker: BrokerId): Operation | undefined {
    return this.running().find(({ subject }) => 'broker' in subject && subject.broker === broker)
  }

  /** The running erasures, oldest first. */
  erasures(): readonly (ErasureScope & { readonly operation: Operation })[] {
    return this.running().flatMap((operation) => {
      const { erasure } = this.get(operation.id)!
      return erasure === undefined ? [] : { ...erasure, operation }
    })
  }

  /** `stepsDone` never falls. */
  progress(id: string, stepsDone: number): void {
    const entry = this.#running.has(id) ? this.get(id) : undefined
    if (entry === undefined || stepsDone <= entry.operation.stepsDone) return
    const { stepsTotal } = entry.operation
    this.put({
      ...entry,
      operation: { ...entry.operation, stepsDone: Math.min(stepsDone, stepsTotal) },
    })
  }

  end(id: string, { state, atMs, problem }: OperationEnd): Operation {
    const entry = this.get(id)
    invariant(entry?.operation.state === 'running', 'Only a running operation can end.', id)
    const { operation } = entry
    const stepsDone = state === 'done' ? operation.stepsTotal : operation.stepsDone
    const after: Operation = { ...operation, state, stepsDone, endedAtMs: atMs, problem }
    this.put({ operation: after, startedBy: entry.startedBy })
    this.#forgetOldest()
    return after
  }

  protected override reindex(before: OperationEntry | undefined, after: OperationEntry | undefined): void {
    if (before !== undefined && after !== undefined)
      invariant(before.operation.state === 'running', 'An operation that has ended never changes.')
    if (after?.operation.state === 'running') this.#running.set(after.operation.id, after.operation)
    else if (before !== undefined) this.#running.delete(before.operation.id)
  }

  #forgetOldest(): void {
    let spare = this.size - this.#running.size - OPERATIONS_KEPT_MAX
    for (const [id, { operation }] of this.entries) {
      if (spare <= 0) return
      if (operation.state === 'running') continue
      this.delete(id)
      spare--
    }
  }
}
