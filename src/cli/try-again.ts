import { setTimeout as delay } from 'node:timers/promises'
import { isTransient, NoAnswerError, ProblemError } from './http.ts'
import type { Output } from './output.ts'

const PAUSE_MS = { first: 100, longest: 2_000 }

/**
 * Tries until it succeeds, fails for good, or `seconds` have passed. What is tried must be safe to do twice: an answer that
 * did not come may have been an answer. If the broker cannot be reached, the reason is printed once.
 */
export async function tryAgain<Result>(
  seconds: number,
  output: Pick<Output, 'note'>,
  attempt: () => Promise<Result>,
): Promise<Result> {
  const giveUpAtMs = performance.now() + seconds * 1_000
  let hasWarned = false
  for (let pauseMs = PAUSE_MS.first; ; pauseMs = Math.min(pauseMs * 2, PAUSE_MS.longest)) {
    try {
      return await attempt()
    } catch (error) {
      if (!mayTryAgain(error) || performance.now() + pauseMs >= giveUpAtMs) throw error
      if (error instanceof NoAnswerError && !hasWarned) {
        output.note(`${error.message} Trying again for up to ${seconds} s.`)
        hasWarned = true
      }
    }
    await delay(pauseMs)
  }
}

function mayTryAgain(error: unknown): boolean {
  return isTransient(error) || mayBeDone(error)
}

/** Nobody knows whether the request was carried out. */
export function mayBeDone(error: unknown): boolean {
  if (error instanceof NoAnswerError) return error.mayBeHeard
  return error instanceof ProblemError && error.problem.sideEffects === 'possible'
}
