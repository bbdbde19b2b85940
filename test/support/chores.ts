import { InvariantError } from '../../src/base/invariant.ts'
import type { LogFacts } from '../../src/base/observability/logger.ts'

/** Whether a log line reports a mistake in the code of a chore. Errors of a disk, which tests inject, are none. */
export function isBugInChore({ chore, error }: LogFacts): boolean {
  const kinds = [InvariantError, TypeError, RangeError, ReferenceError]
  return chore !== undefined && kinds.some((kind) => error instanceof kind)
}
