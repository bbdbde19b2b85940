import { z } from '@hono/zod-openapi'

import { jsonLine } from '../../../base/json.ts'
import { Ticker } from '../../../base/time/ticker.ts'
import { recordsOf, type Chunk } from '../../service/read/chunk.ts'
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
import { currentEnds, positionList, TopicSubscription } from '../../service/read/subscription.ts'
import { ALREADY_SENT, endpoint, type Endpoint } from '../api/endpoint.ts'
import {
  booleanParameter,
  consistency,
  freshnessOf,
  from,
  partition,
  readAfter,
  redirect,
  selectionShape,
  targetRequest,
  ticket,
  topicParams,
} from '../api/parameters.ts'
import {
  linesResponse,
  PARTITION_MISSING,
  READ_CODES,
  redirectResponse,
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
import { abortWithProblem, redirected, streamHeaders } from '../server/response.ts'

const HEARTBEAT_MS = 15_000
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
        'stream fails after it has started, the broker sends `{"problem": …}` and aborts the connection.',
      request: {
        params: topicParams,
        headers: readAfter,
        query: z.object({
          from,
          follow: booleanParameter(
            '`false` stops at the current end of the topic, and makes `earliest` the default for `from`.',
            'true',
          ),
          partition,
          ...selectionShape,
          consistency,
          redirect,
        }),
      },
      responses: {
        200: linesResponse('The records.'),
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    isStream: true,
    handle: async ({ env: exchange, req }) => {
      const query = req.valid('query')
      const follows = query.follow !== 'false'
      const wanted = targetRequest(req.valid('param').topic, query, follows ? 'latest' : 'earliest')
      const target = await findTarget(exchange, wanted)
      if (redirected(exchange, query, target.topic, target.plan.keys())) return ALREADY_SENT
      const freshness = freshnessOf(query, req.valid('header'))
      const ends = follows ? undefined : await currentEnds(exchange, target, freshness)
      await streamRecords(exchange, await resolveStart(exchange, target, freshness), ends, NDJSON)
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
        'reported that way, with status 200, because any other status stops an EventSource permanently.',
      request: {
        params: topicParams,
        headers: readAfter.extend({
          'last-event-id': z
            .string()
            .optional()
            .describe('The id of the last event received. Overrides `from`.'),
        }),
        query: z.object({
          from,
          partition,
          ...selectionShape,
          consistency,
          redirect,
          ticket,
          lastEventId: z
            .string()
            .max(8_192)
            .optional()
            .describe('Last-Event-ID for EventSource polyfills. The header takes precedence.')
            // oapi-codegen would give this parameter the same name as the header.
            .openapi({ param: { 'x-go-name': 'LastEventIdQuery' } }),
        }),
      },
      responses: {
        200: textResponse('The events.', 'text/event-stream'),
        307: redirectResponse,
      },
      problems: [...PARTITION_MISSING, ...READ_CODES],
    },
    isStream: true,
    handle: async ({ env: exchange, req }) => {
      const [query, headers] = [req.valid('query'), req.valid('header')]
      // Prefer the Last-Event-ID header to the query: a reconnecting browser updates only the header, and repeats the original URL.
      const lastId = headers['last-event-id'] || query.lastEventId
      const from = lastId ? fromCursor(lastId) : query.from
      const wanted = targetRequest(req.valid('param').topic, { ...query, from }, 'latest')
      const start = await resumeOrRestart(exchange, wanted, freshnessOf(query, headers))
      if (!redirected(exchange, query, start.topic, start.positions.keys()))
        await streamRecords(exchange, start, undefined, EVENTS)
      return ALREADY_SENT
    },
  }),
]

/** The wire format of a record stream: NDJSON or server-sent events. */
interface StreamFormat {
  readonly type: Parameters<typeof streamHeaders>[0]
  readonly chunkBytesMax: number
  /** Written after every `HEARTBEAT_MS` without data. */
  readonly heartbeat: string
  /** The text to send when the stream starts, and after it skips trimmed records. If a format has none, a trim ends the stream. */
  readonly opening?: (subscription: TopicSubscription, reset: ReadReset | undefined) => string
  /** Encodes a chunk lazily: the next piece is requested only when the buffer has room. */
  readonly pieces: (subscription: TopicSubscription, chunk: Chunk) => Iterable<Buffer | string>
  readonly fail: (exchange: Exchange, problem: Problem) => void
}

const NDJSON: StreamFormat = {
  type: 'application/x-ndjson',
  chunkBytesMax: 256 * 1024,
  heartbeat: '\n',
  *pieces({ topic }, chunk) {
    for (const batch of chunk.batches) yield ndjsonOf(topic.name, chunk, batch)
  },
  fail: ({ outgoing, options }, problem) => abortWithProblem(outgoing, problem, options),
}

/** One server-sent event per record. Its id is the cursor after the record. */
const EVENTS: StreamFormat = {
  type: 'text/event-stream',
  // Read little at a time, because encoding adds an event id (a cursor of up to 8 KiB) to each record.
  chunkBytesMax: 64 * 1024,
  heartbeat: ': hb\n\n',
  // The opening event carries an id, so that a client that loses the connection before the first record resumes here.
  opening({ cursor, positions }, reset) {
    if (reset === undefined) return `id: ${cursor}\n\n`
    const data = { ...reset, detail: resetDetail(reset), resumeFrom: positionList(positions), cursor }
    return `id: ${cursor}\nevent: reset\ndata: ${jsonLine(data)}\n`
  },
  *pieces(subscription, chunk) {
    const { partition } = chunk
    const records = recordsOf(chunk)
    let position = chunk.fromOffset
    for (const [index, record] of records.entries()) {
      subscription.advance(partition, position, (position = records[index + 1]?.offset ?? chunk.nextOffset))
      yield `id: ${subscription.cursor}\ndata: ${recordJson(subscription.topic.name, partition, record)}\n\n`
    }
    if (records.length > 0) return
    // With no records to send, advance the client's cursor with a bare id. An EventSource stores it without firing an event.
    subscription.advance(partition, position, chunk.nextOffset)
    yield `id: ${subscription.cursor}\n\n`
  },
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
async function streamRecords(
  exchange: Exchange,
  start: ReadStart,
  ends: ReadonlyMap<number, number> | undefined,
  format: StreamFormat,
): Promise<void> {
  const { incoming, outgoing, options } = exchange
  const ended = exchange.openStream(readNeed(start.topic.name, start.selection))
  ended.throwIfAborted()
  // `onRevoked` can be empty: if the caller loses its read right, the `ended` signal fires first and stops the stream.
  const wanted = { bytesMax: format.chunkBytesMax, ends, givesUp: false, onRevoked: () => {} }
  const subscription = new TopicSubscription(exchange, start, wanted)
  // Only an endless stream stops when the client half-closes the connection. One with end offsets runs to completion.
  const left = ends === undefined ? disconnectSignal(outgoing) : undefined
  const isOver = (): boolean => outgoing.destroyed || ended.aborted || left?.aborted === true
  const stop = (): void => subscription.stop()
  outgoing.once('close', stop).on('error', () => outgoing.destroy())
  for (const signal of [ended, left]) signal?.addEventListener('abort', stop)
  // Send heartbeats, because clients and proxies time out idle streams, and only a write detects a dead client.
  const heartbeat = new Ticker(options.timers, HEARTBEAT_MS, () => {
    if (!outgoing.destroyed && !outgoing.writableNeedDrain) outgoing.write(format.heartbeat)
  })
  try {
    outgoing.writeHead(200, streamHeaders(format.type))
    if (format.opening === undefined) outgoing.flushHeaders()
    else outgoing.write(format.opening(subscription, start.reset))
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
    outgoing.end()
  } catch (error) {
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
