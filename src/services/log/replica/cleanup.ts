import { afterChange } from '../../../base/errors.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { BackgroundTask, TaskRunner } from '../../../base/time/background-task.ts'
import type { SerialQueue } from '../../../base/time/serial-queue.ts'
import { cleanupOf, localRetentionOf, type TopicConfig } from '../../../base/topic-settings.ts'
import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import { outOfRange } from '../../../replication/errors.ts'
import type { DiskReservations } from '../../../replication/routing/disk-reservations.ts'
import { Archiver } from '../archive/archiver.ts'
import type { ArchiveTarget } from '../archive/target.ts'
import { Compactor } from '../compaction/compactor.ts'
import { RoundReservation } from '../compaction/round-reservation.ts'
import type { Erased, Erasure, RoundParts } from '../compaction/round.ts'
import type { ArchiveStatus } from '../port/archive.ts'
import { encodeStep } from '../records/compaction-steps.ts'
import { RecordMachine } from '../records/record-machine.ts'
import { LateCheckpoints } from '../retention/late-checkpoints.ts'
import { Trimming, type AddTask } from '../retention/trimming.ts'
import type { CommittedRecords } from './committed-records.ts'

const TRIM_TIMEOUT_MS = 5_000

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
  readonly target: ArchiveTarget
}

/**
 * Removes records from one replica: by retention, trims, compaction, erasure and archiving. Its tasks run at the end of the replica's turns and
 * use the replica's deadline, so an idle partition has no timer.
 */
export class Cleanup {
  readonly trimming: Trimming
  /** Undefined until the partition has an archive. */
  archiver: Archiver | undefined
  readonly #compactor: Compactor
  readonly #addTask: AddTask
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
    this.#addTask = addTask
    this.trimming = new Trimming({
      ...parts,
      addTask,
      config: localRetentionOf(config),
      clock,
      search: records,
      releasableBelow: () => this.archiver?.upkeep.releasableBelow ?? parts.bounds.archivedBelow,
    })
    this.#lateCheckpoints = new LateCheckpoints({
      ...parts,
      addTask,
      replays: resources.replays,
      newMachine: () => new RecordMachine(config),
      mayDrop: (last) => this.trimming.mayDrop(last),
    })
    this.#compactor = new Compactor({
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
    return Math.min(
      this.trimming.dueMs,
      this.#lateCheckpoints.dueMs,
      this.#compactor.dueMs,
      this.archiver?.dueMs ?? Infinity,
    )
  }

  /** Why a background task has failed. */
  get problem(): string | undefined {
    return this.#tasks.find(({ error }) => error !== undefined)?.problem
  }

  get archiveStatus(): ArchiveStatus | undefined {
    return this.#hasArchive ? this.archiver?.status : undefined
  }

  get #hasArchive(): boolean {
    return this.#config.archive || this.#parts.machine.archive.fileCount > 0
  }

  configure(config: TopicConfig): void {
    this.#config = cleanupOf(config)
    this.trimming.configure(localRetentionOf(config))
    this.archiver?.configure()
    this.mayHaveRemoved()
  }

  /** Leader only. Starts an erasure, or polls it: first on the disks, then in the archive. Returns undefined until it is done. */
  erase(erasure: Erasure): Erased | undefined {
    const local = this.#compactor.erase(erasure)
    if (local === undefined || this.archiver === undefined) return local
    const archivedCount = this.archiver.erasures.erase(erasure)
    if (archivedCount === undefined) return undefined
    const appliedSlot = this.#parts.machine.archive.progress.value.changedAt
    return { ...local, recordCount: local.recordCount + archivedCount, appliedSlot }
  }

  /** Removes the records below `beforeOffset`, even in the middle of a batch. Resolves with the new first offset of the log. */
  async trim(beforeOffset: number, timeoutMs: number): Promise<number> {
    const { replica, machine, bounds, records } = this.#parts
    this.trimming.checkHeldBack(beforeOffset)
    if (beforeOffset > machine.stableOffset) throw outOfRange(beforeOffset, machine.stableOffset)
    if (beforeOffset <= bounds.logStart) return bounds.logStart
    const start = await records.appendStartOf(beforeOffset)
    // Released records have no entries left to free, so they need no TRIM entry, whose checkpoint would displace a better placed one.
    const isReleased = beforeOffset <= bounds.keptFrom
    if (!isReleased) await this.trimming.hide(start, timeoutMs)
    if (isReleased || start < beforeOffset) {
      const body = encodeStep({ kind: 'hide', beforeOffset })
      const hide = () => replica.propose({ kind: ENTRY_KIND.DATA, recordCount: 0, body, timeoutMs })
      await (isReleased ? hide() : afterChange(`The records below offset ${start} are trimmed`, hide))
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
    this.#compactor.turnEnded(isLeader)
    this.archiver?.turnEnded(isLeader)
  }

  stop(): void {
    for (const task of this.#tasks) task.stop()
  }

  #newArchiver(): Archiver {
    const { records } = this.#parts
    const parts = {
      ...this.#parts,
      reader: records.archive,
      addTask: this.#addTask,
      config: () => this.#config,
    }
    const trim = (beforeOffset: number) => this.trim(beforeOffset, TRIM_TIMEOUT_MS)
    return new Archiver(parts, trim)
  }

  #reportRemovals(): void {
    const { replica, machine, bounds } = this.#parts
    if (this.#hasArchive) this.archiver ??= this.#newArchiver()
    const removals =
      bounds.logStart + machine.rounds.state.active.slot + machine.archive.progress.value.removedAt
    this.#checkedStart = bounds.stored.slot
    if (removals === this.#removals) return
    this.#removals = removals
    bounds.assertOrder()
    this.#onRemoval?.(replica.group)
  }
}
