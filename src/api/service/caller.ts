import { randomBytes } from 'node:crypto'
import { SynodError } from '../../base/errors.ts'
import type { FairScheduler } from '../../base/pools/fair-scheduler.ts'
import { SYSTEM_CLOCK, yieldTurn } from '../../base/time/clock.ts'
import { Meter } from '../../services/access/limits/meter.ts'
import {
  ANONYMOUS,
  authorOf,
  isUnauthenticated,
  UNKNOWN_CALLER,
  type Author,
  type Principal,
} from '../../services/access/principal.ts'
import {
  authorize,
  refusal,
  requireCredentials,
  requireWriter,
  type Requirement,
  type Target,
} from '../../services/access/requirements.ts'
import type { Log, ReadResult } from '../../services/log/port/log.ts'
import type { ServiceOptions } from './options.ts'
import type { DirectPorts, Ports } from './ports.ts'
import { draining, type ApiService } from './service.ts'
import type { ConnectionAccount } from './resources/connection-account.ts'

/**
 * The access rule of an operation: a requirement, or one of these:
 * - `public`: nothing. Wrong credentials are ignored.
 * - `anyone`: nothing, but credentials must be valid if there are any.
 * - `credentials`: valid credentials with any grants.
 * - `writer`: a grant to produce or to join, for any name. The operation checks the names that it finds in the body.
 */
export type AccessRule = Requirement | 'public' | 'anyone' | 'credentials' | 'writer'

/** The right that an operation requires: an access rule, and the topic, group or record keys that it applies to. */
export interface Need extends Target {
  /** The extra rule `known` is the minimum for an open connection: valid credentials, or an anonymous caller with at least one grant. */
  readonly rule: AccessRule | 'known'
}

/** The facts that a protocol has about a request or a connection before it has looked at the credentials. */
export interface Arrival {
  readonly requestId: string
  /** The resource that the request addresses. It appears in errors and in the audit log. */
  readonly path: string
  /** The name and port under which the client says that it reached this broker. */
  readonly host: string | undefined
  /** The client's IP address. */
  readonly address: string
  /** The address of the socket. It differs from `address` behind a trusted proxy. */
  readonly peer: string
  readonly account: ConnectionAccount
}

/** For fair scheduling: handling this many array elements of a request or response costs about as much as one small request. */
export const ELEMENTS_PER_TURN = 64

const REQUEST_ID_PREFIX = randomBytes(6).toString('base64url')
let requestCount = 0

export function newRequestId(): string {
  return `${REQUEST_ID_PREFIX}-${(++requestCount).toString(36)}`
}

/** Long-running work that must end if the caller loses its right. */
export interface Watcher {
  /** The caller has lost its right. From this call on, the work must neither send nor accept a record. */
  end(error: unknown): void
  /** The caller's credentials expire soon. */
  expiring?(inMs: number): void
}

/** A signal that cuts a long wait short, for example at shutdown. Call `release` when the wait is over. */
export interface Interrupt {
  readonly signal: AbortSignal
  release(): void
  /** Ends the wait early, without an error. */
  abort(): void
}

/** The client disconnected, so it needs no response. */
export class ClientGone extends Error {
  override readonly name = 'ClientGone'
}

/**
 * The sender of one request, or the owner of one connection: who it is, what it may do, and what it is charged to. Every
 * operation of the service takes one. It has no rights of its own until `admit` has identified it.
 */
export class Caller implements Arrival {
  readonly service: ApiService
  readonly requestId: string
  readonly path: string
  readonly address: string
  readonly peer: string
  readonly account: ConnectionAccount
  readonly meter: Meter
  /** Names the request in the audit log and in metrics. */
  operationId = ''
  /** The changed fields, which the handler adds for the audit log. Undefined unless the request is audited as a change. */
  changes: Map<string, unknown> | undefined
  readonly #claimedHost: string | undefined
  #principal = UNKNOWN_CALLER
  /** The number of credential changes seen when the principal was last looked up. If it has risen, the rights may be stale. */
  #changeCount = -1
  /** The last access check that this principal passed, cached so that repeating it is cheap. */
  #granted: Need | undefined
  #watchers: Map<Watcher, Need> | undefined
  #unregister: (() => void) | undefined
  #log: Log | undefined

  constructor(service: ApiService, arrival: Arrival) {
    this.service = service
    this.requestId = arrival.requestId
    this.path = arrival.path
    this.#claimedHost = arrival.host
    this.address = arrival.address
    this.peer = arrival.peer
    this.account = arrival.account
    this.meter = new Meter(service.usage, UNKNOWN_CALLER, arrival.address)
  }

  /** The caller's rights as of the latest check. */
  get principal(): Principal {
    return this.#principal
  }

  /** The caller as the author of a change of the metadata. */
  get author(): Author {
    return { ...authorOf(this.#principal), checkAwaited: () => this.checkAwaited() }
  }

  /** The host by which the client addressed this broker; undefined if missing or malformed. Validated lazily, as few requests need it. */
  get host(): string | undefined {
    return wellFormedHost(this.#claimedHost)
  }

  get ports(): Ports {
    return this.service.ports
  }

  get direct(): DirectPorts {
    return this.service.ports
  }

  get options(): ServiceOptions {
    return this.service.options
  }

  /** The cluster's time, in epoch milliseconds. */
  wallMs(): number {
    return this.service.ports.cluster.wallMs()
  }

  /** Health probes are scheduled separately from other requests of the same address, because a proxy sends both. */
  get isProbe(): boolean {
    return false
  }

  /** The log port, wrapped so that disk access and calls to other brokers count against this caller's share of those resources. */
  get log(): Log {
    const { ports, meter } = this
    return (this.#log ??= {
      append: (request) => ports.log.append({ ...request, holder: meter.holder }),
      read(request) {
        const reading = ports.log.read({ ...request, holder: meter.holder })
        return request.selection === undefined ? reading : reading.then((read) => payForScan(meter, read))
      },
      resolve: (topic, partition, position, freshness) =>
        ports.log.resolve(topic, partition, position, freshness, meter.holder),
      finalEnd: (topic, partition) => ports.log.finalEnd(topic, partition),
      producers: (topic, partition) => ports.log.producers(topic, partition, meter.holder),
      leaderOf: (topic, partition) => ports.log.leaderOf(topic, partition),
      readableReplicas: (topic, partition) => ports.log.readableReplicas(topic, partition),
    })
  }

  /** Sets the caller's newly identified principal, if it has the required right. Errors: 'unauthenticated', 'forbidden'. */
  become(principal: Principal, need: Need): void {
    checkNeed(principal, need)
    this.#setPrincipal(principal)
    this.account.identify(this.meter.holder)
    // Do not track credential changes for a public request: a starting broker serves those before such tracking is available.
    if (need.rule === 'public') return
    this.#changeCount = this.service.longRequests.changeCount
    this.#granted = need
    if (this.#unregister === undefined) return
    // Check the caller's long-running work, such as subscriptions, against the new credentials.
    this.#register()
    this.#review()
  }

  /**
   * Replaces an open connection's credentials, and ends running work that the new ones do not allow. An error leaves the caller as it was.
   * Throws 'forbidden' if they belong to a different API key or subject.
   */
  renew(identified: Principal): void {
    const before = this.#principal
    const isSame = before.id === identified.id && subjectOf(before) === subjectOf(identified)
    if (before.id !== ANONYMOUS && !isSame)
      throw new SynodError('forbidden', `The session belongs to '${before.name}', and cannot change hands.`, {
        hint: 'Renew it with credentials of the same API key and subject, or open another session.',
      })
    this.become(this.ports.access.resolve(identified.identity), { rule: 'known' })
  }

  /** Throws unless the caller has the right. A repeated check is cached until credentials change, so it does not notice expiry. */
  authorize(need: Need): void {
    if (this.#changeCount !== this.service.longRequests.changeCount) return this.authorizeAgain(need)
    const granted = this.#granted
    const isSameRule = granted?.rule === need.rule && granted.keys === need.keys
    if (isSameRule && granted.topic === need.topic && granted.group === need.group) return
    checkNeed(this.#principal, need)
    this.#granted = need
  }

  /** Like `authorize`, after a wait in which the credentials may have expired. Errors: 'unauthenticated', 'token-expired', 'forbidden'. */
  authorizeAgain(need: Need): void {
    this.#resolve()
    checkNeed(this.#principal, need)
    this.#granted = need
  }

  /**
   * Checks the right now and whenever credentials change. If a change revokes it, `watcher` is ended before the administrator gets a
   * response. Watchers are ended in the order in which they were added. Returns a function that stops watching.
   */
  watch(need: Need, watcher: Watcher): () => void {
    this.authorizeAgain(need)
    ;(this.#watchers ??= new Map()).set(watcher, need)
    if (this.#unregister === undefined) this.#register()
    return () => this.#unwatch(watcher)
  }

  /**
   * Returns a signal for cutting a wait short. It aborts when `left` does (the client has gone), when the caller loses the right, or at
   * shutdown. In the last two cases, its reason is the error to send to the client.
   */
  interrupt(need: Need, left?: AbortSignal): Interrupt {
    const ended = new AbortController()
    const stopWatching = this.abortWhenEnded(need, ended)
    const leave = (): void => ended.abort(left?.reason)
    if (left?.aborted === true) leave()
    left?.addEventListener('abort', leave)
    const release = (): void => {
      stopWatching()
      left?.removeEventListener('abort', leave)
    }
    return { signal: ended.signal, release, abort: () => ended.abort() }
  }

  /** Aborts `wait` when the caller loses the right or the broker shuts down. Returns the function to call when the wait is over. */
  abortWhenEnded(need: Need, wait: Pick<AbortController, 'abort'>): () => void {
    const { closing, waits } = this.service
    const unwatch = this.watch(need, { end: (error) => wait.abort(error) })
    if (closing.aborted) wait.abort(draining())
    waits.add(wait)
    return () => {
      unwatch()
      waits.delete(wait)
    }
  }

  /** Waits until the scheduler admits work of this cost for the caller. Error: ClientGone, so that the work is then skipped. */
  async takeTurn(scheduler: FairScheduler, cost: number): Promise<void> {
    await scheduler.enter(cost, this.account.turn)
    this.checkConnected()
  }

  /** Pays for further requests inside one request, or for looking at items in memory, and waits for the turn to do that work. */
  spend({ requests = 0, items = 0 }): Promise<void> {
    this.meter.pay('requestsPerSecond', requests)
    this.meter.payScan(items)
    return this.takeTurn(this.service.requestTurns, requests + items / ELEMENTS_PER_TURN)
  }

  checkConnected(): void {
    if (this.account.isEnded) throw new ClientGone('The client went away while its request waited.')
  }

  /**
   * Call it before a change that could undo a later one. A client that gives up on a request closes its connection, and goes on elsewhere.
   * The request may still arrive much later, from the network or from the buffers of a paused broker. Error: 'malformed-request'.
   */
  async rejectIfAbandoned(): Promise<void> {
    // Node reads the end of a connection in the poll phase after that of its last data, and the first turn ends before that phase.
    await yieldTurn(SYSTEM_CLOCK)
    await yieldTurn(SYSTEM_CLOCK)
    this.checkAwaited()
  }

  /** The check of `rejectIfAbandoned`, for a change that has waited at this broker. */
  checkAwaited(): void {
    if (!this.account.hasInputEnded) return
    throw new SynodError(
      'malformed-request',
      'The client has closed its connection, so the broker dropped the change.',
      {
        hint: 'Keep both directions of the connection open until the response has arrived.',
      },
    )
  }

  #resolve(): void {
    const { ports, longRequests } = this.service
    this.#setPrincipal(ports.access.resolve(this.#principal.identity))
    this.#changeCount = longRequests.changeCount
  }

  #setPrincipal(principal: Principal): void {
    if (principal === this.#principal) return
    this.#principal = this.meter.principal = principal
    this.#granted = undefined
  }

  #register(): void {
    this.#unregister?.()
    this.#unregister = this.service.longRequests.add(this.#principal, {
      review: () => this.#review(),
      expiring: (inMs) => {
        for (const watcher of this.#watchers!.keys()) watcher.expiring?.(inMs)
      },
    })
  }

  #unwatch(watcher: Watcher): void {
    if (this.#watchers?.delete(watcher) !== true || this.#watchers.size > 0) return
    this.#unregister?.()
    this.#unregister = undefined
  }

  #review(): Principal {
    let isResolved = false
    for (const [watcher, need] of this.#watchers!) {
      try {
        if (!isResolved) this.#resolve()
        isResolved = true
        checkNeed(this.#principal, need)
      } catch (error) {
        this.#unwatch(watcher)
        watcher.end(error)
      }
    }
    return this.#principal
  }
}

/** Charges the caller for bytes that were scanned but not returned. The protocol charges for the records that it sends. */
function payForScan(meter: Meter, read: ReadResult): ReadResult {
  const leftOut = read.batches.reduce((bytes, batch) => bytes - batch.byteLength, read.scanned?.bytes ?? 0)
  if (leftOut > 0) meter.pay('readBytesPerSecond', leftOut)
  return read
}

function checkNeed(principal: Principal, need: Need): void {
  const { rule } = need
  if (rule === 'credentials') requireCredentials(principal)
  else if (rule === 'writer') requireWriter(principal)
  else if (rule === 'known') {
    if (isUnauthenticated(principal)) throw refusal(principal, [])
  } else if (rule !== 'anyone' && rule !== 'public') authorize(principal, rule, need)
}

function subjectOf({ identity }: Principal): string | undefined {
  return 'subject' in identity ? identity.subject : undefined
}

const HOST_AND_PORT = /^(?:[\w.-]{1,253}|\[[\da-f:.]{2,45}\])(?::\d{1,5})?$/i

/** Returns the text only if it is a host name or IP address with an optional port. Hints put the host into shell commands. */
export function wellFormedHost(text = ''): string | undefined {
  return HOST_AND_PORT.test(text) ? text : undefined
}

/**
 * The base URL for commands in hints. With HTTPS it is the public URL, which the certificate is known to name. A client
 * that came through the proxy of the public URL needs its path too.
 */
export function hintUrl({ ports: { cluster }, host }: Pick<Caller, 'ports' | 'host'>): string {
  const publicUrl = cluster.brokers().find(({ id }) => id === cluster.broker)?.publicUrl ?? 'http://localhost'
  const isPublic =
    host === undefined || publicUrl.startsWith('https:') || publicUrl.startsWith(`http://${host}/`)
  return isPublic ? publicUrl : `http://${host}`
}
