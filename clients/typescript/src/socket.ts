import type { Access } from './access.ts'
import { parserOf } from './exact-json.ts'
import { decodeFrame, encodeFrame, SUBPROTOCOL, type ClientFrame, type ServerFrame } from './frames.ts'
import type { Liveness } from './liveness.ts'
import { SynodProblem } from './problem.ts'

/** The subset of WebSocket that browsers, Node and `ws` all provide. */
export interface WebSocketLike {
  /** The client sets this to 'arraybuffer'. */
  binaryType: string
  onopen: ((event: never) => void) | null
  onmessage: ((event: never) => void) | null
  onclose: ((event: never) => void) | null
  onerror: ((event: never) => void) | null
  send(data: Uint8Array<ArrayBuffer>): void
  close(code?: number): void
  /** Only `ws` has this. */
  terminate?(): void
}

export type WebSocketConstructor = new (url: string, protocol: string) => WebSocketLike

/** Why a session ended, including a missing topic or a trimmed position. */
export type SessionEnd =
  | { readonly kind: 'never-open'; readonly credential: string | undefined }
  | { readonly kind: 'broken' }
  | { readonly kind: 'failed'; readonly error: Error }

export interface SocketListener {
  onOpen(): void
  onFrame(frame: ServerFrame): void
  /** Without this, an `error` frame ends the socket. */
  onError?(frame: Extract<ServerFrame, { type: 'error' }>): void
  /** Called once. No frames follow. */
  onEnd(end: SessionEnd): void
}

export interface SocketOptions {
  readonly WebSocket: WebSocketConstructor
  readonly url: string
  readonly liveness: Liveness
  readonly access: Access
  readonly bigints?: boolean | undefined
  readonly warn: (message: string) => void
}

/** What one subscription needs of its socket. */
export type Channel = Pick<FrameSocket, 'hasOpened' | 'send' | 'drop' | 'fail' | 'close'>

/** Each channel carries one subscription, with this id. */
export const SID = 'a'
export const AUTH_ID = 'auth'
/** The id of an `auth` frame that renews the token. If it fails, the session continues until the old token expires. */
const RENEWAL_ID = 'renewal'
/** The id of the pings for `Liveness`. Their pongs are not passed on, because a consumer counts those of its own pings. */
const LIVENESS_ID = 'alive'
/** The close code before a reconnect. Unlike a normal close, it keeps a consumer's leases. Browsers cannot just drop a connection. */
const WILL_RECONNECT = 4_000
/** A live broker sends its first frame well within this time. */
export const GREETING_MS = 5_000

/** Close codes 4500 to 4599 mean that reconnecting will not help. */
function isFinal(code: number): boolean {
  return code >= 4_500 && code <= 4_599
}

/** One WebSocket that carries session frames. It ends at the first `error` or `goaway`. */
export class FrameSocket {
  readonly #options: SocketOptions
  readonly #listener: SocketListener
  #socket: WebSocketLike | undefined
  #credential: string | undefined
  #unwatch: (() => void) | undefined
  #hasOpened = false
  #hasEnded = false

  constructor(options: SocketOptions, listener: SocketListener) {
    this.#options = options
    this.#listener = listener
    options.access
      .credential()
      .then(
        (credential) => this.#connect(credential),
        () => this.drop(),
      )
      .catch((error: Error) => this.fail(error))
  }

  get hasOpened(): boolean {
    return this.#hasOpened
  }

  send(frame: ClientFrame): void {
    if (this.#hasOpened && !this.#hasEnded) this.#socket?.send(encodeFrame(frame))
  }

  /** Closes the socket in order to reconnect. */
  drop(): void {
    this.#end(
      this.#hasOpened ? { kind: 'broken' } : { kind: 'never-open', credential: this.#credential },
      WILL_RECONNECT,
    )
  }

  fail(error: Error): void {
    this.#end({ kind: 'failed', error }, WILL_RECONNECT)
  }

  close(): void {
    this.#end({ kind: 'broken' }, 1_000)
  }

  #connect(credential: string | undefined): void {
    if (this.#hasEnded) return
    this.#credential = credential
    const { socket, hasHeader } = openSocket(this.#options, credential)
    this.#socket = socket
    this.#unwatch = this.#options.liveness.watch({
      ping: () => this.send({ type: 'ping', id: LIVENESS_ID }),
      abandon: () => {
        this.#end({ kind: 'broken' }, WILL_RECONNECT)
        socket.terminate?.()
      },
    })
    socket.binaryType = 'arraybuffer'
    socket.onopen = () => {
      this.#hasOpened = true
      if (credential !== undefined && !hasHeader) this.send({ type: 'auth', id: AUTH_ID, token: credential })
      this.#listener.onOpen()
    }
    socket.onmessage = (event: { readonly data: unknown }) => this.#receive(event.data)
    socket.onclose = ({ code, reason = '' }: { readonly code: number; readonly reason?: string }) => {
      if (isFinal(code)) this.fail(new Error(`The broker ended the session with ${code} ${reason}.`))
      else this.drop()
    }
    // Node's WebSocket emits no close event after a failed handshake, so handle that here. Later errors are left to `onclose`.
    socket.onerror = () => {
      if (!this.#hasOpened) this.drop()
    }
  }

  async #renew(): Promise<void> {
    const { access } = this.#options
    if (!access.canRenew) return
    access.expire(this.#credential)
    this.#credential = await access.credential()
    this.send({ type: 'auth', id: RENEWAL_ID, token: this.#credential ?? '' })
  }

  #warnOfRenewal({ message }: Error): void {
    this.#options.warn(`The token of a session was not renewed. ${message}`)
  }

  #receive(data: unknown): void {
    if (this.#hasEnded) return
    this.#options.liveness.heard()
    try {
      if (!(data instanceof ArrayBuffer)) throw new TypeError('Unexpected text message.')
      const frame = decodeFrame(data, parserOf(this.#options))
      if (frame.type === 'pong' && frame.id === LIVENESS_ID) return
      if (frame.type === 'goaway') this.drop()
      else if (frame.type === 'expiring') this.#renew().catch((error: Error) => this.#warnOfRenewal(error))
      else if (frame.type === 'error' && frame.id === RENEWAL_ID)
        this.#warnOfRenewal(new SynodProblem(frame.problem))
      else if (frame.type !== 'error') this.#listener.onFrame(frame)
      else if (this.#listener.onError === undefined) this.fail(new SynodProblem(frame.problem))
      else this.#listener.onError(frame)
    } catch {
      // A malformed frame comes from a proxy or a faulty broker.
      this.drop()
    }
  }

  #end(end: SessionEnd, closeCode: number): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#unwatch?.()
    this.#socket?.close(closeCode)
    this.#listener.onEnd(end)
  }
}

/** Only `ws` can set a header. The standard WebSocket of browsers and Node needs an `auth` frame instead. */
function openSocket({ WebSocket, url, access }: SocketOptions, credential: string | undefined) {
  const address = `${url.replace(/^http/, 'ws')}/v1/ws`
  const Socket = WebSocket as new (url: string, protocol: unknown, options?: object) => WebSocketLike
  if ('terminate' in WebSocket.prototype) {
    const headers = credential === undefined ? {} : { authorization: `Bearer ${credential}` }
    return { socket: new Socket(address, SUBPROTOCOL, { headers, ...access.tls }), hasHeader: true }
  }
  const protocol = access.tls === undefined ? SUBPROTOCOL : { protocols: SUBPROTOCOL, ...access.trust }
  return { socket: new Socket(address, protocol), hasHeader: false }
}
