import { SynodError } from '../../../../src/base/errors.ts'

/** An injected disk error. */
export class DiskError extends Error {
  override readonly name = 'DiskError'
}

/** Whether a broker failed to start because the cluster had removed it. */
export function isRemoval(error: unknown): boolean {
  return error instanceof SynodError && /was removed from the cluster/.test(error.message)
}

export function isDiskError(error: unknown): boolean {
  return error instanceof DiskError || (error instanceof Error && isDiskErrorCause(error))
}

function isDiskErrorCause({ cause }: Error): boolean {
  return cause !== undefined && isDiskError(cause)
}
