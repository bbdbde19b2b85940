import type { BrokerId } from '../../base/ids.ts'
import type { Pool } from '../../base/pools/pool.ts'
import type { TransportCounters } from './counters.ts'
import type { ThrottledLog } from './throttled-log.ts'
import type { PeerAddress } from './transport.ts'

/**
 * All that the transport needs of a network. Each connection carries one HTTP request and its response. `TcpSockets` is the
 * real one, and tests and simulators have one in memory.
 */
export interface Sockets {
  /** Available after `listen`. */
  readonly port: number
  /** The limits on incoming connections, for metrics. */
  readonly pools: Pool[]
  /** Port 0 selects a free port. Rejects if the address cannot be bound. */
  listen(bind: PeerAddress, server: InternalServer): Promise<void>
  /** Starts a POST on a new connection. No event comes before this returns. */
  dial(address: PeerAddress, request: OutgoingRequest, events: ResponseEvents): OutgoingConnection
  /** Stops listening and ends the incoming connections. Resolves when they and all dialled ones are closed. */
  close(): Promise<void>
}

export interface InternalServer {
  serve(connection: IncomingConnection): void
  /** Logs failures that happen before a request has arrived. */
  readonly log: ThrottledLog
  readonly counters: TransportCounters
}

/** Names are in lower case. */
export type HttpHeaders = Readonly<Record<string, string | string[] | undefined>>

export interface OutgoingRequest {
  /** The URL path, including the query string. */
  readonly path: string
  readonly headers: HttpHeaders
  /** If omitted, the body stays open for `write`. */
  readonly body?: string
}

export interface HttpConnection {
  /** Appends non-empty parts to the open body. `onTaken` is called once the network has taken the bytes, possibly at once. */
  write(parts: readonly Buffer[], onTaken: () => void): void
  /** Ends the connection at once. No event follows. */
  destroy(): void
}

export interface OutgoingConnection extends HttpConnection {
  /** Whether something has accepted the connection. */
  readonly isConnected: boolean
}

export interface IncomingConnection extends HttpConnection {
  readonly method: string
  /** The URL path, including the query string. */
  readonly path: string
  readonly headers: HttpHeaders
  readonly remoteAddress: string | undefined
  /** Starts reading the body. Call it immediately or not at all. */
  read(events: BodyEvents): void
  /** Sends the response. With `body`, closes the connection afterwards. Without it, the response stays open for `write`. */
  respond(status: number, headers: HttpHeaders, body?: string): void
  /** Marks the connection as authenticated: it comes from the broker `peer`, which announces the host name `host`. */
  trust(peer: BrokerId, host: string | undefined): void
}

export interface BodyEvents {
  onData(chunk: Buffer): void
  /** The last event. Without a failure, the body is complete. */
  onEnd(failure?: ConnectionFailure): void
}

export interface ResponseEvents extends BodyEvents {
  onResponse(status: number, headers: HttpHeaders): void
}

export interface ConnectionFailure {
  /** `refused`: no process listens there. `rejected`: the TLS settings of the two ends do not match. `lost`: anything else. */
  readonly kind: 'refused' | 'rejected' | 'lost'
  /** One sentence for the log. */
  readonly detail: string
}
