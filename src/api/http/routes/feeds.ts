import { z } from '@hono/zod-openapi'

import { jsonLine } from '../../../base/json.ts'
import { Ticker } from '../../../base/time/ticker.ts'
import { ALREADY_SENT, endpoint, type Endpoint, type Route } from '../api/endpoint.ts'
import { ticket } from '../api/parameters.ts'
import { textResponse } from '../api/responses.ts'
import { pumpFeed, type FeedDefinition, type FeedRequest, type FeedSink } from '../feeds/feed.ts'
import { afterSchema } from '../feeds/feeds.ts'
import type { Exchange } from '../server/context.ts'
import { drained } from '../server/drain-monitor.ts'
import { endWithRetry, EVENT_STREAM_HEADERS } from '../server/event-stream.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { describeError } from '../server/rejection.ts'

const HEARTBEAT_MS = 15_000

type FeedRoute = Pick<
  Route,
  'path' | 'operationId' | 'tags' | 'summary' | 'description' | 'request' | 'problems'
>

const RESUMING = {
  headers: z.object({
    'last-event-id': z.string().optional().describe('The last id received. Overrides `after`.'),
  }),
  query: z.object({ after: afterSchema.describe('The last id received, to continue after it.'), ticket }),
}

const STREAM_TEXT =
  'Each event is one JSON object with a `type` and a `time`. The broker sends a comment every 15 seconds. A ' +
  'failure ends the stream with a `problem` event. Sessions get the same events with a `watch` frame.'

/**
 * Serves an event feed as server-sent events. The path parameters, if any, are the topic and the partition. The parameters for resuming
 * (`after`, Last-Event-ID) are added only if the route declares no query of its own.
 */
export function feedEndpoint(feed: FeedDefinition, route: FeedRoute): Endpoint {
  const request = { ...(route.request?.query === undefined && RESUMING), ...route.request }
  return endpoint({
    route: {
      ...route,
      method: 'get',
      access: feed.rule,
      description: `${route.description} ${STREAM_TEXT}`,
      request: request as { query: z.ZodObject },
      responses: { 200: textResponse('The events.', 'text/event-stream') },
    },
    isStream: true,
    handle: async (c) => {
      const [topic, partition] = c.env.params
      const { after, slot } = c.req.valid('query') as FeedRequest
      await serve(feed, c.env, {
        topic,
        partition: partition === undefined ? undefined : Number(partition),
        after: c.req.header('last-event-id') || after,
        slot,
      })
      return ALREADY_SENT
    },
  })
}

async function serve(feed: FeedDefinition, context: Exchange, asked: FeedRequest): Promise<void> {
  const { meter, incoming: request, outgoing: response } = context
  const ended = context.openStream()
  const stop = new AbortController()
  const left = disconnectSignal(response)
  for (const signal of [ended, left]) signal.addEventListener('abort', () => stop.abort())
  if (ended.aborted || left.aborted) stop.abort()
  if (response.listenerCount('error') === 0) response.on('error', () => response.destroy())
  const heartbeat = new Ticker(context.options.timers, HEARTBEAT_MS, () => {
    if (response.headersSent && !response.writableNeedDrain) response.write(': hb\n\n')
  })
  const sink: FeedSink = {
    ready: () => (response.writableNeedDrain ? drained(response) : meter.pause('readBytesPerSecond')),
    write(events, cursor) {
      if (!response.headersSent) response.writeHead(200, EVENT_STREAM_HEADERS)
      if (request.method === 'HEAD') return stop.abort()
      const lines = events.map((event) => `data: ${jsonLine(event)}`)
      const text = `${lines.join('\n')}${cursor === undefined ? '' : `id: ${cursor}\n`}\n`
      meter.pay('readBytesPerSecond', text.length)
      response.write(text)
    },
  }
  try {
    heartbeat.start()
    await pumpFeed(feed.open(context, asked, stop.signal), sink, stop.signal)
    ended.throwIfAborted()
    response.end()
  } catch (error) {
    if (!response.headersSent) throw error
    endWithRetry(response, describeError(context, error))
  } finally {
    heartbeat.stop()
  }
}
