import { configurationOf } from '../../../consensus/paxos/membership/stop-sign.ts'
import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import { decodeRows } from '../../../replication/storage/index/checkpoint-rows.ts'
import { slot } from '../../../base/ids.ts'
import { invariant } from '../../../base/invariant.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import type { SerialQueue } from '../../../base/time/serial-queue.ts'
import type { LogBounds } from '../records/log-bounds.ts'
import type { AppliedBatch, RecordMachine } from '../records/record-machine.ts'
import type { ReplicaHost } from '../../../replication/replica/replica-host.ts'
import type { Replica } from '../../../replication/replica/replica.ts'
import { TrimmedSlotError } from '../../../replication/storage/storage-errors.ts'
import type { AddTask } from './trimming.ts'

/** The delay before the log is replayed to free trimmed records, so that trims in quick succession share one replay. */
const DELAY_MS = 1_000
/** Trimmed entries are replayed and deleted in steps of this size, so a full disk gets space early and a restart loses little work. */
const STEP_BYTES = 256 * 1024 * 1024
const PAGE_BYTES = 1024 * 1024
const PAGE_SLOTS = 1_024

interface Parts {
  readonly replica: Replica<AppliedBatch>
  readonly machine: RecordMachine
  readonly bounds: LogBounds
  readonly host: ReplicaHost
  /** Replays run one at a time, because each holds a second copy of a state machine. */
  readonly replays: SerialQueue
  readonly addTask: AddTask
  newMachine(): RecordMachine
  /** Whether no in-sync follower needs the entries up to this slot from this replica. */
  mayDrop(slot: number): boolean
}

/**
 * Frees trimmed records where no TRIM entry has left a checkpoint (docs/explanation/protocol-leaders.md#trimming). It replays the log from an
 * earlier checkpoint up to the first record that it must keep, or to the start of the last round of compaction, and starts the log there.
 * Each replica does this on its own.
 */
export class LateCheckpoints {
  readonly #parts: Parts
  readonly #task: BackgroundTask
  /** The monotonic time of the next replay. */
  dueMs = Infinity

  constructor(parts: Parts) {
    this.#parts = parts
    this.#task = parts.addTask('freeing of deleted records', () => this.#nextStep(), {
      min: DELAY_MS,
      max: 10 * DELAY_MS,
    })
  }

  turnEnded(): void {
    this.#task.poll()
  }

  #nextStep(): Promise<void> | undefined {
    const { replica, host, replays, bounds } = this.#parts
    if (!bounds.holdsRemoved || replica.isMarking) {
      this.dueMs = Infinity
      return undefined
    }
    const nowMs = host.loop.clock.nowMs()
    this.dueMs = Math.min(this.dueMs, nowMs + DELAY_MS)
    if (nowMs < this.dueMs && this.#task.error === undefined) return undefined
    this.dueMs = Infinity
    return replays
      .run(() => this.#step())
      .catch((error: unknown) => {
        // Ignore that a trim has removed the entries being replayed. The next replay begins further on.
        if (!(error instanceof TrimmedSlotError)) throw error
      })
  }

  async #step(): Promise<void> {
    const { replica, host, bounds } = this.#parts
    const { keptFrom } = bounds
    const { freeThrough } = this.#parts.machine.rounds.state
    if (this.#task.isStopped || !bounds.holdsRemoved) return
    const base = replica.paxos.checkpoints.findLast((each) => bounds.mayBeginAt(each)) ?? bounds.stored
    const machine = await this.#restore(base)
    const end = machine && (await this.#replay(machine, base, keptFrom, freeThrough))
    if (machine === undefined || end === undefined || !this.#parts.mayDrop(end.slot - 1)) return
    const snapshot = { slot: end.slot, machine: end, rows: machine.allRows() }
    await new Promise<void>((resolve) =>
      host.snapshots.take(this, snapshot, ({ parts }) => {
        replica.startLogAt({ ...end, partCount: parts.length }, parts)
        resolve()
      }),
    )
  }

  /** Loads a checkpoint into a new state machine. Undefined if the checkpoint was dropped meanwhile. */
  async #restore(base: Checkpoint): Promise<RecordMachine | undefined> {
    const { replica, host } = this.#parts
    const parts: Uint8Array[] = []
    while (parts.length < base.partCount) {
      const part = await host.store.readPart(replica.group, base.slot, parts.length)
      if (part === undefined) return undefined
      parts.push(part)
    }
    const machine = this.#parts.newMachine()
    const { offset: nextOffset, lastAppendedAtMs } = base
    machine.restore(decodeRows(parts), { slot: slot(base.slot - 1), nextOffset, lastAppendedAtMs })
    return machine
  }

  /**
   * Replays the log from `base` to build a checkpoint at `offset`. Undefined if the entries are not all on disk yet. It may stop early
   * after `STEP_BYTES`, but not before `through`, the last slot that compaction has replaced. A replica that was reset to an earlier
   * checkpoint would mistake the compacted records before it for trimmed ones.
   */
  async #replay(
    machine: RecordMachine,
    base: Checkpoint,
    offset: number,
    through: number,
  ): Promise<Checkpoint | undefined> {
    const { replica, host } = this.#parts
    let { chain, configuration, logBytes } = base
    while (
      machine.appliedSlot < through ||
      (machine.nextOffset < offset && logBytes - base.logBytes < STEP_BYTES)
    ) {
      const from = slot(machine.appliedSlot + 1)
      const to = slot(Math.min(from + PAGE_SLOTS - 1, replica.appliedSlot))
      const page = this.#task.isStopped
        ? []
        : await host.store.readEntries(replica.group, from, to, PAGE_BYTES)
      if (page.length === 0) return undefined
      for (const entry of page) {
        if (machine.nextOffset >= offset && machine.appliedSlot >= through) break
        machine.apply(entry)
        chain = entry.chain
        logBytes += entry.body.length
        const next = configurationOf(entry)
        if (next !== undefined && next.number > configuration.number) configuration = next
      }
      // Discard the list of changed rows, which would otherwise grow during the whole replay.
      machine.takeRows()
    }
    const { appliedSlot, nextOffset, lastAppendedAtMs } = machine
    invariant(nextOffset <= offset || appliedSlot <= through, 'A trim ends between two batches.', offset)
    const facts = { offset: nextOffset, lastAppendedAtMs, logBytes }
    return { ...facts, slot: slot(appliedSlot + 1), chain, configuration, partCount: 0 }
  }
}
