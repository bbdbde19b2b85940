import type { Brokers } from './brokers.ts'
import { callJson, drawKey } from './calls.ts'
import { Lease, type GroupRecord } from './groups/lease.ts'
import type { TransactOptions } from './options.ts'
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

/** Among the outputs of a lease, this stands for a transaction. No topic has the name. */
const TRANSACTION = ''

export async function transact(
  brokers: Brokers,
  records: readonly TransactionRecord[],
  { done = [], idempotencyKey = drawKey(), ...options }: TransactOptions,
): Promise<readonly Receipt[]> {
  const inputs = [done].flat().sort((a, b) => a.offset - b.offset)
  const body = JSON.stringify({ records, settle: settlementsOf(inputs) })
  const headers = { 'content-type': 'application/json', 'idempotency-key': idempotencyKey }
  const outputs = inputs.map((input) => (Lease.of(input).outputs ??= new Map()))
  for (const each of outputs) each.set(TRANSACTION, { request: body, state: 'running' })
  const request = { method: 'POST', path: '/v1/transactions', headers, body }
  const { results } = await callJson<{ results: readonly Receipt[] }>(brokers, request, options).finally(
    () => {
      for (const each of outputs) each.delete(TRANSACTION)
    },
  )
  // The group knows it already. The worker's broker does not, and would go on counting the records as held.
  for (const input of inputs) input.done()
  return results
}

/** One for each delivery, or for each ordered partition. The inputs are sorted by offset. */
function settlementsOf(inputs: readonly GroupRecord[]): Settlement[] {
  const settlements = new Map<string, Settlement>()
  for (const input of inputs) {
    const { id, group, delivery, fence, outcome, isBehind } = Lease.of(input)
    if (outcome !== undefined)
      throw new Error(`Record ${id} is already finished, so a transaction cannot acknowledge it.`)
    const claim = { topic: input.topic, group, delivery: delivery?.token, fence }
    const key = JSON.stringify(claim)
    // The position would pass the earlier records too.
    if (isBehind && !settlements.has(key))
      throw new Error(
        `Record ${id} cannot be done yet. Add the earlier records of its partition to the transaction, or finish them first.`,
      )
    if (!settlements.has(key)) settlements.set(key, { ...claim, done: [] })
    settlements.get(key)?.done.push(id)
  }
  return [...settlements.values()]
}
