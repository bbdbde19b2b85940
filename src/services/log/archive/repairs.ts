import { hasCode, invalidField, SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { sleep } from '../../../base/time/clock.ts'
import type { RebuildMode, RebuiltFiles, RepairedFile } from '../port/archive.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import type { FileUpkeep } from './file-upkeep.ts'
import type { HistoryTrimmer } from './history-retention.ts'
import { fileNameOf } from './target.ts'
import type { ArchiveParts, Uploads } from './uploads.ts'

/** Longer than the claims of a grace period take, and shorter than the time limit of a repair. */
const CLAIMS_WAIT_MS = 75_000
const POLL_MS = 250
/** A step of a rebuild begins no further file after this time. */
const REBUILD_MS = 10_000

/** What an operator can do about the damaged, missing and unknown files of one partition, at its leader. */
export class FileRepairs {
  readonly #parts: ArchiveParts
  readonly #uploads: Uploads
  readonly #upkeep: FileUpkeep
  readonly #trim: HistoryTrimmer
  #isRepairing = false

  constructor(parts: ArchiveParts, uploads: Uploads, upkeep: FileUpkeep, trim: HistoryTrimmer) {
    this.#parts = parts
    this.#uploads = uploads
    this.#upkeep = upkeep
    this.#trim = trim
  }

  /** See `ArchiveFiles.repair`. */
  repair(name: string, holder: Holder | undefined): Promise<RepairedFile> {
    return this.#alone(async () => {
      const lostCount = await this.#uploads.inTurn(async () => {
        const block = this.#parts.machine.archive.list.find((each) => fileNameOf(each) === name)
        if (block !== undefined && (await this.#upkeep.verify(block, holder)) === undefined)
          throw invalidField(`The file ${name} is intact.`, 'To remove its records, trim the partition.')
        return block && this.#rewrite(block, true)
      })
      if (lostCount === undefined) await this.#deleteUnknown(name, holder)
      this.#upkeep.compareAgain()
      return { wasUnknown: lostCount === undefined, lostCount: lostCount ?? 0 }
    })
  }

  /** See `ArchiveFiles.rebuild`. */
  rebuild(mode: RebuildMode, holder: Holder | undefined): Promise<RebuiltFiles> {
    const { machine, bounds, host } = this.#parts
    const startOf = ({ from }: ArchivedBlock) => Math.max(from, bounds.logStart)
    const lostIn = (block: ArchivedBlock) =>
      Math.max(0, Math.min(block.next, bounds.localStart) - startOf(block))
    const isListed = (block: ArchivedBlock) => machine.archive.plannedAt(block.slot) === block
    return this.#alone(async () => {
      const { missing } = await this.#upkeep.compare(holder)
      const lostCount = missing.reduce((sum, block) => sum + lostIn(block), 0)
      const found = { missingCount: missing.length, lostCount, rewrittenCount: 0, isDone: true }
      if (mode === 'check') return found
      // One trim gives up any number of files, and tells their readers so, which a gap would not.
      const last = missing.findLast((block, at) => block === machine.archive.list[at])
      if (mode === 'give-up' && last !== undefined) await this.#trim(Math.min(last.next, bounds.localStart))
      const isWanted = (block: ArchivedBlock) =>
        isListed(block) && (mode === 'give-up' || lostIn(block) === 0)
      const endMs = host.loop.clock.nowMs() + REBUILD_MS
      for (const block of missing.filter(isWanted)) {
        if (host.loop.clock.nowMs() > endMs) return { ...found, isDone: false }
        await this.#uploads.inTurn(async () => {
          if (!isWanted(block)) return
          await this.#rewrite(block, mode === 'give-up')
          found.rewrittenCount++
        })
      }
      if (!missing.some(isListed)) this.#upkeep.compareAgain()
      return found
    })
  }

  /** Refuses a second repair, because a queue of them would hold up the partition's uploads and erasures. */
  async #alone<Result>(repair: () => Promise<Result>): Promise<Result> {
    if (this.#isRepairing)
      throw new SynodError('overloaded', 'Another file of this partition is being repaired.', {
        retryAfterMs: 1_000,
      })
    this.#isRepairing = true
    return repair().finally(() => (this.#isRepairing = false))
  }

  /** The file may belong to a copy of this cluster that has just started, which gets the time to show itself. */
  async #deleteUnknown(name: string, holder: Holder | undefined): Promise<void> {
    const { target, replica, host } = this.#parts
    const { clock } = host.loop
    // Only a name from the listing is used, so a caller cannot reach outside of the folder.
    if (!(await this.#upkeep.compare(holder)).unknown.includes(name))
      throw new SynodError('not-found', 'The partition has no damaged or unknown file with this name.')
    const [grace, endMs] = [this.#upkeep.graceOfUnknown(name), clock.nowMs() + CLAIMS_WAIT_MS]
    while (!target.hasEnoughClaims(grace) && replica.isLeader && clock.nowMs() < endMs) {
      target.checkNotPaused()
      await sleep(clock, POLL_MS)
    }
    const route = await target.reachForDeletion(grace)
    await route.use((store) => store.remove(`${target.folderOf(replica.group)}/${name}`))
  }

  /** Replaces a block by one with the records that can still be read. Returns the number of the other offsets. */
  async #rewrite(block: ArchivedBlock, mayLose: boolean): Promise<number> {
    const { bounds } = this.#parts
    let lostCount = 0
    const skip = (error: unknown, offset: number): number => {
      if (!mayLose || !hasCode(error, 'archive-damaged')) throw error
      // The disks may still have the later records.
      const next = Math.min(Number(error.facts['nextOffset']), bounds.localStart)
      lostCount += next - offset
      return next
    }
    const request = { from: Math.max(block.from, bounds.logStart), until: block.next, skip }
    if ((await this.#uploads.upload(request)) !== undefined) return lostCount
    throw new SynodError('overloaded', 'The log has changed during the repair.', { retryAfterMs: 1_000 })
  }
}
