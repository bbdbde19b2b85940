import { FairScheduler } from '../../../../base/pools/fair-scheduler.ts'
import { SMALL_COST, type Meter } from '../../../../services/access/limits/meter.ts'
import type { ConnectionAccount } from '../../../service/resources/connection-account.ts'

/** How a client frame is charged to rate limits. `small` is for frames that only steer existing work, such as acks and credit. */
export type FrameCost = 'small' | 'request' | 'produce'

/** For the rate limit, a large control frame (cost class `small`) counts as several: one for every 4 KiB. */
const SMALL_FRAME_BYTES = 4 * 1024
/** Each record sent lets the client reply with ack and credit frames outside its rate limit. This caps the unused allowance, in frames. */
const PREPAID_MAX = 20_000
/** After this many frames from one socket read, a client must yield to other connections. One that sends a few acks never has to. */
const FRAMES_PER_TURN = 16
/** The scheduling cost of a request frame such as `subscribe`, which takes as long to handle as this many other frames. */
const FRAMES_PER_REQUEST = 64
/** Shares frame handling fairly among all sockets of the process. 512 frames per event loop iteration take a few milliseconds. */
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
  /** Which rate limits the next `wait` must check, based on the frames charged since the last one. Undefined if none was charged. */
  #owed: FrameCost | undefined

  constructor(account: ConnectionAccount, meter: Meter | undefined, isOpen: () => boolean) {
    this.#account = account
    this.#meter = meter
    this.#isOpen = isOpen
  }

  /** Exempts this many upcoming control frames from the rate limit, because the broker has sent something that asks for them in reply. */
  expect(frameCount: number): void {
    this.#prepaidCount = Math.min(PREPAID_MAX, this.#prepaidCount + frameCount)
  }

  /** Call it on each socket read. Resets the count of frames per read, unless that has hit the limit at which the client is paused. */
  beginRead(): void {
    if (this.#frameCount < FRAMES_PER_TURN) this.#frameCount = 0
  }

  /** Counts one frame, or one fragment of a message, towards the limit at which the client must yield to other connections. */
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
