import { SynodError } from '../../../base/errors.ts'
import { toProblem, type Problem } from '../problem.ts'
import type { RequestContext } from './context.ts'

/** The request or the socket in which an error occurred. */
export type ErrorSource = Pick<RequestContext, 'options' | 'requestId' | 'path'>

/** Like `toProblem`, and counts the error. It logs an unexpected error, because its problem has no details. */
export function describeError(
  { options, requestId, path }: ErrorSource,
  error: unknown,
  isIdempotent: boolean,
): Problem {
  if (!(error instanceof SynodError)) options.log.error({ error, requestId, path }, 'A request failed')
  const problem = toProblem(error, requestId, path, isIdempotent)
  options.traffic.failed(problem.code)
  return problem
}

/** Errors quote what strangers send, so a bug in reporting one must end only that connection, and not the process. */
export function reportSafely(
  { options, requestId }: ErrorSource,
  abort: () => void,
  report: () => void,
): void {
  try {
    report()
  } catch (error) {
    options.log.error({ error, requestId }, 'An error could not be reported')
    abort()
  }
}
