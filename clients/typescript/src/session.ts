import type { Connector } from './connector.ts'
import type { ClientFrame, Credit, RecordsFrame, ServerFrame } from './frames.ts'
import { SynodProblem } from './problem.ts'
import { GREETING_MS, SID, type Channel, type SessionEnd } from './socket.ts'

type StartFrame = Extract<ClientFrame, { type: 'subscribe' | 'watch' }>

/** One subscription at one broker. The credit bounds its buffered records. */
export class Session {
  readonly #start: StartFrame
  readonly #socket: Channel
  readonly #frames: RecordsFrame[] = []
  /** A frame has arrived since `next` last checked. */
  #isAlive = false
  #hasAsked = false
  #isComplete = false
  #takenRecords = 0
  #takenBytes = 0
  #end: SessionEnd | undefined
  #wake: (() => void) | undefined

  /** `onFrame` sees each frame as it arrives. */
  constructor(connector: Connector, start: StartFrame, onFrame: (frame: ServerFrame) => void) {
    this.#start = start
    this.#socket = connector.open({
      onOpen: () => this.#socket.send(start),
      onFrame: (frame) => {
        onFrame(frame)
        this.#on(frame)
      },
      onEnd: (end) => {
        this.#end = end
        this.#wake?.()
      },
    })
  }

  /**
   * Returns the next frame of records, or, after all buffered frames, why the session ended (undefined after `complete`).
   * Browsers expose neither
   * pings nor dead connections. So this pings the broker after `silenceMs` without a frame, and gives up after twice
   * that time.
   */
  async next(silenceMs: number): Promise<RecordsFrame | SessionEnd | undefined> {
    for (;;) {
      if (this.#isComplete) return this.#frames.shift()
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
    while (
      this.#frames.length === 0 &&
      this.#end === undefined &&
      !this.#isComplete &&
      performance.now() < deadlineMs
    )
      await this.#somethingComes(deadlineMs - performance.now())
    return this.#frames.shift()
  }

  /** No more records follow those that are buffered. */
  complete(): void {
    this.#isComplete = true
  }

  /** Allows the broker to send this much more. */
  grant(credit: Credit): void {
    this.#socket.send({ type: 'credit', sid: SID, ...credit })
  }

  /** Counts a record as consumed. Its flow-control credit goes back to the broker once half of the total credit is consumed. */
  done(sizeBytes: number, { records, bytes }: Credit): void {
    this.#takenRecords++
    this.#takenBytes += sizeBytes
    if (this.#takenRecords * 2 < records && this.#takenBytes * 2 < bytes) return
    this.grant({ records: this.#takenRecords, bytes: this.#takenBytes })
    this.#takenRecords = 0
    this.#takenBytes = 0
  }

  /** Closes the connection and wakes `next`. */
  close(): void {
    this.#socket.close()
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
    // Replace a buffered frame that has no records. Such frames use no flow-control credit, so they could pile up.
    if (frame.type === 'records' && this.#frames.at(-1)?.records.length === 0) this.#frames.pop()
    if (frame.type === 'records') this.#frames.push(frame)
    else if (frame.type === 'reset' && 'topic' in this.#start)
      this.#socket.fail(trimmed(this.#start.topic, frame.lost))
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
