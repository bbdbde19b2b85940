import type { IncomingMessage, ServerResponse } from 'node:http'
import type { BrokerId } from '../../types/ids.ts'
import type { Checksum } from '../../paxos/state.ts'
import { ByteReader, DamagedBodyError, MalformedFrameError } from '../codec/byte-reader.ts'
import type { TransportCounters } from '../counters.ts'
import { decodeDigest } from '../codec/digest-codec.ts'
import { FlushReader, ForgedFlushError } from './flush-reader.ts'
import { FlushWriter } from './flush-writer.ts'
import { FRAME_TYPE, framesOf, type EncodedFrame, type ReceivedFrame } from '../codec/frames.ts'
import type { SessionKeys } from './lane-handshake.ts'
import { decodeHeartbeat } from '../codec/heartbeat-codec.ts'
import { IncomingRequests } from '../incoming-requests.ts'
import { LaneQueue } from './lane-queue.ts'
import {
  FLUSH_BYTES_MAX,
  PROOF_TIMEOUT_MS,
  QUEUE_BYTES_MAX,
  SIGN_OF_LIFE_MS,
  SMALL_ANSWERS_ROOM_BYTES,
  type LaneName,
} from '../limits.ts'
import type { QuietLog } from '../quiet-log.ts'
import { decodeMessage } from '../codec/message-codec.ts'
import { messageKindOf } from '../codec/message-fields.ts'
import type { TransportHandlers } from '../transport.ts'

export interface IncomingLaneOptions {
  readonly lane: LaneName
  readonly from: BrokerId
  readonly clusterId: string
  /** Of the process that opened it. */
  readonly bootId: string
  readonly keys: SessionKeys
  readonly request: IncomingMessage
  readonly response: ServerResponse
  readonly handlers: TransportHandlers
  readonly counters: TransportCounters
  readonly checksum: Checksum
  readonly log: QuietLog
  /** The cluster id of now: a lane that was opened under another one is closed. */
  currentClusterId(): string
  /** Called when the peer's first flush has proven that it holds the session key. */
  onProven(lane: IncomingLane): void
  /** Called for each verified flush. */
  onHeard(): void
  onEnd(lane: IncomingLane): void
}

/** One lane that a peer has opened to this broker: verifies each flush, and hands its frames to the handlers. */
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
  readonly #proofTimer: NodeJS.Timeout
  #isProven = false
  #hasEnded = false
  #signOfLifeAtMs = 0

  constructor(options: IncomingLaneOptions) {
    this.lane = options.lane
    this.from = options.from
    this.bootId = options.bootId
    this.#options = options
    const { request, response, counters, lane } = options
    // Accept only an empty flush until the peer has proven the key.
    this.#reader = new FlushReader({
      key: options.keys.forward,
      bytesMax: 0,
      onFlush: (flush) => this.#onFlush(flush),
    })
    this.#queue = new LaneQueue(QUEUE_BYTES_MAX[lane], () => counters.lanes[lane].dropped++)
    this.#writer = new FlushWriter({
      sink: response,
      key: options.keys.backward,
      queue: this.#queue,
      counters: counters.lanes[lane],
      onStalled: () => this.close(),
    })
    this.#requests = lane === 'fwd' ? this.#requestsOf(options) : undefined
    this.#proofTimer = setTimeout(() => this.close(), PROOF_TIMEOUT_MS)
    request.on('data', (chunk: Buffer) => this.#onData(chunk))
    request.on('error', () => this.close())
    response.on('error', () => this.close())
    response.on('close', () => this.close())
    request.on('end', () => this.close())
  }

  close(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    clearTimeout(this.#proofTimer)
    this.#reader.close()
    this.#writer.close()
    this.#queue.clear()
    this.#requests?.close()
    this.#options.request.socket.destroy()
    this.#options.onEnd(this)
  }

  #requestsOf(options: IncomingLaneOptions): IncomingRequests {
    return new IncomingRequests({
      from: options.from,
      onRequest: (from, request, more) => options.handlers.onRequest(from, request, more),
      log: options.log,
      hasRoomFor: (byteLength) => this.#queue.hasRoomFor(byteLength + SMALL_ANSWERS_ROOM_BYTES),
      reply: (frame) => this.#reply(frame),
    })
  }

  #onData(chunk: Buffer): void {
    this.#options.counters.lanes[this.lane].bytesIn += chunk.length
    // Also respond to a partial flush, because a large one may take longer than the peer's keepalive timeout.
    if (this.#isProven) this.#showLife()
    try {
      this.#reader.push(chunk)
    } catch (error) {
      this.#onBadBytes(error)
    }
  }

  #onFlush(flush: Buffer): void {
    if (this.#options.clusterId !== this.#options.currentClusterId()) return this.close()
    if (!this.#isProven) {
      this.#isProven = true
      clearTimeout(this.#proofTimer)
      this.#reader.bytesMax = FLUSH_BYTES_MAX
      this.#options.onProven(this)
    }
    this.heardAtMs = performance.now()
    this.#options.onHeard()
    for (const frame of framesOf(flush)) {
      if (this.#hasEnded) return
      this.#options.counters.lanes[this.lane].framesIn++
      this.#onFrame(frame)
    }
  }

  #onFrame(frame: ReceivedFrame): void {
    if (this.#requests !== undefined) return this.#requests.receive(frame)
    const { handlers, checksum, counters } = this.#options
    if (frame.type === FRAME_TYPE.HEARTBEAT) {
      return handlers.onHeartbeat(this.from, decodeHeartbeat(new ByteReader(frame.payload)))
    }
    if (frame.type === FRAME_TYPE.DIGEST) {
      return handlers.onDigest(this.from, decodeDigest(new ByteReader(frame.payload)))
    }
    const kind = messageKindOf(frame.type)
    if (kind === undefined) throw new MalformedFrameError(`Unknown frame type ${frame.type}.`)
    let message
    try {
      message = decodeMessage(kind, new ByteReader(frame.payload), checksum)
    } catch (error) {
      if (!(error instanceof DamagedBodyError)) throw error
      counters.damagedFrames++
      const facts = { from: this.from, group: frame.group, kind, reason: error.message }
      return this.#options.log.warnOnce(`damaged from ${this.from}`, 'Dropped a damaged entry from a peer.', facts)
    }
    handlers.onMessage(this.from, frame.group, message)
  }

  /**
   * Closes the lane if a response does not fit. A lost response must never look like a request that was not executed.
   */
  #reply(frame: EncodedFrame): void {
    if (this.#hasEnded) return
    if (!this.#queue.hasRoomFor(frame.byteLength)) return this.close()
    this.#queue.offer({ ...frame, rank: 'ordinary' })
    this.#writer.wake()
  }

  /** The keepalive is the peer's only evidence that its data still arrives on this lane. */
  #showLife(): void {
    const now = performance.now()
    if (now - this.#signOfLifeAtMs < SIGN_OF_LIFE_MS) return
    this.#signOfLifeAtMs = now
    this.#writer.writeEmpty()
  }

  #onBadBytes(error: unknown): void {
    const { counters, log } = this.#options
    const facts = { from: this.from, lane: this.lane, reason: (error as Error).message }
    if (error instanceof ForgedFlushError) {
      counters.authenticationFailures++
      log.warnOnce(`forged from ${this.from}`, 'Closing the connection: data from the peer failed authentication.', facts)
    } else if (error instanceof MalformedFrameError) {
      counters.malformedFrames++
      log.warnOnce(`malformed from ${this.from}`, 'Closing the connection: malformed frame from the peer.', facts)
    } else {
      throw error
    }
    this.close()
  }
}
