import { lookup, type LookupAddress, type LookupOptions } from 'node:dns'
import { isIP, type LookupFunction } from 'node:net'
import { plainAddress } from '../../base/pools/holder.ts'

type LookupCallback = Parameters<LookupFunction>[2]

/** How long a query may take before the known addresses are used. That leaves a dial most of its one-second timeout. */
const FALLBACK_AFTER_MS = 200

interface Query {
  readonly waiting: LookupCallback[]
  /** The query has exceeded `FALLBACK_AFTER_MS`, so later callers use the known addresses without waiting. */
  isOverdue: boolean
}

/**
 * Resolves the names of brokers. Concurrent queries for one host are merged: a dial times out after a second, but its
 * query keeps occupying one of the few resolver threads.
 *
 * If a query fails or hangs, the host's last known addresses are used, because DNS often fails together with the
 * network. An outdated address does no harm: the handshake proves who listens there.
 */
export class SharedLookup {
  readonly #resolve: LookupFunction
  readonly #known = new Map<string, LookupAddress[]>()
  readonly #queries = new Map<string, Query>()

  constructor(resolve: LookupFunction) {
    this.#resolve = resolve
  }

  readonly lookup: LookupFunction = (host, options, callback) => {
    // Queries with different options, such as the address family, cannot share a result.
    const key = JSON.stringify([host, options])
    const running = this.#queries.get(key)
    if (running === undefined) return this.#start(key, host, options, callback)
    running.waiting.push(callback)
    if (running.isOverdue) process.nextTick(() => this.#useKnown(host, options, running))
  }

  /** Records the address from which the named broker connected. After a restart without DNS, no other address is known. */
  heardFrom(host: string, address: string): void {
    if (isIP(host) !== 0 || this.#known.has(host)) return
    const plain = plainAddress(address)
    this.#known.set(host, [{ address: plain, family: isIP(plain) }])
  }

  #start(key: string, host: string, options: LookupOptions, callback: LookupCallback): void {
    const query: Query = { waiting: [callback], isOverdue: false }
    this.#queries.set(key, query)
    const timer = setTimeout(() => {
      query.isOverdue = true
      this.#useKnown(host, options, query)
    }, FALLBACK_AFTER_MS).unref()
    this.#resolve(host, options, (error, found, family) => {
      clearTimeout(timer)
      this.#queries.delete(key)
      if (error !== null) this.#useKnown(host, options, query)
      else
        this.#known.set(host, typeof found === 'string' ? [{ address: found, family: isIP(found) }] : found)
      for (const waiter of query.waiting.splice(0)) waiter(error, found, family)
    })
  }

  /** Answers the waiting callers with the host's last known addresses. If there are none, they keep waiting for the DNS query. */
  #useKnown(host: string, { all }: LookupOptions, { waiting }: Query): void {
    const known = this.#known.get(host) ?? []
    const [first] = known
    if (first === undefined) return
    for (const waiter of waiting.splice(0)) {
      if (all === true) waiter(null, known)
      else waiter(null, first.address, first.family)
    }
  }
}

/** The DNS resolver for all connections to other brokers. */
export const brokerNames = new SharedLookup(lookup)
