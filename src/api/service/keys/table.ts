import { hasCode, SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { SCAN_LIMITS, type Selection } from '../../../services/log/port/selection.ts'
import type { Caller } from '../caller.ts'
import { decodeCursor } from '../read/cursor.ts'
import { confirmRead, cursorAt, requireHistory } from '../read/history.ts'
import { allowedSelection, readNeed } from '../read/key-readers.ts'
import { PageItems, type PageRequest } from '../read/page.ts'
import { encodingTurn, PARTITION_BYTES } from '../read/scheduler.ts'
import { resolvePlan, type FreshnessOf } from '../read/start.ts'
import { findIndexedTopic } from './latest-values.ts'

export interface TablePageRequest<Item extends string | Uint8Array> extends Omit<
  PageRequest<Item>,
  'waitMs' | 'left'
> {
  readonly topicName: string
  readonly selection: Selection | undefined
  readonly pageToken: string | undefined
}

export interface TablePage<Item> {
  readonly items: readonly Item[]
  /** Undefined on the last page. */
  readonly nextPageToken: string | undefined
  /** The cursor from which to follow the changes made after this snapshot of latest values. It is the same on all pages. */
  readonly cursor: string
}

/** Where a page begins, and the end of each partition as the first page found it. */
interface TablePosition {
  readonly partition: number
  readonly offset: number
  readonly ends: ReadonlyMap<number, number>
}

/**
 * Reads a page of the latest value of each key. All pages show the topic as it was when the first page was read, so a subscription from the
 * returned cursor misses no change. Errors include 'invalid-cursor'.
 */
export async function readTablePage<Item extends string | Uint8Array>(
  caller: Caller,
  request: TablePageRequest<Item>,
): Promise<TablePage<Item>> {
  const { topicName, pageToken, encode } = request
  const { meter, ports, account } = caller
  const selection = allowedSelection(caller, topicName, request.selection)
  const topic = await findIndexedTopic(caller, topicName)
  const start =
    pageToken === undefined
      ? await firstPosition(caller, topic, request.freshnessOf)
      : positionOf(pageToken, topic)
  const { ends } = start
  let { partition, offset } = start
  const page = new PageItems<Item>(request)
  const { timers } = caller.options
  const deadlineMs = timers.nowMs() + SCAN_LIMITS.ms
  for (let scanned = 0; partition < ends.size;) {
    const untilOffset = ends.get(partition)!
    if (offset >= untilOffset) {
      partition++
      offset = 0
      continue
    }
    if (page.isFull || scanned >= SCAN_LIMITS.bytes || (scanned > 0 && timers.nowMs() > deadlineMs)) break
    const bounds = { fromOffset: offset, untilOffset, selection, ...page.remaining }
    const part = await ports.latest.scan({
      topic,
      partition,
      ...bounds,
      freshness: undefined,
      holder: meter.holder,
    })
    scanned += PARTITION_BYTES + part.scannedBytes
    // Charge only for bytes that were scanned but not returned. The returned records are charged when the response is sent.
    meter.pay('readBytesPerSecond', Math.max(0, part.scannedBytes - (part.batch?.byteLength ?? 0)))
    await encodingTurn(account, PARTITION_BYTES + part.scannedBytes)
    offset =
      part.batch?.records.find((record) => !page.add(encode(partition, record)))?.offset ?? part.nextOffset
  }
  confirmRead(caller, readNeed(topicName, selection), topic)
  const cursor = cursorAt(topic, { isWholeTopic: true, positions: ends, firstPartition: 0 })
  const nextPageToken = partition < ends.size ? `${partition}.${offset}.${cursor}` : undefined
  return { items: page.items, nextPageToken, cursor }
}

async function firstPosition(caller: Caller, topic: Topic, freshnessOf: FreshnessOf): Promise<TablePosition> {
  const plan = new Map(topic.partitions.map(({ partition }) => [partition, { kind: 'latest' } as const]))
  caller.meter.payPartitions(plan.size)
  return { partition: 0, offset: 0, ends: await resolvePlan(caller, { topic, plan }, freshnessOf) }
}

function positionOf(token: string, topic: Topic): TablePosition {
  const [, partition, offset, text] = /^(\d{1,3})\.(\d{1,15})\.(.+)$/.exec(token) ?? []
  const cursor = text === undefined ? undefined : decodeCursor(text)
  const hint = 'Start again without a page token.'
  try {
    if (cursor !== undefined) requireHistory(topic, cursor)
  } catch (error) {
    // The rest of this snapshot is gone, so the client cannot resume. The new hint tells it to start over.
    if (!hasCode(error, 'history-lost') && !hasCode(error, 'topic-deleted')) throw error
    throw new SynodError(error.code, error.message, { hint })
  }
  if (cursor?.isWholeTopic !== true || cursor.isSparse || cursor.positions.size !== topic.partitions.length)
    throw new SynodError('invalid-cursor', `'${token.slice(0, 80)}' is not a page token of this table.`, {
      hint,
    })
  return { partition: Number(partition), offset: Number(offset), ends: cursor.positions }
}
