import { afterChange } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { BackgroundTask, TaskRunner } from '../../../base/time/background-task.ts'
import type { SerialQueue } from '../../../base/time/serial-queue.ts'
import { cleanupOf, type TopicConfig } from '../../../base/topic-settings.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import { outOfRange } from '../../../replication/errors.ts'
import type { DiskReservations } from '../../../replication/routing/disk-reservations.ts'
import { Compactor } from '../compaction/compactor.ts'
import { RoundReservation } from '../compaction/round-reservation.ts'
import type { RoundParts } from '../compaction/round.ts'
import { encodeStep } from '../records/compaction-steps.ts'
import { RecordMachine } from '../records/record-machine.ts'
import { LateCheckpoints } from '../retention/late-checkpoints.ts'
import { Trimming, type AddTask } from '../retention/trimming.ts'
import type { CommittedRecords } from './committed-records.ts'

/** Shared by all partitions of a broker. */
export interface CleanupResources {
  readonly reservations: Pick<DiskReservations, 'reserve' | 'release'>
  readonly tasks: TaskRunner
  readonly replays: SerialQueue
  readonly rounds: SerialQueue
  /** Called inside the turn in which a trim or a round has removed records from a replica. */
  readonly onRemoval?: ((group: GroupId) => void) | undefined
  /** The partition's display name, such as `orders/0`. */
  readonly nameOf: (group: GroupId) => string
}

interface Parts extends Pick<RoundParts, 'replica' | 'machine' | 'bounds' | 'host' | 'time'> {
  readonly records: CommittedRecords
}

/**
 * Removes records from one replica: by retention, trims, compaction and erasure. Its tasks run at the end of the replica's turns and
 * use the replica's deadline, so an idle partition has no timer.
 */
export class Cleanup {
  readonly trimming: Trimming
  readonly compactor: Compactor
  readonly #lateCheckpoints: LateCheckpoints
  readonly #parts: Parts
  readonly #onRemoval: CleanupResources['onRemoval']
  readonly #tasks: BackgroundTask[] = []
  /** The topic's settings, as `cleanupOf` returns them. */
  #config: TopicConfig
  /** A number that grows with each trim and each round. */
  #removals = 0
  /** The first slot of the Paxos log when `#removals` was computed, or -1 if it must be computed again. */
  #checkedStart = -1

  constructor(parts: Parts, config: TopicConfig, resources: CleanupResources) {
    const { replica, records, host } = parts
    const { tasks, nameOf } = resources
    const { clock } = host.loop
    this.#parts = parts
    this.#onRemoval = resources.onRemoval
    this.#config = cleanupOf(config)
    const addTask: AddTask = (work, run, pauseMs) => {
      const subject = () => `The ${work} of ${nameOf(replica.group)}`
      this.#tasks.push(tasks.add({ subject, run, pauseMs, onFree: () => replica.wake() }))
      return this.#tasks.at(-1)!
    }
    const search = {
      offsetAt: (timeMs: number) => records.offsetAt(timeMs),
      appendStartOf: (offset: number) => records.appendStartOf(offset),
      offsetAfter: async (bytes: number) =>
        (await host.store.findBytes(replica.group, bytes))?.baseOffset ?? 0,
    }
    this.trimming = new Trimming({ ...parts, addTask, config: this.#config, clock, search })
    this.#lateCheckpoints = new LateCheckpoints({
      ...parts,
      addTask,
      replays: resources.replays,
      newMachine: () => new RecordMachine(config),
      mayDrop: (last) => this.trimming.mayDrop(last),
    })
    this.compactor = new Compactor({
      ...parts,
      addTask,
      reservation: new RoundReservation(resources.reservations, replica, clock),
      freeBytes: () => this.trimming.freeBytes,
      turns: resources.rounds,
      config: () => this.#config,
      hide: (beforeOffset, timeoutMs) => this.trimming.hide(beforeOffset, timeoutMs),
    })
  }

  /** The monotonic time at which a background task needs a turn of the replica. */
  get dueMs(): number {
    return Math.min(this.trimming.dueMs, this.#lateCheckpoints.dueMs, this.compactor.dueMs)
  }

  /** Why a background task has failed. */
  get problem(): string | undefined {
    return this.#tasks.find(({ error }) => error !== undefined)?.problem
  }

  configure(config: TopicConfig): void {
    this.#config = cleanupOf(config)
    this.trimming.configure(this.#config)
  }

  /** Removes the records below `beforeOffset`, even in the middle of a batch. Resolves with the new first offset of the log. */
  async trim(beforeOffset: number, timeoutMs: number): Promise<number> {
    const { replica, machine, bounds, records } = this.#parts
    this.trimming.checkHeldBack(beforeOffset)
    if (beforeOffset > machine.stableOffset) throw outOfRange(beforeOffset, machine.stableOffset)
    if (beforeOffset <= bounds.logStart) return bounds.logStart
    const start = await records.appendStartOf(beforeOffset)
    await this.trimming.hide(start, timeoutMs)
    if (start < beforeOffset) {
      const body = encodeStep({ kind: 'hide', beforeOffset })
      await afterChange(`The records below offset ${start} are trimmed`, () =>
        replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs }),
      )
    }
    return bounds.logStart
  }

  /** Makes the end of this turn check for removed records. Call it after any entry but an append; appends skip that check. */
  mayHaveRemoved(): void {
    this.#checkedStart = -1
  }

  turnEnded(): void {
    const { isLeader, paxos } = this.#parts.replica
    if (paxos.logStart.slot !== this.#checkedStart) this.#reportRemovals()
    this.trimming.turnEnded(isLeader)
    this.#lateCheckpoints.turnEnded()
    this.compactor.turnEnded(isLeader)
  }

  stop(): void {
    for (const task of this.#tasks) task.stop()
  }

  #reportRemovals(): void {
    const { replica, machine, bounds } = this.#parts
    const removals = bounds.logStart + machine.rounds.state.active.slot
    this.#checkedStart = bounds.stored.slot
    if (removals === this.#removals) return
    this.#removals = removals
    bounds.assertOrder()
    this.#onRemoval?.(replica.group)
  }
}
