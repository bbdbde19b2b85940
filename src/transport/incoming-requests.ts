import { SynodError } from '../errors.ts'
import type { BrokerId } from '../types/ids.ts'
import { InvariantError } from '../types/invariant.ts'
import { ByteReader, MalformedFrameError } from './codec/byte-reader.ts'
import {
  encodeFrame,
  FRAME_TYPE,
  FrameTooLargeError,
  type EncodedFrame,
  type ReceivedFrame,
} from './codec/frames.ts'
import type { QuietLog } from './quiet-log.ts'
import { OUTSTANDING_REQUESTS_MAX, SMALL_ANSWER_BYTES_MAX } from './limits.ts'
import { decodeCancel, decodeRequest, encodeAnswer, encodeError } from './codec/request-codec.ts'
import { RunningRequest } from './running-request.ts'
import type { PeerRequest, TransportHandlers } from './transport.ts'

export interface IncomingRequestsOptions {
  readonly from: BrokerId
  readonly onRequest: TransportHandlers['onRequest']
  readonly log: QuietLog
  /** Whether a large response fits in the queue without using the space reserved for small ones. */
  hasRoomFor(byteLength: number): boolean
  /** Sends a frame in the lane's HTTP response. */
  reply(frame: EncodedFrame): void
}

/** Executes the requests of one incoming `fwd` session, and aborts them when the session ends. */
export class IncomingRequests {
  readonly #options: IncomingRequestsOptions
  readonly #running = new Map<number, RunningRequest>()

  constructor(options: IncomingRequestsOptions) {
    this.#options = options
  }

  /** Throws `MalformedFrameError`. */
  receive(frame: ReceivedFrame): void {
    const reader = new ByteReader(frame.payload)
    if (frame.type === FRAME_TYPE.CANCEL) {
      this.#onCancel(decodeCancel(reader))
    } else if (frame.type === FRAME_TYPE.REQUEST) {
      this.#onRequest(frame, reader)
    } else {
      throw new MalformedFrameError(`A frame of type ${frame.type} is not a request.`)
    }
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

  #onRequest(frame: ReceivedFrame, reader: ByteReader): void {
    const { id, deadlineMs, kind, body } = decodeRequest(reader)
    if (this.#running.has(id)) throw new MalformedFrameError(`Request ${id} is already running.`)
    if (this.#running.size >= OUTSTANDING_REQUESTS_MAX) {
      this.#replyError(
        id,
        new SynodError('overloaded', 'The broker has too many concurrent requests from this peer.'),
      )
      return
    }
    const running = new RunningRequest(deadlineMs)
    this.#running.set(id, running)
    this.#run(id, running, { kind, group: frame.group, body }).catch(stopProcess)
  }

  async #run(id: number, running: RunningRequest, request: PeerRequest): Promise<void> {
    // No response is needed after a cancellation or a lost lane.
    const isAwaited = (): boolean => this.#running.get(id) === running
    try {
      const answer = await this.#options.onRequest(this.#options.from, request, running)
      if (isAwaited()) this.#replyAnswer(id, answer)
    } catch (error) {
      if (error instanceof InvariantError) throw error
      if (isAwaited()) this.#replyError(id, this.#expected(request.kind, error))
    } finally {
      running.end()
      if (isAwaited()) this.#running.delete(id)
    }
  }

  /** Only reads have large responses. A read has no side effects, so it can still be rejected if the queue is full. */
  #replyAnswer(id: number, answer: Uint8Array): void {
    try {
      const frame = encodeFrame(0, FRAME_TYPE.ANSWER, (writer) => encodeAnswer(writer, id, answer))
      const isLarge = frame.byteLength > SMALL_ANSWER_BYTES_MAX
      if (!isLarge || this.#options.hasRoomFor(frame.byteLength)) return this.#options.reply(frame)
      const detail = 'Too many responses are queued for the requesting broker.'
      this.#replyError(id, new SynodError('overloaded', detail, { retryAfterMs: 1_000 }))
    } catch (error) {
      if (!(error instanceof FrameTooLargeError)) throw error
      this.#replyError(id, new SynodError('internal', 'The response exceeds the size limit between brokers.'))
    }
  }

  #replyError(id: number, error: SynodError): void {
    this.#options.reply(encodeFrame(0, FRAME_TYPE.ERROR, (writer) => encodeError(writer, id, error)))
  }

  /** Logs an unexpected error and hides its details from the peer. */
  #expected(kind: string, error: unknown): SynodError {
    if (error instanceof SynodError) return error
    const { from, log } = this.#options
    const reason = error instanceof Error ? error.message : String(error)
    log.warnOnce(`request ${kind} failed: ${reason}`, 'A request from a peer failed.', { from, kind, reason })
    return new SynodError('internal', `The broker failed to execute '${kind}'.`, { cause: error })
  }
}

/** Rethrows outside the promise chain to crash the process. A broker must not continue after a violated invariant. */
function stopProcess(error: unknown): void {
  setImmediate(() => {
    throw error
  })
}
