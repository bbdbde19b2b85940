import { setImmediate as nextTurn } from 'node:timers/promises'

import type { Key } from '../../../services/access/keys.ts'
import type { Principal } from '../../../services/access/principal.ts'
import type { Ports } from '../ports.ts'

/** How long before its credentials expire a request is warned. With short-lived credentials, the warning comes halfway. */
const EXPIRING_MS = 60_000
/** How long checks run before yielding the event loop. Closing 20,000 sockets takes seconds, and peers would think this broker dead. */
const SLICE_MS = 25

/** A request that outlives the check at its start: a WebSocket, a stream, an ingest or a long poll. */
interface LongRequest {
  /** Ends the work that the current rights do not allow, and returns those rights. */
  review(): Principal
  expiring(inMs: number): void
}

interface Entry {
  expiresAtMs: number | undefined
  warnAtMs: number
  isRemoved: boolean
}

/** The long-running requests of one principal. Requests made with a token are listed under the API key that issued it. */
interface Group {
  /** The key as of the latest check. Undefined for principals without a key. */
  key: Key | undefined
  readonly entries: Map<LongRequest, Entry>
}

/**
 * Reviews the long requests whose credentials are revoked, narrowed or expired. The broker confirms a change only after these
 * reviews, so the change holds for open connections before the administrator gets a response.
 */
export class LongRequests {
  readonly #ports: Pick<Ports, 'access' | 'cluster'>
  readonly #groups = new Map<string, Group>()
  /** The requests whose credentials are due to be checked again. */
  readonly #due = new Map<LongRequest, Entry>()
  #checking: Promise<void> | undefined
  #unsubscribe: (() => void) | undefined
  #changeCount = 0

  constructor(ports: Pick<Ports, 'access' | 'cluster'>) {
    this.#ports = ports
  }

  /** Counts changes of credentials. While it stays the same, so do all rights, except for expiry. Throws 'no-leader' during startup. */
  get changeCount(): number {
    // Subscribe on first use, because `ports.access` does not exist yet when this object is created.
    this.#unsubscribe ??= this.#ports.access.onChange((hasNewSecrets) => this.#checkAll(hasNewSecrets))
    return this.#changeCount
  }

  /** Registers a request, whose `principal` must be up to date. Returns a function that removes the request. */
  add({ id, identity, expiresAtMs }: Principal, request: LongRequest): () => void {
    const group = this.#groups.get(id) ?? {
      key: 'keyId' in identity ? this.#ports.access.key(identity.keyId) : undefined,
      entries: new Map<LongRequest, Entry>(),
    }
    const entry = { expiresAtMs, warnAtMs: warnAtMsOf(expiresAtMs, this.#ports.cluster), isRemoved: false }
    this.#groups.set(id, group)
    group.entries.set(request, entry)
    return () => {
      entry.isRemoved = true
      this.#due.delete(request)
      if (group.entries.delete(request) && group.entries.size === 0) this.#groups.delete(id)
    }
  }

  /** Ends the requests whose credentials have expired, and warns those that expire soon. */
  sweep(): void {
    const nowMs = this.#ports.cluster.wallMs()
    for (const { key, entries } of this.#groups.values()) {
      if (key !== undefined) this.#ports.access.noteUse(key.id)
      for (const [request, entry] of entries)
        if (Math.min(entry.warnAtMs, entry.expiresAtMs ?? Infinity) <= nowMs) this.#due.set(request, entry)
    }
    void this.#checkDue()
  }

  close(): void {
    this.#unsubscribe?.()
  }

  #checkAll(hasNewSecrets = false): Promise<void> | undefined {
    this.#changeCount++
    for (const group of this.#groups.values()) {
      const before = group.key
      group.key = before === undefined ? undefined : this.#ports.access.key(before.id)
      // Skip the requests of unchanged API keys. A change replaces the key's object, so comparing identity is enough.
      if (before !== undefined && group.key === before && !hasNewSecrets) continue
      for (const [request, entry] of group.entries) this.#due.set(request, entry)
    }
    return this.#checkDue()
  }

  /** Rechecks the credentials of the queued requests. Returns a promise only if that takes more than one time slice. */
  #checkDue(): Promise<void> | undefined {
    if (this.#checking === undefined && !this.#checkSlice()) this.#checking = this.#checkRest()
    return this.#checking
  }

  async #checkRest(): Promise<void> {
    do await nextTurn()
    while (!this.#checkSlice())
    this.#checking = undefined
  }

  /** Checks queued requests for up to `SLICE_MS`. Returns true if none is left. */
  #checkSlice(): boolean {
    const endMs = performance.now() + SLICE_MS
    for (const [request, entry] of this.#due) {
      this.#due.delete(request)
      check(request, entry, this.#ports.cluster)
      if (performance.now() >= endMs) break
    }
    return this.#due.size === 0
  }
}

function check(request: LongRequest, entry: Entry, cluster: Ports['cluster']): void {
  const { expiresAtMs } = request.review()
  if (expiresAtMs !== entry.expiresAtMs) entry.warnAtMs = warnAtMsOf(expiresAtMs, cluster)
  entry.expiresAtMs = expiresAtMs
  const nowMs = cluster.wallMs()
  if (entry.isRemoved || entry.warnAtMs > nowMs) return
  entry.warnAtMs = Infinity
  request.expiring(Math.max(0, expiresAtMs! - nowMs))
}

function warnAtMsOf(expiresAtMs: number | undefined, cluster: Ports['cluster']): number {
  if (expiresAtMs === undefined) return Infinity
  return expiresAtMs - Math.min(EXPIRING_MS, (expiresAtMs - cluster.wallMs()) / 2)
}
