import { setTimeout as delay } from 'node:timers/promises'
import { backoffMs } from 'synod-client/internal/brokers'
import { keyFromEnvironment } from './credentials.ts'
import { isProblemWith, isWorthRetrying, isAuthFailure, UnreachableError } from './errors.ts'

/** How long to continue after transient failures. */
export interface RetryPolicy {
  /** How long to retry, counted from the start or from the last progress. */
  readonly forMs: number
  /** Called with the reason for the wait. */
  readonly note: (text: string) => void
}

/** Even endless retries give up after being rate-limited for this long, because such a limit will not lift by itself. */
const RATE_LIMITED_SECONDS_MAX = 60

/** Decides when to give up, and tells the user why the command waits. */
export class RetryBudget {
  readonly #policy: RetryPolicy
  readonly #sinceMs = performance.now()
  #limitedSinceMs: number | undefined
  #reported: string | undefined

  constructor(policy: RetryPolicy) {
    this.#policy = policy
  }

  /** Whether another attempt should follow this error after `pauseMs`. */
  allows(error: unknown, pauseMs: number): boolean {
    const { forMs, note } = this.#policy
    const isEndless = forMs === Infinity
    const nowMs = performance.now()
    this.#limitedSinceMs = isProblemWith(error, 'rate-limited') ? (this.#limitedSinceMs ?? nowMs) : undefined
    const endMs = isEndless
      ? (this.#limitedSinceMs ?? Infinity) + RATE_LIMITED_SECONDS_MAX * 1_000
      : this.#sinceMs + forMs
    if (!isWorthRetrying(error) || nowMs + pauseMs >= endMs) return false
    // Print each new connection failure. With endless retries, print other errors too, because the user would otherwise never see them.
    if (error.message !== this.#reported && (isEndless || error instanceof UnreachableError)) {
      note(`${error.message} Retrying${isEndless ? '' : ` for up to ${forMs / 1_000} s`}.`)
      this.#reported = error.message
    }
    return true
  }
}

/**
 * Retries work that the client library cannot, because it spans several requests: reading a stream to its end, or waiting for a condition.
 * `attempt` must be safe to repeat. Calling `onProgress` resets the deadline.
 */
export async function withRetries<Result>(
  policy: RetryPolicy,
  attempt: (onProgress: () => void) => Promise<Result>,
): Promise<Result> {
  let budget = new RetryBudget(policy)
  let failureCount = 0
  const onProgress = (): void => {
    budget = new RetryBudget(policy)
    failureCount = 0
  }
  for (;;) {
    const key = keyFromEnvironment()
    try {
      return await attempt(onProgress)
    } catch (error) {
      // Retry at once if SYNOD_API_KEY_FILE now holds new credentials. A stream ends with this error when its old ones expire.
      if (isAuthFailure(error) && keyFromEnvironment() !== key) continue
      const askedMs = isProblemWith(error, 'rate-limited') ? error.problem.retryAfterMs : undefined
      const pauseMs = Math.max(backoffMs(++failureCount), askedMs ?? 0)
      if (!budget.allows(error, pauseMs)) throw error
      await delay(pauseMs)
    }
  }
}
