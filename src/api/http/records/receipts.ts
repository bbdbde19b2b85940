import { SynodError } from '../../../base/errors.ts'
import type { RecordDraft } from '../../../services/log/port/record.ts'
import type { Topic } from '../../../base/topic.ts'
import type { AppendReceipt } from '../../../services/log/port/log.ts'
import { severity, toProblem, type Problem } from '../problem.ts'
import {
  allowsGaps,
  append,
  checkRecord,
  choosePartition,
  receiptJson,
  type PlacedDraft,
  type ProduceParts,
  type AppendOptions,
} from '../../service/produce/plan.ts'
import type { RequestContext } from '../server/context.ts'
import type { StickyPartitioner } from '../../service/topics.ts'

/** The records of a request that go to one partition. They are stored atomically. */
interface Part {
  readonly partition: number
  readonly drafts: RecordDraft[]
  /** The index of each draft in the request. */
  readonly positions: number[]
}

type Outcome =
  | { readonly isStored: true; readonly part: Part; readonly receipt: AppendReceipt }
  | { readonly isStored: false; readonly part: Part; readonly error: unknown; readonly problem: Problem }

type Failure = Extract<Outcome, { isStored: false }>

/** Finds the topic and checks the records against its size limit. Errors: 'topic-not-found', 'record-too-large'. */
export async function findTopicFor(
  context: RequestContext,
  { creator }: ProduceParts,
  { topicName, placed }: { readonly topicName: string; readonly placed: readonly PlacedDraft[] },
): Promise<Topic> {
  const topic = await creator.findOrCreate(context, topicName)
  for (const [index, { draft }] of placed.entries()) checkRecord(context, topic, draft, index)
  return topic
}

export interface BatchRequest {
  readonly topic: Topic
  readonly appendOptions: AppendOptions
  readonly placed: readonly PlacedDraft[]
}

/**
 * Appends to all partitions concurrently. `results` holds the receipts as JSON, in request order.
 * Errors: 'partial-append', and those of `Log.append`.
 */
export async function storeBatch(
  context: RequestContext,
  { sticky }: ProduceParts,
  { topic, appendOptions, placed }: BatchRequest,
): Promise<{ readonly receipts: readonly AppendReceipt[]; readonly results: readonly string[] }> {
  const parts = partsOf(placed, topic, appendOptions, sticky)
  context.meter.payPartitions(parts.length)
  const outcomes = await Promise.all(parts.map((part) => outcomeOf(context, topic, appendOptions, part)))
  const failures = outcomes.filter((outcome): outcome is Failure => !outcome.isStored)
  if (failures.length > 0) throw failureOf(topic, outcomes, failures, placed.length)
  const receipts = outcomes.flatMap((outcome) => (outcome.isStored ? [outcome.receipt] : []))
  return { receipts, results: resultTexts(topic, outcomes, placed.length) }
}

/** Errors: 'partition-not-found'; 'invalid-parameter' if Producer-Seq or Expected-Offset spans several partitions. */
function partsOf(
  placed: readonly PlacedDraft[],
  topic: Topic,
  appendOptions: AppendOptions,
  sticky: StickyPartitioner,
): Part[] {
  const parts = new Map<number, Part>()
  let fallback: number | undefined
  for (const [position, record] of placed.entries()) {
    const partition = choosePartition(record, topic, appendOptions, () => (fallback ??= sticky.next(topic)))
    const part = parts.get(partition) ?? { partition, drafts: [], positions: [] }
    part.drafts.push(record.draft)
    part.positions.push(position)
    parts.set(partition, part)
  }
  const isNumbered = appendOptions.idempotency?.kind === 'producer' && !allowsGaps(appendOptions)
  const onePartitionOnly = isNumbered ? 'Producer-Seq' : 'Expected-Offset'
  if (parts.size > 1 && (isNumbered || appendOptions.expectedOffset !== undefined))
    throw new SynodError(
      'invalid-parameter',
      `${onePartitionOnly} applies to one partition, but the records go to ${parts.size}.`,
      { hint: 'Send one request per partition, and set `partition` in each record.' },
    )
  return [...parts.values()]
}

async function outcomeOf(
  context: RequestContext,
  topic: Topic,
  appendOptions: AppendOptions,
  part: Part,
): Promise<Outcome> {
  try {
    return { isStored: true, part, receipt: await append(context, topic, appendOptions, part) }
  } catch (error) {
    if (!(error instanceof SynodError))
      context.options.log.error({ error, requestId: context.requestId }, 'An append failed')
    const problem = toProblem(error, context.requestId, context.path, appendOptions.idempotency !== undefined)
    return { isStored: false, part, error, problem }
  }
}

/**
 * Returns the most severe error if no part succeeded, and otherwise 'partial-append'. Both include `results` if the
 * request had several parts.
 */
function failureOf(
  topic: Topic,
  outcomes: readonly Outcome[],
  failures: readonly Failure[],
  count: number,
): unknown {
  const mostSevere = failures.reduce((worst, failure) =>
    severity(failure.problem.status) > severity(worst.problem.status) ? failure : worst,
  )
  if (outcomes.length === 1) return mostSevere.error
  const results: unknown[] = resultTexts(topic, outcomes, count).map((text): unknown => JSON.parse(text))
  const stored = outcomes.length - failures.length
  const known = mostSevere.error instanceof SynodError ? mostSevere.error : undefined
  if (stored === 0 && known !== undefined)
    return new SynodError(known.code, known.message, {
      hint: known.hint,
      retryAfterMs: known.retryAfterMs,
      facts: { ...known.facts, results },
    })
  return new SynodError(
    'partial-append',
    `${failures.length} of ${outcomes.length} partitions did not store their part.`,
    { facts: { results }, retryAfterMs: known?.retryAfterMs },
  )
}

/** A receipt or a problem for each record, in the order of the request. */
function resultTexts(topic: Topic, outcomes: readonly Outcome[], count: number): string[] {
  const results = Array.from({ length: count }, () => 'null')
  for (const outcome of outcomes) {
    const { partition, drafts, positions } = outcome.part
    const problem = outcome.isStored ? '' : JSON.stringify({ problem: outcome.problem })
    for (const [index, draft] of drafts.entries()) {
      const position = positions[index] ?? 0
      results[position] = outcome.isStored
        ? receiptJson(topic, partition, { receipt: outcome.receipt, index, draft })
        : problem
    }
  }
  return results
}
