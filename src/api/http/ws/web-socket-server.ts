import { WebSocketServer } from 'ws'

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
    // `ws` shifts an array of them, which takes quadratic time. A message of 5 MiB in Ethernet packets has 3,600.
    maxBufferedChunks: 16_384,
    perMessageDeflate: false,
    // WebSocketConnection replies to pings, because `ws` would disconnect a client that pings faster than it reads.
    autoPong: false,
    maxPayload: messageBytesMax,
    handleProtocols: chooseProtocol,
  })
}
