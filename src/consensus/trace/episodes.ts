import { QUIET_MS } from './archive.ts'
import { isMessage, type Episode, type MessageTrace, type TraceEvent } from './event.ts'
import { receiverOf, slotPath } from './slot-path.ts'

/** Events up to this long after a leader has won belong to its election. A voter that responds later is shown as catching up. */
const SETTLE_MS = 1_000
/** How many of each replica's latest writes are searched for the most completely traced slot, which the live view shows. */
const CANDIDATES_MAX = 10

/**
 * Divides `rare`, the election and catch-up events of all replicas, into one `Episode` per election or catch-up. `all` also has the
 * ordinary accept-phase events around them. Both lists must be on one clock (`align`).
 */
export function rareEpisodes(rare: readonly TraceEvent[], all: readonly TraceEvent[]): Episode[] {
  const episodes: Episode[] = []
  const rest: TraceEvent[] = []
  let from = 0
  for (const [ballot, won] of victories(rare)) {
    const at = rare.indexOf(won)
    if (at < from) continue
    const start = startOfElection(rare, from, at)
    const end = endOfElection(rare, at, ballot)
    rest.push(...rare.slice(from, start))
    episodes.push({ kind: 'election', ballot, events: withAccepts(rare.slice(start, end), all, ballot) })
    from = end
  }
  episodes.push(...catchUps([...rest, ...rare.slice(from)]))
  return episodes.sort((a, b) => a.events[0]!.atMs - b.events[0]!.atMs)
}

/** The events of one slot, from proposal to commit. Undefined unless the trace shows both. */
export function slotEpisode(events: readonly TraceEvent[], slot: number): Episode | undefined {
  const path = slotPath(events, slot)
  const chosen = path.find((event) => event.kind === 'chosen')
  const isProposed = path.some(
    (event) =>
      isMessage(event) || (event.kind === 'syncing' && event.broker === brokerOf(chosen?.ballot ?? '0')),
  )
  return chosen && isProposed ? { kind: 'slot', ballot: chosen.ballot, slot, events: path } : undefined
}

/** The events of the most completely traced recent slot above `after`. Ties go to the newest slot. */
export function latestSlotEpisode(events: readonly TraceEvent[], after: number): Episode | undefined {
  const writes = events.flatMap((event) => (event.kind === 'syncing' && event.lastSlot > after ? event : []))
  // Take the latest writes of each broker separately, because their traces end at different slots: a leader records more events per slot,
  // so it reaches the tracing rate limit sooner.
  const latest = [...new Set(writes.map(({ broker }) => broker))].flatMap((writer) =>
    writes.filter(({ broker }) => broker === writer).slice(-CANDIDATES_MAX),
  )
  const paths = [...new Set(latest.map(({ lastSlot }) => lastSlot))]
    .sort((a, b) => b - a)
    .flatMap((slot) => slotEpisode(events, slot) ?? [])
  const sizeOf = (path: Episode) =>
    path.events.filter((event) => isMessage(event) && event.message === 'accepted').length
  return paths.filter((path) => path.ballot === paths[0]!.ballot).sort((a, b) => sizeOf(b) - sizeOf(a))[0]
}

function brokerOf(ballot: string): number {
  return Number(ballot.split('.')[2])
}

/** Maps each ballot that won an election to the first event that shows it: a change to the leader role, or an AcceptSync. */
function victories(rare: readonly TraceEvent[]): Map<string, TraceEvent> {
  const found = new Map<string, TraceEvent>()
  for (const event of rare) {
    const isSign =
      event.kind === 'role' ? event.role === 'leader' : isMessage(event) && event.message === 'acceptSync'
    if (isSign && 'ballot' in event && !found.has(event.ballot)) found.set(event.ballot, event)
  }
  return found
}

/** The index of an election's first event. Includes earlier failed attempts, but not a catch-up under the previous leader. */
function startOfElection(rare: readonly TraceEvent[], from: number, won: number): number {
  let start = won
  for (let at = won - 1; at >= from && rare[at + 1]!.atMs - rare[at]!.atMs < QUIET_MS; at--) {
    const event = rare[at]!
    if (isMessage(event) && event.message === 'accepted') break
    const isCampaign = isMessage(event)
      ? !/^(sync|repair|accept|prepareRequest)/.test(event.message)
      : event.kind === 'role' || (event.kind === 'syncing' && event.ballot !== '0')
    if (isCampaign) start = at
  }
  return start
}

function endOfElection(rare: readonly TraceEvent[], won: number, ballot: string): number {
  const untilMs = rare[won]!.atMs + SETTLE_MS
  const end = rare.findIndex(
    (event, at) => at > won && (event.atMs > untilMs || startsAnother(event, ballot)),
  )
  return end < 0 ? rare.length : end
}

function startsAnother(event: TraceEvent, ballot: string): boolean {
  if (event.kind === 'role') return event.role === 'leader' && event.ballot !== ballot
  return event.kind === 'sent' && ['preVote', 'transferNow', 'resign'].includes(event.message)
}

/** Adds the last slot of the previous leader and the first slot of the new one, if they were close in time. */
function withAccepts(
  election: readonly TraceEvent[],
  all: readonly TraceEvent[],
  ballot: string,
): TraceEvent[] {
  const startMs = election[0]!.atMs
  const accepts = all
    .filter(isMessage)
    .filter((end) => end.message === 'accept' && end.commit < end.firstSlot)
  const last = accepts.findLast(
    (end) => end.kind === 'received' && end.ballot !== ballot && end.atMs < startMs,
  )
  const first = accepts.find((end) => end.ballot === ballot)
  const pathOf = (end: MessageTrace | undefined, isInTime: (atMs: number) => boolean) =>
    end && isInTime(end.atMs)
      ? slotPath(
          all.filter(({ atMs }) => isInTime(atMs)),
          end.lastSlot,
        )
      : []
  const before = pathOf(last, (atMs) => atMs < startMs && atMs > startMs - QUIET_MS)
  const after = pathOf(first, (atMs) => atMs > startMs && atMs < election.at(-1)!.atMs + QUIET_MS)
  const events = new Set([...before, ...election, ...after])
  return all.filter((event) => events.has(event))
}

/** Finds the catch-ups in the events: one `Episode` for each time that a lagging replica was sent chosen entries. */
function catchUps(rare: readonly TraceEvent[]): Episode[] {
  const replicas = new Set(rare.filter(isMessage).filter(bringsEntries).map(receiverOf))
  return [...replicas].flatMap((replica) => {
    const own = rare.filter(
      (event) => event.broker === replica || (isMessage(event) && event.peer === replica),
    )
    return splitAtPauses(own).flatMap((events): Episode[] => {
      const brought = events
        .filter(isMessage)
        .find((end) => bringsEntries(end) && end.kind === 'received' && end.broker === replica)
      const hasWritten = events.some((event) => event.kind === 'syncing' && event.broker === replica)
      if (brought === undefined || (brought.message === 'accept' && !hasWritten)) return []
      const ballot = events.filter(isMessage).findLast((end) => end.ballot !== '0')?.ballot ?? '0'
      return [{ kind: 'catch-up', ballot, replica, slot: brought.firstSlot, events: untilJoined(events) }]
    })
  })
}

/** Drops the events after a catch-up's end, which is when the leader receives the follower's acknowledgement of its AcceptSync. */
function untilJoined(events: readonly TraceEvent[]): readonly TraceEvent[] {
  const arrivals = (message: MessageTrace['message']) => (event: TraceEvent) =>
    event.kind === 'received' && event.message === message
  const sync = events.findLastIndex(arrivals('acceptSync'))
  const end = events.findIndex((event, at) => at > sync && arrivals('accepted')(event))
  return sync < 0 || end < 0 ? events : events.slice(0, end + 1)
}

function bringsEntries({ message, firstSlot, lastSlot }: MessageTrace): boolean {
  if (message === 'syncReset' || message === 'acceptSync') return true
  return firstSlot <= lastSlot && ['accept', 'syncChunk', 'repairResponse'].includes(message)
}

/** Splits the events at long pauses, except between two SyncChunks: there the archive has dropped the middle of a long catch-up. */
function splitAtPauses(events: readonly TraceEvent[]): TraceEvent[][] {
  const parts: TraceEvent[][] = []
  for (const [at, event] of events.entries()) {
    const isPause = event.atMs - (events[at - 1]?.atMs ?? -Infinity) > QUIET_MS
    if (at === 0 || (isPause && !isPulling(parts.at(-1)!))) parts.push([])
    parts.at(-1)!.push(event)
  }
  return parts
}

function isPulling(events: readonly TraceEvent[]): boolean {
  const last = events.filter(isMessage).findLast(({ message }) => message !== 'syncRequest')
  return last?.message === 'syncChunk' && last.lastSlot < last.commit
}
