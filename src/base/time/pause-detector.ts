/**
 * Detects a pause of this process (SIGSTOP, a suspended VM, a blocked event loop) by the gap between periodic checks.
 * Input that arrived during a pause is still unread, so a peer must not be blamed for that silence.
 */
export class PauseDetector {
  readonly #gapMsMax: number
  #checkedAtMs: number

  /** Without `startMs`, the first check reports no pause. */
  constructor(gapMsMax: number, startMs = Infinity) {
    this.#gapMsMax = gapMsMax
    this.#checkedAtMs = startMs
  }

  /** Returns by how many milliseconds this check is overdue, or 0 if there was no pause. */
  check(nowMs: number): number {
    const gapMs = nowMs - this.#checkedAtMs
    this.#checkedAtMs = nowMs
    return Math.max(0, gapMs - this.#gapMsMax)
  }
}
