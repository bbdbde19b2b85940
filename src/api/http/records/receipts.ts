import { SynodError } from '../../../base/errors.ts'
import { timeText } from '../../../base/time/timestamp.ts'
import type { Topic } from '../../../base/topic.ts'
import type { AppendPlan } from '../../service/produce/plan.ts'
import { receiptOf, type PartOutcome, type RecordReceipt } from '../../service/produce/write.ts'
import { severity, toProblem } from '../problem.ts'
import type { RequestContext } from '../server/context.ts'

/** The receipt of one record, as JSON. Topic names need no escaping. */
export function receiptJson(
  topic: Pick<Topic, 'name'>,
  { partition, offset, timestampMs, duplicate }: RecordReceipt,
): string {
  return (
    `{"topic":"${topic.name}","partition":${partition},${offset === undefined ? '' : `"offset":${offset},`}` +
    `"timestamp":"${timeText(timestampMs)}","duplicate":${duplicate}}`
  )
}

/**
 * The JSON receipts of all records, in request order. Throws if the append to any partition failed: that error itself if there was only one
 * partition, and otherwise an error whose `results` hold a receipt or a problem document for each record.
 */
export function resultsJson(
  context: RequestContext,
  { topic, options }: AppendPlan,
  outcomes: readonly PartOutcome[],
): string[] {
  const { requestId, path } = context
  const results: string[] = []
  const failures: { readonly error: unknown; readonly rank: number }[] = []
  for (const outcome of outcomes) {
    const { part, receipt } = outcome
    if (receipt !== undefined) {
      for (let index = 0; index < part.positions.length; index++)
        results[part.positions[index]!] = receiptJson(topic, receiptOf(part, receipt, index))
      continue
    }
    const { error } = outcome
    if (outcomes.length === 1) throw error
    if (!(error instanceof SynodError)) context.options.log.error({ error, requestId }, 'An append failed')
    const problem = toProblem(error, requestId, path, options.idempotency !== undefined)
    failures.push({ error, rank: severity(problem.status) })
    const text = JSON.stringify({ problem })
    for (const position of part.positions) results[position] = text
  }
  if (failures.length === 0) return results
  const { error } = failures.reduce((worst, failure) => (failure.rank > worst.rank ? failure : worst))
  const worst = error instanceof SynodError ? error : undefined
  const facts = { results: results.map((text): unknown => JSON.parse(text)) }
  const retryAfterMs = worst?.retryAfterMs
  if (failures.length === outcomes.length && worst !== undefined)
    throw new SynodError(worst.code, worst.message, {
      hint: worst.hint,
      retryAfterMs,
      facts: { ...worst.facts, ...facts },
    })
  const detail = `${failures.length} of ${outcomes.length} partitions did not store their part.`
  throw new SynodError('partial-append', detail, { facts, retryAfterMs })
}
