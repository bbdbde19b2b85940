export interface EventBatch<Event> {
  readonly events: readonly Event[]
  /** Pass this as `after` to resume the feed after these events. A feed that cannot be resumed has none. */
  readonly cursor?: string | undefined
}

/**
 * An endless sequence of events. It is pulled: a batch is made only when the client can take it, so a slow client costs
 * no memory. The first batch comes without waiting for an event, and may be empty. A feed ends when its signal aborts.
 */
export type Feed<Event> = AsyncIterable<EventBatch<Event>>

export interface FeedOptions {
  readonly after: string | undefined
  readonly signal: AbortSignal
}
