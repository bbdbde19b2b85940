import { hasCode, invalidField, SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { DamagedBlockError, readFooter, verifyRowGroup } from '../blocks/block.ts'
import type { RepairedFile } from '../port/archive.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import { type GracePeriod, fileNameOf } from './target.ts'
import type { ArchiveParts, Uploads } from './uploads.ts'

/** A leader compares the folder with the log this long after its election, and then daily. */
const COMPARE_MS = { first: 60_000, next: 86_400_000 }
const DELETIONS_PER_STEP = 200
const PAUSE_MS = { deletions: { min: 500, max: 8_000 }, comparisons: { min: 5_000, max: 60_000 } }

/** How the partition's folder differs from its log. */
interface Differences {
  /** The stored blocks whose files are missing, or have another size. */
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
  #isRepairing = false

  constructor(parts: ArchiveParts, uploads: Uploads) {
    this.#parts = parts
    this.#uploads = uploads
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

  /** Lists the partition's folder. Errors: 'archive-unavailable', 'no-leader', 'no-quorum'. */
  compare(holder = this.#uploads.holder): Promise<Differences> {
    const { target, replica, machine } = this.#parts
    return target.upkeep.run(holder, async () => {
      await replica.readBarrier()
      await target.checkMarker()
      const [folder, before] = [target.folderOf(replica.group), [...machine.archive.files()]]
      const listed = await target.use((store) => store.list(folder))
      // A plan precedes its file. So after this barrier, the log has had a row for each listed file that it has planned.
      await replica.readBarrier()
      const sizes = new Map(listed.map(({ name, bytes }) => [name.slice(folder.length + 1), bytes]))
      const known = new Set([...before, ...machine.archive.files()].map(fileNameOf))
      const isMissing = (block: ArchivedBlock) =>
        block.state === 'stored' &&
        machine.archive.plannedAt(block.slot) === block &&
        sizes.get(fileNameOf(block)) !== block.bytes
      const missing = before.filter(isMissing)
      const unknown = [...sizes.keys()].filter((name) => !known.has(name.replace(/\.new$/, '')))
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
    const fault = await this.#faultOf(block, holder)
    this.#parts.reader.noteVerified(block, fault)
    return fault
  }

  #faultOf(block: ArchivedBlock, holder: Holder): Promise<string | undefined> {
    const { target, replica, machine } = this.#parts
    return target.transfers.run(holder, async () => {
      await target.checkMarker()
      const name = target.fileOf(replica.group, block)
      const file = await target.use((store) =>
        store.get(name, { position: 0, bytes: block.bytes + 1 }, target.uploadMs),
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

  /** See `ArchiveFiles.repair`. It refuses a second repair, because a queue of them would hold up the partition's uploads and erasures. */
  async repair(name: string, holder: Holder | undefined): Promise<RepairedFile> {
    if (this.#isRepairing)
      throw new SynodError('overloaded', 'Another file of this partition is being repaired.', {
        retryAfterMs: 1_000,
      })
    this.#isRepairing = true
    return this.#repair(name, holder).finally(() => (this.#isRepairing = false))
  }

  #repair(name: string, holder: Holder | undefined): Promise<RepairedFile> {
    const { machine, replica } = this.#parts
    return this.#uploads.inTurn(async () => {
      const block = machine.archive.list.find((each) => fileNameOf(each) === name)
      const repaired = await (block === undefined
        ? this.#deleteUnknown(name, holder)
        : this.#rewrite(block, holder))
      // The last comparison may have reported this file.
      this.#comparisons.recovered()
      this.#compareAtMs = 0
      replica.wake()
      return repaired
    })
  }

  async #deleteUnknown(name: string, holder: Holder | undefined): Promise<RepairedFile> {
    const { target, replica } = this.#parts
    // Only a name from the listing is used, so a caller cannot reach outside of the folder.
    if (!(await this.compare(holder)).unknown.includes(name))
      throw new SynodError('not-found', 'The partition has no damaged or unknown file with this name.')
    await target.checkMayDelete()
    await target.use((store) => store.remove(`${target.folderOf(replica.group)}/${name}`))
    return { wasUnknown: true, lostCount: 0 }
  }

  async #rewrite(block: ArchivedBlock, holder: Holder | undefined): Promise<RepairedFile> {
    const { bounds } = this.#parts
    if ((await this.verify(block, holder)) === undefined)
      throw invalidField(
        `The file ${fileNameOf(block)} is intact.`,
        'To remove its records, trim the partition.',
      )
    let lostCount = 0
    const skip = (error: unknown, offset: number): number => {
      if (!hasCode(error, 'archive-damaged')) throw error
      // The disks may still have the later records.
      const next = Math.min(Number(error.facts['nextOffset']), bounds.localStart)
      lostCount += next - offset
      return next
    }
    const request = { from: Math.max(block.from, bounds.logStart), until: block.next, skip }
    if ((await this.#uploads.upload(request)) !== undefined) return { wasUnknown: false, lostCount }
    throw new SynodError('overloaded', 'The log has changed during the repair.', { retryAfterMs: 1_000 })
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
      await target.checkMayDelete(latest)
      for (const file of files) await target.use((store) => store.remove(target.fileOf(replica.group, file)))
    })
    await this.#uploads.propose({ kind: 'deleted', slots })
    for (const slot of slots) this.#graces.delete(slot)
  }

  #nextComparison(): Promise<void> | undefined {
    const { machine, host, reader } = this.#parts
    if (machine.archive.list.length === 0) return undefined
    const { clock } = host.loop
    this.#compareAtMs ??= clock.nowMs() + COMPARE_MS.first
    if (clock.nowMs() < this.#compareAtMs) return void (this.dueMs = Math.min(this.dueMs, this.#compareAtMs))
    return this.compare().then(({ missing, unknown }) => {
      if (missing.length > 0) throw reader.damaged(missing[0]!, 'is missing or has another size')
      if (unknown.length > 0) throw this.unknownFiles(unknown)
      this.#compareAtMs = clock.nowMs() + COMPARE_MS.next
    })
  }
}
