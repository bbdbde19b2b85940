import { hasCode, SynodError } from '../../base/errors.ts'
import { networkOf } from '../../base/pools/holder.ts'
import type { PresentedCredentials } from '../../services/access/authenticator.ts'
import { isUnauthenticated, UNKNOWN_CALLER, type Principal } from '../../services/access/principal.ts'
import { Refusal } from '../../services/access/requirements.ts'
import { auditSecretUse } from './audit.ts'
import { ClientGone, type Caller, type Need } from './caller.ts'
import type { Ports } from './ports.ts'
import type { ApiService } from './service.ts'

/** The access rule, limit and audit policy of an operation. */
export interface Policy {
  readonly need: Need
  /** The limit to check before the request runs, besides the request rate. Undefined for requests that are slowed instead of rejected. */
  readonly limit: 'produceBytesPerSecond' | 'readBytesPerSecond' | 'streams' | undefined
  /** What to audit: every outcome of the request (`change`), only a use of the cluster secret (`secret-use`), or nothing. */
  readonly audit: 'change' | 'secret-use' | 'nothing'
}

/**
 * Identifies the caller, checks its rights and limits, and waits until the request scheduler lets it run. Call it before anything is parsed
 * or looked up, so that a rejected caller learns nothing. For speed, it returns a promise only if it has to wait. Errors:
 * 'unauthenticated', 'token-expired', 'forbidden', 'rate-limited', 'no-leader' while the broker starts, and ClientGone.
 */
export function admit(
  caller: Caller,
  credentials: PresentedCredentials,
  terms: Policy,
): Promise<void> | undefined {
  // Drop a request whose socket has no address. Otherwise a client could evade the audit log and limits by resetting its connection.
  if (caller.peer === '') throw new ClientGone('The client went away before its request began.')
  const { ports } = caller
  const found =
    terms.need.rule === 'public' ? identifyIfPossible(ports, credentials) : ports.access.identify(credentials)
  if (found instanceof Promise) return found.then((principal) => enter(caller, principal, terms))
  return enter(caller, found, terms)
}

/**
 * Call it before sending an error. It counts a denied request against the caller's rate limit, and paces responses to unauthenticated or
 * rate-limited callers. Resolves with the error to send, which becomes 'rate-limited' if the limit is now exceeded.
 */
export async function chargeFailure(caller: Caller, error: unknown): Promise<unknown> {
  const limited = chargeRefusal(caller, error)
  // Pace the error responses to unauthenticated and rate-limited callers, because a limit alone cannot stop them from retrying.
  if (isUnauthenticated(caller.principal) || hasCode(error, 'rate-limited'))
    await paceUnauthenticated(caller.service, caller)
  return limited ?? error
}

/**
 * Spreads the responses to unauthenticated callers over event loop iterations. Limits cannot stop these callers, and a thousand of
 * them would otherwise make each iteration so long that other clients' writes time out. Call it before any response that passes
 * neither `admit` nor `chargeFailure`, and wait for the promise if there is one. Addresses take turns.
 */
export function paceUnauthenticated(
  { unauthenticatedTurns }: ApiService,
  { address, isProbe }: Pick<Caller, 'address' | 'isProbe'>,
): Promise<void> | undefined {
  return unauthenticatedTurns.enter(1, `${networkOf(address)} ${isProbe}`)
}

function enter(
  caller: Caller,
  principal: Principal,
  { need, limit, audit }: Policy,
): Promise<void> | undefined {
  const { service, meter, account } = caller
  caller.become(principal, need)
  // Probes and documents are not charged, because they need no credentials. Unauthenticated callers are still paced.
  const isFree = need.rule === 'public'
  if (!isFree) {
    if (limit === 'streams') meter.checkStreams()
    else if (limit !== undefined) meter.check(limit)
    meter.admitRequest()
  }
  if (audit === 'change') caller.changes = new Map()
  else if (audit === 'secret-use') auditSecretUse(caller)
  if (isUnauthenticated(principal) || (isFree && principal.limits.requestsPerSecond !== undefined))
    return paceUnauthenticated(service, caller)
  if (need.rule === 'produce-keys') return undefined
  return service.requestTurns.enter(1, account.turn)?.then(() => {
    caller.checkConnected()
    if (!isFree) caller.authorizeAgain(need)
  })
}

/** Identifies the caller if that needs no wait, and else treats it as unknown. Health probes need an answer even during startup. */
function identifyIfPossible(ports: Ports, credentials: PresentedCredentials): Principal {
  try {
    const found = ports.access.identify(credentials)
    if (!(found instanceof Promise)) return found
    found.catch(() => {})
  } catch (error) {
    if (!(error instanceof SynodError)) throw error
  }
  return UNKNOWN_CALLER
}

/** Counts a request that was denied for a missing grant against the caller's rate limit. Returns the error if that is exceeded. */
function chargeRefusal({ principal, meter }: Caller, error: unknown): unknown {
  if (principal !== UNKNOWN_CALLER || !(error instanceof Refusal)) return undefined
  try {
    meter.principal = error.principal
    return meter.admitRequest()
  } catch (limited) {
    return limited
  }
}
