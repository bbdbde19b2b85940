import { ERRORS } from '../../../../src/base/error-codes.ts'
import { SynodError, type ErrorCode } from '../../../../src/base/errors.ts'

/** The broker is down, so the request was never sent. */
export class ConnectionRefused extends Error {
  override readonly name = 'ConnectionRefused'
}

/** The process ended while it handled the request. */
export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost'
}

/** The facts that a client can derive from an error. */
export interface Rejection {
  readonly code: ErrorCode | 'refused' | 'lost'
  /** The request certainly had no side effects. */
  readonly isDefinite: boolean
  /** The first offset of a trimmed partition. */
  readonly logStart?: number | undefined
}

/** Rethrows errors that a client must never see. */
export function rejectionOf(error: unknown): Rejection {
  if (error instanceof ConnectionRefused) return { code: 'refused', isDefinite: true }
  if (error instanceof ConnectionLost) return { code: 'lost', isDefinite: false }
  if (error instanceof SynodError && error.code !== 'internal')
    return {
      code: error.code,
      isDefinite: ERRORS[error.code].sideEffects === 'none',
      logStart: typeof error.facts['logStart'] === 'number' ? error.facts['logStart'] : undefined,
    }
  throw error
}
