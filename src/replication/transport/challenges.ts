import { freshNonce } from './lanes/lane-handshake.ts'
import { CHALLENGE_TTL_MS, CHALLENGES_MAX } from './limits.ts'

/** Single-use nonces that expire after `CHALLENGE_TTL_MS`. At the limit, the oldest is evicted. */
export class Challenges {
  readonly #issuedAtMs = new Map<string, number>()

  issue(nowMs: number = performance.now()): string {
    if (this.#issuedAtMs.size >= CHALLENGES_MAX) {
      const oldest = this.#issuedAtMs.keys().next()
      if (!oldest.done) this.#issuedAtMs.delete(oldest.value)
    }
    const challenge = freshNonce()
    this.#issuedAtMs.set(challenge, nowMs)
    return challenge
  }

  /** Returns true at most once per challenge. */
  redeem(challenge: string, nowMs: number = performance.now()): boolean {
    const issuedAtMs = this.#issuedAtMs.get(challenge)
    this.#issuedAtMs.delete(challenge)
    return issuedAtMs !== undefined && nowMs - issuedAtMs <= CHALLENGE_TTL_MS
  }
}
