import { FrameSocket } from '../support/frame-socket.ts'

/** One bucket per tenth of a millisecond, capped at ten seconds. */
export const DELAY_BUCKETS = 100_000

/** A value that starts with its number and its send time in epoch milliseconds. */
export function numberedValue(number: number, bytes: number): string {
  return `${number} ${(performance.timeOrigin + performance.now()).toFixed(1)} `.padEnd(bytes, 'x')
}

/** A subscriber that checks the order and delay of numbered values. */
export class SubscriberSocket extends FrameSocket {
  readonly #delays: () => Uint32Array
  /** The number of the next value, undefined before the first. */
  next: number | undefined
  /** Gaps and duplicates. */
  faultCount = 0

  constructor(url: string, localAddress: string, delays: () => Uint32Array) {
    super(url, localAddress, (payload) => this.#value(payload.toString('latin1', 0, 40)))
    this.#delays = delays
  }

  #value(text: string): void {
    const [number, sentAt] = text.split(' ', 2).map(Number) as [number, number]
    if (this.next !== undefined && number !== this.next) this.faultCount++
    this.next = number + 1
    const delayMs = performance.timeOrigin + performance.now() - sentAt
    const delays = this.#delays()
    delays[Math.min(DELAY_BUCKETS - 1, Math.max(0, Math.round(delayMs * 10)))]!++
  }
}
