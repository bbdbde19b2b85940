import type { Notes } from '../notes.ts'

/** After this many crashes in a row soon after startup, the journal is scanned for corruption. A single one may just be a kill. */
const SHORT_RUNS_MAX = 2
/** A crash after this much uptime is not attributed to the journal's state at startup. */
const STABLE_UPTIME_MS = 60_000

/** LevelDB errors that indicate corrupt files ('Invalid argument': a truncated table). I/O errors may be transient. */
const CORRUPTION = /Corruption|No such file|Invalid argument/

/**
 * Prevents a crash loop caused by a corrupt journal table. LevelDB does not verify blocks during compaction, so corrupt
 * keys fail an assertion after every startup. After two early crashes in a row, or one write that failed because of
 * corruption, the broker checks all keys of the journal before it opens it.
 */
export class CrashLoopGuard {
  readonly #notes: Notes

  constructor(notes: Notes) {
    this.#notes = notes
  }

  /** Call it before opening the journal. Returns whether all keys must be checked. */
  async begin(): Promise<boolean> {
    const { count } = ((await this.#notes.read('short-runs')) ?? {}) as Record<string, unknown>
    const before = typeof count === 'number' ? count : 0
    // Count this startup, ignoring errors: a disk that rejects this file also rejects the first journal write, which reports it.
    await this.#notes.write('short-runs', { count: before + 1 }).catch(() => {})
    return before >= SHORT_RUNS_MAX
  }

  /** Requests a scan at the next startup if corruption caused this write error. */
  async failed(error: Error): Promise<void> {
    if (!isCorruption(error)) return
    await this.#notes.write('short-runs', { count: SHORT_RUNS_MAX }).catch(() => {})
  }

  /** Resets the count of early crashes, after a clean shutdown or enough uptime. */
  async end(): Promise<void> {
    // Ignore errors: a leftover crash count only causes an unnecessary scan of the journal.
    await this.#notes.remove('short-runs').catch(() => {})
  }

  endLater(): void {
    setTimeout(() => void this.end(), STABLE_UPTIME_MS).unref()
  }
}

export function isCorruption(error: unknown): boolean {
  return CORRUPTION.test(String(error))
}
