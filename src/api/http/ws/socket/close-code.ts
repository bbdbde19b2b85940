import { ERRORS } from '../../../../base/error-codes.ts'
import { isLeaderless, SynodError } from '../../../../base/errors.ts'

/** After 4100-4199 a client should reconnect with backoff. After 4500-4599 it should not. See `CLOSE_REASONS`. */
export const CLOSE_CODE = {
  COMPLETE: 1000,
  GOING_AWAY: 1001,
  STOPPING: 1012,
  TRY_LATER: 1013,
  FAILED: 4100,
  SILENT: 4101,
  NO_QUORUM: 4102,
  EXPIRED: 4103,
  BAD_FRAME: 4500,
  UNAUTHENTICATED: 4501,
  FORBIDDEN: 4503,
  SUBPROTOCOL: 4504,
  TOO_MANY_SUBSCRIPTIONS: 4505,
  FENCED: 4506,
  ENDED: 4507,
} as const

/** The descriptions for the AsyncAPI document. Codes that `ws` sends by itself are not listed. */
export const CLOSE_REASONS: Readonly<Record<keyof typeof CLOSE_CODE, string>> = {
  COMPLETE: 'a simple subscription has sent everything, and the reason is `until` or `closed`: stop',
  GOING_AWAY: 'the broker is shutting down and has sent `goaway`: reconnect to another broker immediately',
  STOPPING: 'the broker is shutting down and could not send `goaway`: reconnect to another broker',
  TRY_LATER: 'the broker is overloaded: reconnect with backoff, preferably to another broker',
  FAILED: 'a temporary error occurred: reconnect with backoff',
  SILENT: 'no traffic in either direction for 40 s: reconnect with backoff',
  NO_QUORUM:
    'the broker is cut off from the others, or has found no leader for 30 s: reconnect with backoff, preferably to another broker',
  EXPIRED: 'the token has expired, or `auth` did not arrive within 5 s: reconnect with a new token',
  BAD_FRAME: 'the client sent an invalid frame: fix it before reconnecting',
  UNAUTHENTICATED: 'the credentials are missing, wrong or revoked: get others before reconnecting',
  FORBIDDEN: 'a simple subscription has lost its grant: ask an administrator for it',
  SUBPROTOCOL: 'none of the offered subprotocols is supported: offer a supported one',
  TOO_MANY_SUBSCRIPTIONS: 'more subscriptions than `welcome` allows: open another session for them',
  FENCED:
    'another instance took over a producer of this session, or the member of this simple subscription: stop',
  ENDED: 'a simple subscription failed permanently: do not repeat the same request',
}

/** Whether the error suggests that this broker cannot reach a majority: it finds no leader, or its replica cannot catch up. */
export function findsNoQuorum(error: unknown): boolean {
  return isLeaderless(error) || (error instanceof SynodError && error.code === 'replica-behind')
}

/** The close code for a simple subscription that failed, or for a session that lost its credentials. */
export function closeCodeOf(error: unknown): number {
  if (!(error instanceof SynodError)) return CLOSE_CODE.FAILED
  if (findsNoQuorum(error)) return CLOSE_CODE.NO_QUORUM
  if (error.code === 'draining') return CLOSE_CODE.STOPPING
  if (error.code === 'overloaded') return CLOSE_CODE.TRY_LATER
  if (error.code === 'member-fenced') return CLOSE_CODE.FENCED
  if (error.code === 'token-expired') return CLOSE_CODE.EXPIRED
  if (error.code === 'unauthenticated') return CLOSE_CODE.UNAUTHENTICATED
  if (error.code === 'forbidden') return CLOSE_CODE.FORBIDDEN
  if (error.code === 'internal' || error.isSafeToRetry) return CLOSE_CODE.FAILED
  return ERRORS[error.code].retryable ? CLOSE_CODE.FAILED : CLOSE_CODE.ENDED
}
