import { MalformedBytesError } from '../../base/codec/bytes.ts'
import { messageOf, overloaded, SynodError } from '../../base/errors.ts'
import type { BrokerId } from '../../base/ids.ts'
import { InvariantError } from '../../base/invariant.ts'
import type { Clock, Timer } from '../../base/time/clock.ts'
import {
  decodePayload,
  encodeFrame,
  FRAME,
  FrameTooLargeError,
  type EncodedFrame,
  type ReceivedFrame,
} from './codec/frames.ts'
import { GOODBYE_ID } from './codec/request-codec.ts'
import type { LaneContext } from './lanes/lane-context.ts'
import { REQUEST_DEADLINE_MS_MAX, SMALL_RESPONSE_BYTES_MAX } from './limits.ts'
import type { PeerRequest, TransportHandlers } from './transport.ts'

export interface IncomingRequestsOptions {
  readonly from: BrokerId
  readonly onRequest: TransportHandlers['onRequest']
  readonly context: Pick<LaneContext, 'clock' | 'log' | 'tuning'>
  /** Whether a large response fits in the queue without using the space reserved for small ones. */
  canFit(byteLength: number): boolean
  /** Sends a frame in the lane's HTTP response. */
  reply(frame: EncodedFrame): void
}

/** Executes the requests that a peer sends on one connection, and aborts them when the connection ends. */
export class IncomingRequests {
  readonly #options: IncomingRequestsOptions
  readonly #running = new Map<number, RunningRequest>()
  readonly #stopProcess = (error: unknown) => stopProcess(this.#options.context.clock, error)
  #lastId = 0

  constructor(options: IncomingRequestsOptions) {
    this.#options = options
  }

  /** Starts or cancels a request. Throws `MalformedBytesError` for any other or invalid frame. */
  receive(frame: ReceivedFrame): void {
    if (frame.type === FRAME.REQUEST.type) return this.#onRequest(frame)
    if (frame.type === FRAME.CANCEL.type) return this.#onCancel(decodePayload(FRAME.CANCEL, frame).id)
    throw new MalformedBytesError(`A frame of type ${frame.type} is not a request.`)
  }

  /** Tells the peer which of its requests have arrived. No further request may be received afterwards. */
  sayGoodbye(): void {
    const facts = { lastId: this.#lastId }
    this.#replyError(GOODBYE_ID, new SynodError('draining', 'The broker is shutting down.', { facts }))
  }

  /** Aborts all running requests. */
  close(): void {
    for (const running of this.#running.values()) running.abort(new Error('The lane of the request broke.'))
    this.#running.clear()
  }

  #onCancel(id: number): void {
    const running = this.#running.get(id)
    this.#running.delete(id)
    running?.abort(new Error('The sender cancelled the request.'))
  }

  #onRequest(frame: ReceivedFrame): void {
    const { id, deadlineMs, kind, body } = decodePayload(FRAME.REQUEST, frame)
    this.#lastId = Math.max(this.#lastId, id)
    if (this.#running.has(id)) throw new MalformedBytesError(`Request ${id} is already running.`)
    const { clock, tuning } = this.#options.context
    if (this.#running.size >= tuning.requestsMax) {
      this.#replyError(
        id,
        new SynodError('overloaded', 'The broker has too many concurrent requests from this peer.'),
      )
      return
    }
    const running = new RunningRequest(clock, deadlineMs)
    this.#running.set(id, running)
    this.#run(id, running, { kind, group: frame.group, body }).catch(this.#stopProcess)
  }

  async #run(id: number, running: RunningRequest, request: PeerRequest): Promise<void> {
    // No response is needed after a cancellation or a lost lane.
    const isAwaited = (): boolean => this.#running.get(id) === running
    try {
      const response = await this.#options.onRequest(this.#options.from, request, running)
      if (isAwaited()) this.#replyBody(id, response)
    } catch (error) {
      if (error instanceof InvariantError) throw error
      if (isAwaited()) this.#replyError(id, this.#expected(request.kind, error))
    } finally {
      running.end()
      if (isAwaited()) this.#running.delete(id)
    }
  }

  /** Sends a response. A large one becomes 'overloaded' if the queue is full, which is safe because only reads have large responses. */
  #replyBody(id: number, response: Uint8Array): void {
    try {
      const frame = encodeFrame(0, FRAME.RESPONSE, { id, body: response })
      const isLarge = frame.byteLength > SMALL_RESPONSE_BYTES_MAX
      if (!isLarge || this.#options.canFit(frame.byteLength)) return this.#options.reply(frame)
      const detail = 'Too many responses are queued for the requesting broker.'
      this.#replyError(id, overloaded(detail))
    } catch (error) {
      if (!(error instanceof FrameTooLargeError)) throw error
      this.#replyError(id, new SynodError('internal', 'The response exceeds the size limit between brokers.'))
    }
  }

  #replyError(id: number, error: SynodError): void {
    this.#options.reply(encodeFrame(0, FRAME.FAILURE, { id, error }))
  }

  /** Logs an unexpected error and hides its details from the peer. */
  #expected(kind: string, error: unknown): SynodError {
    if (error instanceof SynodError) return error
    const { from, context } = this.#options
    const reason = messageOf(error)
    context.log.warnOnce(`request ${kind} failed: ${reason}`, 'A request from a peer failed.', {
      from,
      kind,
      reason,
    })
    return new SynodError('internal', `The broker failed to execute '${kind}'.`, { cause: error })
  }
}

/** Rethrows outside the promise chain to crash the process. A broker must not continue after a violated invariant. */
export function stopProcess(clock: Clock, error: unknown): void {
  clock.soon(() => {
    throw error
  })
}

/**
 * A peer's request in progress. Few handlers use the signal, so it and its timer are created lazily. Creating them
 * eagerly took 5% of the time of a forwarded append.
 */
class RunningRequest {
  readonly deadlineMs: number
  readonly #clock: Clock
  readonly #endMs: number
  #controller: AbortController | undefined
  #timer: Timer | undefined
  #abortReason: Error | undefined
  #hasEnded = false

  constructor(clock: Clock, deadlineMs: number) {
    this.#clock = clock
    this.deadlineMs = deadlineMs
    this.#endMs = clock.nowMs() + Math.min(deadlineMs, REQUEST_DEADLINE_MS_MAX)
  }

  /** Aborted when the sender cancels, the lane breaks, or the deadline passes. */
  get signal(): AbortSignal {
    if (this.#controller !== undefined) return this.#controller.signal
    this.#controller = new AbortController()
    if (this.#abortReason !== undefined) this.#controller.abort(this.#abortReason)
    else if (!this.#hasEnded)
      this.#timer = this.#clock.later(
        () => this.abort(new Error('The deadline of the request passed.')),
        this.#endMs - this.#clock.nowMs(),
      )
    return this.#controller.signal
  }

  abort(reason: Error): void {
    this.#abortReason = reason
    this.end()
    this.#controller?.abort(reason)
  }

  /** Call it when the request has completed or been abandoned. */
  end(): void {
    this.#hasEnded = true
    this.#timer?.cancel()
  }
}
