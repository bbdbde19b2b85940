import type { IncomingMessage } from 'node:http'
import type { OutgoingHttpHeaders } from 'node:http'

import { SynodError } from '../../errors.ts'
import type { Idempotency, RecordDraft } from '../../types/record.ts'
import type { Topic } from '../../types/topic.ts'
import type { AppendReceipt } from '../ports.ts'
import { timeText } from './record-json.ts'
import type { Admission } from '../server/byte-budget.ts'
import { choice, type Query } from '../server/request.ts'
import type { RequestContext } from '../server/context.ts'
import { expectedOffsetOf, idempotencyOf, placementKey } from './idempotency.ts'
import type { StickyPartitioner } from './partition-choice.ts'
import { namedPartition, partitionOfKey } from './partition-choice.ts'
import { draftBytes } from './record-draft.ts'
import type { TopicCreator } from './topic-lookup.ts'

/** State that all produce requests share. */
export interface ProduceParts {
  readonly creator: TopicCreator
  readonly sticky: StickyPartitioner
  readonly admission: Admission
}

export interface ProduceInput {
  readonly query: Query
  readonly body: Buffer
  readonly parts: ProduceParts
}

/** Options that apply to all records of one request. */
export interface AppendOptions {
  readonly idempotency: Idempotency | undefined
  readonly expectedOffset: number | undefined
  readonly acks: 'majority' | 'all'
}

/** A record and its explicit partition, if it has one. */
export interface PlacedDraft {
  readonly draft: RecordDraft
  readonly partition: number | undefined
}

/** How long the gateway waits beyond the log's own timeout. */
const DEADLINE_GRACE_MS = 1_000

/** Errors: 'invalid-parameter'. */
export function parseAppendOptions(
  request: IncomingMessage,
  search: string,
  { query, body }: Pick<ProduceInput, 'query' | 'body'>,
): AppendOptions {
  return {
    acks: choice(query, 'acks', ['majority', 'all']) ?? 'majority',
    idempotency: idempotencyOf(request, search, body),
    expectedOffset: expectedOffsetOf(request),
  }
}

/**
 * Uses the first that exists: the explicit partition, the record's key, the request's idempotency key or producer id
 * (so that a retry reaches the same partition), `fallback`. Errors: 'partition-not-found', 'invalid-parameter'.
 */
export function choosePartition(
  { draft, partition }: PlacedDraft,
  topic: Topic,
  appendOptions: AppendOptions,
  fallback: () => number,
): number {
  if (partition !== undefined) return namedPartition(topic, partition)
  const key = draft.key ?? placementKey(appendOptions.idempotency)
  if (key !== undefined) return partitionOfKey(topic, key)
  if (appendOptions.expectedOffset !== undefined && topic.partitions.length > 1)
    throw new SynodError(
      'invalid-parameter',
      'Expected-Offset applies to one partition, but the request names none.',
      {
        hint: 'Name the partition, or give the record a key.',
      },
    )
  return fallback()
}

/**
 * The partitions that the records may go to. Lazy, because only requests that allow a redirect need them. Errors: as
 * `choosePartition`.
 */
export function* possiblePartitions(
  placed: readonly PlacedDraft[],
  topic: Topic,
  appendOptions: AppendOptions,
): Iterable<number> {
  const needsFallback = ({ draft, partition }: PlacedDraft) =>
    partition === undefined &&
    draft.key === undefined &&
    placementKey(appendOptions.idempotency) === undefined
  if (placed.some(needsFallback)) yield* topic.partitions.keys()
  else yield* new Set(placed.map((record) => choosePartition(record, topic, appendOptions, () => 0)))
}

/** `pointer` identifies the record within a batch. Errors: 'record-too-large'. */
export function checkSize(
  draft: RecordDraft,
  limits: { readonly bytesMax: number; readonly pointer: string },
): void {
  const byteCount = draftBytes(draft)
  if (byteCount <= limits.bytesMax) return
  throw new SynodError('record-too-large', `The record${limits.pointer} has ${byteCount} bytes.`, {
    hint: `A record of this topic has at most ${limits.bytesMax} bytes: split it, or raise recordBytesMax with PATCH.`,
    facts: { recordBytesMax: limits.bytesMax },
  })
}

export function recordBytesMax(context: RequestContext, topic: Topic): number {
  return Math.min(context.options.recordBytesMax, topic.config.recordBytesMax)
}

/**
 * Appends records to one partition. Errors: as `Log.append`, and 'outcome-unknown' if the log misses its own timeout.
 */
export function append(
  context: RequestContext,
  topic: Topic,
  appendOptions: AppendOptions,
  part: { readonly partition: number; readonly drafts: readonly RecordDraft[] },
): Promise<AppendReceipt> {
  return new Promise((resolve, reject) => {
    const timeoutMs = context.options.produceTimeoutMs + DEADLINE_GRACE_MS
    const timer = setTimeout(() => {
      reject(
        new SynodError(
          'outcome-unknown',
          `Partition ${part.partition} did not respond within ${timeoutMs} ms.`,
        ),
      )
    }, timeoutMs)
    // The timer must not keep a stopped broker's process alive.
    timer.unref()
    const startedAtMs = performance.now()
    const settle =
      <T>(pass: (value: T) => void) =>
      (value: T): void => {
        clearTimeout(timer)
        context.options.stages.append(performance.now() - startedAtMs)
        pass(value)
      }
    const { idempotency, expectedOffset, acks } = appendOptions
    context.ports.log
      .append({ topic, partition: part.partition, records: part.drafts, idempotency, expectedOffset, acks })
      .then(settle(resolve), settle(reject))
  })
}

export type StoredAt = Omit<AppendReceipt, 'leader'>

/** The receipt of one record, as JSON. Topic names need no escaping. */
export function receiptJson(
  topic: Topic,
  partition: number,
  stored: { readonly receipt: StoredAt; readonly index: number; readonly draft: RecordDraft },
): string {
  const { receipt, index, draft } = stored
  const offset = receipt.baseOffset === undefined ? '' : `"offset":${receipt.baseOffset + index},`
  const timestamp = timeText(draft.timestampMs ?? receipt.appendedAtMs)
  return (
    `{"topic":"${topic.name}","partition":${partition},${offset}` +
    `"timestamp":"${timestamp}","duplicate":${receipt.duplicate}}`
  )
}

/** Sets Synod-Leader if one broker leads all partitions involved, and Idempotency-Replayed if nothing was new. */
export function producedHeaders(
  receipts: readonly AppendReceipt[],
  appendOptions: AppendOptions,
): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = {}
  const leader = receipts[0]?.leader
  if (leader !== undefined && receipts.every((receipt) => receipt.leader === leader))
    headers['Synod-Leader'] = String(leader)
  if (appendOptions.idempotency?.kind === 'key' && receipts.every(({ duplicate }) => duplicate))
    headers['Idempotency-Replayed'] = 'true'
  return headers
}
