import { messageOf } from '../../../base/errors.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { Node } from '../../../replication/node.ts'
import type { Call } from '../../../replication/routing/call.ts'
import type { Metadata } from '../machine/metadata.ts'

const TIMEOUT_MS = 2_000
const RETRY_MS = 5_000

/** No broker may keep the group's entries up to this slot. */
export interface LogBound {
  readonly group: GroupId
  readonly throughSlot: number
  /** A broker that has a replica must also have applied this slot. */
  readonly appliedSlot?: number | undefined
}

export interface DiskCheck {
  readonly operation: string
  readonly bounds: readonly LogBound[]
  /** The id of a request to purge deleted data from the store's files. A broker that has dropped the entries purges once per id. */
  readonly purge: string | undefined
}

export type DiskState =
  /** The broker has not caught up with the metadata, or its log of `group` still has the entries. */
  | { readonly kind: 'behind'; readonly group?: GroupId }
  | { readonly kind: 'dropped' }
  | { readonly kind: 'failed'; readonly reason: string }
  | { readonly kind: 'purged' }

interface Purge {
  readonly name: string
  state: DiskState
  /** The time at which the purge starts, or is retried after a failure. */
  dueMs: number
}

/** Tells the controller whether this broker's disk still holds what an erasure removes, and purges the store for it. */
export class DiskChecks {
  /** Whether the broker has finished starting. Until then, it may hold replicas that were moved or deleted while it was down. */
  isReady = false
  readonly #node: Node<Metadata>
  readonly #call: Call<DiskCheck, DiskState>
  /** The newest purge of each erasure. */
  readonly #purges = new Map<string, Purge>()

  constructor(node: Node<Metadata>) {
    this.#node = node
    this.#call = node.router.calls.define({
      name: 'erasure',
      effect: 'idempotent',
      run: (check) => this.#check(check),
    })
  }

  /** The states of those brokers that respond in time. */
  of(brokers: readonly BrokerId[], check: DiskCheck): Promise<Map<BrokerId, DiskState>> {
    return this.#node.router.calls.askAll(brokers, this.#call, check, { timeoutMs: TIMEOUT_MS })
  }

  #check({ operation, bounds, purge: name }: DiskCheck): DiskState {
    const { metadata, store, clock, registry } = this.#node
    const isRunning = (id: string) => metadata.operation(id)?.state === 'running'
    // Report 'behind' until this broker knows the operation. Only then has it applied every earlier deletion and move.
    if (!this.isReady || !isRunning(operation)) return { kind: 'behind' }
    const held = bounds.find(
      ({ group, throughSlot, appliedSlot = 0 }) =>
        (store.firstSlot(group) ?? Infinity) <= throughSlot ||
        (registry.replica(group)?.appliedSlot ?? Infinity) < appliedSlot,
    )
    if (held !== undefined) return { kind: 'behind', group: held.group }
    if (name === undefined) return { kind: 'dropped' }
    let purge = this.#purges.get(operation)
    if (purge?.name !== name) {
      for (const id of this.#purges.keys()) if (!isRunning(id)) this.#purges.delete(id)
      purge = { name, state: { kind: 'dropped' }, dueMs: 0 }
      this.#purges.set(operation, purge)
    }
    if (clock.nowMs() >= purge.dueMs) void this.#run(purge)
    return purge.state
  }

  async #run(purge: Purge): Promise<void> {
    const { store, clock } = this.#node
    purge.dueMs = Infinity
    try {
      await store.purge()
      purge.state = { kind: 'purged' }
    } catch (error) {
      purge.state = { kind: 'failed', reason: messageOf(error) }
      purge.dueMs = clock.nowMs() + RETRY_MS
    }
  }
}
