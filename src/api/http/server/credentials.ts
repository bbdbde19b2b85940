import type { IncomingMessage } from 'node:http'

import type { Caller } from '../../../services/access/authenticator.ts'
import { KEY_TEXT } from '../../../services/access/keys.ts'
import { UNKNOWN_CALLER, type Principal } from '../../../services/access/principal.ts'
import {
  authorize,
  requireCredentials,
  type Requirement,
  type Target,
} from '../../../services/access/requirements.ts'
import { TOKEN_TEXT } from '../../../services/access/tokens.ts'
import { SynodError } from '../../../base/errors.ts'
import { isLoopback } from '../../../base/loopback.ts'
import type { Ports } from '../../service/ports.ts'
import type { Problem } from '../problem.ts'
import { loginOf, ticketOf } from './browser-credentials.ts'
import { clientCertificateOf } from './client-certificate.ts'
import { withoutPort } from './client-address.ts'

/**
 * What an operation asks of its caller: a requirement, or one of these:
 * - `public`: nothing. Wrong credentials are ignored.
 * - `anyone`: nothing, but credentials must be valid if there are any.
 * - `credentials`: valid credentials with any grants.
 */
export type AccessRule = Requirement | 'public' | 'anyone' | 'credentials'

/** A rule, and the names that it applies to. */
export interface Need {
  readonly requirement: AccessRule
  readonly target: Target
}

/** Reads what an HTTP request says about its caller. A header of a proxy can only ever take trust away. */
export class RequestCaller implements Caller {
  readonly address: string
  readonly #request: IncomingMessage
  readonly #clusterId: string

  /** Only `login` needs the cluster's id. */
  constructor(request: IncomingMessage, address: string, clusterId = '') {
    this.address = address
    this.#clusterId = clusterId
    this.#request = request
  }

  get authorization(): string | undefined {
    return this.#request.headers.authorization
  }

  get ticket(): Caller['ticket'] {
    return ticketOf(this.#request)
  }

  get login(): string | undefined {
    return loginOf(this.#request, this.#clusterId)
  }

  get isRelayed(): boolean {
    const { forwarded, 'x-forwarded-for': forwardedFor, 'x-real-ip': realIp } = this.#request.headers
    if (forwarded === undefined && forwardedFor === undefined && realIp === undefined) return false
    const named = Array.from(forwarded?.matchAll(/\bfor="?([^;,"]*)/gi) ?? [], ([, address]) => address)
    const addresses = [named, forwardedFor ?? [], realIp ?? []].flat().flatMap((list) => list!.split(','))
    return addresses.some((address) => !isLoopback(withoutPort(address.trim())))
  }

  /** The certificate of a proxy says nothing about the clients behind it. */
  get certificate(): Caller['certificate'] {
    const { forwarded, via, 'x-forwarded-for': forwardedFor, 'x-real-ip': realIp } = this.#request.headers
    return (forwarded ?? via ?? forwardedFor ?? realIp) === undefined
      ? clientCertificateOf(this.#request)
      : undefined
  }

  get isPrivate(): boolean {
    return 'encrypted' in this.#request.socket || this.#isFromThisMachine
  }

  /** The request comes from the broker's own machine, and no proxy has relayed it for another. */
  get isLocal(): boolean {
    return this.#isFromThisMachine && !this.isRelayed
  }

  get #isFromThisMachine(): boolean {
    const { remoteAddress, localAddress } = this.#request.socket
    return isLoopback(remoteAddress) || (remoteAddress !== undefined && remoteAddress === localAddress)
  }
}

/**
 * Identifies the caller and checks the rule. Returns a promise only if it has to wait, so a produce request pays for none.
 * Errors: 'unauthenticated', 'token-expired', 'forbidden', and 'no-leader' while the broker starts.
 */
export function admit(
  { ports, address }: { readonly ports: Ports; readonly address: string },
  request: IncomingMessage,
  rule: AccessRule,
  target: Target,
): Principal | Promise<Principal> {
  const caller = new RequestCaller(request, address, ports.cluster.clusterId)
  if (rule === 'public') return identifyIfPossible(ports, caller)
  const found = ports.access.identify(caller)
  if (found instanceof Promise) return found.then((principal) => checkRule(principal, rule, target))
  return checkRule(found, rule, target)
}

/** Errors: 'unauthenticated', 'forbidden'. */
export function checkRule(principal: Principal, rule: AccessRule, target: Target): Principal {
  if (rule === 'credentials') requireCredentials(principal)
  else if (rule !== 'anyone' && rule !== 'public') authorize(principal, rule, target)
  return principal
}

/** The part of a request's context that `admit` has checked. */
export interface Admitted {
  readonly ports: Ports
  readonly principal: Principal
  readonly rule: AccessRule
  readonly params: readonly string[]
}

/** Repeats the check of `admit` for a request that has waited since. Errors: those of `admit`. */
export function admitAgain({ ports, principal, rule, params }: Admitted): void {
  checkRule(ports.access.resolve(principal.identity), rule, { topic: params[0], group: params[1] })
}

/** A probe must respond at once, even while the broker starts. */
function identifyIfPossible(ports: Ports, caller: Caller): Principal {
  try {
    const found = ports.access.identify(caller)
    if (!(found instanceof Promise)) return found
    found.catch(() => {})
  } catch (error) {
    if (!(error instanceof SynodError)) throw error
  }
  return UNKNOWN_CALLER
}

/** URLs end up in logs and browser histories, and `?key=` would even store the secret. Errors: 'invalid-parameter'. */
export function rejectCredentialsInUrl({ url = '' }: IncomingMessage): void {
  if (!url.includes('synod_') || !(KEY_TEXT.test(url) || TOKEN_TEXT.test(url))) return
  throw new SynodError('invalid-parameter', 'The URL contains a key or a token.', {
    hint: 'Send it as `Authorization: Bearer …`, or exchange it for a ticket. Proxies log URLs, so consider revoking this one.',
  })
}

/** Makes the curl command in a hint work for a caller that needs credentials. */
export function withCredentialsHint(problem: Problem, { headers }: IncomingMessage): Problem {
  if (headers.authorization === undefined) return problem
  return {
    ...problem,
    hint: problem.hint.replace('curl -X', 'curl -H "Authorization: Bearer $SYNOD_KEY" -X'),
  }
}

/** RFC 9728. OAuth clients learn from it where to get a token. */
export const RESOURCE_METADATA_PATH = '/.well-known/oauth-protected-resource'

const HOST = /^[\w.:[\]-]{1,255}$/

/** The URL at which the client reached this broker. Clients reject metadata that names another one. */
export function resourceUrl({ cluster }: Ports, host = ''): string {
  const publicUrl = cluster.brokers().find(({ id }) => id === cluster.broker)?.publicUrl ?? 'http://localhost'
  const origin = `${publicUrl.startsWith('https:') ? 'https' : 'http'}://${host}`
  return HOST.test(host) && !publicUrl.startsWith(`${origin}/`) ? origin : publicUrl
}

/** Points a rejected caller to the metadata, if the cluster accepts JWTs. */
export function withResourceMetadata(problem: Problem, ports: Ports, host: string | undefined): Problem {
  if (problem.status !== 401 && problem.code !== 'forbidden') return problem
  if (!ports.access.issuers().some(({ kind }) => kind === 'jwt')) return problem
  return { ...problem, resourceMetadata: resourceUrl(ports, host) + RESOURCE_METADATA_PATH }
}
