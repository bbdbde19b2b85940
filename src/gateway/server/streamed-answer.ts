import type { OutgoingHttpHeaders, ServerResponse } from 'node:http'

import { jsonLine } from '../../types/json-line.ts'
import type { Problem } from '../problem.ts'
import { discardBody, type LingerLimits } from './answer.ts'

/** `fetch` and some proxies drop what they have buffered when a connection breaks, so the problem line gets a head start. */
const ABORT_DELAY_MS = 100

/** The headers of a response that is written piece by piece: proxies must not cache, compress or buffer it. */
export function streamHeaders(type: 'application/x-ndjson' | 'text/event-stream'): OutgoingHttpHeaders {
  return { 'Content-Type': type, 'Cache-Control': 'no-store, no-transform', 'X-Accel-Buffering': 'no' }
}

/**
 * Fails an NDJSON response whose status 200 is already sent: writes the line `{"problem":…}`, then closes the connection without
 * the last chunk. Clients that never look at the lines notice the failure too.
 */
export function abortWithProblem(response: ServerResponse, problem: Problem, limits: LingerLimits): void {
  if (response.destroyed) return
  const { socket } = response.req
  // HTTP/1.0 has no last chunk to leave out. Only a reset differs from a complete response there.
  const abort = (): void => void (response.chunkedEncoding ? socket.destroy() : socket.resetAndDestroy())
  const written = new Promise((resolve) => response.write(jsonLine({ problem }), resolve))
  discardBody(response.req, limits, () => void written.then(() => setTimeout(abort, ABORT_DELAY_MS)))
}
