import { SynodError } from '../../base/errors.ts'
import type { BrokerId } from '../../base/ids.ts'
import { sleep, type Timers } from '../../base/time/clock.ts'
import { PeerLost, PeerUnreachable } from '../transport/transport.ts'

/** A call must start this soon after its sender has read the receiver's clock. */
const START_MS_MAX = 2_000
/** A reading serves further calls for this long, so that frequent calls need no second round trip. */
const READING_REUSED_MS = 500

/**
 * Keeps a call from starting after its sender has given it up, when it could undo a later change. TCP delivers the data of a closed
 * connection as soon as the network heals. The deadline is in the receiver's monotonic time, so no wall clock has to be right.
 */
export class StartDeadlines {
  readonly #clock: Timers
  /** The latest reading of each peer's monotonic clock, and the local time at which it arrived. */
  readonly #readings = new Map<BrokerId, { readonly peerMs: number; readonly atMs: number }>()

  constructor(clock: Timers) {
    this.#clock = clock
  }

  /**
   * Sends a call with a deadline. `send` also gets the milliseconds that `readClock` has taken. Rejects with PeerLost only once the call
   * can no longer start.
   */
  async send<Reply>(
    to: BrokerId,
    readClock: () => Promise<number>,
    send: (startByMs: number, spentMs: number) => Promise<Reply>,
  ): Promise<Reply> {
    const clock = this.#clock
    const beganMs = clock.nowMs()
    let reading = this.#readings.get(to)
    if (reading === undefined || beganMs - reading.atMs > READING_REUSED_MS) {
      reading = { peerMs: await readClock().catch(throwUnsent), atMs: clock.nowMs() }
      this.#readings.set(to, reading)
    }
    try {
      return await send(reading.peerMs + START_MS_MAX, clock.nowMs() - beganMs)
    } catch (error) {
      if (error instanceof PeerLost) await sleep(clock, reading.atMs + START_MS_MAX - clock.nowMs())
      throw error
    }
  }

  /** At the receiver: throws 'no-leader' for a late call, so that a sender that still waits tries again. */
  check(startByMs: number): void {
    const leftMs = startByMs - this.#clock.nowMs()
    // A deadline that is too far ahead is from before a restart of this broker.
    if (leftMs <= 0 || leftMs > START_MS_MAX)
      throw new SynodError('no-leader', 'The request took too long to reach the leader, and was not run.')
  }
}

function throwUnsent(error: unknown): never {
  throw error instanceof PeerLost ? new PeerUnreachable(error.message, { cause: error }) : error
}
