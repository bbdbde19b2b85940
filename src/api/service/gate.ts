import type { IncomingMessage } from 'node:http'

import { isStranger, UNKNOWN_CALLER, type Principal } from '../../services/access/principal.ts'
import { Refusal, type Target } from '../../services/access/requirements.ts'
import { SynodError } from '../../base/errors.ts'
import { FairScheduler } from '../../base/pools/fair-scheduler.ts'
import type { Meter } from '../../services/access/limits/meter.ts'
import { networkOf } from '../../base/pools/holder.ts'
import type { Problem } from '../http/problem.ts'
import {
  admit,
  checkRule,
  withCredentialsHint,
  withResourceMetadata,
  type AccessRule,
} from '../http/server/credentials.ts'
import type { RequestContext } from '../http/server/context.ts'
import { describeError, reportSafely } from '../http/server/rejection.ts'
import { auditError, auditSecretUse } from './audit.ts'
import { ClientGone } from '../http/server/request.ts'

/** About a millisecond of work. */
const STRANGERS_PER_ITERATION = 4
/** Requests of known callers, except produces, which have their own admission. Some take a millisecond. */
const REQUESTS_PER_ITERATION = 16
/** The paths of probes end like this. */
const PROBE = /^\/[a-z]+z$/

/** An HTTP request or a WebSocket handshake, while its caller is being checked. */
export interface Arrival extends Pick<
  RequestContext,
  'ports' | 'options' | 'requestId' | 'path' | 'host' | 'address' | 'peer' | 'meter' | 'account'
> {
  principal: Principal
  changes: Map<string, unknown> | undefined
  /** Names the request in the audit log. */
  readonly operationId: string
}

/** What an operation asks of its caller. */
export interface Terms {
  readonly rule: AccessRule
  readonly target: Target
  /** Applies the caller's limits. Errors: 'rate-limited'. */
  readonly limit: (meter: Meter) => void
  /** The audit log records every outcome of a change, and any other use of the cluster secret. */
  readonly audit: 'change' | 'secret-use' | 'nothing'
}

/** How an error reaches the client. */
export interface Rejection {
  readonly error: unknown
  /** A retry is safe even if the request had an effect. */
  readonly isIdempotent: boolean
  readonly send: (problem: Problem) => void
  /** Ends the connection without a response. */
  readonly abort: () => void
}

/** Admits and rejects callers in the same way for HTTP requests and WebSocket handshakes. */
export class Gate {
  readonly #strangers = new FairScheduler(STRANGERS_PER_ITERATION)
  readonly #requests = new FairScheduler(REQUESTS_PER_ITERATION)

  /**
   * Identifies the caller, checks its rights and limits, and sets `arrival.principal`. Returns a promise only if it has to
   * wait, so a produce request pays for none. Errors: those of `admit` and `terms.limit`.
   */
  admit(request: IncomingMessage, arrival: Arrival, terms: Terms): Promise<void> | undefined {
    // Otherwise a client could hide its address from the audit log and the limits by resetting the connection.
    if (arrival.peer === '') throw new ClientGone('The client went away before its request began.')
    const found = admit(arrival, request, terms.rule, terms.target)
    if (found instanceof Promise) return found.then((principal) => this.#enter(principal, arrival, terms))
    return this.#enter(found, arrival, terms)
  }

  /** Records the error in the audit log, and sends it as a problem. Never rejects. */
  async reject(request: IncomingMessage, arrival: Arrival, rejection: Rejection): Promise<void> {
    const { error, isIdempotent, send, abort } = rejection
    const limited = chargeRefusal(arrival, error)
    // Limits cannot stop a caller that ignores them.
    await this.pace(isLimited(error) ? { ...arrival, principal: UNKNOWN_CALLER } : arrival)
    reportSafely(arrival, abort, () => {
      auditError(arrival, arrival.operationId, error)
      // After a reset, the socket may only report its end, and would stay half open.
      if (error instanceof ClientGone) return abort()
      const problem = withCredentialsHint(describeError(arrival, limited ?? error, isIdempotent), request)
      arrival.options.traffic.responded(arrival.operationId, problem.status)
      send(withResourceMetadata(problem, arrival.ports, arrival.host))
    })
  }

  /**
   * Spreads the responses to strangers over event loop iterations. Limits cannot stop these callers, and a thousand of them
   * would otherwise make each iteration so long that other clients' writes time out. `admit` and `reject` call it. Call it
   * before any other response, and wait for the promise if there is one. Addresses take turns, and so do the probes and
   * the other requests of an address, because a proxy sends both.
   */
  pace({
    principal,
    address,
    path,
  }: Pick<Arrival, 'principal' | 'address' | 'path'>): Promise<void> | undefined {
    if (!isStranger(principal)) return undefined
    return this.#strangers.enter(1, `${networkOf(address)} ${PROBE.test(path)}`)
  }

  #enter(
    principal: Principal,
    arrival: Arrival,
    { rule, target, limit, audit }: Terms,
  ): Promise<void> | undefined {
    arrival.principal = arrival.meter.principal = principal
    arrival.account.identify(arrival.meter.holder)
    limit(arrival.meter)
    if (audit === 'change') arrival.changes = new Map()
    else if (audit === 'secret-use') auditSecretUse(arrival, arrival.operationId)
    // Documents are free, because anyone can have them without credentials, but then at the pace of a stranger.
    const isFree = rule === 'public' && principal.limits.requestsPerSecond !== undefined
    if (isFree) return this.pace({ ...arrival, principal: UNKNOWN_CALLER })
    if (isStranger(principal)) return this.pace(arrival)
    if (rule === 'produce') return undefined
    const { account, ports } = arrival
    return this.#requests.enter(1, account.turn)?.then(() => {
      if (account.isEnded) throw new ClientGone('The client went away while its request waited.')
      // The key may have been revoked meanwhile.
      if (rule !== 'public') checkRule(ports.access.resolve(principal.identity), rule, target)
    })
  }
}

/** A request that lacks a grant counts like any other. Returns the error if the caller has reached its limit. */
function chargeRefusal({ principal, meter }: Arrival, error: unknown): unknown {
  if (principal !== UNKNOWN_CALLER || !(error instanceof Refusal)) return undefined
  try {
    meter.principal = error.principal
    return meter.admitRequest()
  } catch (limited) {
    return limited
  }
}

function isLimited(error: unknown): boolean {
  return error instanceof SynodError && error.code === 'rate-limited'
}
