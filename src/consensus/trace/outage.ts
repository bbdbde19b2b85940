import type { TermStart } from './leadership.ts'
import { byTime } from './align.ts'
import { isMessage, type Episode } from './event.ts'

/**
 * Adds a `down` event to an election, at the moment when the previous leader failed. None is added for a leader that was only cut off or
 * paused, because its own later events are more informative.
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
