import { decodeFrame, encodeFrame, SUBPROTOCOL, type ClientFrame, type ServerFrame } from './frames.ts'
import { SynodProblem } from './problem.ts'

/** The subset of WebSocket that browsers, Node and `ws` all provide. */
export interface WebSocketLike {
  /** 'arraybuffer' is set. */
  binaryType: string
  onopen: ((event: never) => void) | null
  onmessage: ((event: never) => void) | null
  onclose: ((event: never) => void) | null
  onerror: ((event: never) => void) | null
  send(data: Uint8Array<ArrayBuffer>): void
  close(code?: number): void
}

export type WebSocketConstructor = new (url: string, protocol: string) => WebSocketLike

/** Why a session ended, including a missing topic or a trimmed position. */
export type SessionEnd =
  | { readonly kind: 'never-open' }
  | { readonly kind: 'broken' }
  | { readonly kind: 'failed'; readonly error: Error }

export interface SocketListener {
  onOpen(): void
  onFrame(frame: ServerFrame): void
  /** Called once. No frames follow. */
  onEnd(end: SessionEnd): void
}

/** Each socket carries one subscription, with this id. */
export const SID = 'a'
/** Unlike a normal close, this code lets a consumer keep its leases. A browser cannot just break a connection. */
const WILL_RECONNECT = 4_000
/** A live broker sends its first frame well within this time. */
export const GREETING_MS = 5_000

/** Close codes 4500 to 4599 mean that reconnecting will not help. */
function isFinal(code: number): boolean {
  return code >= 4_500 && code <= 4_599
}

/** One WebSocket that carries session frames. It ends at the first `error` or `goaway`. */
export class FrameSocket {
  readonly #socket: WebSocketLike
  readonly #listener: SocketListener
  #hasOpened = false
  #hasEnded = false

  constructor(WebSocket: WebSocketConstructor, url: string, listener: SocketListener) {
    this.#listener = listener
    this.#socket = new WebSocket(`${url.replace(/^http/, 'ws')}/v1/ws`, SUBPROTOCOL)
    this.#socket.binaryType = 'arraybuffer'
    this.#socket.onopen = () => {
      this.#hasOpened = true
      listener.onOpen()
    }
    this.#socket.onmessage = (event: { readonly data: unknown }) => this.#receive(event.data)
    this.#socket.onclose = ({ code, reason = '' }: { readonly code: number; readonly reason?: string }) => {
      if (isFinal(code)) this.fail(new Error(`The broker ended the session with ${code} ${reason}.`))
      else this.drop()
    }
    // The close event follows and has the details.
    this.#socket.onerror = () => undefined
  }

  get hasOpened(): boolean {
    return this.#hasOpened
  }

  send(frame: ClientFrame): void {
    if (!this.#hasEnded) this.#socket.send(encodeFrame(frame))
  }

  /** Closes the socket in order to reconnect. */
  drop(): void {
    this.#end({ kind: this.#hasOpened ? 'broken' : 'never-open' }, WILL_RECONNECT)
  }

  fail(error: Error): void {
    this.#end({ kind: 'failed', error }, WILL_RECONNECT)
  }

  close(): void {
    this.#end({ kind: 'broken' }, 1_000)
  }

  #receive(data: unknown): void {
    if (this.#hasEnded) return
    try {
      if (!(data instanceof ArrayBuffer)) throw new TypeError('Unexpected text message.')
      const frame = decodeFrame(data)
      if (frame.type === 'goaway') this.drop()
      else if (frame.type === 'error') this.fail(new SynodProblem(frame.problem))
      else this.#listener.onFrame(frame)
    } catch {
      // A malformed frame comes from a proxy or a faulty broker.
      this.drop()
    }
  }

  #end(end: SessionEnd, closeCode: number): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#socket.close(closeCode)
    this.#listener.onEnd(end)
  }
}
