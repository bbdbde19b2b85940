import { skipBlank } from '../../../base/codec/json-syntax.ts'
import { ERRORS } from '../../../base/error-codes.ts'
import { hasCode, isChangeableRefusal, SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import type { IngestLine } from '../../service/produce/ingest-lane.ts'
import { findIngestTopic, Ingest } from '../../service/produce/ingest.ts'
import { partitionOfKey, type AppendOptions, type PlacedDraft } from '../../service/produce/plan.ts'
import { toProblem, type Problem } from '../problem.ts'
import { parseRecord } from '../records/batch-body.ts'
import { contextBytes, contextOf, withContext, type ContextHeaders } from '../records/inherited-headers.ts'
import { receiptJson } from '../records/receipts.ts'
import { isNdjsonType, namedContentType } from '../records/record-draft.ts'
import type { Exchange } from '../server/context.ts'
import { redirectedUnread, type RedirectQuery } from '../server/response.ts'
import { Inflow } from './inflow.ts'
import { IngestResponse } from './ingest-response.ts'
import { LineSplitter, type SourceLine } from './line-splitter.ts'

/**
 * Serves an ingest: reads a stream of NDJSON records, and responds with a stream of receipts in the same order. Rejects with a SynodError
 * only before the body is read. `IngestResponse` reports later failures.
 */
export async function serveIngest(
  exchange: Exchange,
  topicName: string,
  options: AppendOptions,
  query: RedirectQuery & { readonly receipts?: 'true' | 'false' | undefined },
): Promise<void> {
  checkType(exchange.incoming.headers['content-type'])
  const topic = await findIngestTopic(exchange, topicName, options)
  const { idempotency } = options
  // A Producer-Id pins all lines to one partition. An Idempotency-Key does not: each line is partitioned by its record key.
  const isPinned = idempotency?.kind === 'producer'
  const partitions = isPinned ? [partitionOfKey(topic, idempotency.id)] : topic.partitions.keys()
  if (redirectedUnread(exchange, query, topic, partitions)) return
  exchange.countStream()
  await new IngestRequest(exchange, topic, options, query.receipts !== 'false').run()
}

/** Throws 'unsupported-media-type' if the request names a content type other than NDJSON or plain bytes. */
function checkType(contentType: string | undefined): void {
  const named = namedContentType(contentType)
  if (named === undefined || named === 'application/octet-stream' || isNdjsonType(named)) return
  throw new SynodError('unsupported-media-type', `The body is '${named.slice(0, 100)}'.`, {
    hint: 'Send one record per line with Content-Type: application/x-ndjson, one JSON document to …/batches, or plain lines to …/lines.',
  })
}

/** One streaming NDJSON upload, from reading its first record to sending its last receipt. */
class IngestRequest {
  readonly #exchange: Exchange
  readonly #isIdempotent: boolean
  readonly #ingest: Ingest
  readonly #inflow: Inflow
  readonly #response: IngestResponse
  readonly #lines: LineSplitter
  /** The request's `traceparent`, copied into each record. Larger headers are not copied: the memory limit would not count the copies. */
  readonly #trace: ContextHeaders | undefined

  constructor(exchange: Exchange, topic: Topic, appendOptions: AppendOptions, wantsReceipts: boolean) {
    const { outgoing, options, service, account } = exchange
    this.#exchange = exchange
    this.#isIdempotent = appendOptions.idempotency !== undefined
    this.#ingest = new Ingest(exchange, topic, appendOptions, () => this.#sendReceipts())
    this.#inflow = new Inflow(exchange)
    const { timers } = options
    this.#response = new IngestResponse(outgoing, {
      options,
      pools: service.pools,
      account,
      timers,
      wantsReceipts,
    })
    this.#lines = new LineSplitter(options.requestBytesMax)
    this.#trace = contextOf({ headers: { traceparent: exchange.incoming.headers['traceparent'] } })
  }

  async run(): Promise<void> {
    const { options, requestId, awaitsContinue } = this.#exchange
    const ingest = this.#ingest
    // Lines that were read before an error are still stored.
    let readError: unknown
    try {
      this.#response.requestBody(awaitsContinue)
      await this.#read()
    } catch (error) {
      readError = error
    }
    await this.#storeAll()
    ingest.end()
    this.#inflow.end()
    const error = ingest.stopError ?? readError
    if (error === undefined && ingest.remaining.length === 0) return this.#response.end(ingest.acceptedCount)
    if (error !== undefined && !(error instanceof SynodError))
      options.log.error({ error, requestId }, 'An ingest failed')
    const problem = this.#problem(error)
    options.traffic.failed(problem.code)
    this.#response.fail(problem, this.#isIdempotent)
  }

  /** Reads until the body ends or the ingest stops. Throws 'request-timeout', 'overloaded', or the error of an invalid line. */
  async #read(): Promise<void> {
    const ingest = this.#ingest
    for (;;) {
      this.#checkClient()
      if (ingest.stopError !== undefined) return
      this.#response.checkCapacity()
      const chunk = this.#inflow.next({ isFull: ingest.isFull, heldBytes: this.#lines.heldBytes })
      if (chunk === 'none') await this.#inflow.change()
      else {
        for (const line of chunk === 'end' ? this.#lines.end() : this.#lines.push(chunk))
          try {
            const checking = this.#take(line)
            if (checking !== undefined) await checking
          } catch (error) {
            await this.#takeAgain(line, error)
          }
        if (chunk === 'end') return
        ingest.flush()
      }
    }
  }

  /**
   * Gives a rejected line a second try. An unknown partition may just have been added, so the metadata is refreshed first. A line that
   * breaks a topic setting may have been stored before the setting changed, if the client is resending an idempotent upload, so the log is
   * asked for its receipt. Later lines wait, because a second failure ends the upload.
   */
  async #takeAgain(line: SourceLine, error: unknown): Promise<void> {
    if (hasCode(error, 'partition-not-found')) {
      await this.#exchange.ports.topics.catchUp()
      return this.#take(line)
    }
    if (!this.#isIdempotent || !isChangeableRefusal(error)) throw error
    await this.#storeAll()
    await this.#take(line, error)
    await this.#storeAll()
    if (this.#ingest.stopError !== undefined) throw error
  }

  async #storeAll(): Promise<void> {
    this.#ingest.flush()
    while (!this.#ingest.isIdle) {
      this.#checkClient()
      await this.#inflow.change()
    }
  }

  #checkClient(): void {
    if (this.#inflow.isClientGone)
      this.#ingest.stop(new SynodError('request-timeout', 'The client disconnected before its body ended.'))
  }

  /** Parses a line and queues its record for appending. If the line is invalid, throws an error with its line number. */
  #take(line: SourceLine, refusal?: SynodError): Promise<void> | undefined {
    if (skipBlank(line.source, 0) === line.source.length) {
      this.#inflow.give(line.byteCount)
      return undefined
    }
    this.#response.holdHead()
    try {
      return this.#ingest
        .add(this.#traced(parseRecord(line.source)), line, refusal)
        ?.catch(throwAtLine.bind(undefined, line))
    } catch (error) {
      return throwAtLine(line, error)
    }
  }

  #traced(placed: PlacedDraft): PlacedDraft {
    if (this.#trace === undefined) return placed
    this.#exchange.meter.pay('produceBytesPerSecond', contextBytes(this.#trace))
    return { ...placed, draft: withContext(placed.draft, this.#trace) }
  }

  #sendReceipts(): void {
    let text = ''
    let byteCount = 0
    for (const line of this.#ingest.takeStored()) {
      text += `${receiptJson(this.#ingest.topic, line.receipt!)}\n`
      byteCount += line.byteCount
    }
    this.#inflow.give(byteCount)
    this.#response.sendReceipts(text)
    this.#inflow.wake()
  }

  /**
   * Builds the problem document of a failed ingest, with the number of receipts (`accepted`) and the first line that has none. If later
   * lines may have been stored, the code is 'partial-append', and the document lists each line's result.
   */
  #problem(ending: unknown): Problem {
    const { requestId, path } = this.#exchange
    const { topic, remaining, acceptedCount: accepted } = this.#ingest
    const problemOf = (error: unknown) => toProblem(error, requestId, path, this.#isIdempotent)
    const [first] = remaining
    if (first === undefined) return { ...problemOf(ending), accepted }
    const lastTouched = remaining.findLastIndex((line, index) => index > 0 && mayBeStored(line))
    if (lastTouched === -1) return { ...problemOf(first.error ?? ending), line: first.number, accepted }
    const results = remaining
      .slice(0, lastTouched + 1)
      .map(({ receipt, error }): unknown =>
        receipt === undefined
          ? { problem: problemOf(error ?? ending) }
          : JSON.parse(receiptJson(topic, receipt)),
      )
    const partial = new SynodError(
      'partial-append',
      `Line ${first.number} was not stored, but later lines may have been.`,
      {
        hint: '`results` begins with this line. Resend the lines that have a problem there, and all lines after the last result.',
        facts: { results },
      },
    )
    return { ...problemOf(partial), line: first.number, accepted }
  }
}

function throwAtLine({ number }: SourceLine, error: unknown): never {
  if (!(error instanceof SynodError)) throw error
  const { code, message, hint, facts, retryAfterMs } = error
  throw new SynodError(code, `Line ${number}: ${message}`, {
    hint,
    facts: { ...facts, line: number },
    retryAfterMs,
  })
}

function mayBeStored({ receipt, error }: IngestLine): boolean {
  return (
    receipt !== undefined || (error instanceof SynodError && ERRORS[error.code].sideEffects === 'possible')
  )
}
