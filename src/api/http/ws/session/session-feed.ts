import { pumpFeed, type FeedSink } from '../../feeds/feed.ts'
import { FEEDS } from '../../feeds/feeds.ts'
import type { RequestContext } from '../../server/context.ts'
import type { WebSocketConnection } from '../socket/connection.ts'
import type { SessionCodec } from './session-codec.ts'
import type { ClientFrameOf } from './session-frames.ts'

interface SessionFeedOptions {
  readonly connection: WebSocketConnection
  readonly codec: SessionCodec
  /** The feed has failed after its first frame, and sends nothing more. */
  readonly onFailed: (error: unknown) => void
}

/** A session's subscription to a feed of events. The socket's backpressure paces it, so it needs no credit. */
export class SessionFeed {
  readonly #options: SessionFeedOptions
  readonly #stop = new AbortController()

  constructor(options: SessionFeedOptions) {
    this.#options = options
  }

  /** Resolves when the first frame is sent. Errors: those of the feed until then. */
  start(frame: ClientFrameOf<'watch'>, context: RequestContext): Promise<void> {
    const { connection, codec, onFailed } = this.#options
    const { signal } = this.#stop
    let id: string | undefined = frame.id
    return new Promise((resolve, reject) => {
      const sink: FeedSink = {
        room: () => (connection.isOpen ? connection.recordRoom() : undefined),
        write: (events, cursor) => {
          if (!connection.isOpen) return this.stop()
          const copies = events.map((event) => ({ ...event }))
          connection.writeRecords([
            codec.frame({ type: 'events', id, sid: frame.sid, events: copies, cursor }),
          ])
          id = undefined
          resolve()
        },
      }
      const feed = FEEDS[frame.feed].open(context, frame, signal)
      pumpFeed(feed, sink, signal).then(resolve, (error: unknown) =>
        id === undefined ? onFailed(error) : reject(error),
      )
    })
  }

  stop(): void {
    this.#stop.abort()
  }
}
