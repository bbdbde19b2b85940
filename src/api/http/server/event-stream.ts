import type { IncomingMessage, ServerResponse } from 'node:http'

import type { ErrorCode } from '../../../base/errors.ts'
import { jsonLine } from '../../../base/json.ts'
import type { Problem } from '../problem.ts'
import { streamHeaders } from './response.ts'

const RETRY_MS = 1_000
export const EVENT_STREAM_HEADERS = streamHeaders('text/event-stream')
/** Errors after which an EventSource should reconnect although they are not retryable: the topic may be created a moment later. */
const RECONNECT_CODES: readonly ErrorCode[] = ['topic-not-found', 'topic-deleted', 'internal']

/**
 * Sends a transient error to an EventSource as a `problem` event with status 200, because any other status stops it from reconnecting. This
 * includes errors before the handler, such as when a starting broker cannot check credentials yet. Returns false, without responding, for
 * other clients and errors.
 */
export function sentToEventSource(
  request: IncomingMessage,
  response: ServerResponse,
  problem: Problem,
): boolean {
  const isEventSource = request.headers.accept?.includes('text/event-stream') === true
  if (!isEventSource || !(problem.retryable || RECONNECT_CODES.includes(problem.code))) return false
  response.writeHead(200, EVENT_STREAM_HEADERS)
  endWithRetry(response, problem)
  return true
}

export function endWithRetry(response: ServerResponse, problem: Problem): void {
  response.end(`retry: ${Math.max(RETRY_MS, problem.retryAfterMs ?? 0)}\n${problemEvent(problem)}`)
}

export function problemEvent(problem: Problem): string {
  return `event: problem\ndata: ${jsonLine(problem)}\n`
}
