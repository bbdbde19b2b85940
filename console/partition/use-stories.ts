import { useEffect, useState } from 'preact/hooks'
import { callerId } from '../api/caller.ts'
import { openStream } from '../api/streams.ts'
import type { Problem } from '../api/types.ts'
import { storyOf, withStory, type PaxosEvent, type Stories, type Story } from './story.ts'

export interface StoryFeed extends Stories {
  /** The kept history has arrived, so a story that is missing now was not kept. */
  readonly isLoaded: boolean
  readonly problem?: Problem | undefined
  /** Keeps a path for the address that will name it, because the brokers may drop it at any moment. */
  keep(path: Story): void
}

/** Watches the Paxos feed of a partition. */
export function useStories(topic: string, partition: number, slot: number | undefined): StoryFeed {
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
