import type { IncomingMessage, Server as HttpServer, ServerResponse } from 'node:http'
import type { Server, Socket } from 'node:net'
import type { TLSSocket } from 'node:tls'
import type { ClusterSecrets } from '../cluster-secrets.ts'
import { invariant } from '../invariant.ts'
import type { Certificates } from './certificates.ts'
import { HANDSHAKE_LIMITS, HandshakeQueue, type HandshakeLimits } from './handshake-queue.ts'
import { createSingleRequestServer } from './http-server.ts'
import { rawSocketOf } from './node-internals.ts'
import { listenWithSecret } from './secret-tls.ts'
import { createTlsServer } from './tls-options.ts'

/** 'failed': the client or OpenSSL ended it. 'dropped': it was too slow. 'plaintext': the client did not use TLS. */
export type HandshakeOutcome = 'completed' | 'failed' | 'dropped' | 'plaintext'

export interface ListenerTls {
  /** Called before each handshake. Returns the same object until the files change. */
  certificates(): Certificates | undefined
  /** Set if the port accepts TLS with a key from the cluster secret. It then needs no certificates. */
  readonly secrets?: ClusterSecrets | undefined
  /** Whether the port also serves plain HTTP. */
  readonly allowsPlaintext: boolean
  onHandshake(outcome: HandshakeOutcome): void
  readonly limits?: Partial<HandshakeLimits>
}

export interface TlsFrontOptions {
  readonly tls: ListenerTls
  /** Receives each connection that is ready for HTTP. `http` replaces the listener's server. */
  serve(socket: Socket, http?: HttpServer): void
  /** Responds to a plain request on a port that requires TLS. The connection is then closed. */
  readonly refusePlaintext?: (request: IncomingMessage, response: ServerResponse) => void
  /** Called before an unencrypted connection is closed without a response, on a port that has no `refusePlaintext` handler. */
  onPlaintext?(address: string): void
  /** The port demands client certificates, and has rejected one. */
  onUntrustedClient?(reason: string): void
  /** Called when a connecting broker offers a pre-shared key from a cluster secret that this broker does not have. */
  readonly onUnknownSecret?: () => void
}

/** The content type of the record with which every TLS connection begins. No HTTP request begins with this byte. */
const HANDSHAKE_RECORD = 0x16
/** Once the server has sent this many bytes, it has done the costly part of a handshake. A HelloRetryRequest is shorter. */
export const ANSWER_BYTES_MIN = 400

/** Takes new TCP connections through the TLS handshake. */
export class TlsFront {
  readonly #options: TlsFrontOptions
  readonly #limits: HandshakeLimits
  readonly #queue: HandshakeQueue<Socket>
  /** The connections that have not been handed to the listener's server. */
  readonly #held = new Set<Socket>()
  /** Answers plain HTTP on a TLS port with an error. It is a separate server, so such requests cannot reach a real handler. */
  readonly #refusing: HttpServer | undefined
  #current: { readonly certificates: Certificates | undefined; readonly server: Server } | undefined

  constructor(options: TlsFrontOptions) {
    this.#options = options
    this.#limits = { ...HANDSHAKE_LIMITS, ...options.tls.limits }
    this.#queue = new HandshakeQueue({
      limits: this.#limits,
      start: (socket) => this.#tlsServer().emit('connection', socket),
      // A handshake needs little more CPU once the server has sent its certificate, unless it must still verify a client certificate.
      isAlmostDone: (socket) =>
        socket.bytesWritten >= ANSWER_BYTES_MIN && options.tls.certificates()?.listen.requestCert !== true,
      drop: (socket) => {
        options.tls.onHandshake('dropped')
        socket.destroy()
      },
    })
    this.#refusing =
      options.refusePlaintext &&
      createSingleRequestServer({ requireHostHeader: false }, options.refusePlaintext)
  }

  /** Connections of different `caller`s take turns with their handshakes. */
  accept(socket: Socket, caller: string): void {
    const { tls } = this.#options
    const deadline = setTimeout(() => socket.destroy(), this.#limits.timeoutMs)
    this.#held.add(socket)
    // A client that half-closes before its handshake is complete has left.
    socket.allowHalfOpen = false
    socket.on('error', () => socket.destroy())
    socket.once('close', () => {
      clearTimeout(deadline)
      this.#held.delete(socket)
      if (this.#queue.remove(socket)) tls.onHandshake('failed')
    })
    socket.once('data', (first: Buffer) => {
      socket.pause().unshift(first)
      if (first[0] === HANDSHAKE_RECORD) {
        clearTimeout(deadline)
        return this.#queue.add(socket, caller)
      }
      tls.onHandshake('plaintext')
      if (tls.allowsPlaintext) {
        clearTimeout(deadline)
        this.#release(socket)
      } else if (this.#refusing === undefined) {
        this.#options.onPlaintext?.(socket.remoteAddress ?? '')
        socket.destroy()
      } else this.#options.serve(socket, this.#refusing)
    })
  }

  /** Closes the connections that have not been handed to the listener's server. */
  close(): void {
    for (const socket of this.#held) socket.destroy()
  }

  #release(socket: Socket): void {
    this.#held.delete(rawSocketOf(socket))
    socket.allowHalfOpen = true
    this.#options.serve(socket)
  }

  #onSecure(socket: TLSSocket): void {
    if (!this.#queue.remove(rawSocketOf(socket))) return void socket.destroy()
    this.#options.tls.onHandshake('completed')
    this.#release(socket)
  }

  /** The TLS server for the current certificates. It never listens. Running handshakes keep the server that they began with. */
  #tlsServer(): Server {
    const { tls, onUnknownSecret = () => {} } = this.#options
    const certificates = tls.certificates()
    if (this.#current === undefined || this.#current.certificates !== certificates) {
      const options =
        tls.secrets === undefined
          ? certificates?.listen
          : listenWithSecret(tls.secrets, certificates?.listen, onUnknownSecret)
      invariant(options !== undefined, 'A port with TLS has certificates or secrets.')
      const server = createTlsServer(options).on('secureConnection', (socket) => this.#onSecure(socket))
      server.on('tlsClientError', (_error, socket) => {
        const reason: unknown = socket.authorizationError
        if (typeof reason === 'string') this.#options.onUntrustedClient?.(reason)
        socket.destroy()
      })
      this.#current = { certificates, server }
    }
    return this.#current.server
  }
}
