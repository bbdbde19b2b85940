import { turnOf } from '../../base/pools/holder.ts'
import type { WorkPace } from './batches/opened-batches.ts'
import type { AppendRequest } from './port/log.ts'
import { compressedAppend } from './records/packing.ts'

/**
 * Compresses the batches of topics with `compression=gzip`, each in the turn of its caller. A caller's turns come in the order in which it
 * asked for them, so its appends keep their order.
 */
export class AppendCompressor {
  /** The number of appends that wait, by topic id. Later appends must queue behind them, even if compression has been turned off since. */
  readonly waiting = new Map<string, number>()
  readonly #pace: WorkPace | undefined

  constructor(pace: WorkPace | undefined) {
    this.#pace = pace
  }

  /** Returns the batch to store. */
  async compress(batch: Buffer, { topic, holder }: Pick<AppendRequest, 'topic' | 'holder'>): Promise<Buffer> {
    const { id, config } = topic
    this.waiting.set(id, (this.waiting.get(id) ?? 0) + 1)
    await this.#pace?.(batch.length, holder === undefined ? '' : turnOf(holder))
    const count = this.waiting.get(id)! - 1
    if (count === 0) this.waiting.delete(id)
    else this.waiting.set(id, count)
    return config.compression === 'gzip' ? compressedAppend(batch, config) : batch
  }
}
