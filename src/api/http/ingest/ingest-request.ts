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
 * A stream of record lines in, and a stream of receipt lines out, in the same order. Rejects with a SynodError only before the
 * body is read. `IngestResponse` reports later failures.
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
  // With an Idempotency-Key, each line is still partitioned by its own key.
  const isPinned = idempotency?.kind === 'producer'
  const partitions = isPinned ? [partitionOfKey(topic, idempotency.id)] : topic.partitions.keys()
  if (redirectedUnread(exchange, query, topic, partitions)) return
  exchange.countStream()
  await new IngestRequest(exchange, topic, options, query.receipts !== 'false').run()
}

/** Errors: 'unsupported-media-type'. */
function checkType(contentType: string | undefined): void {
  const named = namedContentType(contentType)
  if (named === undefined || isNdjsonType(named)) return
  throw new SynodError('unsupported-media-type', `The body is '${named.slice(0, 100)}'.`, {
    hint: 'Send one record per line with Content-Type: application/x-ndjson, one JSON document to …/batches, or plain lines to …/lines.',
  })
}

/** One ingest over HTTP, from its first line to its last receipt. */
class IngestRequest {
  readonly #exchange: Exchange
  readonly #isIdempotent: boolean
  readonly #ingest: Ingest
  readonly #inflow: Inflow
  readonly #response: IngestResponse
  readonly #lines: LineSplitter
  /** Lines inherit only `traceparent`, whose size is fixed. The window counts the bytes of lines, so it would not bound larger copies. */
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

  /** Reads until the body ends or the ingest stops. Errors: 'request-timeout', 'overloaded', and those of a line. */
  async #read(): Promise<void> {
    const ingest = this.#ingest
    for (;;) {
      this.#checkClient()
      if (ingest.stopError !== undefined) return
      this.#response.checkRoom()
      const chunk = this.#inflow.next({ isFull: ingest.isFull, heldBytes: this.#lines.heldBytes })
      if (chunk === 'none') await this.#inflow.change()
      else if (chunk === 'end') break
      else {
        for (const line of this.#lines.push(chunk))
          try {
            this.#take(line)
          } catch (error) {
            await this.#takeAgain(line, error)
          }
        ingest.flush()
      }
    }
    const last = this.#lines.end()
    if (last === undefined) return
    try {
      this.#take(last)
    } catch (error) {
      await this.#takeAgain(last, error)
    }
  }

  /**
   * The line's partition may just have been added, or an earlier attempt may have stored a line that the topic now refuses. Later
   * lines wait, because the ingest ends here if neither is so.
   */
  async #takeAgain(line: SourceLine, error: unknown): Promise<void> {
    if (hasCode(error, 'partition-not-found')) {
      await this.#exchange.ports.topics.catchUp()
      return this.#take(line)
    }
    if (!this.#isIdempotent || !isChangeableRefusal(error)) throw error
    await this.#storeAll()
    this.#take(line, error)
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

  /** Throws if the line is invalid. The error names the line's number. */
  #take(line: SourceLine, refusal?: SynodError): void {
    if (skipBlank(line.source, 0) === line.source.length) return this.#inflow.give(line.byteCount)
    this.#response.holdHead()
    try {
      this.#ingest.add(this.#traced(parseRecord(line.source)), line, refusal)
    } catch (error) {
      if (!(error instanceof SynodError)) throw error
      throw new SynodError(error.code, `Line ${line.number}: ${error.message}`, {
        hint: error.hint,
        facts: { ...error.facts, line: line.number },
      })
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
   * The problem counts the receipts (`accepted`) and names the first line without one. If later lines are stored, or may be, it is
   * 'partial-append' and lists the result of each.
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

function mayBeStored({ receipt, error }: IngestLine): boolean {
  return (
    receipt !== undefined || (error instanceof SynodError && ERRORS[error.code].sideEffects === 'possible')
  )
}
