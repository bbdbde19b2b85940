import type { Access } from './access.ts'
import { parserOf } from './exact-json.ts'
import { decodeFrame, encodeFrame, SUBPROTOCOL, type ClientFrame, type ServerFrame } from './frames.ts'
import type { Liveness } from './liveness.ts'
import { onPageChange } from './page.ts'
import { isBadCredential, isForbidden, SynodProblem } from './problem.ts'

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
export type Channel = Pick<FrameSocket, 'url' | 'hasOpened' | 'send' | 'drop' | 'fail' | 'close'>

/** Each channel carries one subscription, with this id. */
export const SID = 'a'
export const AUTH_ID = 'auth'
/** The id of an `auth` frame that renews the token. If it fails, the session continues until the old token expires. */
const RENEWAL_ID = 'renewal'
/** The id of the pings for `Liveness`. Their pongs are not passed on, because a consumer counts those of its own pings. */
const LIVENESS_ID = 'alive'
/** The close code before a reconnect. Unlike a normal close, it keeps a consumer's leases. Browsers cannot just drop a connection. */
const WILL_RECONNECT = 4_000
/** The close code for credentials that are wrong or revoked. */
const UNAUTHENTICATED = 4_501
/** A live broker sends its first frame, or answers a ping, well within this time. */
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
  readonly #unwatchPage = onPageChange(() => this.#check())
  /** Runs from a `check` until the next frame. */
  #checkTimer: ReturnType<typeof setTimeout> | undefined
  /** Ends the wait for the broker's answer to the handshake, and later to a renewal. */
  #answer: (refusal?: SynodProblem) => void = () => {}
  /** Renewals take turns, and the first waits for the handshake. */
  #turn: Promise<unknown> = new Promise((resolve) => (this.#answer = resolve))
  #hasOpened = false
  #hasEnded = false

  constructor(options: SocketOptions, listener: SocketListener) {
    this.#options = options
    this.#listener = listener
    options.access.sockets.add(this.#onRenewToken)
    options.access
      .credential()
      .then((credential) => this.#connect(credential))
      .catch((error: Error) => this.fail(error))
  }

  get url(): string {
    return this.#options.url
  }

  get hasOpened(): boolean {
    return this.#hasOpened
  }

  send(frame: ClientFrame): void {
    if (this.#hasOpened && !this.#hasEnded) this.#socket?.send(encodeFrame(frame))
  }

  /** Resolves once the session has the client's current token, or has ended. After a rejection, it goes on with its old token. */
  refresh(): Promise<void> {
    const renewal = this.#turn.then(() => this.#authenticate())
    this.#turn = renewal.catch(() => undefined)
    return renewal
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
      this.#answer()
      this.#listener.onOpen()
    }
    socket.onmessage = (event: { readonly data: unknown }) => this.#receive(event.data)
    socket.onclose = ({ code, reason = '' }: { readonly code: number; readonly reason?: string }) => {
      const isRenewable = code === UNAUTHENTICATED && this.#options.access.canRenew
      if (isFinal(code) && !isRenewable)
        this.fail(new Error(`The broker ended the session with ${code} ${reason}.`))
      else this.drop()
    }
    // Node's WebSocket emits no close event after a failed handshake, so handle that here. Later errors are left to `onclose`.
    socket.onerror = () => {
      if (!this.#hasOpened) this.drop()
    }
  }

  readonly #onRenewToken = (): Promise<void> => {
    this.#check()
    return this.refresh()
  }

  /** Drops the socket unless the broker answers soon. After a sleep or a change of network, a dead socket still looks open. */
  #check(): void {
    if (!this.#hasOpened || this.#checkTimer !== undefined) return
    this.#checkTimer = setTimeout(() => this.drop(), GREETING_MS)
    this.send({ type: 'ping', id: LIVENESS_ID })
  }

  async #authenticate(): Promise<void> {
    const { access } = this.#options
    const token = this.#hasEnded ? undefined : await access.credential()
    if (token === undefined || token === this.#credential || this.#hasEnded) return
    const refusal = await new Promise<SynodProblem | undefined>((resolve) => {
      this.#answer = resolve
      this.send({ type: 'auth', id: RENEWAL_ID, token })
    })
    if (refusal === undefined) this.#credential = token
    // A session cannot change its API key or subject, so this token needs a new one.
    else if (isForbidden(refusal)) this.drop()
    else {
      if (isBadCredential(refusal)) access.refused(token)
      throw refusal
    }
  }

  #onExpiring(): void {
    const { access, warn } = this.#options
    if (access.isFixed) return
    access.expire(this.#credential)
    this.#credential = undefined
    this.refresh().catch(({ message }: Error) => warn(`The token of a session was not renewed. ${message}`))
  }

  #onError(frame: Extract<ServerFrame, { type: 'error' }>): void {
    const error = new SynodProblem(frame.problem)
    if (frame.id === RENEWAL_ID) return this.#answer(error)
    // An expired token is left to the connector, which tries the next one with a request.
    if (error.code === 'unauthenticated') this.#options.access.refused(this.#credential)
    if (isBadCredential(error) || this.#listener.onError === undefined) this.fail(error)
    else this.#listener.onError(frame)
  }

  #receive(data: unknown): void {
    if (this.#hasEnded) return
    this.#options.liveness.heard()
    clearTimeout(this.#checkTimer)
    this.#checkTimer = undefined
    try {
      if (!(data instanceof ArrayBuffer)) throw new TypeError('Unexpected text message.')
      const frame = decodeFrame(data, parserOf(this.#options))
      if (frame.type === 'pong' && frame.id === LIVENESS_ID) return
      if (frame.type === 'goaway') this.drop()
      else if (frame.type === 'expiring') this.#onExpiring()
      else if (frame.type === 'authenticated' && frame.id === RENEWAL_ID) this.#answer()
      else if (frame.type === 'error') this.#onError(frame)
      else this.#listener.onFrame(frame)
    } catch {
      // A malformed frame comes from a proxy or a faulty broker.
      this.drop()
    }
  }

  #end(end: SessionEnd, closeCode: number): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#unwatch?.()
    this.#unwatchPage()
    this.#options.access.sockets.delete(this.#onRenewToken)
    clearTimeout(this.#checkTimer)
    this.#answer()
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
