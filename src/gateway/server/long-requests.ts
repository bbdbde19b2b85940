import type { ServerResponse } from 'node:http'

import type { Key } from '../../access/keys.ts'
import type { Principal } from '../../access/principal.ts'
import type { Meter } from '../../limits/meter.ts'
import type { Ports } from '../ports.ts'
import { draining } from '../problem.ts'
import { checkRule, type Admitted } from './caller.ts'

/** How long before its credentials expire a request is warned. Short-lived ones are warned at half their time. */
const EXPIRING_MS = 60_000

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
 * Ends long requests whose credentials are revoked, narrowed or expired. It checks them while the broker applies the
 * change, so the change holds for them before the administrator gets a response.
 */
export class LongRequests {
  readonly #ports: Pick<Ports, 'access'>
  readonly #groups = new Map<string, Group>()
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
      for (const [request, entry] of entries) {
        const inMs = (entry.principal.expiresAtMs ?? Infinity) - nowMs
        if (inMs <= 0) this.#check(request, entry)
        else if (entry.warnAtMs <= nowMs) {
          entry.warnAtMs = Infinity
          request.expiring?.(inMs)
        }
      }
    }
  }

  close(): void {
    this.#unsubscribe?.()
  }

  /** The port does not exist yet when the gateway is created. */
  #subscribe(): void {
    this.#unsubscribe ??= this.#ports.access.onChange(() => this.#checkAll())
  }

  #checkAll(): void {
    this.#changeCount++
    for (const group of this.#groups.values()) {
      const before = group.key
      group.key = before === undefined ? undefined : this.#ports.access.key(before.id)
      // A change replaces the key's entry, so thousands of sockets of other keys cost nothing.
      if (before !== undefined && group.key === before) continue
      for (const [request, entry] of group.entries) this.#check(request, entry)
    }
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
      request.end(error)
    }
  }

  #remove(id: string, request: LongRequest): void {
    const group = this.#groups.get(id)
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
