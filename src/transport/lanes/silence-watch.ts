import { QUIET_MS_MAX, SIGN_OF_LIFE_MS, SILENCE_MS_MAX } from '../limits.ts'

/**
 * Detects a half-open connection. A firewall may drop a connection silently while the kernel keeps accepting writes.
 * The peer sends keepalives while it receives data, but not for every flush. This side therefore probes when it has
 * heard nothing after sending, and periodically on an idle lane.
 */
export class SilenceWatch {
  #isUsed = false
  #askedAtMs = -Infinity

  /** Records that a frame was sent. */
  used(): void {
    this.#isUsed = true
  }

  /** Call it periodically. On 'probe', send an empty flush. On 'lost', reconnect. */
  look(nowMs: number, heardAtMs: number): 'ask' | 'lost' | undefined {
    if (this.#askedAtMs > heardAtMs) return nowMs - this.#askedAtMs >= SILENCE_MS_MAX ? 'lost' : undefined
    // Wait longer than the peer's keepalive interval, so that its rate limit does not suppress the response.
    const quietMsMax = this.#isUsed ? 2 * SIGN_OF_LIFE_MS : QUIET_MS_MAX
    if (nowMs - heardAtMs < quietMsMax) return undefined
    this.#isUsed = false
    this.#askedAtMs = nowMs
    return 'ask'
  }
}
