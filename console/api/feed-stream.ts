import type { Problem } from './types.ts'
import type { Stream, StreamLink } from './stream-protocol.ts'

const RETRY_MS = 1_000

/** The fields of a `watch` frame. */
export interface FeedRequest {
  readonly feed: string
  readonly topic?: string
  readonly partition?: number
  readonly slot?: number
}

export type FeedUpdate =
  /** `isFirst`: the feed has started again, so these events replace all earlier ones. */
  | { readonly events: readonly unknown[]; readonly isFirst: boolean; readonly problem?: undefined }
  | { readonly problem: Problem }

/** Relays the events of a `watch` to the page. */
export function feedStream(request: FeedRequest, link: StreamLink<FeedUpdate>): Stream<never> {
  let isFirst = true
  let retry: number | undefined
  const start = (): void => {
    clearTimeout(retry)
    isFirst = true
    link.send({ type: 'watch', ...request })
  }
  return {
    start,
    onFrame(frame) {
      if (frame.type === 'events') {
        link.post({ events: frame['events'] as unknown[], isFirst })
        isFirst = false
      } else if (frame.type === 'error') {
        const problem = frame['problem'] as Problem
        link.post({ problem })
        if (problem.retryable) retry = setTimeout(start, RETRY_MS)
      }
    },
    close: () => clearTimeout(retry),
  }
}

declare module './stream-protocol.ts' {
  interface StreamKinds {
    feed: typeof feedStream
  }
}
