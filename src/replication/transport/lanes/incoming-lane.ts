import { MalformedBytesError } from '../../../base/codec/bytes.ts'
import type { BrokerId } from '../../../base/ids.ts'
import type { Timer } from '../../../base/time/clock.ts'
import { decodePayload, FRAME, framesOf, type EncodedFrame, type ReceivedFrame } from '../codec/frames.ts'
import { damagedEntryOf, formatOfType } from '../codec/message-codec.ts'
import { IncomingRequests } from '../incoming-requests.ts'
import {
  FLUSH_BYTES_MAX,
  PROOF_TIMEOUT_MS,
  QUEUE_BYTES_MAX,
  KEEPALIVE_MS,
  SMALL_RESPONSES_RESERVED_BYTES,
  type LaneName,
} from '../limits.ts'
import type { IncomingConnection } from '../sockets.ts'
import type { TransportHandlers } from '../transport.ts'
import { FlushReader, ForgedFlushError, FlushWriter } from './flush.ts'
import type { LaneContext } from './lane-context.ts'
import type { SessionKeys, Opening } from './lane-handshake.ts'
import { LaneQueue } from './lane-queue.ts'

export interface IncomingLaneOptions {
  readonly opening: Opening
  readonly context: LaneContext
  readonly keys: SessionKeys
  readonly connection: IncomingConnection
  readonly handlers: TransportHandlers
  /** Called when the peer's first authenticated data has proven that it holds the session key. */
  onProven(lane: IncomingLane): void
  /** Called for each authenticated batch of frames from the peer. */
  onHeard(): void
  onEnd(lane: IncomingLane): void
}

/** One lane that a peer has opened to this broker: authenticates each batch of frames, and passes the frames to the handlers. */
export class IncomingLane {
  readonly lane: LaneName
  readonly from: BrokerId
  readonly bootId: string
  heardAtMs = 0
  readonly #options: IncomingLaneOptions
  readonly #reader: FlushReader
  readonly #queue: LaneQueue
  readonly #writer: FlushWriter
  readonly #requests: IncomingRequests | undefined
  readonly #proofTimer: Timer
  #isProven = false
  #hasEnded = false
  #keepaliveAtMs = -Infinity

  constructor(options: IncomingLaneOptions) {
    this.lane = options.opening.lane
    this.from = options.opening.from
    this.bootId = options.opening.bootId
    this.#options = options
    const { connection } = options
    const { lane } = options.opening
    const { counters, clock, tuning } = options.context
    // Accept no frames (`bytesMax: 0`) until the peer has proven that it holds the session key, by sending an empty batch.
    this.#reader = new FlushReader({
      keys: options.keys.forward,
      tagOf: tuning.tagOf,
      bytesMax: 0,
      onFlush: (flush) => this.#onFlush(flush),
    })
    this.#queue = new LaneQueue(QUEUE_BYTES_MAX[lane], () => counters.lanes[lane].dropped++)
    this.#writer = new FlushWriter({
      connection,
      clock,
      tuning,
      keys: options.keys.backward,
      queue: this.#queue,
      counters: counters.lanes[lane],
      onStalled: () => this.close(),
    })
    this.#requests = lane === 'fwd' ? this.#requestsOf(options) : undefined
    this.#proofTimer = clock.later(() => this.close(), PROOF_TIMEOUT_MS)
    connection.read({ onData: (chunk) => this.#onData(chunk), onEnd: () => this.close() })
  }

  /** Discards whatever arrives from now on. */
  stopReading(): void {
    this.#reader.close()
  }

  /** Sends a last response that says which of the peer's requests have arrived. A lane that carries no requests just closes. */
  sayGoodbye(): void {
    if (this.#requests === undefined) this.close()
    else this.#requests.sayGoodbye()
  }

  close(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#proofTimer.cancel()
    this.#reader.close()
    this.#writer.close()
    this.#queue.clear()
    this.#requests?.close()
    this.#options.connection.destroy()
    this.#options.onEnd(this)
  }

  #requestsOf(options: IncomingLaneOptions): IncomingRequests {
    return new IncomingRequests({
      from: options.opening.from,
      onRequest: (from, request, more) => options.handlers.onRequest(from, request, more),
      context: options.context,
      canFit: (byteLength) => this.#queue.canFit(byteLength + SMALL_RESPONSES_RESERVED_BYTES),
      reply: (frame) => this.#reply(frame),
    })
  }

  #onData(chunk: Buffer): void {
    this.#options.context.counters.lanes[this.lane].bytesIn += chunk.length
    // Send a keepalive even before a batch of frames is complete, because a large one may outlast the peer's keepalive timeout.
    if (this.#isProven) this.#sendKeepalive()
    try {
      this.#reader.push(chunk)
    } catch (error) {
      this.#onBadBytes(error)
    }
  }

  #onFlush(flush: Buffer): void {
    if (this.#options.opening.clusterId !== this.#options.context.clusterId()) return this.close()
    if (!this.#isProven) {
      this.#isProven = true
      this.#proofTimer.cancel()
      this.#reader.bytesMax = FLUSH_BYTES_MAX
      this.#options.onProven(this)
    }
    this.heardAtMs = this.#options.context.clock.nowMs()
    this.#options.onHeard()
    for (const frame of framesOf(flush)) {
      if (this.#hasEnded) return
      this.#options.context.counters.lanes[this.lane].framesIn++
      this.#onFrame(frame)
    }
  }

  #onFrame(frame: ReceivedFrame): void {
    if (this.#requests !== undefined) return this.#requests.receive(frame)
    const { handlers, context } = this.#options
    const { from } = this
    if (frame.type === FRAME.HEARTBEAT.type)
      return handlers.onHeartbeat(from, decodePayload(FRAME.HEARTBEAT, frame))
    if (frame.type === FRAME.DIGEST.type) return handlers.onDigest(from, decodePayload(FRAME.DIGEST, frame))
    const message = decodePayload(formatOfType(frame.type), frame)
    const damaged = damagedEntryOf(message)
    if (damaged === undefined) return handlers.onMessage(from, frame.group, message)
    // Drop a message with a corrupt entry. The frame itself is well-formed, so the lane stays open.
    context.counters.damagedFrames++
    const reason = `The body of slot ${damaged.slot} fails its checksum.`
    const facts = { from, group: frame.group, kind: message.kind, reason }
    context.log.warnOnce(`damaged from ${from}`, 'Dropped a damaged entry from a peer.', facts)
  }

  /**
   * Queues a response. If the queue is full, closes the lane instead of dropping the response, so that the peer treats the outcome of its
   * requests as unknown.
   */
  #reply(frame: EncodedFrame): void {
    if (this.#hasEnded) return
    if (!this.#queue.canFit(frame.byteLength)) return this.close()
    this.#queue.offer({ ...frame, rank: 'ordinary' })
    this.#writer.wake()
  }

  /** Sends a keepalive, at most one per `KEEPALIVE_MS`. It is the peer's only evidence that its data still arrives on this lane. */
  #sendKeepalive(): void {
    const now = this.#options.context.clock.nowMs()
    if (now - this.#keepaliveAtMs < KEEPALIVE_MS) return
    this.#keepaliveAtMs = now
    this.#writer.writeEmpty()
  }

  #onBadBytes(error: unknown): void {
    const { counters, log } = this.#options.context
    const facts = { from: this.from, lane: this.lane, reason: (error as Error).message }
    if (error instanceof ForgedFlushError) {
      counters.authenticationFailures++
      log.warnOnce(
        `forged from ${this.from}`,
        'Closing the connection: data from the peer failed authentication.',
        facts,
      )
    } else if (error instanceof MalformedBytesError) {
      counters.malformedFrames++
      log.warnOnce(
        `malformed from ${this.from}`,
        'Closing the connection: malformed frame from the peer.',
        facts,
      )
    } else {
      throw error
    }
    this.close()
  }
}
