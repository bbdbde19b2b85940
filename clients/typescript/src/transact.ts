import { stringifyJson } from './exact-json.ts'
import type { Brokers } from './brokers.ts'
import { callJson, drawKey, JSON_HEADERS } from './calls.ts'
import { reasonFor } from './groups/failure.ts'
import { failed, Lease, RELEASED, type GroupRecord, type Outcome, type Uncommitted } from './groups/lease.ts'
import { checked, OPTIONS } from './known-options.ts'
import type { TransactOptions } from './options.ts'
import { NoResponse, SynodProblem } from './problem.ts'
import type { Receipt, RecordInput } from './records.ts'

export interface TransactionRecord extends RecordInput {
  readonly topic: string
}

interface Settlement {
  readonly topic: string
  readonly group: string
  readonly delivery: string | undefined
  readonly fence: number | undefined
  readonly done: string[]
}

const RUNNING: Uncommitted = {
  outcome: failed({ reason: 'The handler ended before its transaction did. Await `transact`.' }),
  endedAtMs: Infinity,
}

export async function transact(
  brokers: Brokers,
  records: readonly TransactionRecord[],
  options: TransactOptions,
): Promise<readonly Receipt[]> {
  const inputs = [options.done ?? []].flat().sort((a, b) => a.offset - b.offset)
  const leases = inputs.map((input) => Lease.of(input))
  const mark = (uncommitted: Uncommitted | undefined): void => {
    for (const lease of leases) lease.uncommitted = uncommitted
  }
  mark(RUNNING)
  const receipts = await send(brokers, records, inputs, options).catch((error: unknown) => {
    mark({ outcome: outcomeAfter(error), endedAtMs: performance.now() })
    throw error
  })
  mark(undefined)
  // The transaction has acknowledged the inputs. Ack them on the subscription too, or its broker would still count them as leased.
  for (const input of inputs) input.done()
  return receipts
}

async function send(
  brokers: Brokers,
  records: readonly TransactionRecord[],
  inputs: readonly GroupRecord[],
  given: TransactOptions,
): Promise<readonly Receipt[]> {
  const { done: _, idempotencyKey = drawKey(), ...options } = checked(given, OPTIONS.transact)
  const body = stringifyJson({ records, settle: settlementsOf(inputs) })
  const headers = { ...JSON_HEADERS, 'idempotency-key': idempotencyKey }
  const request = { method: 'POST', path: '/v1/transactions', headers, body }
  return (await callJson<{ results: readonly Receipt[] }>(brokers, request, options)).results
}

/** Releases a transaction's input after a transient error. Any other error counts as an attempt, or the input would never be parked. */
function outcomeAfter(error: unknown): Outcome {
  const isBlameless =
    error instanceof SynodProblem
      ? error.code === 'delivery-lost' || error.problem.retryable || error.problem.status >= 500
      : error instanceof NoResponse
  return isBlameless ? RELEASED : failed({ reason: reasonFor(error) })
}

/** Groups a transaction's acks by delivery (queue mode) or by partition (ordered mode). The inputs must be sorted by offset. */
function settlementsOf(inputs: readonly GroupRecord[]): Settlement[] {
  const settlements = new Map<string, Settlement>()
  const leases = new Set(inputs.map((input) => Lease.of(input)))
  for (const input of inputs) {
    const { id, group, delivery, fence, outcome, unfinishedBefore } = Lease.of(input)
    if (outcome !== undefined)
      throw new Error(`Record ${id} is already finished, so a transaction cannot acknowledge it.`)
    const claim = { topic: input.topic, group, delivery: delivery?.token, fence }
    const key = JSON.stringify(claim)
    // In ordered mode, acknowledging this record would also commit the unfinished records before it.
    if (unfinishedBefore !== undefined && !leases.has(unfinishedBefore))
      throw new Error(
        `Record ${id} cannot be done yet. Add the earlier records of its partition to the transaction, or finish them first.`,
      )
    if (!settlements.has(key)) settlements.set(key, { ...claim, done: [] })
    settlements.get(key)?.done.push(id)
  }
  return [...settlements.values()]
}
