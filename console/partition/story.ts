import type { TraceEvent } from '../../src/consensus/trace/event.ts'
import { majority } from '../../src/base/majority.ts'
import type { Schemas } from '../api/types.ts'

export type Paxos = Schemas['Paxos']
export type PaxosEvent = Schemas['PaxosEvent']
export type Leadership = Paxos['leaderships'][number]
export type StoryType = PaxosEvent['type']

const ELECTIONS_MAX = 32

/** The trace of one slot, election or catch-up, in the form that the diagram draws. Times are epoch milliseconds. */
export interface Story extends Omit<PaxosEvent, 'steps'> {
  readonly events: readonly TraceEvent[]
}

export interface Stories {
  /** Newest first. */
  readonly elections: readonly Story[]
  readonly catchUp?: Story | undefined
  readonly latestSlot?: Story | undefined
  /** The trace of the slot that the URL names. */
  readonly wantedSlot?: Story | undefined
}

export function storyOf({ steps, ...rest }: PaxosEvent): Story {
  const startMs = Date.parse(rest.time)
  const events = steps.map(({ atMs, broker, peer, inferred, ...step }) => ({
    ...step,
    atMs: startMs + atMs,
    broker: Number(broker),
    ...(peer === undefined ? {} : { peer: Number(peer), isInferred: inferred === true }),
  }))
  return { ...rest, events: events as TraceEvent[] }
}

export function withStory(stories: Stories, story: Story, wantedSlot: number | undefined): Stories {
  if (story.type === 'catch-up')
    return endOf(story) < endOf(stories.catchUp) ? stories : { ...stories, catchUp: story }
  if (story.type === 'slot') {
    const isLatest = story.slot! >= (stories.latestSlot?.slot ?? 0)
    return {
      ...stories,
      ...(isLatest && { latestSlot: story }),
      ...(story.slot === wantedSlot && { wantedSlot: story }),
    }
  }
  const known = stories.elections.find(({ ballot }) => ballot === story.ballot)
  // Keep the longer trace of an election. After a reconnect, the new one lacks the events of brokers that have restarted since.
  if (known !== undefined && known.events.length > story.events.length) return stories
  const elections = [story, ...stories.elections.filter((election) => election !== known)]
    .sort((a, b) => b.ballot.localeCompare(a.ballot, 'en', { numeric: true }))
    .slice(0, ELECTIONS_MAX)
  return { ...stories, elections }
}

function endOf(story: Story | undefined): number {
  return story?.events.at(-1)?.atMs ?? 0
}

export function leaderOf(ballot: string): number {
  return Number(ballot.split('.')[2])
}

export interface SlotFacts {
  readonly fromMs: number
  readonly chosenAtMs: number
  /** The brokers whose copies formed the majority that chose the slot. */
  readonly counted: readonly number[]
  /** The slowest broker outside the deciding majority, and how long after the slot was chosen the leader learned of its copy. */
  readonly late: { readonly broker: number; readonly ms: number } | undefined
}

/** Finds when a slot was chosen, and by which brokers. Undefined if the trace lacks the leader's own events. */
export function slotFacts({ ballot, events }: Story, voterCount: number): SlotFacts | undefined {
  const own = events.filter(({ broker }) => broker === leaderOf(ballot))
  const chosen = own.find(({ kind }) => kind === 'chosen')
  if (chosen === undefined) return undefined
  const copies = own.flatMap((event) => {
    const ms = event.atMs - chosen.atMs
    if (event.kind === 'synced') return { broker: event.broker, ms }
    return event.kind === 'received' && event.message === 'accepted' ? { broker: event.peer, ms } : []
  })
  // Count only the first majority, although more acknowledgements can arrive in the step in which the leader chooses the slot.
  const counted = copies.filter(({ ms }) => ms <= 0).slice(0, majority(voterCount))
  return {
    fromMs: events[0]!.atMs,
    chosenAtMs: chosen.atMs,
    counted: counted.map(({ broker }) => broker).sort((a, b) => a - b),
    late: copies.findLast(({ ms }) => ms > 0),
  }
}
