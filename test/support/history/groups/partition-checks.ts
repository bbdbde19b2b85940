import type { GroupFindings } from './anomalies.ts'
import type { PartitionHistory, Seek } from './partition-history.ts'

/** A seek takes a partition from its owner at once, so only owners under the same source exclude each other. */
export function checkOwners({ ownerships, partition }: PartitionHistory, findings: GroupFindings): void {
  const byStart = [...ownerships.values()].sort((a, b) => a.startMs - b.startMs)
  const owners = new Map<string | undefined, (typeof byStart)[number]>()
  for (const next of byStart) {
    if (next.endMs <= next.startMs) continue
    const owner = owners.get(next.source) ?? next
    if (owner.client !== next.client && next.startMs < owner.endMs)
      findings.add(
        'shared-partition',
        `${next.client} got partition ${partition} at ${next.startMs}, but ${owner.client} owned it until ${owner.endMs}.`,
      )
    if (next.endMs >= owner.endMs) owners.set(next.source, next)
  }
}

/** Compares each position with the last one that was reported before it was requested. */
export function checkPositions(history: PartitionHistory, findings: GroupFindings): void {
  const byEnd = history.positions.toSorted((a, b) => a.endMs - b.endMs)
  let ended = 0
  for (const later of history.positions.toSorted((a, b) => a.startMs - b.startMs)) {
    while (byEnd[ended]!.endMs < later.startMs) ended++
    const earlier = byEnd[ended - 1]
    if (earlier === undefined || earlier.nextOffset <= later.nextOffset) continue
    // A status shows the position behind a gap before the shard has stored it there. Both stand before the same record.
    let next = later.nextOffset
    while (history.gaps.has(next)) next++
    if (next >= earlier.nextOffset) continue
    const explains = ({ nextOffset, startMs, endMs }: Seek): boolean =>
      nextOffset <= later.nextOffset && startMs <= later.endMs && endMs >= earlier.startMs
    if (!history.seeks.some(explains))
      findings.add(
        'position-regressed',
        `The position was ${history.show(earlier.nextOffset)} at ${earlier.endMs}, and ${history.show(later.nextOffset)} at ${later.endMs}.`,
      )
  }
}

export function checkSeekCount(
  { sources, seeks, partition }: PartitionHistory,
  findings: GroupFindings,
): void {
  if (sources.size > seeks.length)
    findings.add(
      'repeated-seek',
      `Partition ${partition} had ${sources.size} sources after ${seeks.length - 1} seeks.`,
    )
}

/**
 * Checks that the records from the last seek's target on were processed after it, and earlier ones at any time unless a
 * seek skipped them. Returns how many were trimmed before that happened.
 */
export function checkCoverage(history: PartitionHistory, end: number, findings: GroupFindings): number {
  const confirmed = history.seeks.filter(({ endMs }) => endMs < Infinity)
  // Concurrent seeks and unknown outcomes leave several candidates for the last seek. One of them must fit.
  const [best] = history.seeks
    .filter(({ endMs }) => !confirmed.some(({ startMs }) => startMs > endMs))
    .map((seek) => unprocessedSince(history, seek, end))
    .sort((a, b) => a.retained.length - b.retained.length || a.trimmedCount - b.trimmedCount)
  for (const offset of best!.retained)
    findings.add('unprocessed', `${history.show(offset)} was neither acknowledged nor parked.`)
  return best!.trimmedCount
}

function unprocessedSince(history: PartitionHistory, { nextOffset, startMs }: Seek, end: number) {
  const retained: number[] = []
  let trimmedCount = 0
  for (let offset = Math.min(nextOffset, history.unskippedFrom); offset < end; offset++) {
    const sinceMs = offset < nextOffset ? -Infinity : startMs
    const isDone = history.attempts
      .of(offset)
      .some(({ result, receivedMs }) => result === 'done' && receivedMs >= sinceMs)
    if (isDone || history.parked.has(offset) || history.gaps.has(offset)) continue
    if (offset < history.logStart) trimmedCount++
    else retained.push(offset)
  }
  return { retained, trimmedCount }
}
