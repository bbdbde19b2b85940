// Converts between single records and runs, the ranges of consecutive offsets that commands use.
import type { Failure } from '../port/groups.ts'
import type { RecordId } from '../port/status.ts'
import type { RecordRun, SettleCommand } from './commands.ts'

export type GrowingRun = [partition: number, first: number, count: number]

/** Merges records with consecutive offsets into ranges, and keeps their order. */
export function toRuns(records: readonly RecordId[]): RecordRun[] {
  const runs: GrowingRun[] = []
  for (const { partition, offset } of records) appendToRuns(runs, partition, offset)
  return runs
}

/** Adds an offset to a list of ranges, extending the last one if possible. Returns false if that needs more than `runsMax` ranges. */
export function appendToRuns(
  runs: GrowingRun[],
  partition: number,
  offset: number,
  runsMax = Infinity,
): boolean {
  const last = runs.at(-1)
  if (last?.[0] === partition && last[1] + last[2] === offset) last[2]++
  else if (runs.length < runsMax) runs.push([partition, offset, 1])
  else return false
  return true
}

export function recordsInRuns(runs: readonly RecordRun[]): RecordId[] {
  const records: RecordId[] = []
  for (const [partition, first, count] of runs)
    for (let offset = first; offset < first + count; offset++) records.push({ partition, offset })
  return records
}

export function isInRuns(runs: readonly RecordRun[], { partition, offset }: RecordId): boolean {
  return runs.some(
    ([index, first, count]) => index === partition && offset >= first && offset < first + count,
  )
}

/** The index of the first element that is not below the value. */
export function lowerBound(sorted: readonly number[], value: number): number {
  let low = 0
  for (let high = sorted.length; low < high;) {
    const middle = (low + high) >> 1
    if (sorted[middle]! < value) low = middle + 1
    else high = middle
  }
  return low
}

export type RecordOutcome = NonNullable<SettleCommand['rest']>

/** What a settle command says about one record of its delivery. */
export interface RecordVerdict {
  readonly id: RecordId
  outcome: RecordOutcome | undefined
  /** Whether the command lists this record explicitly. If not, the outcome is the command's default, `rest`. */
  isNamed: boolean
}

/** The outcome that the command gives each record of its delivery. `foreign` has the listed records outside that delivery. */
export function verdictsOf(command: SettleCommand): { verdicts: RecordVerdict[]; foreign: RecordId[] } {
  const { runs, rest, ack = [], release = [], nack = [] } = command
  const verdicts: RecordVerdict[] = []
  for (const [partition, first, count] of runs)
    for (let offset = first; offset < first + count; offset++)
      verdicts.push({ id: { partition, offset }, outcome: rest, isNamed: false })
  const foreign: RecordId[] = []
  const name = (
    { partition, offset, delayMs, delayMsMin, reason, park, mayDismiss }: RecordId & Failure,
    as: RecordOutcome['as'],
  ): void => {
    const index = indexIn(runs, partition, offset)
    if (index === undefined) return void foreign.push({ partition, offset })
    verdicts[index]!.outcome = { as, delayMs, delayMsMin, reason, park, mayDismiss }
    verdicts[index]!.isNamed = true
  }
  for (const record of recordsInRuns(ack)) name(record, 'done')
  for (const record of recordsInRuns(release)) name({ ...record, delayMs: command.delayMs }, 'released')
  for (const record of nack) name(record, 'failed')
  return { verdicts, foreign }
}

function indexIn(runs: readonly RecordRun[], partition: number, offset: number): number | undefined {
  let before = 0
  for (const [ofRun, first, count] of runs) {
    if (ofRun === partition && offset >= first && offset < first + count) return before + offset - first
    before += count
  }
  return undefined
}

/** The unfinished offsets in a range. It iterates over the smaller of the range (up to a billion) and the records (up to 100,000). */
export function openOffsetsIn(
  { records }: { readonly records: { readonly byOffset: ReadonlyMap<number, unknown> } | undefined },
  first: number,
  count: number,
): number[] {
  const open = records?.byOffset ?? new Map<number, unknown>()
  return count < open.size
    ? Array.from({ length: count }, (_, step) => first + step).filter((offset) => open.has(offset))
    : [...open.keys()].filter((offset) => offset >= first && offset < first + count)
}
