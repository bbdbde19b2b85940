import { useEffect, useRef, useState } from 'preact/hooks'
import { callerId } from '../api/caller.ts'
import { openStream } from '../api/streams.ts'
import type { Problem } from '../api/types.ts'
import { view } from '../ui/router.ts'
import { storyOf, withStory, type PaxosEvent, type Stories, type Story, type StoryType } from './story.ts'

export interface StoryFeed extends Stories {
  /** True once the brokers' stored traces have arrived. A trace that is still missing then was not kept. */
  readonly isLoaded: boolean
  readonly problem?: Problem | undefined
  /** Keeps a slot's trace in the page before the URL links to it, because the brokers may drop it at any moment. */
  keep(path: Story): void
}

/** Watches the Paxos feed of a partition. */
function useStories(topic: string, partition: number, slot: number | undefined): StoryFeed {
  const [feed, setFeed] = useState<Stories & { problem?: Problem | undefined; loadedFor?: number }>({
    elections: [],
  })
  const search = slot ?? 0
  useEffect(() => {
    const stream = openStream('feed', { feed: 'paxos', topic, partition, ...(slot && { slot }) }, (update) =>
      setFeed((old) => {
        if (update.problem !== undefined) return { ...old, problem: update.problem }
        const stories = (update.events as PaxosEvent[]).map(storyOf)
        return {
          ...stories.reduce((all: Stories, story) => withStory(all, story, slot), old),
          problem: undefined,
          loadedFor: search,
        }
      }),
    )
    return () => stream.close()
  }, [topic, partition, slot, callerId.value])
  return {
    ...feed,
    isLoaded: feed.loadedFor === search,
    keep: (path) => setFeed((old) => ({ ...old, wantedSlot: path })),
  }
}

export const STORY_TYPES: readonly StoryType[] = ['slot', 'election', 'catch-up']

export type Shown = ReturnType<typeof useShown>

/** Selects the trace that the URL asks for: that of a slot, an election or a catch-up. */
export function useShown(topic: string, partition: number) {
  const slot = /^[1-9]\d{0,14}$/.test(view.value.get('slot') ?? '')
    ? Number(view.value.get('slot'))
    : undefined
  const ballot = view.value.get('ballot') ?? undefined
  const feed = useStories(topic, partition, slot)
  // The default view: the latest slot, or the last election if there are no recent records. It is chosen once, so it does not jump.
  const opening = useRef<StoryType>(undefined)
  if (feed.isLoaded)
    opening.current ??= feed.latestSlot === undefined && feed.elections.length > 0 ? 'election' : 'slot'
  const named = STORY_TYPES.find((type) => type === view.value.get('view'))
  const type =
    slot !== undefined ? 'slot' : ballot !== undefined ? 'election' : (named ?? opening.current ?? 'slot')
  const isLive = type === 'slot' && slot === undefined
  const latest = {
    slot: isLive ? feed.latestSlot : [feed.wantedSlot, feed.latestSlot].find((path) => path?.slot === slot),
    election: feed.elections.find((election) => election.ballot === (ballot ?? election.ballot)),
    'catch-up': feed.catchUp,
  }[type]
  const [held, hold] = useState<Story>()
  const isHeld = isLive && held?.type === 'slot'
  return { feed, type, slot, ballot, isLive, isHeld, hold, story: isHeld ? held : latest }
}
