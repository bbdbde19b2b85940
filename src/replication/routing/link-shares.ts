import { Pool } from '../../base/pools/pool.ts'
import { OUTSTANDING_REQUESTS_MAX } from '../transport/limits.ts'
import type { Holder } from '../../base/pools/holder.ts'
import type { BrokerId } from '../../base/ids.ts'
import { withAbort } from './call.ts'

/** A call uses one more unit of the per-peer call limit for every this many bytes, so that all calls fit the transport's queue. */
const POOL_SLOT_BYTES = 6 * 1024
/** Calls that start while a peer's usage is within this limit are never evicted for other clients, and so need no AbortController. */
const PINNED_MAX = OUTSTANDING_REQUESTS_MAX / 8

/**
 * Divides the limit on calls in flight to each peer fairly among clients. The peer admits the same number from each sender, so the division
 * holds there too. One pool per peer keeps a stalled peer from affecting calls to the others.
 */
export class LinkShares {
  readonly #pools = new Map<BrokerId, Pool>()

  get pools(): readonly Pool[] {
    return [...this.#pools.values()]
  }

  /** Runs `send` within the client's share of calls, and aborts its signal on eviction. Throws 'overloaded' if nothing was sent. */
  async run<Reply>(
    peer: BrokerId,
    call: { readonly holder: Holder; readonly byteLength: number; readonly signal: AbortSignal | undefined },
    send: (signal: AbortSignal | undefined) => Promise<Reply>,
  ): Promise<Reply> {
    const pool = this.#poolOf(peer)
    const cost = 1 + Math.floor(call.byteLength / POOL_SLOT_BYTES)
    const abort = pool.used + cost <= PINNED_MAX ? undefined : new AbortController()
    const claim = pool.take(call.holder, cost, abort && ((error) => abort.abort(error)))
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
