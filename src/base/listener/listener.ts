import type { Server as HttpServer } from 'node:http'
import { createServer, type Server, type Socket } from 'node:net'
import { noteAccepted } from '../pools/fair-scheduler.ts'
import { Pool, type Claim } from '../pools/pool.ts'
import { plainAddress, anonymousHolder } from '../pools/holder.ts'
import { invariant } from '../invariant.ts'
import { rawSocketOf, trackConnections } from './node-internals.ts'
import { PacedSocket, socketOf } from './paced-socket.ts'
import { disconnect } from './raw-socket.ts'
import { ReadPace } from './read-pace.ts'
import { TlsFront, type TlsFrontOptions } from './tls-front.ts'
import { TlsRecordPace } from './tls-record-pace.ts'

/** Passes a connection to the HTTP server, with the input that was read from it and not used. */
export type ServeHttp = (unused: readonly Buffer[]) => void

interface HttpPort {
  /** The port's name in metrics and logs. */
  readonly name: 'public' | 'internal' | 'management'
  /** Serves the plain and the decrypted connections. It must not listen itself. */
  readonly http: HttpServer
  /** Gets each connection before `http` does. */
  readonly intercept?: ((socket: Socket, serveHttp: ServeHttp) => void) | undefined
  /** Includes connections that are still in their handshake. */
  readonly connectionsMax: number
}

/** A port for another protocol. It shares an HTTP port's connection pool, because all connections use the same file descriptors. */
interface OtherPort {
  readonly http?: undefined
  serve(socket: Socket): void
  readonly connections: Pool
}

export type ListenerOptions = (HttpPort | OtherPort) & {
  /** The options for TLS handshakes. Undefined if the port has no TLS. */
  readonly front: Omit<TlsFrontOptions, 'serve'> | undefined
  /** Accepting a connection failed. The listener continues. */
  onError(error: Error): void
}

/** The idle time after which TCP sends keep-alive probes. They detect clients that vanish while they wait. */
const KEEP_ALIVE_PROBE_MS = 30_000
/** The length of the TCP accept queue, set to Linux's default maximum. A client that finds it full retries only after seconds. */
export const BACKLOG = 4_096
export const TCP_OPTIONS = {
  allowHalfOpen: true,
  noDelay: true,
  keepAlive: true,
  keepAliveInitialDelay: KEEP_ALIVE_PROBE_MS,
}

/** One port of a broker, with or without TLS. */
export class Listener {
  readonly connections: Pool
  readonly #options: ListenerOptions
  readonly #tcp: Server
  readonly #front: TlsFront | undefined
  readonly #pace = new ReadPace()
  readonly #recordPace = new TlsRecordPace()
  readonly #claims = new WeakMap<Socket, Claim>()
  /** Connections that another process accepted. The TCP server does not count them. */
  readonly #adopted = new Set<Socket>()

  constructor(options: ListenerOptions) {
    const { front } = options
    this.#options = options
    this.#front = front && new TlsFront({ ...front, serve: (socket, http) => this.#serve(socket, http) })
    this.connections =
      options.http === undefined
        ? options.connections
        : new Pool({
            name: `${options.name}-connections`,
            unit: 'connections',
            capacity: options.connectionsMax,
            loser: 'oldest',
          })
    this.#tcp = createServer(TCP_OPTIONS, (socket) => this.#accept(socket))
  }

  /** Serves a connection that another process has accepted. After `close`, it gives up the socket unread and returns false. */
  adopt(socket: Socket): boolean {
    if (!this.#tcp.listening) {
      socket.destroy()
      return false
    }
    // Only this option must be set again on a socket from another process. The kernel keeps the other TCP options.
    socket.allowHalfOpen = TCP_OPTIONS.allowHalfOpen
    this.#adopted.add(socket.once('close', () => this.#adopted.delete(socket)))
    this.#accept(socket)
    return true
  }

  #accept(socket: Socket): void {
    noteAccepted()
    const holder = anonymousHolder(plainAddress(socket.remoteAddress ?? ''))
    const claim = this.connections.claim(holder, () => socket.destroy())
    if (!claim.take(1)) return void socket.destroy()
    this.#claims.set(socket, claim)
    socket.once('close', () => claim.release())
    if (this.#front === undefined) this.#serve(socket)
    else this.#front.accept(socket, holder.caller)
  }

  #serve(socket: Socket, refusing?: HttpServer): void {
    const options = this.#options
    const claim = this.claimOf(socket)
    let paced: PacedSocket | undefined
    claim.unpin(() => disconnect(paced ?? socket))
    if ('encrypted' in socket) this.#recordPace.watch(socket, claim)
    const serveHttp = (http: HttpServer, unused?: readonly Buffer[]): void => {
      paced = new PacedSocket(socket, claim, this.#pace, unused)
      http.emit('connection', paced)
    }
    if (refusing !== undefined) serveHttp(refusing)
    else if (options.http === undefined) options.serve(socket)
    else if (options.intercept === undefined) serveHttp(options.http)
    else options.intercept(socket, (unused) => serveHttp(options.http, unused))
  }

  /** The socket's reservation in the connection pool. It counts against the client's IP address until the caller is identified. */
  claimOf(socket: Socket): Claim {
    const claim = this.#claims.get(rawSocketOf(socketOf(socket)))
    invariant(claim !== undefined, 'The listener has accepted the connection.')
    return claim
  }

  get port(): number {
    const address = this.#tcp.address()
    invariant(typeof address === 'object' && address !== null, 'The listener has a port while it listens.')
    return address.port
  }

  /** Port 0 picks a free port. Rejects with socket errors such as EADDRINUSE. */
  listen({ host, port }: { readonly host: string; readonly port: number }): Promise<void> {
    invariant(!this.#tcp.listening, 'A listener listens once.')
    return new Promise((resolve, reject) => {
      this.#tcp.once('error', reject)
      this.#tcp.listen({ host, port, backlog: BACKLOG }, () => {
        this.#tcp.off('error', reject).on('error', (error) => this.#options.onError(error))
        if (this.#options.http !== undefined) trackConnections(this.#options.http)
        resolve()
      })
    })
  }

  /** Stops listening, and closes idle connections and TLS handshakes. Resolves once the calling code has closed the busy ones too. */
  async close(): Promise<void> {
    const closed = [
      new Promise((resolve) => this.#tcp.close(resolve)),
      ...[...this.#adopted].map((socket) => new Promise((resolve) => socket.once('close', resolve))),
    ]
    this.#front?.close()
    this.#options.http?.close()
    await Promise.all(closed)
  }
}
