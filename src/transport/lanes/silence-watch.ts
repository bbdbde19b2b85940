import { QUIET_MS_MAX, SIGN_OF_LIFE_MS, SILENCE_MS_MAX } from '../limits.ts'

/**
 * Finds out whether a lane still leads to its peer. A firewall may forget a connection without a word: the kernel goes on
 * taking what is sent, and nobody gets it. The peer gives a sign of life for what it gets, but not for each flush; so this
 * side asks for one when it has heard nothing since it sent something, and now and then on a lane that nobody uses.
 */
export class SilenceWatch {
  #isUsed = false
  #askedAtMs = -Infinity

  /** Something was sent on the lane. */
  used(): void {
    this.#isUsed = true
  }

  /** Called now and then with the time when something last came back. 'ask': send an empty flush. 'lost': open it anew. */
  look(nowMs: number, heardAtMs: number): 'ask' | 'lost' | undefined {
    if (this.#askedAtMs > heardAtMs) return nowMs - this.#askedAtMs >= SILENCE_MS_MAX ? 'lost' : undefined
    // Longer than the peer's pause between two signs, so that it does not leave this question without an answer.
    const quietMsMax = this.#isUsed ? 2 * SIGN_OF_LIFE_MS : QUIET_MS_MAX
    if (nowMs - heardAtMs < quietMsMax) return undefined
    this.#isUsed = false
    this.#askedAtMs = nowMs
    return 'ask'
  }
}
