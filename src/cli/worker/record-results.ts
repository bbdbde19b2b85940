import type { GroupBatch, GroupRecord } from '../../../clients/typescript/src/client.ts'
import { jsonLine } from '../../types/json-line.ts'
import { idOf } from './command-input.ts'
import type { Result } from './command-outcome.ts'

const BEHIND: Result = {
  outcome: 'released',
  reason: 'an earlier record of its partition is not done',
  delayMs: 0,
}

/** In an ordered group, whose records have a fence, the records after one that is not done come again. */
export function inOrder(records: GroupBatch, results: readonly Result[]): [GroupRecord, Result][] {
  const firstOpen = results.findIndex(({ outcome }) => outcome !== 'done')
  return records.map((record, index) => {
    const isBehind = record.fence !== undefined && firstOpen !== -1 && index > firstOpen
    return [record, isBehind ? BEHIND : (results[index] as Result)]
  })
}

export function settle(record: GroupRecord, { outcome, reason, delayMs }: Result): void {
  if (outcome === 'released') record.release({ delayMs })
  else if (outcome === 'failed' || outcome === 'parked') record.fail({ reason, park: outcome === 'parked' })
  // The library acknowledges the others together when the handler returns.
  else if (outcome === 'done' && record.signal.aborted) record.done()
}

export function resultLine(record: GroupRecord, { outcome, reason }: Result, isJson: boolean): string {
  const { partition, offset, attempt } = record
  if (isJson) return jsonLine({ partition, offset, attempt, outcome, reason })
  return `${idOf(record)} ${outcome}${attempt > 1 ? ` on attempt ${attempt}` : ''}${reason === undefined ? '' : `: ${reason}`}\n`
}
