import type { IncomingMessage } from 'node:http'
import { WebSocketServer } from 'ws'
import { SynodError } from '../../../base/errors.ts'
import { problemHeaders, type Problem } from '../problem.ts'

const KEY = /^[+/0-9A-Za-z]{22}==$/

/** Validates a WebSocket handshake before the `ws` library does, so that clients get a problem document instead of plain text. */
export function checkHandshake(request: IncomingMessage): void {
  if (request.method !== 'GET') {
    throw new SynodError(
      'method-not-allowed',
      `A WebSocket begins with GET, not ${request.method ?? 'nothing'}.`,
      { hint: 'Open it with a WebSocket client, for example wscat -c.' },
    )
  }
  if (request.headers.upgrade?.toLowerCase() !== 'websocket') {
    throw new SynodError(
      'upgrade-required',
      `This endpoint requires an upgrade to WebSocket, not to '${request.headers.upgrade ?? ''}'.`,
      { hint: 'Send Upgrade: websocket, or use a WebSocket client, for example wscat -c.' },
    )
  }
  if (request.headers['sec-websocket-version'] !== '13') {
    throw new SynodError('upgrade-required', 'The WebSocket version is not 13.', {
      hint: 'Send Sec-WebSocket-Version: 13.',
    })
  }
  if (!KEY.test(request.headers['sec-websocket-key'] ?? '')) {
    throw new SynodError('malformed-request', 'Sec-WebSocket-Key is missing or is not 16 bytes in base64.', {
      hint: 'Use a WebSocket client: it generates a new key for each handshake.',
    })
  }
}

/** The response that rejects a handshake. */
export function rejection(problem: Problem, common: Readonly<Record<string, string>>) {
  const headers = {
    ...common,
    ...problemHeaders(problem),
    ...(problem.status === 426 ? { Upgrade: 'websocket', 'Sec-WebSocket-Version': '13' } : {}),
    ...(problem.status === 405 ? { Allow: 'GET' } : {}),
  }
  return { status: problem.status, headers, body: JSON.stringify(problem) }
}

export interface WebSocketLimits {
  /** A longer message closes the socket with 1009. */
  readonly messageBytesMax: number
  /** Chooses among the subprotocols that a client offers. */
  readonly chooseProtocol: (offered: ReadonlySet<string>) => string | false
}

/** Applies the settings that all WebSockets of a broker share. */
export function createWebSocketServer({ messageBytesMax, chooseProtocol }: WebSocketLimits): WebSocketServer {
  return new WebSocketServer({
    noServer: true,
    clientTracking: false,
    maxFragments: 128,
    // Limit buffered chunks, because `ws` takes quadratic time in their number. A 5 MiB message in Ethernet packets has 3,600.
    maxBufferedChunks: 16_384,
    perMessageDeflate: false,
    // WebSocketConnection replies to pings, because `ws` would disconnect a client that pings faster than it reads.
    autoPong: false,
    maxPayload: messageBytesMax,
    handleProtocols: chooseProtocol,
  })
}
