import { mapConcurrently } from '../../../base/collections.ts'
import { SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { survivingEnd } from '../../../base/terms.ts'
import type { Freshness, Log } from '../../../services/log/port/log.ts'
import type { Selection } from '../../../services/log/port/selection.ts'
import type { Caller } from '../caller.ts'
import { offsetAfterTrim, ONE_BATCH, retryFor, trimmedTo } from '../log-reads.ts'
import { findPartition, findTopic, findTopicWith } from '../topics.ts'
import type { Cursor } from './cursor.ts'
import type { Ends } from './end.ts'
import { findKeyPartitions, type ReadScope } from './key-partitions.ts'
import { allowedSelection, readNeed } from './key-readers.ts'
import { PositionSearch } from './position-search.ts'
import { PARTITION_BYTES, READER_SCHEDULER } from './scheduler.ts'
import { isCursor, type StartPlan } from '../../../services/log/port/plain-from.ts'
import { cursorIn, fromCursor, parseFrom, parseUntil } from './start-position.ts'
import { checkUntilTombstone, followsTombstone, UNTIL_TOMBSTONE } from './tombstone.ts'

/** How long to retry resolving a start position: as long as a write waits for a leader. The client can then try another broker. */
const RETRY_FOR_MS = 1_500
/** Limits concurrent lookups, because a topic can have a thousand partitions. */
const CONCURRENT_LOOKUPS_MAX = 32

/** The consistency that a request requires in each partition. */
export type FreshnessOf = (partition: number) => Freshness | undefined

export interface TargetRequest {
  readonly topicName: string
  /** Default: all partitions. */
  readonly partitions: readonly number[] | undefined
  /** The start position as the client wrote it, such as `earliest`, `-10`, `0@17,1@12`, a time or `cursor:…`. */
  readonly from: string | undefined
  /** The default for `from`. With `until`, a read begins at its far end instead. */
  readonly fallback: 'earliest' | 'latest'
  /** The end position (exclusive), in the forms of `from`, or `tombstone`. */
  readonly until?: string | undefined
  readonly isBackward?: boolean | undefined
  /** The selection as the caller sent it. */
  readonly selection?: Selection | undefined
}

/** What a page or a subscription reads: the topic, the start position in each partition, and the selection. */
export interface ReadTarget extends ReadScope {
  readonly topic: Topic
  readonly plan: StartPlan
  /** Where the read ends in each partition, if it has named an end. */
  readonly until?: StartPlan | undefined
  /** The read ends at the tombstone of its one key instead. */
  readonly endsAtTombstone?: boolean | undefined
  /** The cursor that the start positions come from, if any. */
  readonly cursor: Cursor | undefined
  /** Every read of this target returns only the records that match. */
  readonly selection?: Selection | undefined
}

/** Why a reader does not continue where it stopped. `lost` counts the records that it missed. */
export type ReadReset =
  | { readonly reason: 'offset-trimmed'; readonly lost: number }
  | { readonly reason: 'topic-deleted' | 'offset-out-of-range' | 'history-lost' }

/** Where a subscription begins. */
export interface ReadStart extends ReadScope, Pick<ReadTarget, 'topic' | 'selection'> {
  /** The next offset of each partition. */
  readonly positions: ReadonlyMap<number, number>
  readonly ends?: Ends | undefined
  /** Where the tombstone lies, for a read that ends at it. */
  readonly tombstone?: 'ahead' | 'behind' | undefined
  /** For such a read: the partitions that it starts at `earliest`. */
  readonly fromEarliest?: readonly number[] | undefined
  readonly reset?: ReadReset | undefined
  /** The search for the last N matches has reached its bounds, so the subscription begins with fewer. */
  readonly olderMayExist?: true | undefined
}

/** Authorizes a read, finds its topic, and parses its selection and start position. An unknown partition is 'partition-not-found'. */
export async function findTarget(caller: Caller, request: TargetRequest): Promise<ReadTarget> {
  const { topicName, from, isBackward = false } = request
  const selection = allowedSelection(caller, topicName, request.selection)
  const endsAtTombstone = request.until === UNTIL_TOMBSTONE
  if (endsAtTombstone) checkUntilTombstone(isBackward, selection)
  const highest = request.partitions?.reduce((a, b) => Math.max(a, b), 0) ?? 0
  let topic = await findTopicWith(caller, topicName, highest)
  const cursor = cursorIn(from)
  // A cursor from another broker may refer to a term or to partitions that this broker has not learned yet.
  const isNewer = (given: Cursor | undefined) =>
    given !== undefined &&
    (survivingEnd(topic, given.term, 0) === undefined ||
      Math.max(...given.positions.keys()) >= topic.partitions.length)
  if (isNewer(cursor) || isNewer(cursorIn(request.until)))
    topic = await findTopic(caller, topicName, { linearizable: true })
  const named = request.partitions?.map((partition) => findPartition(topic, partition))
  const partitions = named ?? [...topic.partitions.keys()]
  const [first, last] = isBackward ? (['latest', 'earliest'] as const) : (['earliest', 'latest'] as const)
  const nowMs = caller.wallMs()
  const start = parseFrom(from, {
    topic,
    partitions,
    nowMs,
    fallback: request.until === undefined ? request.fallback : first,
    unread: first,
  })
  const until =
    request.until === undefined || endsAtTombstone
      ? undefined
      : parseUntil(request.until, { topic, partitions, nowMs, fallback: last })
  const isWholeTopic = named === undefined
  const keyPartitions = isWholeTopic
    ? selection && (await findKeyPartitions(caller, topic, selection, start))
    : undefined
  const plan = keyPartitions?.narrow(start) ?? start
  const end = until && (keyPartitions?.narrow(until) ?? until)
  caller.meter.payPartitions(plan.size + (end?.size ?? 0))
  return { topic, plan, until: end, endsAtTombstone, isWholeTopic, keyPartitions, cursor, selection }
}

/**
 * Resolves each start position to an offset. Call it before the response begins, so that 'latest' is fixed before the client sees that it
 * is subscribed. Errors: 'offset-trimmed', 'offset-out-of-range', 'topic-deleted', 'no-leader', 'replica-behind', 'overloaded',
 * 'search-too-long'.
 */
export async function resolveStart(
  caller: Caller,
  target: ReadTarget,
  freshnessOf?: FreshnessOf,
): Promise<ReadStart> {
  const { topic, isWholeTopic, keyPartitions, selection } = target
  caller.authorize(readNeed(topic.name, selection))
  const ends = target.until && (await resolveEnds(caller, target, freshnessOf))
  const search = new PositionSearch(caller, topic, selection)
  const positions = await resolvePlan(caller, { ...target, search }, freshnessOf, ends ?? true)
  return withTombstone(caller, target, {
    topic,
    isWholeTopic,
    keyPartitions,
    selection,
    ends,
    positions,
    olderMayExist: search.olderMayExist,
  })
}

async function withTombstone(caller: Caller, target: ReadTarget, start: ReadStart): Promise<ReadStart> {
  if (target.endsAtTombstone !== true) return start
  const look = () => followsTombstone(caller, target, start.positions)
  const isBehind = await retryFor(RETRY_FOR_MS, caller.options.timers, look)
  const fromEarliest = [...target.plan.keys()].filter((each) => target.plan.get(each)!.kind === 'earliest')
  return { ...start, fromEarliest, tombstone: isBehind ? 'behind' : 'ahead' }
}

/** Resolves `until` to offsets, for an authorized caller. An offset may lie beyond the log: the read then waits for it. */
export async function resolveEnds(
  caller: Caller,
  target: ReadTarget,
  freshnessOf?: FreshnessOf,
): Promise<Ends> {
  const { topic, selection } = target
  const search = new PositionSearch(caller, topic, selection)
  const ends = await resolvePlan(caller, { topic, plan: target.until!, search }, freshnessOf, false)
  // An end that is too late would return records that the reader has excluded.
  if (search.olderMayExist)
    throw new SynodError(
      'search-too-long',
      'The search has not found the last matches, before which `until` ends the read.',
    )
  return ends
}

/** Like `resolveStart`, but a cursor continues after the records that were trimmed. A trimmed explicit offset is still an error. */
export async function resumeStart(
  caller: Caller,
  target: ReadTarget,
  freshnessOf?: FreshnessOf,
): Promise<ReadStart> {
  // Usually nothing is trimmed, so try all partitions together first.
  try {
    return await resolveStart(caller, target, freshnessOf)
  } catch (error) {
    if (target.cursor === undefined || trimmedTo(error) === undefined) throw error
  }
  const { topic, isWholeTopic, keyPartitions, plan, selection } = target
  const positions = new Map<number, number>()
  const ends = target.until && (await resolveEnds(caller, target, freshnessOf))
  let lost = 0
  for (const [partition, position] of plan) {
    const resolving = resolvePlan(
      caller,
      { topic, plan: new Map([[partition, position]]) },
      freshnessOf,
      ends ?? true,
    )
    // A sparse cursor has no offset in the partitions that it leaves out.
    if (position.kind !== 'offset') {
      positions.set(partition, (await resolving).get(partition)!)
      continue
    }
    const offset = await resolving.then(
      () => position.offset,
      (error: unknown) => offsetAfterTrim(error, position.offset),
    )
    positions.set(partition, offset)
    lost += Math.max(0, Math.min(offset, ends?.get(partition) ?? offset) - position.offset)
  }
  return withTombstone(caller, target, {
    topic,
    isWholeTopic,
    keyPartitions,
    selection,
    positions,
    ends,
    reset: lost === 0 ? undefined : { reason: 'offset-trimmed', lost },
  })
}

/**
 * Resolves the start for a client that cannot replace a bad cursor, such as an EventSource. A cursor that is out of range or from a deleted
 * topic restarts at the earliest record. If a recovery lost records before the cursor, reading resumes where the loss began.
 */
export async function resumeOrRestart(
  caller: Caller,
  request: TargetRequest,
  freshnessOf: FreshnessOf,
): Promise<ReadStart> {
  try {
    return await resumeStart(caller, await findTarget(caller, request), freshnessOf)
  } catch (error) {
    if (!(error instanceof SynodError) || !isCursor(request.from)) throw error
    const reason = error.code
    if (reason !== 'topic-deleted' && reason !== 'offset-out-of-range' && reason !== 'history-lost')
      throw error
    const from = reason === 'history-lost' ? fromCursor(error.facts['cursor'] as string) : 'earliest'
    const start = await resumeOrRestart(caller, { ...request, from }, freshnessOf)
    return { ...start, reset: { reason } }
  }
}

/**
 * Resolves start positions to offsets, for an authorized caller. Pages turn off `checksOffsets`, as their own read validates them. Given
 * the read's ends, it does not check a partition that is finished, because a trim there loses nothing. A read with a selection passes
 * its `search`.
 */
export async function resolvePlan(
  caller: Caller,
  target: Pick<ReadTarget, 'topic' | 'plan'> & { readonly search?: PositionSearch },
  freshnessOf?: FreshnessOf,
  checksOffsets: boolean | Ends = true,
): Promise<ReadonlyMap<number, number>> {
  const { account, log, options } = caller
  const { topic, plan, search = new PositionSearch(caller, topic, undefined) } = target
  const waiting = [...plan].filter(
    ([partition, position]) =>
      position.kind !== 'offset' ||
      (typeof checksOffsets === 'boolean' ? checksOffsets : checksOffsets.get(partition) !== position.offset),
  )
  const claim = account.take('readers', waiting.length)
  const offsets = new Map<number, number>()
  for (const [partition, position] of plan)
    offsets.set(partition, position.kind === 'offset' ? position.offset : 0)
  await mapConcurrently(waiting, CONCURRENT_LOOKUPS_MAX, async ([partition, position]) => {
    if (plan.size > 1) await READER_SCHEDULER.enter(PARTITION_BYTES, account.turn)
    if (claim.amount === 0) throw claim.pool.overloaded()
    const freshness = freshnessOf?.(partition)
    const attempt = () =>
      position.kind === 'offset'
        ? checkedOffset(log, topic, [partition, position.offset], freshness)
        : search.offsetOf(partition, position, freshness)
    offsets.set(partition, await retryFor(RETRY_FOR_MS, options.timers, attempt))
  }).finally(() => claim.release())
  return offsets
}

/** Validates an explicit offset by reading it, which fails if it is trimmed or out of range. */
async function checkedOffset(
  log: Log,
  topic: Topic,
  [partition, offset]: readonly [number, number],
  freshness: Freshness | undefined,
): Promise<number> {
  await log.read({ topic, partition, fromOffset: offset, ...ONE_BATCH, freshness })
  return offset
}
