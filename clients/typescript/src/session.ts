import { decodeFrame, encodeFrame, SUBPROTOCOL, type ClientFrame, type Credit, type ServerFrame } from './frames.ts'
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

export type RecordsFrame = Extract<ServerFrame, { type: 'records' }>

/** Why a session ended, including a missing topic or a trimmed position. */
export type SessionEnd =
  | { readonly kind: 'never-open' }
  | { readonly kind: 'broken' }
  | { readonly kind: 'failed'; readonly error: Error }

export interface SessionOptions {
  readonly url: string
  readonly WebSocket: WebSocketConstructor
  readonly topic: string
  readonly partitions?: readonly number[]
  readonly start: { readonly from: string } | { readonly cursor: string }
  readonly credit: Credit
  /** The broker has resolved the start position. */
  readonly onSubscribed: (frame: Extract<ServerFrame, { type: 'subscribed' }>) => void
}

const SID = 'a'
/** A live broker sends its first frame well within this time. */
const GREETING_MS = 5_000

/** Close codes 4500 to 4599 mean that reconnecting will not help. */
function isFinal(code: number): boolean {
  return code >= 4_500 && code <= 4_599
}

/** One WebSocket with one subscription. The credit bounds its buffered records. */
export class RecordSession {
  readonly #options: SessionOptions
  readonly #socket: WebSocketLike
  readonly #frames: RecordsFrame[] = []
  #isOpen = false
  /** A frame has arrived since `next` last checked. */
  #isAlive = false
  #hasAsked = false
  #takenRecords = 0
  #takenBytes = 0
  #end: SessionEnd | undefined
  #wake: (() => void) | undefined

  constructor(options: SessionOptions) {
    this.#options = options
    this.#socket = new options.WebSocket(`${options.url.replace(/^http/, 'ws')}/v1/ws`, SUBPROTOCOL)
    this.#socket.binaryType = 'arraybuffer'
    this.#socket.onopen = () => this.#subscribe()
    this.#socket.onmessage = (event: { readonly data: unknown }) => this.#take(event.data)
    this.#socket.onclose = (event: { readonly code: number; readonly reason?: string }) =>
      this.#close(event.code, event.reason ?? '')
    // The close event follows and has the details.
    this.#socket.onerror = () => undefined
  }

  /**
   * Returns the next frame of records, or, after all buffered frames, why the session ended. Browsers expose neither
   * pings nor dead connections. So this pings the broker after `silenceMs` without a frame, and gives up after twice
   * that time.
   */
  async next(silenceMs: number): Promise<RecordsFrame | SessionEnd> {
    for (;;) {
      const frame = this.#frames.shift() ?? this.#end
      if (frame !== undefined) return frame
      this.#isAlive = false
      await this.#somethingComes(this.#isOpen ? silenceMs : Math.min(silenceMs, GREETING_MS))
      if (this.#isAlive) this.#hasAsked = false
      else if (this.#end === undefined) this.#ask()
    }
  }

  /** The next frame of records, or undefined if none arrives within `timeoutMs` or the session has ended. */
  async poll(timeoutMs: number): Promise<RecordsFrame | undefined> {
    const deadlineMs = performance.now() + timeoutMs
    while (this.#frames.length === 0 && this.#end === undefined && performance.now() < deadlineMs)
      await this.#somethingComes(deadlineMs - performance.now())
    return this.#frames.shift()
  }

  /** Allows the broker to send this much more. */
  grant(credit: Credit): void {
    this.#send({ type: 'credit', sid: SID, ...credit })
  }

  /** Returns the credit of a consumed record. Credit is sent once half of it has been consumed. */
  done(sizeBytes: number): void {
    this.#takenRecords++
    this.#takenBytes += sizeBytes
    const { records, bytes } = this.#options.credit
    if (this.#takenRecords * 2 < records && this.#takenBytes * 2 < bytes) return
    this.grant({ records: this.#takenRecords, bytes: this.#takenBytes })
    this.#takenRecords = 0
    this.#takenBytes = 0
  }

  /** Closes the connection and wakes `next`. */
  drop(): void {
    this.#finish({ kind: this.#isOpen ? 'broken' : 'never-open' })
    this.#socket.onmessage = null
    this.#socket.close()
  }

  #subscribe(): void {
    this.#isOpen = true
    const { topic, partitions, start, credit } = this.#options
    this.#send({
      type: 'subscribe',
      id: SID,
      sid: SID,
      topic,
      ...(partitions === undefined ? {} : { partitions }),
      ...start,
      credit,
    })
  }

  #send(frame: ClientFrame): void {
    if (this.#end === undefined) this.#socket.send(encodeFrame(frame))
  }

  #somethingComes(timeoutMs: number): Promise<void> {
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, timeoutMs)
      this.#wake = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  #ask(): void {
    if (!this.#isOpen || this.#hasAsked) return this.drop()
    this.#hasAsked = true
    this.#send({ type: 'ping' })
  }

  #take(data: unknown): void {
    if (this.#end !== undefined) return
    this.#isAlive = true
    try {
      if (!(data instanceof ArrayBuffer)) throw new TypeError('Unexpected text message.')
      this.#on(decodeFrame(data))
    } catch {
      // A malformed frame comes from a proxy or a faulty broker.
      this.drop()
    }
    this.#wake?.()
  }

  #on(frame: ServerFrame): void {
    if (frame.type === 'records') this.#frames.push(frame)
    else if (frame.type === 'subscribed') this.#options.onSubscribed(frame)
    // The broker is shutting down. Keep the records received so far, and continue at another one.
    else if (frame.type === 'goaway') this.drop()
    else if (frame.type === 'error') this.#fail(new SynodProblem(frame.problem))
    else if (frame.type === 'reset') this.#fail(trimmed(this.#options.topic, frame.lost))
  }

  #fail(error: SynodProblem): void {
    this.#finish({ kind: 'failed', error })
    this.#socket.close()
  }

  #close(code: number, reason: string): void {
    if (isFinal(code))
      this.#finish({ kind: 'failed', error: new Error(`The broker ended the session with ${code} ${reason}.`) })
    this.#finish({ kind: this.#isOpen ? 'broken' : 'never-open' })
  }

  /** Only the first reason counts. */
  #finish(end: SessionEnd): void {
    this.#end ??= end
    this.#wake?.()
  }
}

function trimmed(topic: string, lostCount: number): SynodProblem {
  return new SynodProblem({
    code: 'offset-trimmed',
    status: 410,
    title: 'The records are no longer there',
    detail: `${lostCount} records of '${topic}' that come next are trimmed.`,
    hint: 'Subscribe again from the earliest record.',
    retryable: false,
    sideEffects: 'none',
    requestId: '',
    lost: lostCount,
  })
}
