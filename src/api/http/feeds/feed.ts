import type { z } from '@hono/zod-openapi'

import type { Feed } from '../../../services/insight/port/feed.ts'
import type { AccessRule, Caller } from '../../service/caller.ts'
import { READER_SCHEDULER } from '../../service/read/scheduler.ts'

/** The estimated size of one event, which the scheduler of readers uses as its cost. */
const EVENT_BYTES = 200

export interface EventJson {
  readonly type: string
  readonly time: string
}

/** The parameters of an event feed, from a WebSocket `watch` frame or from the path and query of an HTTP request. */
export interface FeedRequest {
  readonly topic?: string | undefined
  readonly partition?: number | undefined
  readonly pattern?: string | undefined
  readonly after?: string | undefined
  readonly slot?: number | undefined
}

/** A feed of events, which clients get as server-sent events or in a session. */
export interface FeedDefinition {
  /** The access rule, checked against the request's topic, at the start and after each change of credentials. */
  readonly rule: AccessRule
  /** The schema of each type of event, by its name in the API documents. */
  readonly schemas: Readonly<Record<string, z.ZodType>>
  /** Opens the feed, which reports a bad request or a missing topic by throwing before its first batch. */
  open(caller: Caller, request: FeedRequest, signal: AbortSignal): Feed<EventJson>
}

/** The client connection to which a feed's events are written. */
export interface FeedSink {
  /** Undefined if more can be written now. Otherwise a promise that resolves when it is worth asking again. */
  ready(): Promise<void> | undefined
  write(events: readonly EventJson[], cursor: string | undefined): void
}

/** Writes a feed as fast as the client reads, until the feed ends or the signal aborts. */
export async function pumpFeed(feed: Feed<EventJson>, sink: FeedSink, signal: AbortSignal): Promise<void> {
  for await (const { events, cursor } of feed) {
    await READER_SCHEDULER.enter(events.length * EVENT_BYTES, 'feeds')
    if (signal.aborted) return
    sink.write(events, cursor)
    // Wait for the client to read before pulling the next batch, so that the batch reflects the current state and the caller's rights.
    for (let ready = sink.ready(); ready !== undefined; ready = sink.ready()) {
      if (!signal.aborted) await untilAborted(ready, signal)
      if (signal.aborted) return
    }
  }
}

function untilAborted(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      signal.removeEventListener('abort', end)
      resolve()
    }
    signal.addEventListener('abort', end)
    void promise.then(end)
  })
}
