import { SynodProblem } from 'synod-client'
import type { Problem } from './types.ts'

/** Describes any error as a problem. */
export function problemIn(error: unknown): Problem {
  if (error instanceof SynodProblem) return error.problem
  return {
    code: 'internal',
    status: 0,
    title: 'The console has failed',
    detail: String(error),
    hint: 'Reload the page.',
    retryable: false,
    sideEffects: 'none',
    requestId: '',
  }
}
