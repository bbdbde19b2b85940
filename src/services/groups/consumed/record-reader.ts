import { isLeaderless, SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import type { GroupId } from '../../../base/ids.ts'
import type { Log } from '../../log/port/log.ts'
import type { CommittedBatch } from '../../log/port/record.ts'
import type { Topic } from '../../../base/topic.ts'

const PAGE = { recordsMax: 1_000, bytesMax: 256 * 1024 }
const PAGES_MAX = 64
const CACHED_BYTES_MAX = 16 * 1024 * 1024

interface Page {
  readonly group: GroupId
  readonly batches: readonly CommittedBatch[]
  readonly bytes: number
}

/**
 * Reads committed records by offset. Workers take a few records at a time, and at several brokers, which defeats the
 * log's read-ahead. Without the recent pages that this class keeps, each delivery would load and decode a whole batch.
 */
export class RecordReader {
  readonly #log: Pick<Log, 'read'>
  /** Oldest first. */
  readonly #pages: Page[] = []
  readonly #loading = new Map<GroupId, Promise<unknown>>()
  #bytes = 0

  constructor(log: Pick<Log, 'read'>) {
    this.#log = log
  }

  /** The batch that contains a committed record. Errors: those of `Log.read`. */
  async batchAt(topic: Topic, partition: number, offset: number, holder?: Holder): Promise<CommittedBatch> {
    const { group } = topic.partitions[partition]!
    let batch = this.#cached(group, offset)
    if (batch === undefined && this.#loading.has(group)) {
      // Concurrent deliveries are usually adjacent.
      await this.#loading.get(group)
      batch = this.#cached(group, offset)
    }
    if (batch !== undefined) return batch
    const loading = this.#read(topic, partition, offset, { ...PAGE, holder }).then((batches) =>
      this.#keep(group, batches),
    )
    const forget = () => this.#loading.delete(group)
    this.#loading.set(group, loading.then(forget, forget))
    return loading
  }

  /** In epoch milliseconds. It bypasses the pages, so that a report on many groups does not evict them. */
  async appendedAtMs(topic: Topic, partition: number, offset: number): Promise<number> {
    const [batch] = await this.#read(topic, partition, offset, { recordsMax: 1, bytesMax: 1 })
    return batch!.appendedAtMs
  }

  async #read(
    topic: Topic,
    partition: number,
    fromOffset: number,
    limits: typeof PAGE & { holder?: Holder | undefined },
  ) {
    const freshness = { consistency: 'local', afterOffset: fromOffset } as const
    const request = { topic, partition, fromOffset, ...limits, freshness, waitMs: 0, signal: undefined }
    const { batches } = await this.#log.read(request).catch((error: unknown) => {
      // The worker did not ask for this offset, so the missing leader explains more than 'replica-behind' does.
      throw error instanceof SynodError && isLeaderless(error.cause) ? error.cause : error
    })
    if (batches.length > 0 && batches[0]!.baseOffset <= fromOffset) return batches
    const detail = `Record ${partition}@${fromOffset} cannot be read at the moment.`
    throw new SynodError('replica-behind', detail, { retryAfterMs: 1_000 })
  }

  #cached(group: GroupId, offset: number): CommittedBatch | undefined {
    const page = this.#pages.findLast(
      ({ group: own, batches }) =>
        own === group && batches[0]!.baseOffset <= offset && offset < endOf(batches.at(-1)!),
    )
    return page?.batches.find((batch) => offset < endOf(batch))
  }

  #keep(group: GroupId, batches: readonly CommittedBatch[]): CommittedBatch {
    const bytes = batches.reduce((sum, batch) => sum + batch.byteLength, 0)
    this.#pages.push({ group, batches, bytes })
    this.#bytes += bytes
    while (this.#pages.length > PAGES_MAX || this.#bytes > CACHED_BYTES_MAX)
      this.#bytes -= this.#pages.shift()!.bytes
    return batches[0]!
  }
}

export function endOf(batch: CommittedBatch): number {
  return batch.baseOffset + batch.recordCount
}
