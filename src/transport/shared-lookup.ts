import { lookup, type LookupOptions } from 'node:dns'
import type { LookupFunction } from 'node:net'

type LookupCallback = Parameters<LookupFunction>[2]

/**
 * A DNS `lookup` that merges concurrent queries for the same host. A dial times out after a second, but its query keeps
 * occupying one of the few resolver threads. Retries to one slow name would otherwise occupy all of them.
 */
export function sharedLookup(resolve: LookupFunction): LookupFunction {
  const waitingFor = new Map<string, LookupCallback[]>()
  return (host: string, options: LookupOptions, callback: LookupCallback): void => {
    // Queries with different options, such as the address family, cannot share a result.
    const query = JSON.stringify([host, options])
    const waiting = waitingFor.get(query)
    if (waiting !== undefined) {
      waiting.push(callback)
      return
    }
    const callbacks = [callback]
    waitingFor.set(query, callbacks)
    resolve(host, options, (...result) => {
      waitingFor.delete(query)
      for (const waiter of callbacks) waiter(...result)
    })
  }
}

/** Used for all connections to other brokers. */
export const lookupBroker = sharedLookup(lookup)
