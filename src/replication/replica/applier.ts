import type { Effect, PaxosEvent } from '../../consensus/paxos/effects.ts'
import { ENTRY_KIND, type Entry } from '../../consensus/paxos/state.ts'
import { decodeRows } from '../storage/index/checkpoint-rows.ts'
import type { BatchLocation, Row } from '../storage/log-store.ts'
import type { AppliedPosition } from '../digest.ts'
import { slot, type GroupId, type Slot } from '../../base/ids.ts'
import { invariant } from '../../base/invariant.ts'
import type { Proposals } from './proposals.ts'
import type { ReplicaHost, ReplicaListener, ReplicaOptions } from './replica-host.ts'
import { StateChecksums } from './state-checksums.ts'
import { machineFailure, type StateMachine } from './state-machine.ts'

interface Owner {
  push(event: PaxosEvent): void
  /** The machine has thrown outside of a turn of its replica, which must now stop. */
  fail(error: Error): void
}

/**
 * Applies chosen entries and checkpoints to the state machine of one replica, and records the result in the index. If the machine
 * throws, nothing of that entry reaches the index, and the caller gets a `MachineFailure`.
 */
export class Applier<Result> {
  readonly #group: GroupId
  readonly #machine: StateMachine<Result>
  readonly #host: ReplicaHost
  readonly #listener: ReplicaListener<Result>
  readonly #proposals: Proposals<Result>
  readonly #owner: Owner
  readonly #checksums: StateChecksums
  #hasFailed = false
  #appliedSlot: Slot
  #appliedChain: number
  #logBytes: number
  /** The number of state snapshots taken for checkpoints that the core has not received yet. */
  #snapshotCount = 0
  /** The proposal whose replication time is being measured. */
  #sampled: { readonly slot: Slot; readonly atMs: number } | undefined

  constructor(options: ReplicaOptions<Result>, proposals: Proposals<Result>, owner: Owner) {
    this.#group = options.group
    this.#machine = options.machine
    this.#host = options.host
    this.#listener = options.listener
    this.#proposals = proposals
    this.#owner = owner
    const { clock } = options.host.loop
    this.#checksums = new StateChecksums(options.machine, () => clock.nowMs())
    this.#appliedSlot = options.recovered.commit
    this.#appliedChain = options.recovered.chainAtCommit
    this.#logBytes = options.logBytes
  }

  get position(): AppliedPosition {
    const { nextOffset = 0 } = this.#machine
    return {
      group: this.#group,
      slot: this.#appliedSlot,
      chain: this.#appliedChain,
      nextOffset,
      state: this.#checksums.latest,
    }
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
    let result: Result
    let rows: readonly Row[]
    try {
      result = this.#machine.apply(entry)
      rows = this.#machine.takeRows()
      // Notify the listener before the index records this slot as applied. Its writes, such as the initial state of a partition that the
      // entry creates, must be queued first.
      this.#listener.applied(entry, result)
    } catch (error) {
      throw this.#failure(error)
    }
    const { location } = this.#machine
    this.#indexApplied(location === undefined ? [] : [location], rows)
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
    const rows = this.#rowsNow()
    const { nextOffset: offset = 0, lastAppendedAtMs = 0 } = this.#machine
    const machine = { offset, lastAppendedAtMs, logBytes: this.#logBytes }
    const hasOnlyRows = this.#machine.nextOffset === undefined
    this.#snapshotCount++
    this.#host.snapshots.take(this, { slot: at, machine, hasOnlyRows, rows }, (event) => {
      if (!this.#hasFailed) this.#owner.push(event)
    })
  }

  /** Starts a checksum of the current state, unless this slot already has one or the last one was computed too recently. */
  checksumState(): void {
    if (this.#checksums.isDue(this.#appliedSlot)) this.#host.snapshots.read(this, this.#rowsNow())
  }

  /** The state machine's current rows. The machine encodes them lazily, so it can throw during this call or during the iteration. */
  #rowsNow(): Iterable<Row> {
    try {
      return this.#untilFailure(this.#checksums.watch(this.#appliedSlot, this.#machine.allRows()))
    } catch (error) {
      throw this.#failure(error)
    }
  }

  *#untilFailure(rows: Iterable<Row>): Generator<Row> {
    try {
      yield* rows
    } catch (error) {
      this.#owner.fail(this.#failure(error))
    }
  }

  #failure(cause: unknown): Error {
    this.#hasFailed = true
    return machineFailure(cause, this.#appliedSlot)
  }

  reset({ checkpoint, parts }: Extract<Effect, { kind: 'reset' }>): void {
    const rows = decodeRows(parts)
    this.#appliedSlot = slot(checkpoint.slot - 1)
    this.#appliedChain = checkpoint.chain
    this.#logBytes = checkpoint.logBytes
    const { offset: nextOffset, lastAppendedAtMs } = checkpoint
    try {
      this.#machine.restore(rows, { slot: this.#appliedSlot, nextOffset, lastAppendedAtMs })
    } catch (error) {
      throw this.#failure(error)
    }
    this.#indexApplied([], rows, true)
    this.#host.snapshots.drop(this)
    this.#snapshotCount = 0
    this.#proposals.passedOver(this.#appliedSlot)
    this.#host.applied(this.position)
    this.#listener.wasReset?.()
  }
}
