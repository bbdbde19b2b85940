import type { Connector } from './connector.ts'
import type { Credit, RecordsFrame, ServerFrame } from './frames.ts'
import { SynodProblem } from './problem.ts'
import { GREETING_MS, SID, type FrameSocket, type SessionEnd } from './socket.ts'

export interface SessionOptions {
  readonly connector: Connector
  readonly topic: string
  readonly partitions?: readonly number[]
  readonly start: { readonly from: string } | { readonly cursor: string }
  readonly credit: Credit
  /** The broker has resolved the start position. */
  readonly onSubscribed: (frame: Extract<ServerFrame, { type: 'subscribed' }>) => void
}

/** One WebSocket with one subscription. The credit bounds its buffered records. */
export class RecordSession {
  readonly #options: SessionOptions
  readonly #socket: FrameSocket
  readonly #frames: RecordsFrame[] = []
  /** A frame has arrived since `next` last checked. */
  #isAlive = false
  #hasAsked = false
  #takenRecords = 0
  #takenBytes = 0
  #end: SessionEnd | undefined
  #wake: (() => void) | undefined

  constructor(options: SessionOptions) {
    this.#options = options
    this.#socket = options.connector.open({
      onOpen: () => this.#subscribe(),
      onFrame: (frame) => this.#on(frame),
      onEnd: (end) => {
        this.#end = end
        this.#wake?.()
      },
    })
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
      await this.#somethingComes(this.#socket.hasOpened ? silenceMs : Math.min(silenceMs, GREETING_MS))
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
    this.#socket.send({ type: 'credit', sid: SID, ...credit })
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
  close(): void {
    this.#socket.close()
  }

  #subscribe(): void {
    const { topic, partitions, start, credit } = this.#options
    this.#socket.send({
      type: 'subscribe',
      id: SID,
      sid: SID,
      topic,
      ...(partitions === undefined ? {} : { partitions }),
      ...start,
      credit,
    })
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
    if (!this.#socket.hasOpened || this.#hasAsked) return this.#socket.drop()
    this.#hasAsked = true
    this.#socket.send({ type: 'ping' })
  }

  #on(frame: ServerFrame): void {
    this.#isAlive = true
    if (frame.type === 'records') this.#frames.push(frame)
    else if (frame.type === 'subscribed') this.#options.onSubscribed(frame)
    else if (frame.type === 'reset') this.#socket.fail(trimmed(this.#options.topic, frame.lost))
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
