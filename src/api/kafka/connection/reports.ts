import { LAYOUTS } from '../wire/generated/layouts.ts'

const RUNNING_MAX = 4

/** The Describe and List APIs, whose concurrency is limited. A tiny request can produce megabytes, and the size is unknown in advance. */
export const REPORTS: ReadonlySet<string> = new Set(
  Object.keys(LAYOUTS).filter((name) => /Describe|^List(?!Offsets)|^OffsetFetch$/.test(name)),
)

/** Limits concurrent Describe and List requests. Each caller has its own queue, because its rate limit can make its requests slow. */
export class ReportQueues {
  readonly #callers = new Map<string, { runningCount: number; readonly waiting: Set<() => void> }>()

  /** Runs `build` once the caller, identified by `turn`, is below its concurrency limit. If `left` aborts first, throws its reason. */
  async run<Result>(turn: string, left: AbortSignal, build: () => Promise<Result>): Promise<Result> {
    const caller = this.#callers.get(turn) ?? { runningCount: 0, waiting: new Set() }
    this.#callers.set(turn, caller)
    if (caller.runningCount < RUNNING_MAX) caller.runningCount++
    else await waitIn(caller.waiting, left)
    try {
      return await build()
    } finally {
      const [next] = caller.waiting
      if (next !== undefined) next()
      else if (--caller.runningCount === 0) this.#callers.delete(turn)
    }
  }
}

function waitIn(waiting: Set<() => void>, left: AbortSignal): Promise<void> {
  left.throwIfAborted()
  return new Promise((resolve, reject) => {
    const end = (): void => {
      waiting.delete(end)
      left.removeEventListener('abort', end)
      if (left.aborted) reject(left.reason as Error)
      else resolve()
    }
    waiting.add(end)
    left.addEventListener('abort', end)
  })
}
