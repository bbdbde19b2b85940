// Copies the records of one partition into backup files, except those of transactions that were still open at the snapshot.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Schemas } from 'synod-client/internal/tools-api'
import { durationText } from '../../base/time/duration.ts'
import { isCompacted } from '../../base/topic-settings.ts'
import { BlockBuilder } from '../../services/log/blocks/block.ts'
import { segmentsOf, type Segment, type TransactionSpan } from '../../services/log/port/copy.ts'
import { transactionName, type TransactionRef } from '../../services/log/port/transaction.ts'
import { segmentsBetween, segmentsWithout } from '../../services/log/records/segments.ts'
import { dataOf } from '../client/cluster-client.ts'
import { isProblemWith } from '../client/errors.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { printable } from '../process/text.ts'
import type { BoundsReader, PartitionBounds as Bounds } from './bounds.ts'
import type { RecordBlock, SavedPartition } from './format.ts'
import type { SavingJob } from './job.ts'
import { COPY, type PartitionName } from './records.ts'

/** Whether a transaction had been decided at the moment of the backup's snapshot. Partitions hide the aborted ones themselves. */
export type IsDecided = (producerId: number, serial: number) => boolean

/** The bounds of an empty log. They stand in for the initial bounds of a partition that was created while the backup ran. */
const UNBORN: Bounds = {
  logStart: 0,
  end: 0,
  logEnd: 0,
  rewrite: 0,
  copiedBelow: 0,
  markedCount: 0,
  open: [],
}
const BLOCK_BYTES = 8 * 1024 * 1024
/** Blocks below this size are merged, so that tiny files do not pile up. */
const SHORT_BLOCK_BYTES = 1024 * 1024
const MERGE_FACTOR = 8
const CATCH_UPS_MAX = 10
const MARKER_POLL_MS = 50
const LOST_HISTORY = 'lost the end of its log'

/** Thrown if a partition's log has become shorter during the backup, for example because its topic was deleted and created again. */
export class ShortLogError extends CommandError {
  constructor(partition: string, end: number, expected: number) {
    super(EXIT.tryAgain, `${partition} ends at ${end}, not at ${expected}.`, {
      hint: 'Take the backup again.',
    })
  }
}

/** Saves one partition. Each attempt at a snapshot calls `beforeCut`, `afterCut` and `save`, and reuses the previous attempt's files. */
export class PartitionSaver {
  /** The partition as saved by the last pass, or else by the previous backup. */
  saved: SavedPartition | undefined
  /** Why the records just saved are inconsistent with the snapshot, if they are. The text is meant to follow the partition's name. */
  fault: string | undefined
  /** Whether the log was trimmed during the backup, which deleted records that had not been saved yet. */
  wasTrimmed = false
  readonly #job: SavingJob
  readonly #topic: Schemas['TopicSummary']
  readonly #path: PartitionName
  readonly #bounds: BoundsReader
  /** The partition in the previous backup, and whether the log has grown from that. Undefined if the log cannot tell. */
  readonly #earlier: SavedPartition | undefined
  #hasEarlierHistory: boolean | undefined
  /** Whether records were read since the latest bounds. */
  #hasRead = false
  /** When this backup began to collect the blocks in `saved`, by the monotonic clock. */
  #sinceMs: number | undefined
  #before: Bounds | undefined
  #latest = UNBORN
  #isDecided: IsDecided = () => false
  #start = 0
  #blocks: RecordBlock[] = []

  constructor(
    job: SavingJob,
    { topic, bounds }: { readonly topic: Schemas['TopicSummary']; readonly bounds: BoundsReader },
    partition: number,
    earlier: SavedPartition | undefined,
  ) {
    this.#job = job
    this.#topic = topic
    this.#path = { topic: topic.name, partition }
    this.#bounds = bounds
    this.saved = this.#earlier = earlier
  }

  get name(): string {
    return `${this.#path.topic}/${this.#path.partition}`
  }

  /** Whether to read this partition before the others, because compaction could make it inconsistent with the snapshot. */
  get isUrgent(): boolean {
    return this.fault !== undefined || isCompacted(this.#topic.config)
  }

  /**
   * Whether a schema registry keeps its state here. A producer registers a schema before it uses its id, so this partition is saved last,
   * and up to the end that it has by then. A restored registry would otherwise give that id to another schema.
   */
  get holdsSchemas(): boolean {
    return this.#topic.name.startsWith('_schemas')
  }

  /** Roughly how many offsets there are to save in this partition. */
  get offsetCount(): number {
    return this.#latest.logEnd - this.#latest.logStart
  }

  /**
   * Reads the log's bounds. Call it before the backup fetches which transactions are decided. All records within these bounds are saved,
   * except those of transactions that are still open then.
   */
  async beforeCut(): Promise<void> {
    const { saved } = this
    const startMs = performance.now()
    const bounds =
      (this.#before =
      this.#latest =
        await this.#bounds.read(this.#path.partition, saved?.history))
    if (saved === this.#earlier) this.#hasEarlierHistory = bounds.hasHistory
    const isOwn = this.#sinceMs !== undefined
    const isReusable = isOwn
      ? bounds.hasHistory !== false
      : bounds.rewrite === saved?.rewrite && (bounds.hasHistory ?? (await this.#keepArchivedBlocks(saved)))
    if (!isReusable || this.#mayLackTombstones(bounds)) this.#forget(bounds)
    this.#sinceMs ??= startMs
  }

  /** Keeps those blocks of the previous backup whose history the log's archive confirms. Returns false if it confirms none. */
  async #keepArchivedBlocks(saved: SavedPartition): Promise<boolean> {
    if (saved.archived === undefined) return false
    const { history, below } = saved.archived
    this.saved = { ...saved, blocks: saved.blocks.filter(({ next }) => next <= below) }
    return (await this.#bounds.read(this.#path.partition, history)).hasHistory === true
  }

  /** Waits until the partition has the markers of all transactions in the snapshot. On timeout, fails with exit code `tryAgain`. */
  async afterCut(isDecided: IsDecided): Promise<void> {
    this.#isDecided = isDecided
    this.fault = undefined
    this.#sinceMs ??= performance.now()
    for (const deadlineMs = performance.now() + this.#job.markerTimeoutMs; ; await sleep(MARKER_POLL_MS)) {
      const { open } = await this.#lookAgain()
      const awaited = open.find(({ producerId, serial }) => isDecided(producerId, serial))
      if (awaited === undefined) return
      if (performance.now() >= deadlineMs) throw await this.#unmarkedError(awaited)
    }
  }

  async save(): Promise<void> {
    const before = this.#before ?? UNBORN
    const old = this.saved
    this.#start = before.logStart
    this.#blocks = []
    const end = await this.#endOfCut()
    const reusable = old?.blocks.filter(({ next, isPartial }) => isPartial !== true && next <= end) ?? []
    await this.#saveUpTo(end, reusable.at(-1)?.next === end ? reusable : withoutDueMerge(reusable))
    await this.#followRounds(before)
    const { history, archived, copiedBelow } = this.#latest
    // If files of an earlier backup or attempt were reused, record the log version (`rewrite`) at which they were read. If the log was
    // compacted after that, the next backup then sees a different version, and replaces them.
    const rewrite = old !== undefined && old.blocks.length > 0 ? old.rewrite : before.rewrite
    const { forkedAt } = this.saved ?? {}
    this.saved = {
      start: this.#start,
      end: this.#next,
      blocks: this.#blocks,
      rewrite,
      history,
      archived,
      copiedBelow,
      forkedAt,
    }
    if (this.fault === LOST_HISTORY) this.#forget(this.#latest)
    else if (this.#mayLackTombstones(this.#latest)) this.fault = 'lost tombstones to compaction'
  }

  /** Whether the saved records are certain to agree with those of the previous backup. Call it after the last `save`. */
  hasOnlyGrown(): boolean {
    const { rewrite = 0, end = 0, forkedAt } = this.#earlier ?? {}
    const saved = this.saved!
    // The saved `rewrite` would not do: it stays the same if records are removed while this backup reads them.
    if (this.#latest.rewrite !== rewrite || saved.forkedAt !== forkedAt) return false
    return this.#hasEarlierHistory === true || end <= saved.start
  }

  get #next(): number {
    return this.#blocks.at(-1)?.next ?? this.#start
  }

  async #lookAgain(): Promise<Bounds> {
    this.#hasRead = false
    this.#latest = await this.#bounds.read(this.#path.partition, this.#latest.history)
    if (this.#latest.hasHistory === false) this.fault = LOST_HISTORY
    return this.#latest
  }

  #forget({ hasHistory }: Bounds): void {
    const isForked = hasHistory === false || this.fault === LOST_HISTORY
    this.saved &&= { ...this.saved, blocks: [], ...(isForked && { forkedAt: this.#job.createdAt }) }
    this.#sinceMs = undefined
  }

  /** Whether the backup has run so long that compaction may have dropped an unsaved tombstone. A restore would revive the deleted key. */
  #mayLackTombstones({ rewrite }: Bounds): boolean {
    const { config } = this.#topic
    const isLong = performance.now() - (this.#sinceMs ?? Infinity) >= config.tombstoneMs
    return isLong && isCompacted(config) && rewrite !== this.saved?.rewrite
  }

  /**
   * The offset at which to stop saving: the log's end before the snapshot, extended to cover every transaction that the snapshot counts as
   * decided. It goes no further, because records of undecided transactions are left out, and would leave gaps.
   */
  async #endOfCut(): Promise<number> {
    const { logStart, logEnd } = this.#latest
    if (this.holdsSchemas) return logEnd
    let end = this.#before?.logEnd ?? logEnd
    const hasNews = this.#latest.markedCount !== this.#before?.markedCount
    for (let next = Math.max(end, logStart); hasNews && next < logEnd;) {
      try {
        const page = await this.#readPage(next, logEnd)
        end =
          page.spans.findLast(([, , producerId, serial]) => this.#isDecided(producerId, serial))?.[1] ?? end
        next = page.next
      } catch (error) {
        next = startAfter(error, next)
      }
    }
    return end
  }

  /**
   * Saves further records if compaction ran during the backup, since it may have removed a key's record in favour of one beyond the saved
   * end. If a transaction also ended meanwhile, this sets `fault` instead: compacted records no longer name their transaction, so those
   * that were committed after the snapshot could not be left out.
   */
  async #followRounds(before: Bounds): Promise<void> {
    for (let [count, seen] = [0, before]; ; count++) {
      const now = this.#hasRead ? await this.#lookAgain() : this.#latest
      if (now.copiedBelow <= before.end) return
      if (now.rewrite === seen.rewrite) {
        // Records that have moved to the archive no longer name their transactions either.
        const isBlind = now.copiedBelow > seen.copiedBelow && now.markedCount !== before.markedCount
        return void (isBlind && (this.fault ??= 'was archived'))
      }
      if (now.markedCount === before.markedCount && now.copiedBelow <= this.#next) return
      if (now.markedCount !== before.markedCount || count === CATCH_UPS_MAX)
        return void (this.fault ??= 'was compacted or erased')
      await this.#saveUpTo(now.copiedBelow, [])
      seen = now
    }
  }

  /** Saves the records up to `end`. It reuses the files in `reusable`, but one with trimmed records only if the job allows that. */
  async #saveUpTo(end: number, reusable: readonly RecordBlock[]): Promise<void> {
    let index = 0
    while (this.#next < end) {
      const from = this.#next
      const mayBeginEarlier = this.#job.keepsTrimmed && this.#blocks.length === 0
      const isPassed = (block: RecordBlock) => (mayBeginEarlier ? block.next <= from : block.from < from)
      while (index < reusable.length && isPassed(reusable[index]!)) index++
      const old = reusable[index]
      const isReused = old !== undefined && old.from <= from
      try {
        if (isReused) this.#job.reporter.advance(old.next - from, old.count)
        this.#blocks.push(isReused ? old : await this.#writeBlock(from, old?.from ?? end))
      } catch (error) {
        this.#start = startAfter(error, from)
        this.#blocks = []
        this.wasTrimmed = true
      }
    }
  }

  async #writeBlock(from: number, until: number): Promise<RecordBlock> {
    const { writer, codec, reporter } = this.#job
    const builder = new BlockBuilder(codec, from)
    const spans: TransactionSpan[] = []
    let isPartial = false
    while (builder.next < until && builder.plainBytes < BLOCK_BYTES) {
      const page = await this.#readPage(builder.next, until)
      const undecided = page.spans.filter((span) => !this.#isDecided(span[2], span[3]))
      const gapAt = undecided[0]?.[0]
      isPartial ||= gapAt === from
      // A gap begins a block. A standby can then take all records before it, and the next backup need not read them again.
      if (!isPartial && gapAt !== undefined) until = gapAt
      for (const span of page.spans)
        if (span[0] < until && this.#isDecided(span[2], span[3])) spans.push(span)
      const segments = segmentsBetween(segmentsWithout(page.segments, undecided), from, until)
      await builder.add(segments)
      for (const segment of segments) reporter.advance(segment.next - segment.from, segment.recordCount)
    }
    return {
      ...(await writer.writeRecords(builder)),
      ...(spans.length > 0 && {
        spans: await writer.write(Buffer.from(JSON.stringify(spans)), spans.length),
      }),
      ...(isPartial && { isPartial: true }),
    }
  }

  async #readPage(
    from: number,
    until: number,
  ): Promise<{ segments: Segment[]; spans: TransactionSpan[]; next: number }> {
    this.#hasRead = true
    const params = { path: this.#path, query: { from, until, transactions: true } }
    const { data, response } = await this.#job.cluster.api.GET(COPY, { params, parseAs: 'arrayBuffer' })
    const [next, at] = ['copy-next', 'copy-segments-at'].map((name) =>
      Number(response.headers.get(name)),
    ) as [number, number]
    if (next <= from) throw new ShortLogError(this.name, from, until)
    const body = Buffer.from(data!)
    const spans = JSON.parse(body.toString('utf8', 0, at)) as TransactionSpan[]
    return { segments: segmentsOf(body.subarray(at)), spans, next }
  }

  /** The error for a transaction whose marker has not arrived. It includes the transactional id, if the caller may see it. */
  async #unmarkedError(transaction: TransactionRef): Promise<CommandError> {
    const { cluster, markerTimeoutMs } = this.#job
    const name = transactionName(transaction)
    const query = { topic: this.#path.topic, limit: 1_000 }
    const listed = await dataOf(cluster.api.GET('/v1/transactions', { params: { query } })).catch(
      () => undefined,
    )
    const id = listed?.items.find((each) => each.name === name)?.transactionalId
    return new CommandError(
      EXIT.tryAgain,
      `The transaction ${name}${id === undefined ? '' : ` of ${printable(id)}`} has ended, but ${this.name} has not learned how within ${durationText(markerTimeoutMs)}. The backup would hold only a part of it, so none was taken.`,
      {
        hint: '`synod doctor` shows what is wrong with the cluster. When the transaction is gone, take the backup again.',
      },
    )
  }
}

/**
 * Leaves out the short blocks at the end, if it is time to merge them. That is when the first of them would grow `MERGE_FACTOR` times, so a
 * record is read again only a few times, however frequent the backups are.
 */
function withoutDueMerge(blocks: readonly RecordBlock[]): readonly RecordBlock[] {
  let [keptCount, totalBytes] = [blocks.length, 0]
  for (let index = blocks.length - 1; index >= 0 && blocks[index]!.plainBytes < SHORT_BLOCK_BYTES; index--) {
    const { plainBytes } = blocks[index]!
    totalBytes += plainBytes
    if (blocks.length - index >= MERGE_FACTOR && totalBytes >= MERGE_FACTOR * plainBytes) keptCount = index
  }
  return blocks.slice(0, keptCount)
}

/** Where the log begins, if the error says that this offset was trimmed. Throws any other error. */
function startAfter(error: unknown, offset: number): number {
  if (!isProblemWith(error, 'offset-trimmed')) throw error
  return Math.max(offset + 1, Number(error.problem['logStart']))
}
