import type { IncomingMessage, ServerResponse } from 'node:http'

import { SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { SYSTEM_CLOCK, type Timers } from '../../../base/time/clock.ts'
import {
  allowsGaps,
  checkRecord,
  choosePartition,
  ingestProducer,
  parseAppendOptions,
  type PlacedDraft,
  type ProduceParts,
  type AppendOptions,
} from '../../service/produce/plan.ts'
import { parseRecord } from '../records/batch-body.ts'
import { skipBlank } from '../../../base/codec/json-syntax.ts'
import { partitionOfKey } from '../../service/topics.ts'
import type { RequestContext } from '../server/context.ts'
import { watchRequest } from '../../service/shared/long-requests.ts'
import { choice, type Query } from '../server/request.ts'
import { redirectedUnread } from '../server/response.ts'
import { namedContentType } from '../records/record-draft.ts'
import { Inflow } from './inflow.ts'
import { IngestResponse } from './ingest-response.ts'
import { Lane } from '../../service/produce/ingest-lane.ts'
import { LineSplitter, type SourceLine } from './line-splitter.ts'
import { ingestProblem, Receipts } from '../../service/produce/ingest.ts'

/** Reading pauses while this many records of one request have no receipt. */
export const INGEST_RECORDS_MAX = 10_000

const TYPES = ['application/x-ndjson', 'application/ndjson', 'application/jsonl']

export interface IngestInput {
  readonly query: Query
  readonly parts: ProduceParts
  /** The client waits for `100 Continue` before it sends its body. */
  readonly awaitsContinue: boolean
  readonly timers?: Timers
}

/**
 * POST /v1/topics/{topic}/ingest: a stream of record lines in, and a stream of receipt lines out, in the same order.
 * Rejects with a SynodError only before the body is read. `IngestResponse` reports later failures.
 */
export async function handleIngest(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  input: IngestInput,
): Promise<void> {
  checkType(request.headers['content-type'])
  const appendOptions = ingestAppendOptions(request, context, input)
  const wantsReceipts = choice(input.query, 'receipts', ['true', 'false']) !== 'false'
  const topic = await input.parts.creator.findOrCreate(context, context.params[0] ?? '')
  const { idempotency } = appendOptions
  // With an Idempotency-Key, each line is still partitioned by its own key.
  const isPlaced = idempotency?.kind === 'producer'
  const partitions = isPlaced ? [partitionOfKey(topic, idempotency.id)] : topic.partitions.keys()
  const { query } = input
  if (redirectedUnread(request, response, context, { query, topic, partitions })) return
  const ended = watchRequest(context, response, 'stream')
  ended.throwIfAborted()
  const timers = input.timers ?? SYSTEM_CLOCK
  const inflow = new Inflow(request, response, context, { timers, ended })
  const answer = new IngestResponse(response, { ...context, timers, wantsReceipts })
  answer.requestBody(input.awaitsContinue)
  await new Ingest(answer, { context, timers, appendOptions, topic, inflow, parts: input.parts }).run()
}

/** Errors: 'invalid-parameter'. */
function ingestAppendOptions(
  request: IncomingMessage,
  context: RequestContext,
  { query }: IngestInput,
): AppendOptions {
  const appendOptions = parseAppendOptions(request, context.search, { query, body: Buffer.alloc(0) })
  if (allowsGaps(appendOptions))
    throw new SynodError(
      'invalid-parameter',
      'An ingest numbers each line, so it cannot use Producer-Gaps.',
      { hint: 'Send the records to …/batches.' },
    )
  if (appendOptions.idempotency?.kind !== 'key' || appendOptions.expectedOffset === undefined)
    return appendOptions
  throw new SynodError('invalid-parameter', 'The ingest has an Idempotency-Key and an Expected-Offset.', {
    hint: 'Expected-Offset applies to one partition: send it with Producer-Id, or without either.',
  })
}

/** Replaces an idempotency key with a producer. See `ingestProducer`. */
function laneAppendOptions(appendOptions: AppendOptions): AppendOptions {
  const { idempotency } = appendOptions
  return idempotency?.kind === 'key'
    ? { ...appendOptions, idempotency: ingestProducer(idempotency.key) }
    : appendOptions
}

/** Errors: 'unsupported-media-type'. */
function checkType(contentType: string | undefined): void {
  const named = namedContentType(contentType)
  if (named === undefined) return
  if (TYPES.includes((named.split(';', 1)[0] ?? '').trim().toLowerCase())) return
  throw new SynodError('unsupported-media-type', `The body is '${named.slice(0, 100)}'.`, {
    hint: 'Send one record per line with Content-Type: application/x-ndjson, or one JSON document to …/batches.',
  })
}

interface IngestParts {
  readonly context: RequestContext
  readonly timers: Timers
  readonly appendOptions: AppendOptions
  readonly topic: Topic
  readonly inflow: Inflow
  readonly parts: ProduceParts
}

/** One ingest, from its first line to its last receipt. */
class Ingest {
  readonly #response: IngestResponse
  readonly #parts: IngestParts
  readonly #lines: LineSplitter
  readonly #receipts = new Receipts()
  readonly #lanes = new Map<number, Lane>()
  #topic: Topic
  /** The partition for all lines of this request that have no key. */
  #fallback: number | undefined
  /** Why reading stopped. Lines that were already read are still stored. */
  #readError: unknown
  /** Why appending stopped. */
  #stopError: unknown

  constructor(response: IngestResponse, parts: IngestParts) {
    this.#response = response
    this.#parts = parts
    this.#topic = parts.topic
    this.#lines = new LineSplitter(parts.context.options.requestBytesMax)
  }

  async run(): Promise<void> {
    const { inflow, context, appendOptions } = this.#parts
    // If the topic is deleted or recreated, the log rejects the append.
    const unwatch = context.ports.topics.watch(this.#topic.name, (topic) => {
      if (topic.id === this.#topic.id) this.#topic = topic
    })
    try {
      await this.#read()
    } catch (error) {
      this.#readError = error
    }
    for (const lane of this.#lanes.values()) lane.pump()
    while (![...this.#lanes.values()].every((lane) => lane.isIdle)) {
      this.#checkEnd()
      await inflow.change()
    }
    unwatch()
    inflow.end()
    const error = this.#stopError ?? this.#readError
    if (error !== undefined && !(error instanceof SynodError))
      context.options.log.error({ error, requestId: context.requestId }, 'An ingest failed')
    const isIdempotent = appendOptions.idempotency !== undefined
    const problem = ingestProblem(context, this.#receipts, { error, isIdempotent })
    if (problem === undefined) return this.#response.end(this.#receipts.takenCount)
    context.options.traffic.failed(problem.code)
    this.#response.fail(problem, isIdempotent)
  }

  /** Reads until the body ends or the ingest stops. Errors: 'request-timeout', 'overloaded', and those of a line. */
  async #read(): Promise<void> {
    const { inflow, context } = this.#parts
    for (;;) {
      this.#checkEnd()
      if (this.#stopError !== undefined) return
      this.#response.checkRoom()
      const isFull =
        this.#receipts.count >= INGEST_RECORDS_MAX ||
        this.#receipts.byteCount >= context.options.ingestWindowBytesMax
      const chunk = inflow.next({ isFull, heldBytes: this.#lines.heldBytes })
      if (chunk === 'none') await inflow.change()
      else if (chunk === 'end') break
      else {
        for (const line of this.#lines.push(chunk)) this.#take(line)
        for (const lane of this.#lanes.values()) lane.pump()
      }
    }
    const last = this.#lines.end()
    if (last !== undefined) this.#take(last)
  }

  #checkEnd(): void {
    if (this.#stopError !== undefined) return
    const { ended, isClientGone } = this.#parts.inflow
    if (ended.aborted) this.#stopError = ended.reason
    else if (isClientGone)
      this.#stopError = new SynodError('request-timeout', 'The client disconnected before its body ended.')
  }

  /** Throws if the line is invalid. The error names the line's number. */
  #take(line: SourceLine): void {
    if (skipBlank(line.source, 0) === line.source.length) return this.#parts.inflow.give(line.byteCount)
    this.#response.holdHead()
    const { draft, partition } = this.#placed(line)
    const entry = { line: line.number, byteCount: line.byteCount, draft }
    this.#receipts.add(entry)
    this.#laneOf(partition).add(entry)
  }

  #placed(line: SourceLine): { readonly draft: PlacedDraft['draft']; readonly partition: number } {
    const { context, appendOptions, parts } = this.#parts
    try {
      const placed = parseRecord(line.source)
      checkRecord(context, this.#topic, placed.draft)
      const fallback = (): number => (this.#fallback ??= parts.sticky.next(this.#topic))
      // Lines without a key or partition stay in one partition, even if the topic grows meanwhile.
      const isFree = placed.partition === undefined && placed.draft.key === undefined
      const topic = isFree ? this.#parts.topic : this.#topic
      const partition = choosePartition(placed, topic, appendOptions, fallback)
      this.#checkLane(partition)
      return { draft: placed.draft, partition }
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      throw new SynodError(error.code, `Line ${line.number}: ${error.message}`, {
        hint: error.hint,
        facts: { ...error.facts, line: line.number },
      })
    }
  }

  /** Errors: 'invalid-parameter' if Producer-Seq or Expected-Offset spans several partitions. */
  #checkLane(partition: number): void {
    const { idempotency, expectedOffset } = this.#parts.appendOptions
    if (idempotency?.kind !== 'producer' && expectedOffset === undefined) return
    const [first] = this.#lanes.keys()
    if (first === undefined || first === partition) return
    const what = idempotency === undefined ? 'Expected-Offset' : 'Producer-Seq'
    throw new SynodError(
      'invalid-parameter',
      `${what} applies to one partition, but earlier lines go to ${first}, this one to ${partition}.`,
      { hint: 'Send one request per partition, and set `partition` in each line.' },
    )
  }

  #laneOf(partition: number): Lane {
    const known = this.#lanes.get(partition)
    if (known !== undefined) return known
    const { context, timers, appendOptions } = this.#parts
    const lane = new Lane(partition, {
      context,
      timers,
      appendOptions: laneAppendOptions(appendOptions),
      isKeyed: appendOptions.idempotency?.kind === 'key',
      topic: () => this.#topic,
      isStopped: () => this.#stopError !== undefined,
      settled: (error) => this.#settled(error),
    })
    this.#lanes.set(partition, lane)
    return lane
  }

  #settled(error: unknown): void {
    this.#stopError ??= error
    const { inflow } = this.#parts
    const { text, byteCount } = this.#receipts.takeDue()
    inflow.give(byteCount)
    this.#response.sendReceipts(text)
    inflow.wake()
  }
}
