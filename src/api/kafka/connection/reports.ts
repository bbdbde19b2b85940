import { LAYOUTS } from '../wire/generated/layouts.ts'

const RUNNING_MAX = 4

/** For these APIs, a tiny request can produce megabytes, which cannot be charged to a pool until the response is built. */
export const REPORTS: ReadonlySet<string> = new Set(
  Object.keys(LAYOUTS).filter((name) => /Describe|^List(?!Offsets)|^OffsetFetch$/.test(name)),
)

/** Each caller builds only a few reports at once. Each has its own queue, because its rate limit can make its reports slow. */
export class ReportQueues {
  readonly #callers = new Map<string, { runningCount: number; readonly waiting: Set<() => void> }>()

  /** `turn` names the caller. `left` ends the wait, with its reason as the error. */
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
