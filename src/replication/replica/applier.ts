import type { Effect, PaxosEvent } from '../../consensus/paxos/effects.ts'
import { ENTRY_KIND, type Entry } from '../../consensus/paxos/state.ts'
import { decodeRows } from '../storage/index/checkpoint-rows.ts'
import type { BatchLocation, Row } from '../storage/log-store.ts'
import type { AppliedPosition } from '../digest.ts'
import { slot, type GroupId, type Slot } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import type { Proposals } from './proposals.ts'
import type { ReplicaHost, ReplicaListener, ReplicaOptions } from './replica-host.ts'
import type { StateMachine } from './state-machine.ts'

/** Applies chosen entries and checkpoints to the state machine of one replica, and records the result in the index. */
export class Applier<Result> {
  readonly #group: GroupId
  readonly #machine: StateMachine<Result>
  readonly #host: ReplicaHost
  readonly #listener: ReplicaListener<Result>
  readonly #proposals: Proposals<Result>
  readonly #push: (event: PaxosEvent) => void
  #appliedSlot: Slot
  #appliedChain: number
  #logBytes: number
  /** Snapshots that the core has not received yet. */
  #snapshotCount = 0
  /** The proposal whose replication time is being measured. */
  #sampled: { readonly slot: Slot; readonly atMs: number } | undefined

  constructor(
    options: ReplicaOptions<Result>,
    proposals: Proposals<Result>,
    push: (event: PaxosEvent) => void,
  ) {
    this.#group = options.group
    this.#machine = options.machine
    this.#host = options.host
    this.#listener = options.listener
    this.#proposals = proposals
    this.#push = push
    this.#appliedSlot = options.recovered.commit
    this.#appliedChain = options.recovered.chainAtCommit
    this.#logBytes = options.logBytes
  }

  get position(): AppliedPosition {
    const { nextOffset = 0 } = this.#machine
    return { group: this.#group, slot: this.#appliedSlot, chain: this.#appliedChain, nextOffset }
  }

  get logBytes(): number {
    return this.#logBytes
  }

  get hasPendingSnapshot(): boolean {
    return this.#snapshotCount > 0
  }

  snapshotDelivered(): void {
    this.#snapshotCount = Math.max(0, this.#snapshotCount - 1)
  }

  sample(appended: Slot): void {
    this.#sampled ??= { slot: appended, atMs: this.#host.loop.clock.nowMs() }
  }

  applyAll(entries: readonly Entry[]): void {
    const { loop, stages } = this.#host
    const startedAtMs = loop.clock.nowMs()
    for (const entry of entries) this.#apply(entry)
    const nowMs = loop.clock.nowMs()
    stages.apply(nowMs - startedAtMs)
    if (this.#sampled === undefined || this.#appliedSlot < this.#sampled.slot) return
    stages.replication(nowMs - this.#sampled.atMs)
    this.#sampled = undefined
  }

  #apply(entry: Entry): void {
    invariant(entry.slot === this.#appliedSlot + 1, 'Slots are applied one after the other.', entry.slot)
    this.#appliedSlot = entry.slot
    this.#appliedChain = entry.chain
    this.#logBytes += entry.body.length
    const result = this.#machine.apply(entry)
    // The listener's writes, such as a new partition's first state, must be queued before the slot is indexed.
    this.#listener.applied(entry, result)
    const { location } = this.#machine
    this.#indexApplied(location === undefined ? [] : [location], this.#machine.takeRows())
    if (entry.kind === ENTRY_KIND.TRIM) this.#takeSnapshot(entry.slot)
    this.#proposals.applied(entry.slot, entry.origin, result)
    this.#host.applied(this.position)
  }

  #indexApplied(locations: readonly BatchLocation[], rows: readonly Row[], isReset = false): void {
    const { nextOffset = 0, lastAppendedAtMs = 0 } = this.#machine
    this.#host.store.indexApplied({
      group: this.#group,
      slot: this.#appliedSlot,
      nextOffset,
      lastAppendedAtMs,
      logBytes: this.#logBytes,
      locations,
      rows,
      isReset,
    })
  }

  /** Captures the state right after a TRIM entry, before a later entry changes it. */
  #takeSnapshot(at: Slot): void {
    const rows = this.#machine.allRows()
    const { nextOffset: offset = 0, lastAppendedAtMs = 0 } = this.#machine
    const machine = { offset, lastAppendedAtMs, logBytes: this.#logBytes }
    const hasOnlyRows = this.#machine.nextOffset === undefined
    this.#snapshotCount++
    this.#host.snapshots.take(this, { slot: at, machine, hasOnlyRows, rows }, this.#push)
  }

  reset({ checkpoint, parts }: Extract<Effect, { kind: 'reset' }>): void {
    const rows = decodeRows(parts)
    this.#appliedSlot = slot(checkpoint.slot - 1)
    this.#appliedChain = checkpoint.chain
    this.#logBytes = checkpoint.logBytes
    const { offset: nextOffset, lastAppendedAtMs } = checkpoint
    this.#machine.restore(rows, { slot: this.#appliedSlot, nextOffset, lastAppendedAtMs })
    this.#indexApplied([], rows, true)
    this.#host.snapshots.drop(this)
    this.#snapshotCount = 0
    this.#proposals.passedOver(this.#appliedSlot)
    this.#host.applied(this.position)
    this.#listener.wasReset?.()
  }
}
