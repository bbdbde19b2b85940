import { setMaxListeners } from 'node:events'

import { SynodError } from '../../../base/errors.ts'
import { invariant } from '../../../base/invariant.ts'
import { isCompacted } from '../../../base/topic-settings.ts'
import type { Topic } from '../../../base/topic.ts'
import type { ReadResult, StartPosition } from '../../../services/log/port/log.ts'
import type { CommittedBatch, StoredRecord } from '../../../services/log/port/record.ts'
import { ClientGone, type Caller, type Need } from '../caller.ts'
import { ONE_BATCH } from '../log-reads.ts'
import type { ConnectionAccount } from '../resources/connection-account.ts'
import { encodeCursor } from './cursor.ts'
import { encodingTurn, PARTITION_BYTES } from './scheduler.ts'
import { parseFrom, type StartPlan } from './start-position.ts'
import { readNeed, resolvePlan, type FreshnessOf, type ReadTarget } from './start.ts'

export const PAGE_RECORDS = { min: 1, default: 100, max: 1_000 }
export const PAGE_BYTES = { min: 1, default: 1024 * 1024, max: 4 * 1024 * 1024 }
export const WAIT_MS_MAX = 60_000

/** Partitions that are read at the same time for one page. */
const CONCURRENT_READS_MAX = 8

export interface PageBounds {
  readonly recordsMax: number
  /** Of the encoded records. */
  readonly bytesMax: number
}

type Encoded = string | Uint8Array

export interface PageRequest<Item extends Encoded> extends PageBounds {
  /** How long to wait for the first record. */
  readonly waitMs: number
  /** Aborts when the client has gone. It is needed only for a wait. */
  readonly left: AbortSignal | undefined
  readonly freshnessOf: FreshnessOf
  readonly encode: (partition: number, record: StoredRecord) => Item
}

export interface TopicPage<Item> {
  readonly items: readonly Item[]
  /** There was nothing more to read. */
  readonly upToDate: boolean
  readonly cursor: string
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

  get room(): PageBounds {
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
 * Reads one record, and the batch that holds it. Errors: 'offset-trimmed', 'offset-out-of-range', 'record-removed', and those of `Caller.authorize`
 * and `Log.read`.
 */
export async function readRecord(
  caller: Caller,
  { topic, plan }: ReadTarget,
  freshnessOf: FreshnessOf,
): Promise<{ readonly record: StoredRecord; readonly batch: CommittedBatch }> {
  const need = readNeed(topic.name)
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
  caller.authorizeAgain(need)
  const [batch] = result.batches
  const record = batch?.records[batch.indexAt(offset)]
  if (batch !== undefined && record?.offset === offset) return { record, batch }
  if (result.nextOffset > offset)
    throw new SynodError(
      'record-removed',
      `The record ${partition}@${offset} was compacted away or erased.`,
      {
        hint: `Read the records after it: GET /v1/topics/${topic.name}/partitions/${partition}/records?from=${offset}`,
      },
    )
  throw new SynodError('offset-out-of-range', `Partition ${partition} ends at ${result.highWatermark}.`, {
    hint: `Wait for it: GET /v1/topics/${topic.name}/partitions/${partition}/records?from=${offset}&wait=20s`,
    facts: { highWatermark: result.highWatermark },
  })
}

/**
 * Reads a page of one partition with a single call to the log. `until` is an exclusive end, in any form of `from`.
 * Errors: 'overloaded', ClientGone, and those of `Caller.authorize`, `parseFrom` and `Log.read`.
 */
export async function readPartitionPage<Item extends Encoded>(
  caller: Caller,
  { topic, plan }: ReadTarget,
  request: PageRequest<Item>,
  until: string | undefined,
): Promise<PartitionPage<Item>> {
  const { log } = caller
  const need = readNeed(topic.name)
  caller.authorize(need)
  const [partition, start] = onlyPosition(plan)
  const freshness = request.freshnessOf(partition)
  const offsetOf = (position: StartPosition) =>
    position.kind === 'offset' ? position.offset : log.resolve(topic, partition, position, freshness)
  const fromOffset = await offsetOf(start)
  const context = { topic, partitions: [partition], fallback: 'latest' } as const
  const end = until === undefined ? undefined : parseFrom(until, context).get(partition)
  const untilOffset = end === undefined ? Infinity : await offsetOf(end)
  const { recordsMax, bytesMax } = request
  const read = (waitMs: number, signal?: AbortSignal) =>
    log.read({ topic, partition, fromOffset, recordsMax, bytesMax, waitMs, signal, freshness })
  const waitThenRead = (signal: AbortSignal) =>
    read(request.waitMs, signal).catch((error: unknown) => {
      if (!signal.aborted || (error instanceof SynodError && error !== signal.reason)) throw error
      // The wait was interrupted, so return the records that are available now.
      checkConnected(caller.account)
      return read(0)
    })
  const waits = request.waitMs > 0 && fromOffset < untilOffset
  const result = await (waits ? whileWaiting(caller, need, request, waitThenRead) : read(0))

  const page = new PageItems<Item>(request)
  const nextOffset = await fillFrom(caller, page, request, { partition, fromOffset, untilOffset, result })
  caller.authorizeAgain(need)
  const isComplete = page.room.recordsMax === 0 || (nextOffset === untilOffset && nextOffset > fromOffset)
  const isImmutable =
    isComplete && start.kind === 'offset' && end?.kind === 'offset' && !isCompacted(topic.config)
  const positions = new Map([[partition, nextOffset]])
  return {
    items: page.items,
    upToDate: nextOffset >= (isImmutable ? untilOffset : Math.min(untilOffset, knownEnd(result))),
    cursor: encodeCursor({ topicId: topic.id, isWholeTopic: false, positions, firstPartition: 0 }),
    partition,
    fromOffset,
    nextOffset,
    isImmutable,
    logStart: result.logStart,
    highWatermark: result.isPartial === true ? undefined : result.highWatermark,
  }
}

/** Reads a page of all partitions, visited round-robin. Errors: those of `readPartitionPage` and `resolveStart`. */
export async function readTopicPage<Item extends Encoded>(
  caller: Caller,
  { topic, plan, cursor }: ReadTarget,
  request: PageRequest<Item>,
): Promise<TopicPage<Item>> {
  const need = readNeed(topic.name)
  caller.authorize(need)
  // Plain offsets are validated later, when their partition is read.
  const unresolved = new Map([...plan].filter(([, { kind }]) => kind !== 'offset'))
  const found = await resolvePlan(caller, { topic, plan: unresolved }, request.freshnessOf)
  const positions = new Map<number, number>()
  for (const [partition, position] of plan)
    positions.set(partition, position.kind === 'offset' ? position.offset : found.get(partition)!)
  const first = cursor?.firstPartition ?? 0
  const round = { topic, positions, firstPartition: first < positions.size ? first : 0 }
  const places = caller.account.take('readers', positions.size)
  try {
    let page = await readRound(caller, round, request)
    if (page.items.length === 0 && request.waitMs > 0) {
      const wait = (signal: AbortSignal) => awaitAny(caller, round, request.waitMs, signal)
      page = await readRound(caller, await whileWaiting(caller, need, request, wait), request)
    }
    caller.authorizeAgain(need)
    return page
  } finally {
    places.release()
  }
}

/** The partitions of a whole topic, and where a page begins in each. */
interface Round {
  readonly topic: Topic
  readonly positions: ReadonlyMap<number, number>
  readonly firstPartition: number
}

interface PartitionRead {
  readonly partition: number
  readonly fromOffset: number
  readonly untilOffset: number
  readonly result: ReadResult
}

/** Reads each partition once, a few at a time, until the page is full. */
async function readRound<Item extends Encoded>(
  caller: Caller,
  round: Round,
  request: PageRequest<Item>,
): Promise<TopicPage<Item>> {
  const { topic } = round
  const page = new PageItems<Item>(request)
  const positions = new Map(round.positions)
  const count = positions.size
  let { firstPartition } = round
  let upToDate = true
  for (let at = 0; at < count && !page.isFull; at += CONCURRENT_READS_MAX) {
    const length = Math.min(CONCURRENT_READS_MAX, count - at)
    const { recordsMax, bytesMax } = page.room
    const share = { recordsMax, bytesMax: Math.ceil(bytesMax / length), waitMs: 0, signal: undefined }
    const reads = Array.from({ length }, async (_, index): Promise<PartitionRead> => {
      const partition = (round.firstPartition + at + index) % count
      const fromOffset = positions.get(partition)!
      const freshness = request.freshnessOf(partition)
      const result = await caller.log.read({ topic, partition, fromOffset, ...share, freshness })
      return { partition, fromOffset, untilOffset: Infinity, result }
    })
    for (const read of await Promise.all(reads)) {
      const countBefore = page.items.length
      const nextOffset = await fillFrom(caller, page, request, read, PARTITION_BYTES)
      positions.set(read.partition, nextOffset)
      upToDate &&= nextOffset >= knownEnd(read.result)
      if (!page.isFull) continue
      // A partition whose first record did not fit goes first on the next page. Otherwise it could starve.
      firstPartition = page.items.length > countBefore ? (read.partition + 1) % count : read.partition
      upToDate &&= count === 1
      break
    }
  }
  const cursor = encodeCursor({ topicId: topic.id, isWholeTopic: true, positions, firstPartition })
  return { items: page.items, upToDate, cursor }
}

/** Adds the records that fit, in the caller's turn, and returns the next offset. `extraBytes` makes that turn longer. */
async function fillFrom<Item extends Encoded>(
  { account }: Caller,
  page: PageItems<Item>,
  { encode }: PageRequest<Item>,
  { partition, fromOffset, untilOffset, result }: PartitionRead,
  extraBytes = 0,
): Promise<number> {
  const { batches } = result
  checkConnected(account)
  await encodingTurn(
    account,
    batches.reduce((sum, batch) => sum + batch.byteLength, extraBytes),
  )
  const upTo = (offset: number) => Math.max(fromOffset, Math.min(offset, untilOffset))
  for (const batch of batches)
    for (const record of batch.records) {
      if (record.offset < fromOffset) continue
      if (record.offset >= untilOffset || page.isFull || !page.add(encode(partition, record)))
        return upTo(record.offset)
    }
  return upTo(result.nextOffset)
}

/** The signal aborts when the client leaves, the caller loses its right, or the broker shuts down. */
async function whileWaiting<Result>(
  caller: Caller,
  need: Need,
  { left }: Pick<PageRequest<Encoded>, 'left'>,
  wait: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const { signal, release } = caller.interrupt(need, left)
  const result = await wait(signal).finally(release)
  checkConnected(caller.account)
  return result
}

/**
 * Resolves when any partition has a new record, or on timeout. Ignores errors, because the next read reports them. The
 * result includes the partitions that were added meanwhile.
 */
async function awaitAny(
  { log, ports }: Caller,
  round: Round,
  waitMs: number,
  ended: AbortSignal,
): Promise<Round> {
  const over = new AbortController()
  const signal = AbortSignal.any([over.signal, ended])
  // Each partition's read listens to this signal, and there can be a thousand.
  setMaxListeners(0, signal)
  let { topic } = round
  const positions = new Map(round.positions)
  let unwatch: (() => void) | undefined
  await new Promise((end) => {
    const wait = (partition: number, fromOffset: number) =>
      void log
        .read({ topic, partition, fromOffset, ...ONE_BATCH, waitMs, signal, isFollowing: true })
        .then(end, end)
    for (const [partition, fromOffset] of positions) wait(partition, fromOffset)
    unwatch = ports.topics.watch(topic.name, (changed) => {
      if (changed.id !== topic.id || changed.partitions.length <= positions.size) return
      topic = changed
      for (const { partition } of topic.partitions.slice(positions.size)) {
        positions.set(partition, 0)
        wait(partition, 0)
      }
    })
  })
  unwatch?.()
  over.abort()
  return { ...round, topic, positions }
}

function checkConnected(account: ConnectionAccount): void {
  if (account.isEnded) throw new ClientGone('The client disconnected before its page was read.')
}

function onlyPosition(plan: StartPlan): [number, StartPosition] {
  const [first] = plan
  invariant(first !== undefined && plan.size === 1, 'The target has exactly one partition.')
  return first
}

/** The offset at which a reader is up to date. */
function knownEnd({ highWatermark, isPartial }: ReadResult): number {
  return isPartial === true ? Infinity : highWatermark
}
