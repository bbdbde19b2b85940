/** A write that is pending for longer is slow. This is well above a busy disk's latency, and well below the stall threshold. */
const SLOW_MS = 500
/** A slow sample adds this to the disk's score, and a fast one subtracts 1. One short stall is not enough to mark the disk as slow. */
const SLOW_SAMPLE_WEIGHT = 5
const SLOW_FROM = 60
const SLOW_MAX = 2 * SLOW_FROM

/** Detects a disk that is slow repeatedly. Takes one sample of the oldest pending write per heartbeat. */
export class SlowDisk {
  #score = 0

  look(oldestPendingMs: number): boolean {
    const change = oldestPendingMs > SLOW_MS ? SLOW_SAMPLE_WEIGHT : -1
    this.#score = Math.min(Math.max(this.#score + change, 0), SLOW_MAX)
    return this.#score >= SLOW_FROM
  }
}
