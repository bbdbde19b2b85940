/**
 * Distinguishes a dead process from a silent one. The peer is dead after two consecutive refused connections with no
 * data received since the first (docs/protocol.md#leader-election). The caller spaces the attempts 50 ms apart.
 */
export class RefusalWatch {
  #firstAtMs: number | undefined
  #heardAtMs = -Infinity
  #hasTold = false

  heard(nowMs: number): void {
    this.#heardAtMs = nowMs
  }

  /** Records a refused connection. Returns true if the peer is dead, but only once per outage. */
  refused(nowMs: number): boolean {
    if (this.#firstAtMs === undefined || this.#heardAtMs >= this.#firstAtMs) {
      this.#firstAtMs = nowMs
      this.#hasTold = false
      return false
    }
    if (this.#hasTold) return false
    this.#hasTold = true
    return true
  }

  /** Records any other outcome of an attempt, which ends the series of refusals. */
  interrupted(): void {
    this.#firstAtMs = undefined
  }
}
