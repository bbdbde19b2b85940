import { LOG_END_SLOTS } from '../../consensus/trace/recorder.ts'
import { LEADERSHIPS_MAX, type Leadership } from '../../consensus/trace/leadership.ts'
import type { OriginRun, RecentPast } from '../../consensus/trace/recent-past.ts'

/** Joins what several replicas remember. Each knows only what happened since its broker started. */
export function joinPasts(pasts: readonly RecentPast[]): RecentPast {
  return {
    leaderships: joinLeaderships(pasts.flatMap(({ leaderships }) => leaderships)),
    logEnd: joinRuns(pasts.flatMap(({ logEnd }) => logEnd)),
  }
}

/** The leader's own account of its election is exact. Otherwise the earliest one is the closest. */
function joinLeaderships(accounts: readonly Leadership[]): Leadership[] {
  const best = new Map<string, Leadership>()
  for (const account of accounts.toSorted((a, b) => a.sinceMs - b.sinceMs))
    if (!best.has(account.ballot) || account.seenBy === account.leader) best.set(account.ballot, account)
  return [...best.values()]
    .sort((a, b) => b.ballot.localeCompare(a.ballot, 'en', { numeric: true }))
    .slice(0, LEADERSHIPS_MAX)
}

/** All replicas agree on chosen slots, so runs that overlap have the same ballot. */
function joinRuns(runs: readonly OriginRun[]): OriginRun[] {
  const first = Math.max(0, ...runs.map(({ lastSlot }) => lastSlot)) + 1 - LOG_END_SLOTS
  const joined: OriginRun[] = []
  for (const run of runs
    .filter(({ lastSlot }) => lastSlot >= first)
    .sort((a, b) => a.firstSlot - b.firstSlot)) {
    const last = joined.at(-1)
    if (last?.ballot === run.ballot) last.lastSlot = Math.max(last.lastSlot, run.lastSlot)
    else joined.push({ ...run, firstSlot: Math.max(first, run.firstSlot) })
  }
  return joined
}
