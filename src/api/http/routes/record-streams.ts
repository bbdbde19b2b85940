import type { ServerResponse } from 'node:http'

import type { Timers } from '../../../base/time/clock.ts'
import { Ticker } from '../../../base/time/ticker.ts'
import { READER_SCHEDULER } from '../../service/read/scheduler.ts'
import type { Chunk, TopicFollower } from '../../service/read/follower.ts'
import type { Problem } from '../problem.ts'
import type { RequestContext } from '../server/context.ts'
import { describeError } from '../server/rejection.ts'
import { drained } from '../server/drain-monitor.ts'
import type { Query } from '../server/request.ts'

const HEARTBEAT_MS = 15_000
const READ = 'readBytesPerSecond'

export interface StreamInput {
  readonly query: Query
  readonly timers?: Timers
}

export interface StreamOptions {
  readonly context: RequestContext
  readonly timers: Timers
  /** Encodes a chunk lazily: the next piece is requested only when the buffer has room. */
  readonly pieces: (chunk: Chunk) => Iterable<Buffer | string>
  /** Aborts when the client leaves; undefined for a stream that ends by itself. */
  readonly left: AbortSignal | undefined
  /** From `watchRequest`. */
  readonly ended: AbortSignal
  /** Written after every `HEARTBEAT_MS` without data. */
  readonly heartbeat: string
}

/**
 * Writes the follower's records as fast as the client reads, until either side ends. The caller sends the headers and
 * ends the response. Resolves with the problem that stopped the stream, if any.
 */
export async function streamRecords(
  follower: TopicFollower,
  response: ServerResponse,
  options: StreamOptions,
): Promise<Problem | undefined> {
  const { context, left, ended } = options
  const stop = (): void => follower.stop()
  response.once('close', stop)
  if (response.listenerCount('error') === 0) response.on('error', () => response.destroy())
  left?.addEventListener('abort', stop)
  if (left?.aborted === true || ended.aborted) stop()
  ended.addEventListener('abort', stop)
  const { meter } = context
  const isOver = (): boolean => response.destroyed || ended.aborted || left?.aborted === true
  const heartbeat = startHeartbeat(response, options)
  try {
    for (let chunk = await follower.next(); chunk !== undefined; chunk = await follower.next()) {
      for (let pause = meter.pause(READ); pause !== undefined && !isOver(); pause = meter.pause(READ))
        await pause
      const readAtMs = performance.now()
      const turn = READER_SCHEDULER.enter(chunk.byteLength, context.account.turn)
      if (turn !== undefined) await turn
      if (isOver()) break
      await write(response, options.pieces(chunk), ended, context)
      context.options.stages.fanOut(performance.now() - readAtMs)
      heartbeat.start()
    }
    ended.throwIfAborted()
    return undefined
  } catch (error) {
    return describeError(context, error, false)
  } finally {
    heartbeat.stop()
    follower.stop()
    ended.removeEventListener('abort', stop)
    response.off('close', stop)
    left?.removeEventListener('abort', stop)
  }
}

async function write(
  response: ServerResponse,
  pieces: Iterable<Buffer | string>,
  ended: AbortSignal,
  { meter, account }: RequestContext,
): Promise<void> {
  response.cork()
  for (const piece of pieces) {
    response.write(piece)
    meter.pay(READ, piece.length)
    if (response.writableLength < account.bufferBytesMax) continue
    response.uncork()
    if (response.writableNeedDrain) await drained(response)
    if (response.destroyed || ended.aborted) return
    response.cork()
  }
  response.uncork()
  // Check after uncorking, because newer Node versions drain during `uncork`.
  if (response.writableNeedDrain) await drained(response)
}

/**
 * Clients and proxies time out idle streams, and only a write detects a dead client. No heartbeat is added to a full
 * buffer.
 */
function startHeartbeat(response: ServerResponse, { timers, heartbeat }: StreamOptions): Ticker {
  const ticker = new Ticker(timers, HEARTBEAT_MS, () => {
    if (!response.destroyed && !response.writableNeedDrain) response.write(heartbeat)
  })
  ticker.start()
  return ticker
}
