import { z } from '@hono/zod-openapi'

import { jsonLine } from '../../../base/json.ts'
import { Ticker } from '../../../base/time/ticker.ts'
import { recordsOf, type Chunk } from '../../service/read/chunk.ts'
import type { EndReason } from '../../service/read/end.ts'
import { readNeed } from '../../service/read/key-readers.ts'
import { READER_SCHEDULER } from '../../service/read/scheduler.ts'
import { fromCursor } from '../../service/read/start-position.ts'
import {
  findTarget,
  resolveStart,
  resumeOrRestart,
  type ReadReset,
  type ReadStart,
} from '../../service/read/start.ts'
import { positionList, TopicSubscription } from '../../service/read/subscription.ts'
import { ALREADY_SENT, endpoint, type Endpoint } from '../api/endpoint.ts'
import { followShape, freshnessOf, readAfter, targetRequest, ticket, topicParams } from '../api/parameters.ts'
import {
  linesResponse,
  OLDER_HEADER,
  PARTITION_MISSING,
  READ_CODES,
  redirectResponse,
  startHeaders,
  textResponse,
} from '../api/responses.ts'
import type { Problem } from '../problem.ts'
import { ndjsonOf } from '../records/encoded-batch.ts'
import { recordJson } from '../records/record-json.ts'
import type { Exchange } from '../server/context.ts'
import { drained } from '../server/drain-monitor.ts'
import { problemEvent } from '../server/event-stream.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { describeError } from '../server/rejection.ts'
import { abortWithProblem, redirected, sendResponse, streamHeaders } from '../server/response.ts'

const HEARTBEAT_MS = 15_000
/** The id of the `end` event. A browser sends it back when it reconnects, and then gets the status that stops it. */
const END_ID = 'end'
const READ = 'readBytesPerSecond'

export const STREAM_ENDPOINTS: readonly Endpoint[] = [
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/stream',
      operationId: 'streamTopic',
      tags: ['records'],
      access: 'read-keys',
      summary: 'Read records as they arrive, one JSON object per line',
      description:
        'Each line is a `Record`. Skip blank lines: the broker sends one after every 15 idle seconds. If the ' +
        'stream fails after it has started, the broker sends `{"problem": …}` and aborts the connection. A complete stream, up to ' +
        '`until` or to the last record of a closed topic, ends with `{"end": EndReason, "cursor": …}`.',
      request: {
        params: topicParams,
        headers: readAfter,
        query: z.object(followShape),
      },
      responses: {
        200: { ...linesResponse('The records.'), headers: startHeaders },
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    isStream: true,
    handle: async ({ env: exchange, req }) => {
      const query = req.valid('query')
      const wanted = targetRequest(req.valid('param').topic, query, 'latest')
      const target = await findTarget(exchange, wanted)
      if (redirected(exchange, query, target.topic, target.plan.keys())) return ALREADY_SENT
      const freshness = freshnessOf(query, req.valid('header'))
      await streamRecords(exchange, await resolveStart(exchange, target, freshness), NDJSON)
      return ALREADY_SENT
    },
  }),
  endpoint({
    route: {
      method: 'get',
      path: '/v1/topics/{topic}/events',
      operationId: 'followEvents',
      tags: ['records'],
      access: 'read-keys',
      summary: 'Read records as they arrive, as server-sent events',
      description:
        'For EventSource. Each event is a `Record`, and its id is the cursor after that record, so a browser that ' +
        'reconnects neither skips nor repeats records. The broker sends a comment after every 15 idle seconds. If ' +
        'the records at the cursor are gone, a `reset` event gives the `reason` (and after a trim, the number ' +
        '`lost`), and the stream continues at the earliest record. A failure ends the stream with a `problem` ' +
        'event. If `Accept` includes `text/event-stream`, a transient failure or a missing topic is always ' +
        'reported that way, with status 200, because any other status stops an EventSource permanently. At `until`, or after ' +
        'the last record of a closed topic, an `end` event has `end` (an `EndReason`) and `cursor`. If `from=-N` with a ' +
        'selection stopped searching before it had N matches, an `older` event with `olderMayExist` and `cursor` comes first.',
      request: {
        params: topicParams,
        headers: readAfter.extend({
          'last-event-id': z
            .string()
            .optional()
            .describe('The id of the last event received. Overrides `from`.'),
        }),
        query: z.object({
          ...followShape,
          ticket,
          lastEventId: z
            .string()
            .max(2 * 8_200)
            .optional()
            .describe('Last-Event-ID for EventSource polyfills. The header takes precedence.')
            // oapi-codegen would give this parameter the same name as the header.
            .openapi({ param: { 'x-go-name': 'LastEventIdQuery' } }),
        }),
      },
      responses: {
        200: { ...textResponse('The events.', 'text/event-stream'), headers: startHeaders },
        204: { description: 'The last event was `end`. This status stops an EventSource.' },
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    isStream: true,
    handle: async ({ env: exchange, req }) => {
      const [query, headers] = [req.valid('query'), req.valid('header')]
      // Prefer the Last-Event-ID header to the query: a reconnecting browser updates only the header, and repeats the original URL.
      const lastId = headers['last-event-id'] || query.lastEventId
      if (lastId === END_ID) {
        sendResponse(exchange.outgoing, { status: 204, headers: {}, body: '' })
        return ALREADY_SENT
      }
      const wanted = targetRequest(
        req.valid('param').topic,
        lastId ? { ...query, ...rangeAfter(lastId) } : query,
        'latest',
      )
      const start = await resumeOrRestart(exchange, wanted, freshnessOf(query, headers))
      if (!redirected(exchange, query, start.topic, start.positions.keys()))
        await streamRecords(exchange, start, EVENTS)
      return ALREADY_SENT
    },
  }),
]

/** An event's id is the cursor after it. The end that the stream has named follows after a dot, so that a reconnect keeps it. */
function eventId(subscription: TopicSubscription): string {
  return subscription.until === undefined
    ? subscription.cursor
    : `${subscription.cursor}.${subscription.until}`
}

function rangeAfter(id: string): { from: string; until?: string } {
  const dot = id.indexOf('.')
  return dot < 0 ? { from: fromCursor(id) } : { from: fromCursor(id.slice(0, dot)), until: id.slice(dot + 1) }
}

/** The wire format of a record stream: NDJSON or server-sent events. */
interface StreamFormat {
  readonly type: Parameters<typeof streamHeaders>[0]
  readonly chunkBytesMax: number
  /** Written after every `HEARTBEAT_MS` without data. */
  readonly heartbeat: string
  /** The text to send when the stream starts, and after it skips trimmed records. If a format has none, a trim ends the stream. */
  readonly opening?: (subscription: TopicSubscription, reset: ReadReset | undefined) => string
  /** The text that says that older matches may exist, for clients that cannot read headers. */
  readonly older?: (cursor: string) => string
  /** Encodes a chunk lazily: the next piece is requested only when the buffer has room. */
  readonly pieces: (subscription: TopicSubscription, chunk: Chunk) => Iterable<Buffer | string>
  /** The last text of a complete stream. */
  readonly closing: (data: { readonly end: EndReason; readonly cursor: string }) => string
  readonly fail: (exchange: Exchange, problem: Problem) => void
}

const NDJSON: StreamFormat = {
  type: 'application/x-ndjson',
  chunkBytesMax: 256 * 1024,
  heartbeat: '\n',
  *pieces(subscription, chunk) {
    for (const batch of chunk.batches) yield ndjsonOf(subscription.topic.name, chunk, batch)
    subscription.advance(chunk.partition, chunk.fromOffset, chunk.nextOffset)
  },
  closing: jsonLine,
  fail: ({ outgoing, options }, problem) => abortWithProblem(outgoing, problem, options),
}

/** One server-sent event per record. Its id is the cursor after the record. */
const EVENTS: StreamFormat = {
  type: 'text/event-stream',
  // Read little at a time, because encoding adds an event id (a cursor of up to 8 KiB) to each record.
  chunkBytesMax: 64 * 1024,
  heartbeat: ': hb\n\n',
  // The opening event carries an id, so that a client that loses the connection before the first record resumes here.
  opening(subscription, reset) {
    const { cursor, positions } = subscription
    if (reset === undefined) return `id: ${eventId(subscription)}\n\n`
    const data = { ...reset, detail: resetDetail(reset), resumeFrom: positionList(positions), cursor }
    return `id: ${eventId(subscription)}\nevent: reset\ndata: ${jsonLine(data)}\n`
  },
  older: (cursor) => `event: older\ndata: ${jsonLine({ olderMayExist: true, cursor })}\n`,
  *pieces(subscription, chunk) {
    const { partition } = chunk
    const records = recordsOf(chunk)
    let position = chunk.fromOffset
    for (const [index, record] of records.entries()) {
      subscription.advance(partition, position, (position = records[index + 1]?.offset ?? chunk.nextOffset))
      yield `id: ${eventId(subscription)}\ndata: ${recordJson(subscription.topic.name, partition, record)}\n\n`
    }
    if (records.length > 0) return
    // With no records to send, advance the client's cursor with a bare id. An EventSource stores it without firing an event.
    subscription.advance(partition, position, chunk.nextOffset)
    yield `id: ${eventId(subscription)}\n\n`
  },
  closing: (data) => `id: ${END_ID}\nevent: end\ndata: ${jsonLine(data)}\n`,
  fail: ({ outgoing }, problem) => outgoing.end(problemEvent(problem)),
}

function resetDetail(reset: ReadReset): string {
  switch (reset.reason) {
    case 'offset-trimmed':
      return `${reset.lost === 1 ? '1 record was' : `${reset.lost} records were`} trimmed before this stream could read them.`
    case 'topic-deleted':
      return 'The topic was deleted and created again. Its former records are gone.'
    case 'offset-out-of-range':
      return 'The topic ends before the cursor.'
    case 'history-lost':
      return 'A recovery or a restore has taken back records that this stream had sent. Other records get their offsets.'
  }
}

/**
 * Writes records as fast as the client reads, until either side ends. It throws only before the headers are sent. A client that
 * stops reading pauses the stream, and ConnectionTracker eventually disconnects it.
 */
async function streamRecords(exchange: Exchange, start: ReadStart, format: StreamFormat): Promise<void> {
  const { incoming, outgoing, options } = exchange
  const ended = exchange.openStream(readNeed(start.topic.name, start.selection))
  ended.throwIfAborted()
  // `onRevoked` can be empty: if the caller loses its read right, the `ended` signal fires first and stops the stream.
  const wanted = { bytesMax: format.chunkBytesMax, givesUp: false, onRevoked: () => {} }
  const subscription = new TopicSubscription(exchange, start, wanted)
  // Only an endless stream stops when the client half-closes the connection. One with end offsets runs to completion.
  const left = start.ends === undefined ? disconnectSignal(outgoing) : undefined
  const isOver = (): boolean => outgoing.destroyed || ended.aborted || left?.aborted === true
  const stop = (): void => subscription.stop()
  outgoing.once('close', stop).on('error', () => outgoing.destroy())
  for (const signal of [ended, left]) signal?.addEventListener('abort', stop)
  // Send heartbeats, because clients and proxies time out idle streams, and only a write detects a dead client.
  const heartbeat = new Ticker(options.timers, HEARTBEAT_MS, () => {
    if (!outgoing.destroyed && !outgoing.writableNeedDrain) outgoing.write(format.heartbeat)
  })
  try {
    if (start.olderMayExist) outgoing.setHeader(OLDER_HEADER, 'true')
    outgoing.writeHead(200, streamHeaders(format.type))
    if (format.opening === undefined) outgoing.flushHeaders()
    else outgoing.write(format.opening(subscription, start.reset))
    if (start.olderMayExist && format.older) outgoing.write(format.older(subscription.cursor))
    heartbeat.start()
    while (incoming.method !== 'HEAD' && !isOver()) {
      let chunk: Chunk | undefined
      try {
        chunk = await subscription.next()
      } catch (error) {
        if (format.opening === undefined) throw error
        const { lost } = subscription.skipTrimmed(error)
        outgoing.write(format.opening(subscription, { reason: 'offset-trimmed', lost }))
        continue
      }
      if (chunk === undefined) break
      await writeChunk(exchange, chunk, format.pieces(subscription, chunk), isOver)
      if (chunk.batches.length > 0) heartbeat.start()
    }
    ended.throwIfAborted()
    const end = isOver() ? undefined : subscription.endReason
    outgoing.end(end && format.closing({ end, cursor: subscription.cursor }))
  } catch (error) {
    // Close the connection too, or an EventSource would reconnect over it, and a load balancer could not move it.
    if (exchange.service.isolation.isCutOff) outgoing.once('finish', () => incoming.socket.end())
    format.fail(exchange, describeError(exchange, error))
  } finally {
    heartbeat.stop()
    stop()
  }
}

/** Writes encoded records, after waiting for the caller's read rate limit and the reader scheduler. Pauses while the buffer is full. */
async function writeChunk(
  { outgoing, meter, account, options }: Exchange,
  { byteLength }: Chunk,
  pieces: Iterable<Buffer | string>,
  isOver: () => boolean,
): Promise<void> {
  for (let pause = meter.pause(READ); pause !== undefined && !isOver(); pause = meter.pause(READ)) await pause
  const readAtMs = performance.now()
  const turn = READER_SCHEDULER.enter(byteLength, account.turn)
  if (turn !== undefined) await turn
  if (isOver()) return
  outgoing.cork()
  for (const piece of pieces) {
    outgoing.write(piece)
    meter.pay(READ, piece.length)
    if (outgoing.writableLength < account.bufferBytesMax) continue
    outgoing.uncork()
    if (outgoing.writableNeedDrain) await drained(outgoing)
    if (isOver()) return
    outgoing.cork()
  }
  outgoing.uncork()
  // Check after uncorking, because newer Node versions drain during `uncork`.
  if (outgoing.writableNeedDrain) await drained(outgoing)
  options.stages.fanOut(performance.now() - readAtMs)
}
