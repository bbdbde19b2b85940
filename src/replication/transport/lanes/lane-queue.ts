import { invariant } from '../../../base/invariant.ts'
import type { EncodedFrame } from '../codec/frames.ts'
import { FRAME_OVERHEAD_BYTES } from '../limits.ts'

/** Decides which frames a full queue drops. Accepts go first, because the leader retransmits them. */
export type FrameRank = 'accept' | 'ordinary' | 'heartbeat'

export interface OutgoingFrame extends EncodedFrame {
  readonly rank: FrameRank
  /** Called once, just before the frame is written to the socket. The peer may receive it from then on. */
  readonly onSend?: (() => void) | undefined
  /** Called once if the frame is dropped. It was certainly not sent. */
  readonly onDropped?: (() => void) | undefined
}

/** A handle to a queued frame. `frame` is cleared when it is sent or dropped, to release its memory. */
export interface QueueHandle {
  readonly frame: OutgoingFrame | undefined
}

interface Handle {
  frame: OutgoingFrame | undefined
}

/** The queue's array is cleared of sent and dropped frames only once it has at least this many elements. */
const SWEEP_MIN = 64

/**
 * Frames that wait for their lane, in order and bounded by `bytesMax`. A full queue drops its oldest Accepts, then its
 * oldest other frames; a heartbeat is never dropped but replaced by a newer one.
 */
export class LaneQueue {
  readonly #bytesMax: number
  readonly #onDropped: () => void
  #handles: Handle[] = []
  /** All frames before this index have been sent or dropped. */
  #head = 0
  /** The handles of Accepts, in order. */
  #accepts: Handle[] = []
  #acceptsHead = 0
  #heartbeat: Handle | undefined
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
  canFit(byteLength: number): boolean {
    return this.#bytes + byteLength + FRAME_OVERHEAD_BYTES <= this.#bytesMax
  }

  offer(frame: OutgoingFrame): QueueHandle {
    if (frame.rank === 'heartbeat' && this.#heartbeat !== undefined) this.#empty(this.#heartbeat)
    const handle: Handle = { frame }
    this.#handles.push(handle)
    this.#bytes += frame.byteLength + FRAME_OVERHEAD_BYTES
    this.#count++
    if (frame.rank === 'accept') this.#accepts.push(handle)
    if (frame.rank === 'heartbeat') this.#heartbeat = handle
    // A single frame may exceed the queue's limit. Frames have their own size limit.
    while (this.#bytes > this.#bytesMax && this.#dropOldestBut(handle)) this.#sweep()
    return handle
  }

  /** Removes the next frame and calls its `onSend`. */
  take(): OutgoingFrame | undefined {
    this.#skipEmptyHandles()
    const handle = this.#handles[this.#head]
    if (handle === undefined) return undefined
    const frame = this.#empty(handle)
    this.#sweep()
    frame.onSend?.()
    return frame
  }

  /** Drops the frame if it is still queued. */
  withdraw(handle: QueueHandle): void {
    if (handle.frame === undefined) return
    this.#drop(handle)
    this.#sweep()
  }

  /** Drops all queued frames. */
  clear(): void {
    const handles = this.#handles
    this.#handles = []
    this.#head = 0
    this.#accepts = []
    this.#acceptsHead = 0
    for (const handle of handles) if (handle.frame !== undefined) this.#drop(handle)
    invariant(this.#bytes === 0 && this.#count === 0, 'A cleared queue is empty.')
  }

  /** Drops the oldest Accept, or else the oldest other frame. Returns false if only `newest` and a heartbeat remain. */
  #dropOldestBut(newest: Handle): boolean {
    for (; this.#acceptsHead < this.#accepts.length; this.#acceptsHead++) {
      const accept = this.#accepts[this.#acceptsHead]
      if (accept === newest) break
      if (accept?.frame === undefined) continue
      this.#drop(accept)
      return true
    }
    this.#skipEmptyHandles()
    for (let index = this.#head; index < this.#handles.length; index++) {
      const handle = this.#handles[index]
      if (handle === newest || handle?.frame === undefined || handle.frame.rank === 'heartbeat') continue
      this.#drop(handle)
      return true
    }
    return false
  }

  #drop(handle: Handle): void {
    const frame = this.#empty(handle)
    this.#onDropped()
    frame.onDropped?.()
  }

  #empty(handle: Handle): OutgoingFrame {
    const { frame } = handle
    invariant(frame !== undefined, 'A frame is removed only once.')
    handle.frame = undefined
    this.#bytes -= frame.byteLength + FRAME_OVERHEAD_BYTES
    this.#count--
    if (this.#heartbeat === handle) this.#heartbeat = undefined
    return frame
  }

  #skipEmptyHandles(): void {
    while (this.#head < this.#handles.length && this.#handles[this.#head]?.frame === undefined) this.#head++
  }

  /** Removes the empty handles once they make up half of the array. */
  #sweep(): void {
    if (this.#handles.length < SWEEP_MIN || this.#handles.length < this.#count * 2) return
    this.#handles = this.#handles.filter((handle) => handle.frame !== undefined)
    this.#head = 0
    this.#accepts = this.#accepts.filter((handle) => handle.frame !== undefined)
    this.#acceptsHead = 0
  }
}
