import { hasCode, messageWithHint } from '../../../base/errors.ts'
import type { BackgroundTask } from '../../../base/time/background-task.ts'
import { archiveWithinMsOf, localRetentionOf } from '../../../base/topic-settings.ts'
import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import type { ArchiveStatus } from '../port/archive.ts'
import type { ArchivedBlock } from '../records/archived-blocks.ts'
import { ageLimit } from '../retention/retention.ts'
import { FILE_REQUESTS } from './budget.ts'
import { BlockErasures } from './erasures.ts'
import { FileUpkeep } from './file-upkeep.ts'
import { HistoryRetention, type HistoryTrimmer } from './history-retention.ts'
import { FileRepairs } from './repairs.ts'
import { Uploads, type ArchiveParts } from './uploads.ts'

const MIB = 1024 * 1024
/** The size of a block's records before compression. */
const BLOCK_BYTES = { min: MIB / 4, usual: 48 * MIB, max: 64 * MIB }
/**
 * A short last block is replaced by a longer one, or a slow topic would get a tiny file each hour. `bytesPerMs` bounds the work of writing
 * it again and again if `archiveWithinMs` is short.
 */
const MERGE = { bytes: 8 * MIB, bytesPerMs: 16 }
/** The pause after an upload has reached the end of the log. */
const REST_MS = 250
const PAUSE_MS = { min: 500, max: 8_000 }

type LogPoint = Pick<Checkpoint, 'offset' | 'logBytes'>

/** The archive of one partition at its leader (DESIGN.md). It decides when to upload a block, and runs the other background work. */
export class Archiver {
  readonly erasures: BlockErasures
  readonly upkeep: FileUpkeep
  readonly repairs: FileRepairs
  readonly #turnInMs: (requestCount: number) => number
  readonly #parts: ArchiveParts
  readonly #uploads: Uploads
  readonly #retention: HistoryRetention
  readonly #task: BackgroundTask
  /** The size of the log at the first record that is not archived. */
  #archived: LogPoint | undefined
  /** That record's append time, in epoch milliseconds. */
  #oldest: { readonly offset: number; readonly appendedAtMs: number } | undefined
  /** A last block that is damaged, and so cannot be made longer. */
  #unreadable: ArchivedBlock | undefined
  #restsUntilMs = 0
  #dueMs = Infinity

  constructor(parts: ArchiveParts, trimmer: HistoryTrimmer) {
    this.#parts = parts
    this.#uploads = new Uploads(parts)
    this.#task = parts.addTask('archiving', () => this.#nextStep(), PAUSE_MS)
    this.upkeep = new FileUpkeep(parts, this.#uploads)
    this.erasures = new BlockErasures(parts, this.#uploads, this.upkeep)
    this.repairs = new FileRepairs(parts, this.#uploads, this.upkeep, trimmer)
    this.#turnInMs = parts.target.budget.turns('uploads', () => parts.target.payerOf(parts.replica.group))
    this.#retention = new HistoryRetention(parts, trimmer)
  }

  /** The monotonic time at which background work needs a turn of the replica. */
  get dueMs(): number {
    return Math.min(this.#dueMs, this.upkeep.dueMs, this.erasures.dueMs, this.#retention.dueMs)
  }

  get status(): ArchiveStatus {
    const { machine, bounds, time, reader, config } = this.#parts
    const { list, bytes } = machine.archive
    const { archivedBelow, localStart } = bounds
    const oldestMs = this.#oldest?.offset === archivedBelow ? this.#oldest.appendedAtMs : undefined
    const isWhole = !config().archive || archivedBelow >= machine.stableOffset
    const backlogMs = isWhole ? 0 : oldestMs && Math.max(0, Math.round(time.nowMs() - oldestMs))
    const damage = reader.damage ?? this.upkeep.damage
    return {
      fileCount: list.length,
      archivedBytes: bytes,
      archivedBelow,
      localFrom: localStart,
      backlogBytes: this.#backlogBytes,
      backlogMs,
      overdueMs: backlogMs && Math.max(0, backlogMs - this.#withinMs),
      problem: damage ? messageWithHint(damage) : (this.#task.problem ?? this.upkeep.problem),
      isDamaged: damage !== undefined,
    }
  }

  configure(): void {
    this.#retention.configure()
  }

  turnEnded(isLeader: boolean): void {
    this.#dueMs = Infinity
    const { target, host } = this.#parts
    // A broker that is still starting may have stale settings.
    const isActive = isLeader && target.isReady
    if (isActive) this.#task.poll()
    else this.#task.recovered()
    if (isLeader && !isActive) this.#dueMs = host.loop.clock.nowMs() + REST_MS
    this.upkeep.turnEnded(isActive)
    this.erasures.turnEnded(isActive)
    this.#retention.turnEnded(isActive)
  }

  #nextStep(): Promise<unknown> | undefined {
    const { machine, bounds, host, time, config } = this.#parts
    const { archivedBelow } = bounds
    if (bounds.lacksRecords && machine.archive.list.length > 0)
      return this.#uploads.inTurn(() => this.#bridgeLoss())
    const hasBacklog = config().archive && archivedBelow < machine.stableOffset
    if (hasBacklog && this.#oldest?.offset !== archivedBelow) return this.#findOldest(archivedBelow)
    const nowMs = host.loop.clock.nowMs()
    const isLarge = hasBacklog && this.#backlogBytes >= this.#usualBytes
    const waitMs = !hasBacklog
      ? Infinity
      : isLarge
        ? 0
        : this.#oldest!.appendedAtMs + this.#withinMs - time.nowMs()
    let inMs = Math.max(waitMs, this.#restsUntilMs - nowMs)
    // The producers of a large backlog have paid for its bytes, and holding it back would fill the disks.
    if (inMs <= 0 && !isLarge) inMs = this.#turnInMs(FILE_REQUESTS)
    // The retry of a failed upload is still a failure while it waits, which the status must go on saying.
    if (inMs > 0 && waitMs <= 0 && this.#task.error !== undefined) throw this.#task.error as Error
    if (inMs <= 0) return this.#uploads.inTurn(() => this.#archiveNext())
    // Taking a turn abandons the plan that an earlier attempt or leader has left.
    if (machine.archive.planned !== undefined) return this.#uploads.inTurn(async () => {})
    this.#dueMs = nowMs + Math.ceil(inMs)
    return undefined
  }

  get #withinMs(): number {
    return archiveWithinMsOf(this.#parts.config())
  }

  /** The backlog at which an upload begins. It is a small part of the local limit, because it takes disk space on top of that. */
  get #usualBytes(): number {
    const localBytes = localRetentionOf(this.#parts.config()).retentionBytes ?? Infinity
    return Math.min(BLOCK_BYTES.usual, Math.max(BLOCK_BYTES.min, localBytes / 4))
  }

  get #backlogBytes(): number {
    const { replica, machine, bounds } = this.#parts
    const offset = bounds.archivedBelow
    if (offset >= machine.nextOffset) return 0
    if (this.#archived?.offset !== offset) {
      const end = { offset: machine.nextOffset, logBytes: replica.logBytes }
      this.#archived = interpolated([bounds.stored, ...replica.paxos.checkpoints, end], offset)
    }
    return Math.max(0, replica.logBytes - this.#archived.logBytes)
  }

  async #findOldest(offset: number): Promise<void> {
    const { records, time } = this.#parts
    const locations = await records.locations(offset, 1).catch(unlessTrimmed)
    // A time in the future would postpone the upload.
    if (locations !== undefined)
      this.#oldest = { offset, appendedAtMs: Math.min(time.nowMs(), locations[0]!.appendedAtMs) }
  }

  async #archiveNext(): Promise<void> {
    const { machine, bounds, replica, host, config } = this.#parts
    const [{ archivedBelow, logStart }, until] = [bounds, machine.stableOffset]
    if (archivedBelow >= until) return
    const end = { offset: machine.nextOffset, logBytes: replica.logBytes }
    const merged = this.#shortLastBlock()
    // Retention by size deletes whole files, so one file must not be most of a partition.
    const plainBytes = Math.min(BLOCK_BYTES.max, (config().retentionBytes ?? Infinity) / 3)
    const from = merged === undefined ? archivedBelow : Math.max(merged.from, logStart)
    try {
      const block = await this.#uploads.upload({
        from,
        until,
        limit: { plainBytes, leastNext: archivedBelow + 1 },
      })
      if (block?.next === end.offset) this.#archived = end
      if (block === undefined || block.next === until) this.#restsUntilMs = host.loop.clock.nowMs() + REST_MS
    } catch (error) {
      if (merged !== undefined && hasCode(error, 'archive-damaged')) this.#unreadable = merged
      else unlessTrimmed(error)
    }
  }

  /** The last block, if the next upload should replace it. */
  #shortLastBlock(): ArchivedBlock | undefined {
    const { machine, time, config, target } = this.#parts
    const last = machine.archive.list.at(-1)
    if (last === undefined || last === this.#unreadable || last.bytes >= target.fileBytes / 2)
      return undefined
    const bytesMax = Math.min(MERGE.bytes, this.#usualBytes / 2, this.#withinMs * MERGE.bytesPerMs)
    // A file is deleted only when all of its records have expired, so it must not keep growing for as long as the retention.
    const isYoung =
      last.recordCount === 0 || time.nowMs() - last.firstMs < (ageLimit(config())?.segmentMs ?? Infinity)
    return last.plainBytes < bytesMax && isYoung ? last : undefined
  }

  /**
   * Keeps the archived history readable at a leader whose log begins later than it should. That happens only after an unsafe recovery, from a
   * replica that was still catching up. Trimming up to the first record that it has would drop the whole archive.
   */
  async #bridgeLoss(): Promise<void> {
    const { bounds } = this.#parts
    const [{ archivedBelow }, beforeOffset] = [bounds, bounds.stored.offset]
    if (!bounds.lacksRecords) return
    if (archivedBelow < beforeOffset) await this.#uploads.markLost(archivedBelow, beforeOffset)
    await this.#uploads.propose({ kind: 'release', beforeOffset })
  }
}

/** Estimates the size of the log at an offset, from points in the order of the log. */
function interpolated(points: readonly LogPoint[], offset: number): LogPoint {
  const after = points.findIndex((point) => point.offset > offset)
  const [low, high] = [points[after - 1], points[after]!]
  if (low === undefined) return { offset, logBytes: high.logBytes }
  const share = (offset - low.offset) / (high.offset - low.offset)
  return { offset, logBytes: low.logBytes + Math.floor(share * (high.logBytes - low.logBytes)) }
}

/** Ignores the error of a trim that has overtaken the archive, because the next attempt begins at the new start of the log. */
function unlessTrimmed(error: unknown): undefined {
  if (!hasCode(error, 'offset-trimmed')) throw error
}
