import { hash } from 'node:crypto'

import { ERRORS } from '../../../base/error-codes.ts'
import { isChangeableRefusal, SynodError, type ErrorCode } from '../../../base/errors.ts'
import { ClientGone } from '../../service/caller.ts'
import {
  partitionOfKey,
  planAppend,
  withoutRecordRules,
  type AppendOptions,
  type AppendPlan,
} from '../../service/produce/plan.ts'
import { ProduceRequest } from '../../service/produce/write.ts'
import { HTTP_STATUS, RestatedError } from '../problem.ts'
import { contextBytes, contextOf } from '../records/inherited-headers.ts'
import { FEWER_LINES_HINT } from '../server/body-reader.ts'
import type { Exchange } from '../server/context.ts'
import type { KeyPointer } from './key-pointer.ts'
import { LINE_BATCH_BYTES, lineBatches, type LineRules } from './line-batches.ts'
import { linesFormatOf } from './split-body.ts'

export const LINES_MAX = 250_000
/** The limit on the total size of the headers that a request's records inherit. A `traceparent` alone always fits. */
const INHERITED_BYTES_MAX = 16 * 1024 * 1024
/** The worst-case parsing cost per byte of a body with very short lines, relative to a body with long lines. */
const SHORT_LINE_WEIGHT = 256
/** Errors that are sent as 503, so that a log shipper keeps its lines and retries until an operator has fixed the cause. */
const WORTH_WAITING: readonly ErrorCode[] = ['topic-closed', 'topic-read-only', 'upgrade-unfinished']

export interface LinesTarget {
  readonly topic: string
  readonly partition: number | undefined
  readonly priority: number | undefined
  readonly pointer: KeyPointer | undefined
  readonly options: AppendOptions
}

export interface LinesOutcome {
  /** The number of records stored, including those that an earlier attempt of this request stored. */
  accepted: number
  splitLines: number
  /** The number of stored records that were not duplicates from an earlier attempt. */
  newCount: number
}

/**
 * Validates all lines, then stores them one batch at a time. Throws ClientGone, 'batch-too-large', or any error from validating or
 * appending a batch, with the count of records stored so far in `accepted`. Transient errors have status 503.
 */
export async function storeLines(exchange: Exchange, target: LinesTarget): Promise<LinesOutcome> {
  const outcome = { accepted: 0, splitLines: 0, newCount: 0 }
  const format = linesFormatOf(exchange.incoming.headers['content-type'])
  const write = new ProduceRequest(exchange, target.topic, Math.min(exchange.body.length, LINE_BATCH_BYTES))
  try {
    const topic = await write.findTopic([target])
    const maxRecordBytes = Math.min(exchange.options.maxRecordBytes, topic.config.maxRecordBytes)
    const rules = {
      topic,
      format,
      maxRecordBytes,
      pointer: target.pointer,
      context: contextOf(exchange.incoming),
    }
    let plans = planner(exchange, target, rules)
    let refusal: SynodError | undefined
    try {
      await checkAll(exchange, plans(), rules, write)
      // All lines match the schema, so the second pass does not check them again.
      if (topic.config.schema !== null)
        plans = planner(exchange, target, {
          ...rules,
          topic: { ...topic, config: { ...topic.config, schema: null } },
        })
    } catch (error) {
      if (target.options.idempotency === undefined || !isChangeableRefusal(error)) throw error
      refusal = error
      const lenient = { topic: withoutRecordRules(topic), maxRecordBytes: exchange.options.maxRecordBytes }
      plans = planner(exchange, target, { ...rules, ...lenient })
    }
    for await (const { plan, splitCount } of plans()) {
      await storeBatch(write, { ...plan, topic, refusal }, outcome)
      outcome.splitLines += splitCount
    }
    return outcome
  } catch (error) {
    throw error instanceof SynodError ? forShippers(error, outcome.accepted) : error
  } finally {
    write.end()
  }
}

type PlannedBatches = ReturnType<ReturnType<typeof planner>>

/** Returns a generator of the batches to append. Each call parses the body again, which is cheaper than keeping 300 bytes per record. */
function planner(exchange: Exchange, { partition, priority, options }: LinesTarget, rules: LineRules) {
  const { service, account, body, outgoing } = exchange
  const { topic } = rules
  const key = options.idempotency?.kind === 'key' ? options.idempotency : undefined
  // Lines without a key all go to one partition, and an idempotent retry chooses the same one.
  const free = partition ?? (key === undefined ? service.sticky.next(topic) : partitionOfKey(topic, key.key))
  const isPrioritized = priority !== undefined || topic.config.priorities !== null
  const cost = Math.min(body.length * SHORT_LINE_WEIGHT, LINE_BATCH_BYTES)
  return async function* () {
    const batches = lineBatches(body, rules)
    for (let index = 0, lineCount = 0; ; index++) {
      await service.unpackTurns.enter(cost, account.turn)
      if (outgoing.destroyed) throw new ClientGone('The client went away before its lines were stored.')
      const { value: batch, done } = batches.next()
      if (done === true) return
      const records = batch.drafts.map((draft) => ({
        draft,
        partition: draft.key === undefined && !isPrioritized ? free : partition,
        priority,
      }))
      // Each batch needs an idempotency key of its own. The spaces prevent collisions with clients' keys, which cannot have any.
      const idempotency = key && { ...key, key: `lines ${hash('sha256', key.key, 'base64url')} ${index}` }
      // A topic with a schema takes no pieces of lines, so each record is one line.
      const place = (position: number) => ({ line: lineCount + position + 1 })
      yield { ...batch, plan: await planAppend(exchange, topic, records, { ...options, idempotency }, place) }
      lineCount += records.length
    }
  }
}

/** Validates all batches before any is stored, and charges each to the caller's rate limits as one request. */
async function checkAll(
  { meter }: Exchange,
  batches: PlannedBatches,
  { context }: LineRules,
  write: ProduceRequest,
): Promise<void> {
  const inheritedBytes = context === undefined ? 0 : contextBytes(context)
  const countMax = Math.min(LINES_MAX, Math.floor(INHERITED_BYTES_MAX / inheritedBytes))
  let [count, largestBytes] = [0, 0]
  for await (const { drafts, byteCount, plan } of batches) {
    if (plan.refusal !== undefined) throw plan.refusal
    if (count > 0) meter.pay('requestsPerSecond', 1)
    meter.pay('produceBytesPerSecond', drafts.length * inheritedBytes)
    largestBytes = Math.max(largestBytes, byteCount + drafts.length * inheritedBytes)
    if ((count += drafts.length) <= countMax) continue
    const reason =
      countMax < LINES_MAX ? `, each of which would inherit ${inheritedBytes} bytes of headers` : ''
    throw new SynodError('batch-too-large', `The body has more than ${countMax} lines${reason}.`, {
      hint: FEWER_LINES_HINT,
    })
  }
  write.reserve(largestBytes)
}

async function storeBatch(write: ProduceRequest, plan: AppendPlan, outcome: LinesOutcome): Promise<void> {
  const errors: unknown[] = []
  for (const each of await write.append(plan))
    if (each.receipt === undefined) errors.push(each.error)
    else {
      outcome.accepted += each.part.drafts.length
      if (!each.receipt.duplicate) outcome.newCount += each.part.drafts.length
    }
  if (errors.length > 0) throw errors.find(mayHaveStored) ?? errors[0]
}

function mayHaveStored(error: unknown): boolean {
  return (
    !(error instanceof SynodError) ||
    (error.facts['sideEffects'] ?? ERRORS[error.code].sideEffects) === 'possible'
  )
}

/** Gives transient errors status 503, which every log shipper retries. Some drop their lines after 507 or 504, and most after 409. */
function forShippers(error: SynodError, accepted: number): SynodError {
  const status = HTTP_STATUS[error.code]
  const mayPass = status >= 500 || WORTH_WAITING.includes(error.code)
  return mayPass || accepted > 0 ? new RestatedError(error, mayPass ? 503 : status, accepted) : error
}
