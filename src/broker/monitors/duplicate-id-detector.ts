/** A broker that comes back is refused while the others take the process of before for present: for 5 s at most. */
const CERTAIN_AFTER_MS = 15_000
/** It dials several times a second: after a longer pause between two refusals somebody has let it in. */
const SERIES_GAP_MS = 3_000

/** Finds out whether another process runs under the id of this broker, by how long the others refuse this one for it. */
export class DuplicateIdDetector {
  #sinceMs = -Infinity
  #lastMs = -Infinity

  /** Returns whether it is certain now. */
  refused(nowMs: number): boolean {
    if (nowMs - this.#lastMs > SERIES_GAP_MS) this.#sinceMs = nowMs
    this.#lastMs = nowMs
    return nowMs - this.#sinceMs >= CERTAIN_AFTER_MS
  }
}
