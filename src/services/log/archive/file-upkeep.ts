import { hasCode, SynodError } from '../../../base/errors.ts'
import { turnOf, type Holder } from '../../../base/pools/holder.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { DamagedBlockError, readFooter, verifyRowGroup } from '../blocks/block.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import { LISTING_REQUESTS } from './budget.ts'
import { type GracePeriod, fileNameOf } from './target.ts'
import type { ArchiveParts, Uploads } from './uploads.ts'

/** A leader compares the folder with the log this long after its election, and then daily. */
const COMPARE_MS = { first: 60_000, next: 86_400_000 }
/** How many unknown files of a partition are reported and remembered. */
export const UNKNOWN_FILES_MAX = 1_000
const DELETIONS_PER_STEP = 200
const PAUSE_MS = { deletions: { min: 500, max: 8_000 }, comparisons: { min: 5_000, max: 60_000 } }

/** How the partition's folder differs from its log. */
interface Differences {
  /** The stored blocks whose files are missing, or have another size, in the order of the log. */
  readonly missing: readonly ArchivedBlock[]
  /** The names of the files that the log does not list. */
  readonly unknown: readonly string[]
}

/**
 * Keeps the files of one partition equal to the list in its log, at its leader. It deletes only files that the log has given up. It reports
 * any other difference, because an unknown file may be the only copy of records that a recovery has lost.
 */
export class FileUpkeep {
  /** The monotonic time of the next deletion or comparison. */
  dueMs = Infinity
  /** Whether an erasure is running, which shortens the grace period. */
  isErasing = false
  readonly #parts: ArchiveParts
  readonly #uploads: Uploads
  readonly #deletions: BackgroundTask
  readonly #comparisons: BackgroundTask
  /** By slot, for each file that the log has given up, oldest first. A new leader starts these periods again. */
  readonly #graces = new Map<number, GracePeriod>()
  #compareAtMs: number | undefined
  /** What the last comparison has found: when each unknown file was first seen, and the missing files with records on the disks. */
  #unknown = new Map<string, GracePeriod>()
  #missing: readonly ArchivedBlock[] = []
  /** The target's `lossCount` before that comparison. */
  #lossCount = 0
  readonly #turnInMs: (requestCount: number) => number

  constructor(parts: ArchiveParts, uploads: Uploads) {
    this.#parts = parts
    this.#uploads = uploads
    this.#turnInMs = parts.target.budget.turns('checks', () => uploads.holder.group)
    this.#deletions = parts.addTask(
      'deletion of archived files',
      () => this.#nextDeletions(),
      PAUSE_MS.deletions,
    )
    this.#comparisons = parts.addTask(
      'check of the archived files',
      () => this.#nextComparison(),
      PAUSE_MS.comparisons,
    )
  }

  get problem(): string | undefined {
    return this.#deletions.problem ?? this.#comparisons.problem
  }

  /** The error of the last comparison, if a file was missing. The error for an unknown file has no offset. */
  get damage(): SynodError | undefined {
    const { error } = this.#comparisons
    return hasCode(error, 'archive-damaged') && 'nextOffset' in error.facts ? error : undefined
  }

  /** Why the last attempt to delete files has failed. */
  get deletionError(): unknown {
    return this.#deletions.error
  }

  /** The disks must keep the records from this offset on, because the archive lacks them, or may have lost them. */
  get releasableBelow(): number {
    const { machine, bounds, target } = this.#parts
    if (target.access.lossCount !== this.#lossCount) return bounds.localStart
    const first = this.#missing.find((block) => machine.archive.plannedAt(block.slot) === block)
    return first === undefined ? bounds.archivedBelow : Math.max(first.from, bounds.localStart)
  }

  graceOfUnknown(name: string): GracePeriod {
    return this.#unknown.get(name) ?? this.#parts.target.beginGrace()
  }

  /** Call it after a repair, because the last comparison may have reported its file. */
  compareAgain(): void {
    this.#comparisons.recovered()
    this.#compareAtMs = 0
    this.#parts.replica.wake()
  }

  turnEnded(isLeader: boolean): void {
    this.dueMs = Infinity
    for (const task of [this.#deletions, this.#comparisons]) {
      if (isLeader) task.poll()
      else task.recovered()
    }
    if (isLeader) return
    this.#compareAtMs = undefined
    this.#graces.clear()
  }

  /** Lists the partition's folder. Without a caller, the work must have paid. Errors: 'archive-unavailable', 'overloaded', 'no-leader', 'no-quorum'. */
  async compare(caller?: Holder): Promise<Differences> {
    const { target, replica, machine, bounds } = this.#parts
    if (caller !== undefined)
      await target.budget.take('checks', turnOf(caller), LISTING_REQUESTS, tooManyChecks)
    return target.upkeep.run(caller ?? this.#uploads.holder, async () => {
      await replica.readBarrier()
      const route = await target.access.reach()
      const { lossCount } = target.access
      const [folder, before] = [target.folderOf(replica.group), [...machine.archive.files()]]
      const listed = await route.use((store) => store.list(folder))
      // A plan precedes its file. So after this barrier, the log has had a row for each listed file that it has planned.
      await replica.readBarrier()
      const sizes = new Map(listed.map(({ name, bytes }) => [name.slice(folder.length + 1), bytes]))
      const known = new Set([...before, ...machine.archive.files()].map(fileNameOf))
      const isMissing = (block: ArchivedBlock) =>
        block.state === 'stored' &&
        machine.archive.plannedAt(block.slot) === block &&
        sizes.get(fileNameOf(block)) !== block.bytes
      const missing = before.filter(isMissing).sort((a, b) => a.from - b.from)
      // A folder that was unmounted meanwhile lacks every file.
      if (missing.length > 0) await route.checkMarker()
      const unknown = [...sizes.keys()].filter((name) => !known.has(name.replace(/\.new$/, '')))
      this.#unknown = new Map(
        unknown.slice(0, UNKNOWN_FILES_MAX).map((name) => [name, this.graceOfUnknown(name)]),
      )
      this.#missing = missing.filter(({ next }) => next > bounds.localStart)
      this.#lossCount = lossCount
      // Background comparisons report the files, and notice when they are back.
      if (missing.length > 0) this.#compareAtMs = 0
      if (missing.length + unknown.length === 0) this.#comparisons.recovered()
      return { missing, unknown }
    })
  }

  /** The error that tells an operator about unknown files. */
  unknownFiles([first, ...others]: readonly string[]): SynodError {
    const more = others.length > 0 ? `, and ${others.length} more` : ''
    return new SynodError(
      'archive-damaged',
      `The archive has a file that the log does not know: ${first}${more}.`,
      {
        hint: `It may hold records that a recovery has lost, or belong to a copy of this cluster. To see all, and how to delete them: ${this.#parts.target.verifyCommand(this.#parts.replica.group)}`,
      },
    )
  }

  /** Downloads a block and checks its checksums. Returns its fault, such as 'is missing', if it has one and is still in the list. */
  async verify(block: ArchivedBlock, holder = this.#uploads.holder): Promise<string | undefined> {
    await this.#parts.target.budget.take('downloads', turnOf(holder), 1, tooManyChecks)
    const fault = await this.#faultOf(block, holder)
    this.#parts.reader.noteVerified(block, fault)
    return fault
  }

  #faultOf(block: ArchivedBlock, holder: Holder): Promise<string | undefined> {
    const { target, replica, machine } = this.#parts
    return target.transfers.run(holder, async () => {
      const name = target.fileOf(replica.group, block)
      const file = await target.access.download(
        name,
        { position: 0, bytes: block.bytes + 1 },
        target.uploadMs,
      )
      try {
        if (file === undefined) throw new DamagedBlockError('is missing')
        const footer = file.subarray(block.bytes - block.footerBytes)
        for (const group of await readFooter(target.codec, footer, block))
          verifyRowGroup(file.subarray(group.position, group.position + group.bytes), group)
        return undefined
      } catch (error) {
        if (!(error instanceof DamagedBlockError)) throw error
        await replica.readBarrier()
        return machine.archive.plannedAt(block.slot)?.state === 'stored' ? error.message : undefined
      }
    })
  }

  #nextDeletions(): Promise<void> | undefined {
    const { machine, host, target } = this.#parts
    const [nowMs, oldest] = [host.loop.clock.nowMs(), this.#graces.values().next().value]
    let dueMs = oldest === undefined ? Infinity : target.endOf(oldest, this.isErasing)
    // Look at the files only if one is new or due, because this runs in every turn.
    if (machine.archive.garbageCount > this.#graces.size || dueMs <= nowMs) {
      const garbage = machine.archive.garbage()
      for (const slot of this.#graces.keys())
        if (machine.archive.plannedAt(slot) === undefined) this.#graces.delete(slot)
      for (const { slot } of garbage) if (!this.#graces.has(slot)) this.#graces.set(slot, target.beginGrace())
      const due = garbage.filter((file) => this.#deletableAtMs(file) <= nowMs)
      const cleared = due.filter(({ slot }) => target.hasEnoughClaims(this.#graces.get(slot)!))
      // If none is cleared, the attempt fails, and so reports why.
      if (due.length > 0)
        return this.#delete((cleared.length > 0 ? cleared : due).slice(0, DELETIONS_PER_STEP))
      dueMs = garbage.reduce((least, file) => Math.min(least, this.#deletableAtMs(file)), Infinity)
    }
    this.dueMs = Math.min(this.dueMs, dueMs)
    return undefined
  }

  /** An abandoned file also waits for its upload, which may end late. */
  #deletableAtMs({ slot, state }: ArchivedBlock): number {
    const [{ target }, grace] = [this.#parts, this.#graces.get(slot)!]
    return Math.max(
      target.endOf(grace, this.isErasing),
      state === 'abandoned' ? grace.sinceMs + target.lateUploadMs : 0,
    )
  }

  async #delete(files: readonly ArchivedBlock[]): Promise<void> {
    const { target, replica } = this.#parts
    const slots = files.map(({ slot }) => slot)
    const latest = slots
      .map((slot) => this.#graces.get(slot)!)
      .reduce((a, b) => (b.generation > a.generation ? b : a))
    await target.upkeep.run(this.#uploads.holder, async () => {
      const route = await target.reachForDeletion(latest)
      for (const file of files) await route.use((store) => store.remove(target.fileOf(replica.group, file)))
    })
    await this.#uploads.propose({ kind: 'deleted', slots })
    for (const slot of slots) this.#graces.delete(slot)
  }

  #nextComparison(): Promise<void> | undefined {
    const { machine, host, reader, target } = this.#parts
    const { lossCount, seemsLost } = target.access
    if (machine.archive.list.length === 0) return void (this.#lossCount = lossCount)
    if (lossCount !== this.#lossCount && !seemsLost) this.#compareAtMs = 0
    const { clock } = host.loop
    this.#compareAtMs ??= clock.nowMs() + COMPARE_MS.first
    if (clock.nowMs() < this.#compareAtMs) return void (this.dueMs = Math.min(this.dueMs, this.#compareAtMs))
    const inMs = this.#turnInMs(LISTING_REQUESTS)
    // What the last comparison has found stays in the status meanwhile.
    if (inMs > 0 && this.#comparisons.error !== undefined) throw this.#comparisons.error as Error
    if (inMs > 0) return void (this.dueMs = Math.min(this.dueMs, clock.nowMs() + inMs))
    return this.compare().then(({ missing, unknown }) => {
      if (missing.length > 0) throw reader.damaged(missing[0]!, 'is missing or has another size')
      if (unknown.length > 0) throw this.unknownFiles(unknown)
      this.#compareAtMs = clock.nowMs() + COMPARE_MS.next
    })
  }
}

function tooManyChecks(): SynodError {
  return new SynodError('overloaded', 'This caller has too many checks waiting for the archive.', {
    hint: 'Verify or repair one partition at a time.',
    retryAfterMs: 1_000,
  })
}
