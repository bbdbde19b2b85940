import { SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import { isCompacted } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import {
  readableEnd,
  type ReadRequest,
  type ReadResult,
  type StartPosition,
} from '../../../services/log/port/log.ts'
import type { CommittedBatch, StoredRecord } from '../../../services/log/port/record.ts'
import { matcherOf, SCAN_LIMITS } from '../../../services/log/port/selection.ts'
import { brokerCutOff } from '../isolation.ts'
import type { Caller, Need } from '../caller.ts'
import { ONE_BATCH, readerCost } from '../log-reads.ts'
import { finalEnds, fixedUntil, isClosedForGood, isStillClosed, ReadEnd, type EndReason } from './end.ts'
import { confirmRead, cursorAt, withLatestTerms } from './history.ts'
import { cursorContent } from './key-partitions.ts'
import { isKeyReader, readNeed } from './key-readers.ts'
import { PositionSearch } from './position-search.ts'
import { encodingTurn } from './scheduler.ts'
import type { StartPlan } from '../../../services/log/port/plain-from.ts'
import { resolveEnds, type FreshnessOf, type ReadTarget } from './start.ts'
import { followsTombstone, UNTIL_TOMBSTONE } from './tombstone.ts'

export const PAGE_RECORDS = { min: 1, default: 100, max: 1_000 }
export const PAGE_BYTES = { min: 1, default: 1024 * 1024, max: 4 * 1024 * 1024 }
export const WAIT_MS_MAX = 60_000
const TRANSACTION_WAIT_MS = 2_000

/** Partitions that are read at the same time for one page. */
export const CONCURRENT_READS_MAX = 8

export interface PageBounds {
  readonly recordsMax: number
  /** The limit on the total size of the encoded records. */
  readonly bytesMax: number
}

export type Encoded = string | Uint8Array

export interface PageRequest<Item extends Encoded> extends PageBounds {
  /** How long to wait for the first record. */
  readonly waitMs: number
  /** Aborts when the client has gone. It is needed only for a wait. */
  readonly left: AbortSignal | undefined
  readonly freshnessOf: FreshnessOf
  /** Encodes a record for the response. `appendedAtMs` is passed only for pages that are ordered by append time. */
  readonly encode: (partition: number, record: StoredRecord, appendedAtMs?: number) => Item
}

export interface TopicPage<Item> {
  readonly items: readonly Item[]
  /** There was nothing more to read. */
  readonly upToDate: boolean
  /** Why no later page will have a record, if that is so. */
  readonly end: EndReason | undefined
  /** The end that the request has named, as an `until` for the next page. */
  readonly until: string | undefined
  readonly cursor: string
  /** With a selection: the records that were looked at. */
  readonly scanned: number | undefined
  /** The search for the last N matches has reached its bounds, so the page begins with fewer. */
  readonly olderMayExist: true | undefined
}

export interface PartitionPage<Item> extends TopicPage<Item> {
  readonly partition: number
  readonly fromOffset: number
  readonly nextOffset: number
  /** The page is complete and lies between two offsets, so the same request returns the same records, unless some are erased. */
  readonly isImmutable: boolean
  readonly logStart: number
  /** Undefined if the replica does not know it. */
  readonly highWatermark: number | undefined
}

/** Collects the encoded records of a page up to its limits. The first record always fits. */
export class PageItems<Item extends Encoded> {
  readonly #bounds: PageBounds
  readonly items: Item[] = []
  #byteCount = 0
  #isFull = false

  constructor(bounds: PageBounds) {
    this.#bounds = bounds
  }

  get isFull(): boolean {
    return this.#isFull
  }

  get remaining(): PageBounds {
    const { recordsMax, bytesMax } = this.#bounds
    return { recordsMax: recordsMax - this.items.length, bytesMax: Math.max(1, bytesMax - this.#byteCount) }
  }

  /** Returns false if the record does not fit. */
  add(item: Item): boolean {
    const { recordsMax, bytesMax } = this.#bounds
    const byteCount = this.#byteCount + Buffer.byteLength(item)
    const fits = !this.#isFull && (this.items.length === 0 || byteCount <= bytesMax)
    if (fits) {
      this.#byteCount = byteCount
      this.items.push(item)
    }
    this.#isFull = !fits || this.items.length === recordsMax || byteCount >= bytesMax
    return fits
  }
}

/**
 * The steps that all kinds of pages share: the checks of the caller's right, the reads, the wait and the cursor. All scans of a
 * page together stay within the bounds of a single scan.
 */
export class PageReader<Item extends Encoded> extends PageItems<Item> {
  /** Finds the page's start. */
  readonly search: PositionSearch
  readonly #caller: Caller
  readonly #target: ReadTarget
  readonly #request: PageRequest<Item>
  readonly #need: Need
  readonly #scanned = { records: 0, bytes: 0 }
  /** When the first read began. A wait resets this, because it does not count as scan time. */
  #startedMs: number | undefined
  /** Undefined for a read that names no end, while its topic is open. */
  #end: ReadEnd | undefined
  /** The topic at the latest `findFinalEnd`, if it was closed. */
  #closed: Topic | undefined
  #isAtTombstone = false

  constructor(caller: Caller, target: ReadTarget, request: PageRequest<Item>) {
    super(request)
    this.#caller = caller
    this.#target = target
    this.#request = request
    this.search = new PositionSearch(caller, target.topic, target.selection)
    this.#need = readNeed(target.topic.name, target.selection)
    caller.authorize(this.#need)
  }

  /** Whether the page has scanned all that it may. */
  get isSpent(): boolean {
    const isLate = this.#caller.options.timers.nowMs() - (this.#startedMs ?? Infinity) >= SCAN_LIMITS.ms
    return this.#scanned.bytes >= (isLate ? SCAN_LIMITS.bytesInAnyTime : SCAN_LIMITS.bytes)
  }

  get end(): ReadEnd | undefined {
    return this.#end
  }

  /** Resolves `until`. Call it before the start is resolved, so that `from=latest&until=latest` is empty. */
  async findNamedEnd(): Promise<void> {
    this.#end = new ReadEnd(await resolveEnds(this.#caller, this.#target, this.#request.freshnessOf))
  }

  /** For `until=tombstone`: ends the page at once if it starts after the tombstone. */
  async findTombstoneBefore(positions: ReadonlyMap<number, number>): Promise<void> {
    this.#isAtTombstone = await followsTombstone(this.#caller, this.#target, positions)
  }

  /** If the topic is closed by now, looks up its final ends. Returns a promise only then. */
  findFinalEnd(): Promise<unknown> | undefined {
    const { plan, until, isWholeTopic, keyPartitions } = this.#target
    const topic = withLatestTerms(this.#caller, this.#target.topic)
    if (this.#end !== undefined) this.#end.final = undefined
    this.#closed = isClosedForGood(topic) ? topic : undefined
    if (this.#closed === undefined) return undefined
    const end = (this.#end ??= new ReadEnd(undefined))
    const needsAll = isWholeTopic && until === undefined && keyPartitions?.sufficeIn(topic) !== true
    const partitions = needsAll ? topic.partitions.keys() : plan.keys()
    return finalEnds(this.#caller.log, topic, partitions).then((final) => (end.final = final))
  }

  /** Call it before `finish`. Only a page that would report a closed topic asks the controller, and only then is there a promise. */
  confirmEnd(positions: ReadonlyMap<number, number>): Promise<void> | undefined {
    if (this.endAt(positions) !== 'closed') return undefined
    return isStillClosed(this.#caller.ports.topics, this.#closed!).then((isClosed) => {
      if (!isClosed) this.#end!.final = undefined
    })
  }

  endAt(positions: ReadonlyMap<number, number>): EndReason | undefined {
    if (this.#isAtTombstone) return 'until'
    return this.#end?.reasonAt((partition) => positions.get(partition) ?? 0)
  }

  /** The `scanBytesMax` for each of `count` concurrent scans. */
  scanShare(count: number): number {
    return Math.max(1, Math.ceil((SCAN_LIMITS.bytes - this.#scanned.bytes) / count))
  }

  /** Unless `options` say otherwise, reads as much as fits into the page, without waiting. */
  async read(partition: number, fromOffset: number, options: Partial<ReadRequest>): Promise<ReadResult> {
    const { topic, selection } = this.#target
    const freshness = this.#request.freshnessOf(partition)
    const untilOffset = selection && this.#end?.aheadOf(partition, fromOffset)
    const defaults = {
      topic,
      selection,
      untilOffset,
      freshness,
      waitMs: 0,
      signal: undefined,
      ...this.remaining,
    }
    this.#startedMs ??= this.#caller.options.timers.nowMs()
    const result = await this.#caller.log.read({ partition, fromOffset, ...defaults, ...options })
    this.#scanned.records += result.scanned?.records ?? 0
    this.#scanned.bytes += result.scanned?.bytes ?? 0
    return result
  }

  /** Waits for the read scheduler, adds the records that fit, and returns the next offset. `extraBytes` adds to the scheduling cost. */
  async fill({ partition, fromOffset, result }: PartitionRead, extraBytes = 0): Promise<number> {
    if (this.#isAtTombstone) return fromOffset
    const untilOffset = this.#end?.named?.get(partition) ?? Infinity
    const { encode } = this.#request
    const byteCount = result.batches.reduce((sum, batch) => sum + batch.byteLength, extraBytes)
    this.#caller.checkConnected()
    await encodingTurn(this.#caller.account, byteCount)
    const upTo = (offset: number) => Math.max(fromOffset, Math.min(offset, untilOffset))
    for (const batch of result.batches)
      for (const record of batch.records) {
        if (record.offset < fromOffset) continue
        this.#isAtTombstone = this.#target.endsAtTombstone === true && record.form === 'tombstone'
        if (this.#isAtTombstone) return record.offset
        if (record.offset >= untilOffset || this.isFull || !this.add(encode(partition, record)))
          return upTo(record.offset)
      }
    return upTo(result.nextOffset)
  }

  /** Runs a wait. Its signal aborts when the client leaves, the caller loses its right, the topic is closed, or the broker stops or is cut off. */
  async whileWaiting<Result>(wait: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const { topic } = this.#target
    const { signal, release, abort } = this.#caller.interrupt(this.#need, this.#request.left)
    // Ignore a closing that is known already. If its ends could not be found, the client would poll in a busy loop.
    const unwatch = this.#caller.ports.topics.watch(topic.name, (changed) => {
      if (changed.id === topic.id && isClosedForGood(changed) && changed.revision !== this.#closed?.revision)
        abort()
    })
    const { isolation } = this.#caller.service
    const unwatchIsolation = isolation.watch(() => {
      if (isolation.isCutOffFrom(topic, this.#target.plan.keys())) abort()
    })
    let result: Result
    try {
      result = await wait(signal)
    } finally {
      release()
      unwatch()
      unwatchIsolation()
    }
    this.#caller.checkConnected()
    this.#startedMs = undefined
    return result
  }

  /** Checks that the caller may still have the records, and returns them with the cursor of the next page. */
  finish(upToDate: boolean, positions: ReadonlyMap<number, number>, firstPartition = 0): TopicPage<Item> {
    const { topic, selection } = this.#target
    confirmRead(this.#caller, this.#need, topic)
    const cursor = cursorAt(topic, cursorContent(this.#target, positions, firstPartition))
    const end = this.endAt(positions)
    // An empty page would make the client poll here again, while only the other brokers get new records.
    const pollsInVain =
      (this.#request.waitMs > 0 || this.#target.cursor !== undefined) &&
      this.items.length === 0 &&
      end === undefined &&
      (upToDate || selection === undefined)
    if (pollsInVain && this.#caller.service.isolation.isCutOffFrom(topic, positions.keys()))
      throw brokerCutOff()
    const named = this.#end?.named
    const until =
      this.#target.endsAtTombstone === true
        ? UNTIL_TOMBSTONE
        : named && fixedUntil(topic, this.#target, named)
    return {
      items: this.items,
      upToDate: upToDate || end !== undefined,
      end,
      until,
      cursor,
      scanned: selection && this.#scanned.records,
      olderMayExist: this.search.olderMayExist,
    }
  }
}

interface PartitionRead {
  readonly partition: number
  readonly fromOffset: number
  readonly result: ReadResult
}

/**
 * Reads one record, and the batch that holds it. Errors: 'offset-trimmed', 'offset-out-of-range', 'record-removed', and any from `Caller.authorize`
 * and `Log.read`.
 */
export async function readRecord(
  caller: Caller,
  { topic, plan, selection }: ReadTarget,
  freshnessOf: FreshnessOf,
): Promise<{ readonly record: StoredRecord; readonly batch: CommittedBatch }> {
  const need = readNeed(topic.name, selection)
  caller.authorize(need)
  const [partition, position] = onlyPosition(plan)
  invariant(position.kind === 'offset', 'A record is read by its offset.')
  const { offset } = position
  const freshness = freshnessOf(partition)
  const request = { topic, partition, fromOffset: offset, ...ONE_BATCH }
  let result = await caller.log.read({ ...request, freshness })
  // This replica may lack a record that exists. Only the leader can say that it does not.
  if (result.nextOffset <= offset && freshness?.consistency !== 'linearizable')
    result = await caller.log.read({ ...request, freshness: { consistency: 'linearizable' } })
  const isHeldBack = () => result.nextOffset <= offset && offset < readableEnd(result, true)
  // Wait briefly if an open transaction hides the record: its producer may have the receipt, and most transactions end in milliseconds.
  if (isHeldBack())
    result = await caller.log.read({
      ...request,
      waitMs: TRANSACTION_WAIT_MS,
      freshness: { consistency: 'leader' },
    })
  confirmRead(caller, need, topic)
  const [batch] = result.batches
  const record = batch?.records[batch.indexAt(offset)]
  const isSelected =
    record?.offset === offset && (selection === undefined || matcherOf(selection).matches(record))
  if (batch !== undefined && isSelected) return { record, batch }
  // A caller that may read only some keys gets the same error for another key's record as for a removed record.
  const foreign = isKeyReader(caller, topic.name) ? 'has a key that you may not read, or ' : ''
  if (result.nextOffset > offset)
    throw new SynodError(
      'record-removed',
      `The record ${partition}@${offset} ${foreign}was compacted away or erased, or a transaction left a gap there.`,
      {
        hint: `Read the records after it: GET /v1/topics/${topic.name}/partitions/${partition}/records?from=${offset}`,
      },
    )
  const reason = isHeldBack()
    ? `, where an open transaction holds readers back. GET /v1/transactions?topic=${topic.name} names it`
    : ''
  throw new SynodError(
    'offset-out-of-range',
    `Partition ${partition} ends at ${result.highWatermark}${reason}.`,
    {
      hint: `Wait for it: GET /v1/topics/${topic.name}/partitions/${partition}/records?from=${offset}&wait=20s`,
      facts: { highWatermark: result.highWatermark },
    },
  )
}

/** Reads a page of one partition with a single call to the log. Errors include 'overloaded' and ClientGone. */
export async function readPartitionPage<Item extends Encoded>(
  caller: Caller,
  target: ReadTarget,
  request: PageRequest<Item>,
): Promise<PartitionPage<Item>> {
  const { topic, plan, until, selection } = target
  const page = new PageReader(caller, target, request)
  if (until !== undefined) await page.findNamedEnd()
  const [partition, start] = onlyPosition(plan)
  const freshness = request.freshnessOf(partition)
  const fromOffset =
    start.kind === 'offset' ? start.offset : await page.search.offsetOf(partition, start, freshness)
  const positions = new Map([[partition, fromOffset]])
  if (target.endsAtTombstone === true) await page.findTombstoneBefore(positions)
  const untilOffset = page.end?.named?.get(partition) ?? Infinity
  const closing = page.findFinalEnd()
  if (closing !== undefined) await closing
  const read = (waitMs: number, signal?: AbortSignal) => page.read(partition, fromOffset, { waitMs, signal })
  const waitThenRead = (signal: AbortSignal) =>
    read(request.waitMs, signal).catch((error: unknown) => {
      if (!signal.aborted || (error instanceof SynodError && error !== signal.reason)) throw error
      // The wait was interrupted, so return the records that are available now.
      caller.checkConnected()
      return read(0)
    })
  const waits = request.waitMs > 0 && page.endAt(positions) === undefined
  const claim = selection && caller.account.take('readers', readerCost(1, selection))
  let result: ReadResult
  try {
    result = await (waits ? page.whileWaiting(waitThenRead) : read(0))
  } finally {
    claim?.release()
  }

  const nextOffset = await page.fill({ partition, fromOffset, result })
  if (waits && page.items.length === 0) await page.findFinalEnd()
  const isComplete =
    page.remaining.recordsMax === 0 || (nextOffset === untilOffset && nextOffset > fromOffset)
  const isFixed = start.kind === 'offset' && until?.get(partition)?.kind === 'offset'
  const isImmutable = isComplete && isFixed && selection === undefined && !isCompacted(topic.config)
  const upToDate = nextOffset >= Math.min(untilOffset, knownEnd(result))
  positions.set(partition, nextOffset)
  const confirming = page.confirmEnd(positions)
  if (confirming !== undefined) await confirming
  // An immutable page says nothing that could change, such as whether the topic is closed.
  const isAtEnd = nextOffset >= untilOffset
  return {
    ...page.finish(upToDate, positions),
    ...(isImmutable && { upToDate: isAtEnd, end: isAtEnd ? 'until' : undefined, until: undefined }),
    partition,
    fromOffset,
    nextOffset,
    isImmutable,
    logStart: result.logStart,
    highWatermark: result.isPartial === true ? undefined : result.highWatermark,
  }
}

/** The partitions in rising order from `first` on, followed by the lower ones. */
export function partitionsFrom(positions: ReadonlyMap<number, number>, first: number): number[] {
  const all = [...positions.keys()]
  return [...all.filter((each) => each >= first), ...all.filter((each) => each < first)]
}

function onlyPosition(plan: StartPlan): [number, StartPosition] {
  const [first] = plan
  invariant(first !== undefined && plan.size === 1, 'The target has exactly one partition.')
  return first
}

/** The offset at which a reader is up to date. */
export function knownEnd({ highWatermark, isPartial }: ReadResult): number {
  return isPartial === true ? Infinity : highWatermark
}
