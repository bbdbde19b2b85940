import { createCipheriv, timingSafeEqual } from 'node:crypto'
import { MalformedBytesError, readU32, writeU32, writeU64 } from '../../../base/codec/bytes.ts'
import { invariant } from '../../../base/invariant.ts'
import type { Clock, Timer } from '../../../base/time/clock.ts'
import type { LaneCounters } from '../counters.ts'
import type { KeyRing } from '../key-ring.ts'
import { FLUSH_BYTES, WRITE_TIMEOUT_MS } from '../limits.ts'
import type { HttpConnection } from '../sockets.ts'
import type { LaneQueue } from './lane-queue.ts'

/** A flush (a batch of frames) failed authentication: it was forged, corrupted, replayed or reordered. */
export class ForgedFlushError extends Error {
  override readonly name = 'ForgedFlushError'
}

const LENGTH_BYTES = 4
/** Size of the authentication tag at the end of each batch of frames. */
const TAG_BYTES = 16
const NONCE_BYTES = 12
/** One buffer serves all authentication tags, which is safe because a cipher copies its nonce when it is created. */
const nonce = Buffer.alloc(NONCE_BYTES)

/**
 * A flush is `u32 length | frames | tag`. The tag is a GMAC (AES-256-GCM with the frames as associated data), which is
 * five times faster than HMAC-SHA256 on large flushes. GMAC must never reuse a nonce with the same key, so each session
 * and direction has its own key, and the nonce is the flush's sequence number. Both sides count it from 0 without
 * sending it, so a missing, repeated or reordered flush fails verification.
 */
export function flushTag(key: Buffer, sequence: number, parts: readonly Buffer[]): Buffer {
  writeU64(nonce, sequence, NONCE_BYTES - 8)
  const gmac = createCipheriv('aes-256-gcm', key, nonce)
  for (const part of parts) gmac.setAAD(part)
  gmac.final()
  return gmac.getAuthTag()
}

export interface FlushTuning {
  readonly tagOf: typeof flushTag
  readonly inFlightBytesMax: number
}

export interface FlushReaderOptions {
  readonly keys: KeyRing
  readonly tagOf: typeof flushTag
  /** The size limit of one batch of frames. Its announced length is checked before it is buffered. */
  readonly bytesMax: number
  readonly onFlush: (flush: Buffer) => void
}

/** Reassembles flushes (batches of frames) from socket chunks, and delivers each only after verifying its authentication tag. */
export class FlushReader {
  readonly #keys: KeyRing
  readonly #tagOf: typeof flushTag
  readonly #onFlush: (flush: Buffer) => void
  #bytesMax: number
  #sequence = 0
  #chunks: Buffer[] = []
  /** Bytes already consumed from the first chunk. */
  #used = 0
  #available = 0
  #isClosed = false

  constructor(options: FlushReaderOptions) {
    this.#tagOf = options.tagOf
    this.#keys = options.keys
    this.#bytesMax = options.bytesMax
    this.#onFlush = options.onFlush
  }

  set bytesMax(value: number) {
    invariant(value > 0, 'The flush limit must be positive.')
    this.#bytesMax = value
  }

  /** Adds received bytes. Throws `MalformedBytesError` or `ForgedFlushError`, after which the reader must not be used. */
  push(chunk: Buffer): void {
    if (this.#isClosed) return
    this.#chunks.push(chunk)
    this.#available += chunk.length
    while (!this.#isClosed && this.#available >= LENGTH_BYTES) {
      const length = this.#peekLength()
      if (length > this.#bytesMax) {
        throw new MalformedBytesError(`A flush announces ${length} bytes, more than ${this.#bytesMax}.`)
      }
      if (this.#available < LENGTH_BYTES + length + TAG_BYTES) return
      const whole = this.#take(LENGTH_BYTES + length + TAG_BYTES)
      const frames = whole.subarray(LENGTH_BYTES, LENGTH_BYTES + length)
      const tag = whole.subarray(LENGTH_BYTES + length)
      const sequence = this.#sequence++
      if (!this.#keys.accepted.some((key) => timingSafeEqual(tag, this.#tagOf(key, sequence, [frames])))) {
        throw new ForgedFlushError('A flush has an invalid authentication tag.')
      }
      this.#onFlush(frames)
    }
  }

  /** Stops delivery, including flushes that are already buffered. */
  close(): void {
    this.#isClosed = true
    this.#chunks = []
    this.#available = 0
    this.#used = 0
  }

  #peekLength(): number {
    const first = this.#chunks[0]
    invariant(first !== undefined, 'There are bytes to read.')
    if (first.length - this.#used >= LENGTH_BYTES) return readU32(first, this.#used)
    const header = this.#take(LENGTH_BYTES)
    this.#chunks.unshift(header)
    this.#available += LENGTH_BYTES
    if (this.#used > 0) {
      // The length header was put back in front of a partly read chunk. Cut off that chunk's read bytes, because `#used` applies only to
      // the first chunk.
      const second = this.#chunks[1]
      invariant(second !== undefined, 'The partly consumed chunk exists.')
      this.#chunks[1] = second.subarray(this.#used)
      this.#used = 0
    }
    return readU32(header, 0)
  }

  /** Consumes bytes. Returns a view if they are in one chunk, and a copy otherwise. */
  #take(length: number): Buffer {
    invariant(length <= this.#available, 'Only buffered bytes can be consumed.')
    this.#available -= length
    const first = this.#chunks[0]
    if (first !== undefined && first.length - this.#used >= length) {
      const view = first.subarray(this.#used, this.#used + length)
      this.#advance(length)
      return view
    }
    const copy = Buffer.allocUnsafe(length)
    let filled = 0
    while (filled < length) {
      const chunk = this.#chunks[0]
      invariant(chunk !== undefined, 'The chunks hold what is available.')
      const part = Math.min(length - filled, chunk.length - this.#used)
      chunk.copy(copy, filled, this.#used, this.#used + part)
      filled += part
      this.#advance(part)
    }
    return copy
  }

  #advance(length: number): void {
    this.#used += length
    if (this.#used === this.#chunks[0]?.length) {
      this.#chunks.shift()
      this.#used = 0
    }
  }
}

/** Flushes up to this size are joined into one buffer: one write is cheaper than many small ones. */
const JOIN_BYTES_MAX = 64 * 1024

export interface FlushWriterOptions {
  readonly connection: HttpConnection
  readonly keys: KeyRing
  readonly queue: LaneQueue
  readonly clock: Clock
  readonly tuning: FlushTuning
  readonly counters: LaneCounters
  /** The socket has accepted no data for too long. The callback must close the lane. */
  readonly onStalled: () => void
}

/**
 * Drains a lane's queue into an HTTP body, with one flush per event loop iteration. Under socket backpressure it waits,
 * and the queue fills up to its limit.
 */
export class FlushWriter {
  readonly #options: FlushWriterOptions
  readonly #queue: LaneQueue
  #sequence = 0
  #inFlightBytes = 0
  #isScheduled = false
  #isClosed = false
  #stallTimer: Timer | undefined

  constructor(options: FlushWriterOptions) {
    this.#options = options
    this.#queue = options.queue
  }

  get #mayWrite(): boolean {
    return !this.#isClosed && this.#inFlightBytes < this.#options.tuning.inFlightBytesMax
  }

  /** Schedules a write to the socket. Call it after queueing a frame. */
  wake(): void {
    if (this.#isScheduled || !this.#mayWrite) return
    this.#isScheduled = true
    this.#options.clock.soon(this.#flush)
  }

  /** Sends an authenticated batch without frames, as proof of the session key or as a keepalive. Skipped under backpressure. */
  writeEmpty(): void {
    if (this.#mayWrite) this.#write([], 0)
  }

  close(): void {
    this.#isClosed = true
    this.#stallTimer?.cancel()
  }

  readonly #flush = (): void => {
    this.#isScheduled = false
    if (this.#isClosed || this.#queue.isEmpty) return
    const chunks: Buffer[] = []
    let byteLength = 0
    while (byteLength < FLUSH_BYTES && !this.#queue.isEmpty) {
      const frame = this.#queue.take()
      invariant(frame !== undefined, 'A queue that is not empty has a next frame.')
      for (const chunk of frame.chunks) chunks.push(chunk)
      byteLength += frame.byteLength
      this.#options.counters.framesOut++
    }
    this.#write(chunks, byteLength)
    if (!this.#queue.isEmpty) this.wake()
  }

  #write(chunks: readonly Buffer[], byteLength: number): void {
    const { connection, keys, tuning, counters } = this.#options
    const total = LENGTH_BYTES + byteLength + TAG_BYTES
    this.#inFlightBytes += total
    counters.bytesOut += total
    const tagOf = (frames: readonly Buffer[]) => tuning.tagOf(keys.signing, this.#sequence++, frames)
    const parts =
      total <= JOIN_BYTES_MAX
        ? [wholeFlush(chunks, byteLength, tagOf)]
        : flushParts(chunks, byteLength, tagOf(chunks))
    connection.write(parts, () => this.#taken(total))
    this.#watchStall()
  }

  #taken(byteLength: number): void {
    this.#inFlightBytes -= byteLength
    invariant(this.#inFlightBytes >= 0, 'Each write completes only once.')
    this.#stallTimer?.cancel()
    this.#stallTimer = undefined
    this.#watchStall()
    if (!this.#queue.isEmpty) this.wake()
  }

  #watchStall(): void {
    if (this.#isClosed || this.#inFlightBytes === 0) return
    const { clock, onStalled } = this.#options
    this.#stallTimer ??= clock.later(onStalled, WRITE_TIMEOUT_MS + this.#inFlightBytes / 100)
  }
}

function wholeFlush(
  chunks: readonly Buffer[],
  byteLength: number,
  tagOf: (frames: readonly Buffer[]) => Buffer,
): Buffer {
  const flush = Buffer.allocUnsafe(LENGTH_BYTES + byteLength + TAG_BYTES)
  let at = writeU32(flush, byteLength, 0)
  for (const chunk of chunks) {
    flush.set(chunk, at)
    at += chunk.length
  }
  flush.set(tagOf([flush.subarray(LENGTH_BYTES, at)]), at)
  return flush
}

function flushParts(chunks: readonly Buffer[], byteLength: number, tag: Buffer): Buffer[] {
  const header = Buffer.allocUnsafe(LENGTH_BYTES)
  writeU32(header, byteLength, 0)
  return joinSmall([header, ...chunks, tag])
}

/** Concatenates adjacent small buffers without copying large ones. */
function joinSmall(chunks: readonly Buffer[]): Buffer[] {
  const joined: Buffer[] = []
  let run: Buffer[] = []
  for (const chunk of chunks) {
    if (chunk.length < 4_096) {
      run.push(chunk)
      continue
    }
    if (run.length > 0) joined.push(Buffer.concat(run))
    run = []
    joined.push(chunk)
  }
  if (run.length > 0) joined.push(Buffer.concat(run))
  return joined
}
