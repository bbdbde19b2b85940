import { ENTRY_KIND } from '../../../consensus/paxos/state.ts'
import type { Waiting } from '../../../replication/replica/proposals.ts'
import { joinBatches } from './batch-parts.ts'
import { BATCH_FIXED_BYTES, isPlainBatch, RECORDS_PER_BATCH_MAX } from './record-batch.ts'
import type { AppliedBatch } from './record-machine.ts'

/** An entry is read and sent as a whole, so coalescing stops at this size. */
export const COALESCED_BYTES_MAX = 64 * 1024

type WaitingBatch = Waiting<AppliedBatch>

/**
 * Merges adjacent queued batches in order, because a small entry costs a replica almost as much as a large one. A batch
 * with idempotency fields or an expected offset keeps its own slot: it is accepted or rejected as a whole.
 */
export function coalesceBatches(queue: readonly WaitingBatch[]): readonly WaitingBatch[] {
  if (queue.length < 2) return queue
  const result: WaitingBatch[] = []
  let run: WaitingBatch[] = []
  let bytes = BATCH_FIXED_BYTES
  let records = 0
  const endRun = (): void => {
    if (run.length > 0) result.push(run.length === 1 ? run[0]! : mergeRun(run, records))
    run = []
    bytes = BATCH_FIXED_BYTES
    records = 0
  }
  for (const waiting of queue) {
    const isPlain = waiting.kind === ENTRY_KIND.DATA && isPlainBatch(waiting.body)
    const ownBytes = waiting.body.length - BATCH_FIXED_BYTES
    const hasCapacity =
      bytes + ownBytes <= COALESCED_BYTES_MAX && records + waiting.recordCount <= RECORDS_PER_BATCH_MAX
    if (!isPlain || !hasCapacity) endRun()
    if (!isPlain) {
      result.push(waiting)
      continue
    }
    run.push(waiting)
    bytes += ownBytes
    records += waiting.recordCount
  }
  endRun()
  return result
}

/** One proposal for all batches. They share its outcome, and each gets its own base offset. */
function mergeRun(run: readonly WaitingBatch[], recordCount: number): WaitingBatch {
  return {
    kind: ENTRY_KIND.DATA,
    recordCount,
    body: joinBatches(run.map((waiting) => waiting.body)),
    queuedAtMs: run[0]!.queuedAtMs,
    deadlineMs: run.at(-1)!.deadlineMs,
    resolve: ({ result, slot }) => {
      if (result.kind !== 'appended') return run.forEach((waiting) => waiting.resolve({ result, slot }))
      let { baseOffset } = result
      const { appendedAtMs } = result
      for (const waiting of run) {
        const own = { kind: result.kind, slot, baseOffset, recordCount: waiting.recordCount, appendedAtMs }
        waiting.resolve({ result: own, slot })
        baseOffset += waiting.recordCount
      }
    },
    reject: (error) => run.forEach((waiting) => waiting.reject(error)),
  }
}
