import { FairScheduler } from '../../../../base/pools/fair-scheduler.ts'
import { SMALL_COST, type Meter } from '../../../../services/access/limits/meter.ts'
import type { ConnectionAccount } from '../../../service/resources/connection-account.ts'

/** The cost class of a client frame. A `small` frame only controls work that a request has started. */
export type FrameCost = 'small' | 'request' | 'produce'

/** A `small` frame with more bytes than this is charged as several frames. */
const SMALL_FRAME_BYTES = 4 * 1024
/** Enough for an ack and a credit frame for each record that a worker can hold. */
const PREPAID_MAX = 20_000
/** A client takes its turn with the others after this many frames of one read, so one that sends a few acks never queues. */
const FRAMES_PER_TURN = 16
/** Starting a subscription takes as long as this many other frames. */
const FRAMES_PER_REQUEST = 64
/** A few milliseconds of work. A process has one event loop, so all its sockets share it. */
const FRAME_SCHEDULER = new FairScheduler(512)

/**
 * Decides when the broker continues reading from a WebSocket. It charges every frame to the caller's limits, and makes a client
 * that floods take turns with all other work, even if it has no limits.
 */
export class FramePace {
  readonly #account: ConnectionAccount
  readonly #meter: Meter | undefined
  readonly #isOpen: () => boolean
  #prepaidCount = 0
  #frameCount = 0
  /** The cost class of the frames since the last wait. */
  #owed: FrameCost | undefined

  constructor(account: ConnectionAccount, meter: Meter | undefined, isOpen: () => boolean) {
    this.#account = account
    this.#meter = meter
    this.#isOpen = isOpen
  }

  /** The broker has sent something that asks for this many small frames in reply. Those are free. */
  expect(frameCount: number): void {
    this.#prepaidCount = Math.min(PREPAID_MAX, this.#prepaidCount + frameCount)
  }

  /** The socket has delivered more bytes. */
  beginRead(): void {
    if (this.#frameCount < FRAMES_PER_TURN) this.#frameCount = 0
  }

  /** Each fragment of a message counts towards a turn. */
  countFrame(): void {
    this.#frameCount++
  }

  charge(cost: FrameCost, byteCount: number): void {
    if (cost === 'produce') {
      this.#meter?.pay('produceBytesPerSecond', byteCount)
      this.#meter?.pay('requestsPerSecond', 1)
      this.#owed = cost
      return
    }
    const count = Math.ceil((byteCount + 1) / SMALL_FRAME_BYTES)
    if (cost === 'request') {
      this.#frameCount += FRAMES_PER_REQUEST
      this.pay(Math.max(1, count * SMALL_COST))
    } else if (count > this.#prepaidCount) this.pay(count * SMALL_COST)
    else this.#prepaidCount -= count
  }

  pay(requestCount: number): void {
    this.#meter?.pay('requestsPerSecond', requestCount)
    this.#owed ??= 'request'
  }

  /** Undefined if the next frame may be handled now. Otherwise ask again when the promise has resolved. */
  wait(): Promise<void> | undefined {
    const owed = this.#owed
    this.#owed = undefined
    const paying = owed === undefined ? undefined : this.#payOff(owed)
    if (paying !== undefined || this.#frameCount < FRAMES_PER_TURN) return paying
    const frameCount = this.#frameCount
    this.#frameCount = 0
    return FRAME_SCHEDULER.enter(frameCount, this.#account.turn)
  }

  #payOff(owed: FrameCost): Promise<void> | undefined {
    const requests = this.#meter?.payOff('requestsPerSecond', this.#isOpen)
    const bytes = owed === 'produce' ? this.#meter?.payOff('produceBytesPerSecond', this.#isOpen) : undefined
    return bytes === undefined ? requests : bytes.then(() => requests)
  }
}
