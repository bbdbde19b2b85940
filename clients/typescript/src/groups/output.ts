import { SynodProblem, type Problem } from '../problem.ts'
import type { Receipt } from '../records.ts'
import { Lease, type GroupRecord } from './lease.ts'

export interface Output {
  readonly topic: string
  readonly recordCount: number
  /** Returns a fingerprint of the produce call. Two calls have the same one only if they store the same records. */
  describe(): string
  send(headers: Record<string, string>): Promise<readonly Receipt[]>
}

/** Stores the output of a record once, however many workers produce it. */
export async function produceOnce(input: GroupRecord, output: Output): Promise<readonly Receipt[]> {
  const { topic } = output
  const request = output.describe()
  const lease = Lease.of(input)
  const { id } = lease
  lease.outputs ??= new Map()
  const { outputs } = lease
  if (lease.outcome !== undefined)
    throw new Error(
      `Record ${id} is already finished. Produce its output before it is done, failed or released.`,
    )
  // Outputs must be produced in input order. The broker would drop an earlier record's output if it arrived after this one.
  if (lease.isBehind)
    throw new Error(
      `Record ${id} cannot have an output yet. Call \`done\` on the earlier records of its partition first.`,
    )
  // Allow one produce call per input record and topic. The broker would drop a second one as a duplicate.
  const earlier = outputs.get(topic)
  if (earlier !== undefined && (earlier.state !== 'failed' || earlier.request !== request))
    throw new Error(
      `Record ${id} already has an output in '${topic}'. Pass all its records for that topic to one call.`,
    )
  outputs.set(topic, { request, state: 'running' })
  try {
    const receipts = await output
      .send(headersOf(input))
      .catch((error: unknown) => asDuplicates(error, output))
    outputs.set(topic, { request, state: 'stored' })
    return receipts
  } catch (error) {
    outputs.set(topic, { request, state: 'failed' })
    throw error
  }
}

function headersOf({ source, fence, offset }: GroupRecord): Record<string, string> {
  if (fence === undefined) return { 'idempotency-key': `${source}@${offset}` }
  return {
    'producer-id': source,
    'producer-epoch': String(fence),
    'producer-seq': String(offset),
    'producer-gaps': 'true',
  }
}

/** Turns `idempotency-key-reused` into duplicate receipts: an earlier attempt stored a different output, and that one is kept. */
function asDuplicates(error: unknown, { topic, recordCount }: Output): readonly Receipt[] {
  if (!(error instanceof SynodProblem)) throw error
  const { problem } = error
  const results = problem.results ?? Array.from({ length: Math.max(recordCount, 1) }, () => ({ problem }))
  return (results as readonly (Receipt | { readonly problem: Problem })[]).map((result) => {
    if (!('problem' in result)) return result
    if (result.problem.code !== 'idempotency-key-reused') throw error
    return {
      topic,
      partition: Number(result.problem.partition),
      timestamp: new Date().toISOString(),
      duplicate: true,
    }
  })
}
