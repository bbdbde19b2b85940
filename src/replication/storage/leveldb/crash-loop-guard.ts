import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { Notes } from '../notes.ts'

const READER = fileURLToPath(new URL('./journal-reading.js', import.meta.url))
/** After this many crashes in a row soon after startup, the journal is scanned for corruption. A single one may just be a kill. */
const SHORT_RUNS_MAX = 2
/** A crash after this much uptime is not attributed to the journal's state at startup. */
const STABLE_UPTIME_MS = 60_000

/** Signals raised by failed assertions and invalid memory accesses. Any other signal came from outside. */
const ENDED_BY_LEVELDB = new Set<NodeJS.Signals | null>(['SIGABRT', 'SIGSEGV', 'SIGBUS', 'SIGILL', 'SIGTRAP'])

/** LevelDB errors that indicate corrupt files ('Invalid argument': a truncated table). I/O errors may be transient. */
const CORRUPTION = /Corruption|No such file|Invalid argument/

/** Exit codes of the scanning process. */
export const SCAN_RESULT = { INTACT: 0, BROKEN: 3, UNDECIDED: 4 } as const

/**
 * Prevents a crash loop caused by a corrupt journal table. LevelDB does not verify blocks during compaction, so corrupt
 * keys fail an assertion after every startup. After two early crashes in a row, or one write that failed because of
 * corruption, a child process scans the journal before the broker opens it.
 */
export class CrashLoopGuard {
  readonly #folder: string
  readonly #notes: Notes

  constructor(journalFolder: string, notes: Notes) {
    this.#folder = journalFolder
    this.#notes = notes
  }

  /** Call it before opening the journal. Returns a description of the damage, if any was found. */
  async begin(): Promise<string | undefined> {
    const { count } = ((await this.#notes.read('short-runs')) ?? {}) as Record<string, unknown>
    const before = typeof count === 'number' ? count : 0
    // Count this startup, ignoring errors: a disk that rejects this file also rejects the first journal write, which reports it.
    await this.#notes.write('short-runs', { count: before + 1 }).catch(() => {})
    return before < SHORT_RUNS_MAX ? undefined : await scanInChildProcess(this.#folder)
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

async function scanInChildProcess(folder: string): Promise<string | undefined> {
  const reader = fork(READER, [folder], { stdio: ['ignore', 'ignore', 'ignore', 'ipc'], execArgv: [] })
  const [code, signal] = (await once(reader, 'exit')) as [number | null, NodeJS.Signals | null]
  if (code === SCAN_RESULT.BROKEN) return 'its keys are out of order or missing'
  return ENDED_BY_LEVELDB.has(signal) ? `reading it crashes the process with ${signal}` : undefined
}
