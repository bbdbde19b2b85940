import type { ServerResponse } from 'node:http'
import { setImmediate as nextTurn } from 'node:timers/promises'

import type { Key } from '../../../services/access/keys.ts'
import type { Principal } from '../../../services/access/principal.ts'
import type { Meter } from '../../../services/access/limits/meter.ts'
import type { Ports } from '../ports.ts'
import { draining } from '../../http/problem.ts'
import { checkRule, type Admitted } from '../../http/server/credentials.ts'

/** How long before its credentials expire a request is warned. Short-lived ones are warned at half their time. */
const EXPIRING_MS = 60_000
/** Closing 20,000 sockets takes seconds. Without breaks, the other brokers would take this one for dead. */
const SLICE_MS = 25

/** A request that outlives the check at its start: a WebSocket, a stream, an ingest or a long poll. */
export interface LongRequest {
  /** Streams count against the principal's limit `streams`. Polls do not. */
  readonly kind: 'stream' | 'poll'
  /** It gets the current limits. */
  readonly meter: Meter
  /** Receives the current rights, at the start and after a change. It throws if they do not suffice. */
  check(principal: Principal): void
  /** The request has lost its right. From this call on, it must neither send nor accept a record. */
  end(error: unknown): void
  expiring?(inMs: number): void
}

interface Entry {
  principal: Principal
  warnAtMs: number
  readonly closeStream: (() => void) | undefined
}

/** The long requests of one principal. All tokens of a key share its group. */
interface Group {
  /** The key as of the latest check. Undefined for principals without a key. */
  key: Key | undefined
  readonly entries: Map<LongRequest, Entry>
}

/**
 * Ends long requests whose credentials are revoked, narrowed or expired. The broker confirms a change only after these
 * checks, so the change holds for open connections before the administrator gets a response.
 */
export class LongRequests {
  readonly #ports: Pick<Ports, 'access'>
  readonly #groups = new Map<string, Group>()
  /** The requests that wait for their check. */
  readonly #due = new Map<LongRequest, Entry>()
  #checking: Promise<void> | undefined
  #unsubscribe: (() => void) | undefined
  #changeCount = 0

  constructor(ports: Pick<Ports, 'access'>) {
    this.#ports = ports
  }

  /** While this number stays the same, so do all rights. Read it only after a caller has been identified. */
  get changeCount(): number {
    this.#subscribe()
    return this.#changeCount
  }

  /**
   * Checks the request again, because its caller may have been identified a while ago, and then watches it. Returns a
   * function that stops watching. Errors: 'rate-limited', and those of `Access.resolve` and `request.check`.
   */
  add(identified: Principal, request: LongRequest): () => void {
    this.#subscribe()
    const principal = this.#ports.access.resolve(identified.identity)
    request.meter.principal = principal
    const closeStream = request.kind === 'stream' ? request.meter.openStream() : undefined
    try {
      request.check(principal)
    } catch (error) {
      closeStream?.()
      throw error
    }
    const { id } = principal
    let group = this.#groups.get(id)
    if (group === undefined)
      this.#groups.set(id, (group = { key: this.#keyOf(principal), entries: new Map() }))
    group.entries.set(request, { principal, warnAtMs: warnAtMsOf(principal), closeStream })
    return () => this.#remove(id, request)
  }

  /** Ends the requests whose credentials have expired, and warns the next ones. */
  sweep(): void {
    const nowMs = Date.now()
    for (const { key, entries } of this.#groups.values()) {
      if (key !== undefined) this.#ports.access.noteUse(key.id)
      for (const [request, entry] of entries)
        if (Math.min(entry.warnAtMs, entry.principal.expiresAtMs ?? Infinity) <= nowMs)
          this.#due.set(request, entry)
    }
    void this.#checkDue()
  }

  close(): void {
    this.#unsubscribe?.()
  }

  /** The port does not exist yet when the gateway is created. */
  #subscribe(): void {
    this.#unsubscribe ??= this.#ports.access.onChange((hasNewSecrets) => this.#checkAll(hasNewSecrets))
  }

  #checkAll(hasNewSecrets = false): Promise<void> | undefined {
    this.#changeCount++
    for (const group of this.#groups.values()) {
      const before = group.key
      group.key = before === undefined ? undefined : this.#ports.access.key(before.id)
      // A change replaces the key's entry, so thousands of sockets of other keys cost nothing.
      if (before !== undefined && group.key === before && !hasNewSecrets) continue
      for (const [request, entry] of group.entries) this.#due.set(request, entry)
    }
    return this.#checkDue()
  }

  /** Returns a promise unless all checks are done at once. */
  #checkDue(): Promise<void> | undefined {
    if (this.#checking === undefined && !this.#checkSlice()) this.#checking = this.#checkRest()
    return this.#checking
  }

  async #checkRest(): Promise<void> {
    do await nextTurn()
    while (!this.#checkSlice())
    this.#checking = undefined
  }

  /** Returns whether it has finished. */
  #checkSlice(): boolean {
    const endMs = performance.now() + SLICE_MS
    for (const [request, entry] of this.#due) {
      this.#due.delete(request)
      this.#check(request, entry)
      if (performance.now() >= endMs) break
    }
    return this.#due.size === 0
  }

  #check(request: LongRequest, entry: Entry): void {
    const before = entry.principal
    try {
      entry.principal = this.#ports.access.resolve(before.identity)
      if (entry.principal.expiresAtMs !== before.expiresAtMs) entry.warnAtMs = warnAtMsOf(entry.principal)
      request.meter.principal = entry.principal
      request.check(entry.principal)
    } catch (error) {
      this.#remove(before.id, request)
      return request.end(error)
    }
    const nowMs = Date.now()
    if (entry.warnAtMs > nowMs) return
    entry.warnAtMs = Infinity
    request.expiring?.(Math.max(0, entry.principal.expiresAtMs! - nowMs))
  }

  #remove(id: string, request: LongRequest): void {
    const group = this.#groups.get(id)
    this.#due.delete(request)
    group?.entries.get(request)?.closeStream?.()
    if (group?.entries.delete(request) !== true) return
    if (group.entries.size === 0) this.#groups.delete(id)
  }

  #keyOf({ identity }: Principal): Key | undefined {
    return 'keyId' in identity ? this.#ports.access.key(identity.keyId) : undefined
  }
}

function warnAtMsOf({ expiresAtMs }: Principal): number {
  if (expiresAtMs === undefined) return Infinity
  return expiresAtMs - Math.min(EXPIRING_MS, (expiresAtMs - Date.now()) / 2)
}

/**
 * Watches an HTTP request until its response closes. The signal aborts when the caller loses its right or the gateway
 * closes, and its reason is the error for the client. Errors: 'unauthenticated', 'token-expired', 'forbidden', 'rate-limited'.
 */
export function watchRequest(
  context: Admitted & {
    readonly longRequests: LongRequests
    readonly closing: AbortSignal
    readonly meter: Meter
  },
  response: ServerResponse,
  kind: LongRequest['kind'],
): AbortSignal {
  const { longRequests, closing, rule, params } = context
  const ended = new AbortController()
  const drain = (): void => ended.abort(draining())
  if (closing.aborted) drain()
  // No 'close' event will follow, so the entry would leak.
  if (response.destroyed) return ended.signal
  const remove = longRequests.add(context.principal, {
    kind,
    meter: context.meter,
    check: (principal) => checkRule(principal, rule, { topic: params[0], group: params[1] }),
    end: (error) => ended.abort(error),
  })
  closing.addEventListener('abort', drain)
  response.once('close', () => {
    remove()
    closing.removeEventListener('abort', drain)
  })
  return ended.signal
}
