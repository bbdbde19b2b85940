import { durationText } from '../time/duration.ts'
import { StoreError } from './store.ts'

/** Long enough to transfer a block over a slow link. */
const TIMEOUT_MS = 300_000

export interface TimeLimit {
  readonly signal: AbortSignal
  /** Throws once the time has passed. It reads the clock, because a timer is late after a pause of the process. */
  check(): void
}

/** Rejects with a temporary `StoreError` when the time has passed, even if `work` never ends. */
export function withTimeLimit<Result>(
  target: string,
  timeoutMs: number | undefined,
  work: (limit: TimeLimit) => Promise<Result>,
): Promise<Result> {
  const limitMs = timeoutMs ?? TIMEOUT_MS
  const endMs = performance.now() + limitMs
  const controller = new AbortController()
  const { signal } = controller
  return new Promise((resolve, reject) => {
    const expire = (): void => {
      const error = new StoreError(
        'temporary',
        `${target} has not responded within ${durationText(limitMs)}.`,
      )
      reject(error)
      controller.abort(error)
    }
    const check = (): void => {
      if (performance.now() >= endMs) expire()
      signal.throwIfAborted()
    }
    const timer = setTimeout(expire, limitMs)
    work({ signal, check })
      .finally(() => clearTimeout(timer))
      .then(resolve, reject)
  })
}
