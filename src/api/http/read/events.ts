import type { IncomingMessage, ServerResponse } from 'node:http'

import { SYSTEM_CLOCK } from '../../../base/time/clock.ts'
import { jsonLine } from '../../../base/json-line.ts'
import { encodeCursor } from '../../service/read/cursor.ts'
import { TopicFollower, type Chunk } from '../../service/read/follower.ts'
import { freshnessOf } from '../follow/read-level.ts'
import { CURSOR_PREFIX } from '../../service/read/start-position.ts'
import type { ReadTarget } from '../follow/target.ts'
import { recordJson } from '../records/record-json.ts'
import { logOf, type RequestContext } from '../server/context.ts'
import { describeError } from '../server/rejection.ts'
import { endWithRetry, EVENT_STREAM_HEADERS, problemEvent } from '../server/event-stream.ts'
import { disconnectSignal } from '../server/http-connection.ts'
import { watchRequest } from '../../service/shared/long-requests.ts'
import type { Query } from '../server/request.ts'
import { redirected } from '../server/response.ts'
import { findEventsStart, type EventsStart } from './events-start.ts'
import { streamRecords, type StreamInput } from '../routes/record-streams.ts'

/** Chunks are small, because each record gets an event id of up to 8 KiB. */
const CHUNK_BYTES_MAX = 64 * 1024

/**
 * Sends one server-sent event per record. Its id is the cursor after the record.
 * Once the headers are sent, a failure is a `problem` event. Earlier ones are thrown.
 */
export async function handleEvents(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  input: StreamInput,
): Promise<void> {
  try {
    await follow(request, response, context, input)
  } catch (error) {
    if (!response.headersSent) throw error
    endWithRetry(response, describeError(context, error, false))
  }
}

/** The newest position wins: `from` is as old as the page, and a browser that reconnects updates only the header. */
function fromOf({ headers }: IncomingMessage, query: Query): string | undefined {
  const lastId = String(headers['last-event-id'] ?? '') || (query.get('lastEventId') ?? '')
  return lastId === '' ? query.get('from') : `${CURSOR_PREFIX}${lastId}`
}

async function follow(
  request: IncomingMessage,
  response: ServerResponse,
  context: RequestContext,
  { query, timers = SYSTEM_CLOCK }: StreamInput,
): Promise<void> {
  const { ports, principal, host, meter, account } = context
  const parts = { ports, principal, host, meter, account, timers, freshnessOf: freshnessOf(request, query) }
  const requested = { topicName: context.params[0] ?? '', partition: query.get('partition') }
  const find = (from: string | undefined) =>
    findEventsStart(parts, { ...requested, from, fallback: 'latest' })
  let start = await find(fromOf(request, query))
  if (redirected(response, context, { query, topic: start.target.topic, partitions: start.starts.keys() }))
    return
  const ended = watchRequest(context, response, 'stream')
  ended.throwIfAborted()
  response.writeHead(200, EVENT_STREAM_HEADERS)
  if (request.method === 'HEAD') return void response.end()
  const left = disconnectSignal(response)
  while (!response.destroyed) {
    const { target, starts } = start
    const events = new Events(target, starts)
    response.write(firstEvent(start, events.cursor))
    const follower = new TopicFollower(logOf(context), target.topic, starts, {
      account: context.account,
      ends: undefined,
      bytesMax: CHUNK_BYTES_MAX,
      timers,
      topics: target.isWholeTopic ? ports.topics : undefined,
    })
    const pieces = (chunk: Chunk) => events.of(chunk)
    const problem = await streamRecords(follower, response, {
      context,
      timers,
      pieces,
      left,
      ended,
      heartbeat: ': hb\n\n',
    })
    if (problem === undefined) return void response.end()
    const next =
      problem.code === 'offset-trimmed' ? await find(`${CURSOR_PREFIX}${events.cursor}`) : undefined
    if (next?.reset === undefined) return void response.end(problemEvent(problem))
    start = next
  }
}

/** Carries an id, so that a client that loses the connection before the first record resumes here. */
function firstEvent({ reset, starts }: EventsStart, cursor: string): string {
  if (reset === undefined) return `id: ${cursor}\n\n`
  const resumeFrom = [...starts].map(([partition, nextOffset]) => ({ partition, nextOffset }))
  return `id: ${cursor}\nevent: reset\ndata: ${jsonLine({ ...reset, resumeFrom, cursor })}\n`
}

/** Encodes records as events, and tracks the cursor. */
class Events {
  readonly #target: ReadTarget
  readonly #positions: Map<number, number>

  constructor(target: ReadTarget, starts: ReadonlyMap<number, number>) {
    this.#target = target
    this.#positions = new Map(starts)
  }

  get cursor(): string {
    const { topic, isWholeTopic } = this.#target
    return encodeCursor({ topicId: topic.id, isWholeTopic, positions: this.#positions, firstPartition: 0 })
  }

  *of({ partition, batches, fromOffset }: Chunk): Generator<string> {
    // The cursor must have no gaps: new partitions below this one start at offset 0.
    for (let added = this.#positions.size; this.#target.isWholeTopic && added < partition; added++)
      this.#positions.set(added, 0)
    for (const batch of batches) {
      for (const record of batch.records) {
        if (record.offset < fromOffset) continue
        this.#positions.set(partition, record.offset + 1)
        yield `id: ${this.cursor}\ndata: ${recordJson(this.#target.topic.name, partition, record)}\n\n`
      }
    }
  }
}
