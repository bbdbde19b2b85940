import type { Server as HttpServer } from 'node:http'
import { createServer, type Server, type Socket } from 'node:net'
import { invariant } from '../types/invariant.ts'
import { TlsFront, type ListenerTls, type TlsFrontOptions } from './tls-front.ts'

export interface ListenerOptions extends Omit<TlsFrontOptions, 'tls' | 'serve'> {
  /** Serves the plain and the decrypted connections. It must not listen itself. */
  readonly http: HttpServer
  readonly tls: ListenerTls | undefined
  /** Includes connections that are still in their handshake. */
  readonly connectionsMax: number
  /** A connection above the limit was closed. */
  onDrop(): void
  /** Accepting a connection failed. The listener continues. */
  onError(error: Error): void
}

/** The idle time after which TCP sends keep-alive probes. They detect clients that vanish while they wait. */
const KEEP_ALIVE_PROBE_MS = 30_000
const BACKLOG = 1_024

/** One port of a broker, with or without TLS. */
export class Listener {
  readonly #options: ListenerOptions
  readonly #tcp: Server
  readonly #front: TlsFront | undefined

  constructor(options: ListenerOptions) {
    const { http, tls } = options
    const serve = (socket: Socket): void => void http.emit('connection', socket)
    const front = tls === undefined ? undefined : new TlsFront({ ...options, tls, serve })
    this.#options = options
    this.#front = front
    this.#tcp = createServer(
      { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_PROBE_MS },
      front === undefined ? serve : (socket) => front.accept(socket),
    )
    this.#tcp.maxConnections = options.connectionsMax
    this.#tcp.on('drop', () => options.onDrop())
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
        // Without this event, the HTTP server checks no header timeout and cannot close its connections.
        this.#options.http.emit('listening')
        resolve()
      })
    })
  }

  /** Stops accepting, and closes idle connections and handshakes. Resolves when the caller has closed the others. */
  close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#tcp.close(() => resolve()))
    this.#front?.close()
    this.#options.http.close()
    return closed
  }
}
