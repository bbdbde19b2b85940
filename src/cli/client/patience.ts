import { setTimeout as delay } from 'node:timers/promises'
import { keyFromEnvironment } from './credentials.ts'
import { CommandError, EXIT } from '../process/errors.ts'
import { isUnauthenticated, NoResponseError, ProblemError } from './errors.ts'
import type { Output } from '../process/output.ts'

const BACKOFF_MS = { first: 100, max: 2_000 }
/** A limit that holds this long will not lift by itself, so even an endless retry ends. */
const RATE_LIMITED_SECONDS_MAX = 60

/**
 * Retries transient failures with exponential backoff. `attempt` must be idempotent, because a request without a
 * response may have been executed. Gives up after `seconds` without success or a call of `onProgress`.
 */
export async function retryFor<Result>(
  seconds: number,
  output: Pick<Output, 'note'>,
  attempt: (onProgress: () => void) => Promise<Result>,
): Promise<Result> {
  const isEndless = seconds === Infinity
  let progressAtMs = performance.now()
  let backoffMs = BACKOFF_MS.first
  let reported: string | undefined
  let limitedAtMs: number | undefined
  const onProgress = (): void => {
    progressAtMs = performance.now()
    backoffMs = BACKOFF_MS.first
    reported = undefined
    limitedAtMs = undefined
  }
  for (;;) {
    const key = keyFromEnvironment()
    try {
      return await attempt(onProgress)
    } catch (error) {
      // A stream ends when its credentials do, and SYNOD_KEY_FILE may already hold their successor.
      if (isUnauthenticated(error) && keyFromEnvironment() !== key) continue
      const { code, retryAfterMs = 0 } = error instanceof ProblemError ? error.problem : {}
      const isLimited = code === 'rate-limited'
      const pauseMs = isLimited ? Math.max(backoffMs, retryAfterMs) : backoffMs
      limitedAtMs = isLimited ? (limitedAtMs ?? performance.now()) : undefined
      const resumeAtMs = performance.now() + pauseMs
      if (!isTransient(error) || resumeAtMs - progressAtMs >= seconds * 1_000) throw error
      if (isEndless && resumeAtMs - (limitedAtMs ?? Infinity) >= RATE_LIMITED_SECONDS_MAX * 1_000) throw error
      // Without a deadline the error is never thrown, so every new reason is printed.
      if (error.message !== reported && (isEndless || error instanceof NoResponseError)) {
        output.note(`${error.message} Retrying${isEndless ? '' : ` for up to ${seconds} s`}.`)
        reported = error.message
      }
      await delay(pauseMs)
    }
    backoffMs = Math.min(backoffMs * 2, BACKOFF_MS.max)
  }
}

/** Whether an idempotent request may succeed when it is repeated. */
export function isTransient(error: unknown): error is CommandError {
  if (error instanceof NoResponseError || isOutcomeUnknown(error)) return true
  return error instanceof CommandError && error.exitCode === EXIT.tryAgain
}

/** Whether the failed request may have been executed. */
export function isOutcomeUnknown(error: unknown): boolean {
  if (error instanceof NoResponseError) return error.mayHaveArrived
  return error instanceof ProblemError && error.problem.sideEffects === 'possible'
}
