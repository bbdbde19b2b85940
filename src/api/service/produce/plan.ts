import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'

import { createHash } from 'node:crypto'
import { requireLevel, SynodError } from '../../../base/errors.ts'
import type { Idempotency, RecordDraft } from '../../../services/log/port/record.ts'
import type { Topic } from '../../../base/topic.ts'
import type { AppendReceipt } from '../../../services/log/port/log.ts'
import type { Admission } from '../shared/admission.ts'
import type { RequestContext } from '../../http/server/context.ts'
import { choice, withoutToolParameters, type Query } from '../../http/server/request.ts'
import { draftBytes, draftsAtLevel } from '../../http/records/record-draft.ts'
import { timeText } from '../../http/records/timestamp.ts'
import { namedPartition, partitionOfKey, type StickyPartitioner, type TopicCreator } from '../topics.ts'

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

export function allowsGaps({ idempotency }: AppendOptions): boolean {
  return idempotency?.kind === 'producer' && idempotency.gaps === true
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
      { hint: 'Name the partition, or give the record a key.' },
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

/** Checks a record against its topic's settings. `index` is its position in a batch. Errors: 'record-too-large'. */
export function checkRecord(context: RequestContext, topic: Topic, draft: RecordDraft, index?: number): void {
  const bytesMax = Math.min(context.options.recordBytesMax, topic.config.recordBytesMax)
  const byteCount = draftBytes(draft)
  if (byteCount <= bytesMax) return
  const pointer = index === undefined ? '' : ` /records/${index}`
  throw new SynodError('record-too-large', `The record${pointer} has ${byteCount} bytes.`, {
    hint: `A record of this topic has at most ${bytesMax} bytes: split it, or raise recordBytesMax with PATCH.`,
    facts: { recordBytesMax: bytesMax },
  })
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
    const level = context.ports.cluster.featureLevel() ?? 1
    if (allowsGaps(appendOptions)) requireLevel(level, 2, 'Producer-Gaps')
    const records = draftsAtLevel(level, part.drafts)
    const timeoutMs = context.options.produceTimeoutMs + DEADLINE_GRACE_MS
    const timer = setTimeout(() => {
      const detail = `Partition ${part.partition} did not respond within ${timeoutMs} ms.`
      reject(new SynodError('outcome-unknown', detail))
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
    const { holder } = context.meter
    context.ports.log
      .append({ topic, partition: part.partition, records, idempotency, expectedOffset, acks, holder })
      .then(
        settle(resolve),
        settle((error: unknown) => reject(withPartition(error, part.partition))),
      )
  })
}

/** A worker whose output is already stored under its key builds its receipt from this fact. */
function withPartition(error: unknown, partition: number): unknown {
  if (!(error instanceof SynodError) || error.code !== 'idempotency-key-reused') return error
  return new SynodError(error.code, error.message, { hint: error.hint, facts: { ...error.facts, partition } })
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

/**
 * Sets Synod-Leader if one broker leads all partitions involved, Record-Slot if one slot holds all records, and
 * Idempotency-Replayed if nothing was new.
 */
export function producedHeaders(
  receipts: readonly AppendReceipt[],
  appendOptions: AppendOptions,
): OutgoingHttpHeaders {
  const headers: OutgoingHttpHeaders = {}
  const leader = receipts[0]?.leader
  if (leader !== undefined && receipts.every((receipt) => receipt.leader === leader))
    headers['Synod-Leader'] = String(leader)
  const slot = receipts.length === 1 ? receipts[0]?.slot : undefined
  if (slot !== undefined) headers['Record-Slot'] = String(slot)
  if (appendOptions.idempotency?.kind === 'key' && receipts.every(({ duplicate }) => duplicate))
    headers['Idempotency-Replayed'] = 'true'
  return headers
}

export const IDEMPOTENCY_KEY = /^[\x21-\x7e]{1,255}$/
const PRODUCER_ID = /^[\x21-\x7e]{1,64}$/
const PRODUCER_HEADERS = ['producer-id', 'producer-epoch', 'producer-seq'] as const

/**
 * The fingerprint covers everything that determines the stored records, so reusing a key for a different request is
 * detected. Fingerprints are stored in the log: do not change how they are computed. Errors: 'invalid-parameter'.
 */
function idempotencyOf(request: IncomingMessage, search: string, body: Buffer): Idempotency | undefined {
  const key = idempotencyKeyOf(request)
  const given = PRODUCER_HEADERS.filter((name) => request.headers[name] !== undefined)
  const gaps = single(request, 'producer-gaps') ?? 'false'
  if (gaps !== 'true' && gaps !== 'false')
    throw invalid(`'${gaps.slice(0, 80)}' is not a valid Producer-Gaps.`, 'Use true or false.')
  if (gaps === 'true' && given.length === 0)
    throw invalid(
      'The request has Producer-Gaps, but no producer.',
      'Add Producer-Id, Producer-Epoch and Producer-Seq.',
    )
  if (given.length === 0) return key === undefined ? undefined : keyed(request, key, search, body)
  if (key !== undefined)
    throw invalid('The request has an Idempotency-Key and a Producer-Id.', 'Use one of the two.')
  if (given.length < PRODUCER_HEADERS.length)
    throw invalid(
      `The request has only ${given.join(', ')}.`,
      'Send Producer-Id, Producer-Epoch and Producer-Seq together.',
    )
  const id = single(request, 'producer-id') ?? ''
  if (!PRODUCER_ID.test(id))
    throw invalid(`'${id.slice(0, 80)}' is not a valid Producer-Id.`, 'Use 1 to 64 visible ASCII characters.')
  return {
    kind: 'producer',
    id,
    epoch: count(request, 'producer-epoch'),
    seq: count(request, 'producer-seq'),
    ...(gaps === 'true' && { gaps: true }),
  }
}

/** The text that is hashed for a record without a key. */
function placementKey(idempotency: Idempotency | undefined): string | undefined {
  if (idempotency === undefined) return undefined
  return idempotency.kind === 'key' ? idempotency.key : idempotency.id
}

/**
 * An ingest may never end, so its body has no fingerprint. Instead its key becomes a producer id, and the lines of each
 * partition get sequence numbers. Clients cannot choose the same id, because it contains a space.
 */
export function ingestProducer(key: string): Idempotency {
  const id = `ingest ${createHash('sha256').update(key).digest('base64url')}`
  return { kind: 'producer', id, epoch: 0, seq: 0 }
}

/** Errors: 'invalid-parameter'. */
export function idempotencyKeyOf(request: IncomingMessage): string | undefined {
  const key = single(request, 'idempotency-key')
  if (key === undefined || IDEMPOTENCY_KEY.test(key)) return key
  throw invalid(
    `'${key.slice(0, 80)}' is not a valid Idempotency-Key.`,
    'Use 1 to 255 visible ASCII characters, such as a UUID.',
  )
}

function keyed(request: IncomingMessage, key: string, search: string, body: Buffer): Idempotency {
  const hash = createHash('sha256').update(
    `${(request.url ?? '').split('?', 1)[0]}\n${withoutToolParameters(search)}\n`,
  )
  const { rawHeaders } = request
  const headers: (readonly [name: string, value: string | undefined])[] = []
  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = (rawHeaders[index] ?? '').toLowerCase()
    if (name === 'content-type' || name.startsWith('record-')) headers.push([name, rawHeaders[index + 1]])
  }
  // Browsers and proxies reorder headers of different names, so a retry may arrive in another order.
  headers.sort(([one], [other]) => (one < other ? -1 : one > other ? 1 : 0))
  for (const [name, value] of headers) hash.update(`${name}:${value}\n`)
  return { kind: 'key', key, fingerprint: hash.update('\n').update(body).digest() }
}

function single(request: IncomingMessage, name: string): string | undefined {
  const value = request.headers[name]
  return Array.isArray(value) ? value.join(', ') : value
}

function count(request: IncomingMessage, name: string): number {
  const text = single(request, name) ?? ''
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(value)) return value
  throw invalid(`'${text.slice(0, 80)}' is not a valid ${name}.`, 'Use a non-negative integer.')
}

function expectedOffsetOf(request: IncomingMessage): number | undefined {
  return request.headers['expected-offset'] === undefined ? undefined : count(request, 'expected-offset')
}

function invalid(detail: string, hint: string): SynodError {
  return new SynodError('invalid-parameter', detail, { hint })
}
