import type { TermStart } from './leadership.ts'
import { byTime } from './align.ts'
import { isMessage, type Episode } from './event.ts'

/**
 * Marks the moment at which the previous leader failed. A leader that was only cut off or paused has later events of its
 * own, which tell more than a mark would.
 */
export function withOutage(election: Episode, { reason, previous, leaderlessMs }: TermStart): Episode {
  const { events } = election
  const won = events.find((event) => event.kind === 'role' && event.role === 'leader') ?? events.at(-1)!
  const campaign = events.find((event) => isMessage(event) && event.message.startsWith('pre')) ?? won
  const lastSeenMs = events.findLast(({ broker }) => broker === previous)?.atMs ?? -Infinity
  if (
    reason !== 'failure' ||
    previous === undefined ||
    leaderlessMs === undefined ||
    lastSeenMs > campaign.atMs
  )
    return election
  const atMs = Math.min(Math.max(won.atMs - leaderlessMs, lastSeenMs), campaign.atMs)
  return { ...election, events: byTime([...events, { kind: 'down', atMs, broker: previous }]) }
}
