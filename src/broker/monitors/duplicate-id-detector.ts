/** Peers also reject a restarted broker while they consider its old process alive, but for 5 s at most. */
const CERTAIN_AFTER_MS = 15_000
/** A rejected broker redials several times per second, so a longer gap means that it was accepted. */
const SERIES_GAP_MS = 3_000

/** Detects another process with this broker's id by how long peers keep rejecting this one as a duplicate. */
export class DuplicateIdDetector {
  #sinceMs = -Infinity
  #lastMs = -Infinity

  /** Records a rejection. Returns true once the duplicate is certain. */
  refused(nowMs: number): boolean {
    if (nowMs - this.#lastMs > SERIES_GAP_MS) this.#sinceMs = nowMs
    this.#lastMs = nowMs
    return nowMs - this.#sinceMs >= CERTAIN_AFTER_MS
  }
}
