import { invariant } from '../../types/invariant.ts'
import type { EncodedFrame } from '../codec/frames.ts'
import { FRAME_OVERHEAD_BYTES } from '../limits.ts'

/** Decides which frames a full queue drops. Accepts go first, because the leader retransmits them. */
export type FrameRank = 'accept' | 'ordinary' | 'heartbeat'

export interface OutgoingFrame extends EncodedFrame {
  readonly rank: FrameRank
  /** Called once, just before the frame is written to the socket. The peer may receive it from then on. */
  readonly onLeave?: (() => void) | undefined
  /** Called once if the frame is dropped. It was certainly not sent. */
  readonly onDropped?: (() => void) | undefined
}

/** A handle to a queued frame. `frame` is cleared when it is sent or dropped, to release its memory. */
export interface QueuePlace {
  readonly frame: OutgoingFrame | undefined
}

interface Place {
  frame: OutgoingFrame | undefined
}

/** Shorter arrays are not compacted. */
const SWEEP_MIN = 64

/**
 * Frames that wait for their lane, in order and bounded by `bytesMax`. A full queue drops its oldest Accepts, then its
 * oldest other frames; a heartbeat is never dropped but replaced by a newer one.
 */
export class LaneQueue {
  readonly #bytesMax: number
  readonly #onDropped: () => void
  #places: Place[] = []
  /** All handles before this index are empty. */
  #head = 0
  /** The handles of Accepts, in order. */
  #accepts: Place[] = []
  #acceptsHead = 0
  #heartbeat: Place | undefined
  #bytes = 0
  #count = 0

  constructor(bytesMax: number, onDropped: () => void) {
    invariant(bytesMax > 0, 'The queue limit must be positive.')
    this.#bytesMax = bytesMax
    this.#onDropped = onDropped
  }

  /** Size of the queued frames, including their overhead. */
  get byteLength(): number {
    return this.#bytes
  }

  get isEmpty(): boolean {
    return this.#count === 0
  }

  /** Whether a frame of this size fits without dropping another. */
  hasRoomFor(byteLength: number): boolean {
    return this.#bytes + byteLength + FRAME_OVERHEAD_BYTES <= this.#bytesMax
  }

  offer(frame: OutgoingFrame): QueuePlace {
    if (frame.rank === 'heartbeat' && this.#heartbeat !== undefined) this.#empty(this.#heartbeat)
    const place: Place = { frame }
    this.#places.push(place)
    this.#bytes += frame.byteLength + FRAME_OVERHEAD_BYTES
    this.#count++
    if (frame.rank === 'accept') this.#accepts.push(place)
    if (frame.rank === 'heartbeat') this.#heartbeat = place
    // A single frame may exceed the queue's limit. Frames have their own size limit.
    while (this.#bytes > this.#bytesMax && this.#dropOldestBut(place)) this.#sweep()
    return place
  }

  /** Removes the next frame and calls its `onLeave`. */
  take(): OutgoingFrame | undefined {
    this.#skipEmptyPlaces()
    const place = this.#places[this.#head]
    if (place === undefined) return undefined
    const frame = this.#empty(place)
    this.#sweep()
    frame.onLeave?.()
    return frame
  }

  /** Drops the frame if it is still queued. */
  withdraw(place: QueuePlace): void {
    if (place.frame === undefined) return
    this.#drop(place)
    this.#sweep()
  }

  /** Drops all queued frames. */
  clear(): void {
    const places = this.#places
    this.#places = []
    this.#head = 0
    this.#accepts = []
    this.#acceptsHead = 0
    for (const place of places) if (place.frame !== undefined) this.#drop(place)
    invariant(this.#bytes === 0 && this.#count === 0, 'A cleared queue is empty.')
  }

  /** Returns false if only `newest` and a heartbeat remain. */
  #dropOldestBut(newest: Place): boolean {
    for (; this.#acceptsHead < this.#accepts.length; this.#acceptsHead++) {
      const accept = this.#accepts[this.#acceptsHead]
      if (accept === newest) break
      if (accept?.frame === undefined) continue
      this.#drop(accept)
      return true
    }
    this.#skipEmptyPlaces()
    for (let index = this.#head; index < this.#places.length; index++) {
      const place = this.#places[index]
      if (place === newest || place?.frame === undefined || place.frame.rank === 'heartbeat') continue
      this.#drop(place)
      return true
    }
    return false
  }

  #drop(place: Place): void {
    const frame = this.#empty(place)
    this.#onDropped()
    frame.onDropped?.()
  }

  #empty(place: Place): OutgoingFrame {
    const { frame } = place
    invariant(frame !== undefined, 'A frame is removed only once.')
    place.frame = undefined
    this.#bytes -= frame.byteLength + FRAME_OVERHEAD_BYTES
    this.#count--
    if (this.#heartbeat === place) this.#heartbeat = undefined
    return frame
  }

  #skipEmptyPlaces(): void {
    while (this.#head < this.#places.length && this.#places[this.#head]?.frame === undefined) this.#head++
  }

  /** Removes the empty handles once they make up half of the array. */
  #sweep(): void {
    if (this.#places.length < SWEEP_MIN || this.#places.length < this.#count * 2) return
    this.#places = this.#places.filter((place) => place.frame !== undefined)
    this.#head = 0
    this.#accepts = this.#accepts.filter((place) => place.frame !== undefined)
    this.#acceptsHead = 0
  }
}
