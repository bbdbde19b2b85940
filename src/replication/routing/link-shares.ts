import { Pool } from '../../base/pools/pool.ts'
import { OUTSTANDING_REQUESTS_MAX } from '../transport/limits.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { BrokerId } from '../../base/ids.ts'
import { withAbort } from './call.ts'

/** A larger call takes several slots in the pool, so that a full pool still fits into the transport's queue. */
const PLACE_BYTES = 6 * 1024
/** While the pool's usage is within this limit, calls cannot be evicted. That saves each of them an AbortController. */
const PINNED_MAX = OUTSTANDING_REQUESTS_MAX / 8

/**
 * Shares the calls that may be in flight to each peer among their holders. The peer admits as many from each sender, so
 * the shares hold there too. One pool per peer keeps a stalled peer from affecting calls to the others.
 */
export class LinkShares {
  readonly #pools = new Map<BrokerId, Pool>()

  get pools(): readonly Pool[] {
    return [...this.#pools.values()]
  }

  /** An eviction aborts the signal of `send`. Errors: 'overloaded' if nothing was sent. */
  async run<Reply>(
    peer: BrokerId,
    call: { readonly holder: Holder; readonly byteLength: number; readonly signal: AbortSignal | undefined },
    send: (signal: AbortSignal | undefined) => Promise<Reply>,
  ): Promise<Reply> {
    const pool = this.#poolOf(peer)
    const places = 1 + Math.floor(call.byteLength / PLACE_BYTES)
    const abort = pool.used + places <= PINNED_MAX ? undefined : new AbortController()
    const claim = pool.take(call.holder, places, abort && ((error) => abort.abort(error)))
    try {
      return await (abort === undefined ? send(call.signal) : withAbort(abort, [call.signal], send))
    } finally {
      claim.release()
    }
  }

  #poolOf(peer: BrokerId): Pool {
    let pool = this.#pools.get(peer)
    if (pool === undefined) {
      const unit = `places for calls to broker ${peer}`
      pool = new Pool({ name: `calls-to-${peer}`, unit, capacity: OUTSTANDING_REQUESTS_MAX, loser: 'newest' })
      this.#pools.set(peer, pool)
    }
    return pool
  }
}
