import { hasCode, invalidField, SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { DamagedBlockError, readFooter, verifyRowGroup } from '../blocks/block.ts'
import type { RepairedFile } from '../port/archive.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import { fileNameOf } from './target.ts'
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
  readonly #parts: ArchiveParts
  readonly #uploads: Uploads
  readonly #deletions: BackgroundTask
  readonly #comparisons: BackgroundTask
  /** For each abandoned file that has been deleted once: the monotonic time from which no late upload can bring it back. */
  readonly #settledAtMs = new Map<number, number>()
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
    this.#settledAtMs.clear()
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
    const { machine, host } = this.#parts
    const nowMs = host.loop.clock.nowMs()
    // Look at the files only if one is new or due, because this runs in every turn.
    const firstMs = this.#settledAtMs.values().next().value ?? Infinity
    if (machine.archive.garbageCount > this.#settledAtMs.size || firstMs <= nowMs) {
      const garbage = machine.archive.garbage()
      for (const slot of this.#settledAtMs.keys())
        if (machine.archive.plannedAt(slot) === undefined) this.#settledAtMs.delete(slot)
      const due = garbage.filter(({ slot }) => (this.#settledAtMs.get(slot) ?? 0) <= nowMs)
      if (due.length > 0) return this.#delete(due.slice(0, DELETIONS_PER_STEP))
    }
    this.dueMs = Math.min(this.dueMs, firstMs)
    return undefined
  }

  async #delete(files: readonly ArchivedBlock[]): Promise<void> {
    const { target, replica, host } = this.#parts
    const slots: number[] = []
    await target.upkeep.run(this.#uploads.holder, async () => {
      await target.checkMayDelete()
      for (const file of files) {
        const isFinal = this.#isFinal(file)
        await target.use((store) => store.remove(target.fileOf(replica.group, file)))
        if (isFinal) slots.push(file.slot)
        else this.#settledAtMs.set(file.slot, host.loop.clock.nowMs() + target.lateUploadMs)
      }
    })
    if (slots.length > 0) await this.#uploads.propose({ kind: 'deleted', slots })
    for (const slot of slots) this.#settledAtMs.delete(slot)
  }

  /** Whether a deletion that begins now is the file's last. An abandoned file is deleted twice, because its upload may end late. */
  #isFinal({ state, slot }: ArchivedBlock): boolean {
    return state === 'dropped' || this.#settledAtMs.has(slot)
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
