import type { BrokerId } from '../../../base/ids.ts'
import type { Timer } from '../../../base/time/clock.ts'
import type { LaneCounters } from '../counters.ts'
import type { KeyRing } from '../key-ring.ts'
import {
  QUIET_MS_MAX,
  KEEPALIVE_MS,
  SILENCE_MS_MAX,
  CONTROL_REOPEN_DELAY_MAX_MS,
  REOPEN_DELAY_MAX_MS,
  REOPEN_DELAY_MIN_MS,
  STABLE_SESSION_MS,
  type LaneName,
} from '../limits.ts'
import type { HttpConnection } from '../sockets.ts'
import type { PeerAddress } from '../transport.ts'
import { FlushWriter } from './flush.ts'
import type { LaneContext } from './lane-context.ts'
import { LaneQueue, type OutgoingFrame, type QueueHandle } from './lane-queue.ts'
import { LaneSession, type SessionEnd } from './lane-session.ts'

export interface OutgoingLaneOptions {
  readonly lane: LaneName
  readonly peer: BrokerId
  readonly context: LaneContext
  /** The address to dial. Called before each connection attempt. */
  address(): PeerAddress
  /** Whether the lane may connect now. Called before each attempt; after returning false, the owner must call `dial` later. */
  mayDial(): boolean
  onOpen(): void
  onFlush(flush: Buffer): void
  /** Called when a connection or an attempt has ended, after the queued frames were dropped. */
  onEnd(end: SessionEnd): void
}

/** `idle`: not dialled yet. `failed`: the last attempt or session has ended, and new frames are dropped. */
export type LaneState = 'idle' | 'opening' | 'open' | 'failed' | 'closed'

/**
 * One lane to one peer, with automatic reconnection. Frames are queued while it connects. They are dropped when the
 * connection breaks, because the protocol retransmits whatever is still needed.
 */
export class OutgoingLane {
  readonly #options: OutgoingLaneOptions
  readonly #counters: LaneCounters
  readonly #queue: LaneQueue
  readonly #silence = new SilenceWatch()
  #state: LaneState = 'idle'
  #session: LaneSession | undefined
  #writer: FlushWriter | undefined
  #failures = 0
  #openedAtMs = 0
  #timer: Timer | undefined

  constructor(options: OutgoingLaneOptions) {
    this.#options = options
    this.#counters = options.context.counters.lanes[options.lane]
    this.#queue = new LaneQueue(
      options.context.tuning.queueBytesMax[options.lane],
      () => this.#counters.dropped++,
    )
  }

  get state(): LaneState {
    return this.#state
  }

  /** Whether a frame of this size fits without dropping another. */
  canFit(byteLength: number): boolean {
    return this.#queue.canFit(byteLength)
  }

  /** Queues a frame. If the lane is down, calls the frame's `onDropped` and returns undefined. */
  offer(frame: OutgoingFrame): QueueHandle | undefined {
    if (this.#state === 'failed' || this.#state === 'closed') {
      this.#counters.dropped++
      frame.onDropped?.()
      return undefined
    }
    if (this.#session !== undefined && this.#session.clusterId !== this.#options.context.clusterId()) {
      this.#session.close({ kind: 'closed', detail: 'Reconnecting because the cluster id changed.' })
      return this.offer(frame)
    }
    this.#silence.used()
    const handle = this.#queue.offer(frame)
    this.#writer?.wake()
    return handle
  }

  withdraw(handle: QueueHandle): void {
    this.#queue.withdraw(handle)
  }

  /** Opens the lane now if it is down and may be opened. */
  dial(): void {
    if (this.#state === 'opening' || this.#state === 'open' || this.#state === 'closed') return
    this.#timer?.cancel()
    if (!this.#options.mayDial()) return
    this.#state = 'opening'
    const { context, lane, peer } = this.#options
    this.#session = new LaneSession({
      lane,
      peer,
      address: this.#options.address(),
      context,
      onOpen: (connection, keys) => this.#onOpen(connection, keys),
      onFlush: (flush) => {
        this.#counters.bytesIn += flush.length
        this.#options.onFlush(flush)
      },
      onEnd: (end) => this.#onEnd(end),
    })
  }

  /** Call it periodically. Probes a quiet lane, and reconnects if the probe times out. */
  checkSilence(): void {
    if (this.#session === undefined || this.#writer === undefined) return
    const finding = this.#silence.check(this.#options.context.clock.nowMs(), this.#session.heardAtMs)
    if (finding === 'probe') this.#writer.writeEmpty()
    if (finding === 'lost') this.reset(`No data arrived on this lane for ${SILENCE_MS_MAX} ms.`)
  }

  /** Ends the current session or attempt. The lane then reconnects. */
  reset(detail: string): void {
    this.#session?.close({ kind: 'lost', detail })
  }

  /** Drops the queued frames of a lane that has not been dialled and will not be soon. */
  dropQueued(): void {
    if (this.#state !== 'idle') return
    this.#state = 'failed'
    this.#queue.clear()
  }

  /** Closes the lane permanently. */
  close(): void {
    this.#timer?.cancel()
    this.#state = 'closed'
    this.#session?.close({ kind: 'closed', detail: 'This broker closed the lane.' })
    this.#queue.clear()
  }

  #onOpen(connection: HttpConnection, keys: KeyRing): void {
    const { clock, tuning, counters } = this.#options.context
    this.#state = 'open'
    this.#openedAtMs = clock.nowMs()
    counters.lanesOpened++
    const writer = new FlushWriter({
      connection,
      clock,
      tuning,
      keys,
      queue: this.#queue,
      counters: this.#counters,
      onStalled: () => this.reset('The peer stopped accepting data.'),
    })
    this.#writer = writer
    // Send an empty batch first. Its authentication tag proves to the peer that the handshake was not a replay.
    writer.writeEmpty()
    writer.wake()
    this.#options.onOpen()
  }

  #onEnd(end: SessionEnd): void {
    const { clock, counters } = this.#options.context
    const wasOpen = this.#writer !== undefined
    this.#writer?.close()
    this.#writer = undefined
    this.#session = undefined
    if (wasOpen) counters.lanesLost++
    if (wasOpen && clock.nowMs() - this.#openedAtMs >= STABLE_SESSION_MS) this.#failures = 0
    if (this.#state !== 'closed') this.#state = 'failed'
    this.#queue.clear()
    this.#options.onEnd(end)
    if (this.#state !== 'failed') return
    this.#timer = clock.later(() => this.dial(), this.#nextDelayMs(end))
  }

  /** Exponential backoff that starts at zero after a stable session. A rejection or forgery gets the maximum delay. */
  #nextDelayMs(end: SessionEnd): number {
    const failures = this.#failures++
    if (end.kind === 'closed') return 0
    const delayMax = this.#options.lane === 'ctl' ? CONTROL_REOPEN_DELAY_MAX_MS : REOPEN_DELAY_MAX_MS
    if (end.kind === 'rejected' || end.kind === 'duplicate' || end.kind === 'forged') return delayMax
    return failures === 0 ? 0 : Math.min(delayMax, REOPEN_DELAY_MIN_MS * 2 ** Math.min(failures - 1, 10))
  }
}

/**
 * Detects a half-open connection. A firewall may drop a connection silently while the kernel keeps accepting writes.
 * The peer sends keepalives while it receives data, but not for every flush. This side therefore probes when it has
 * heard nothing after sending, and periodically on an idle lane.
 */
export class SilenceWatch {
  #isUsed = false
  #probedAtMs = -Infinity

  /** Records that a frame was sent. */
  used(): void {
    this.#isUsed = true
  }

  /** Call it periodically. On 'probe', send an empty batch of frames to get a keepalive back. On 'lost', reconnect. */
  check(nowMs: number, heardAtMs: number): 'probe' | 'lost' | undefined {
    if (this.#probedAtMs > heardAtMs) return nowMs - this.#probedAtMs >= SILENCE_MS_MAX ? 'lost' : undefined
    // Wait two keepalive intervals before probing a lane in use. The peer sends at most one per interval, so it might not answer sooner.
    const quietMsMax = this.#isUsed ? 2 * KEEPALIVE_MS : QUIET_MS_MAX
    if (nowMs - heardAtMs < quietMsMax) return undefined
    this.#isUsed = false
    this.#probedAtMs = nowMs
    return 'probe'
  }
}
