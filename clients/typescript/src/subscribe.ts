import { Feed, type FeedOptions } from './feed.ts'
import type { Credit } from './frames.ts'
import type { Reachability } from './reachability.ts'
import type { RecordBatch, SynodRecord } from './records.ts'

export interface EachRecordOptions extends FeedOptions {
  /** The most that is buffered for a slow consumer. Default: 2,000 records and 2 MiB; with a pattern, 500 and 256 KiB per topic. */
  readonly credit?: Credit | undefined
}

export interface EachBatchOptions extends FeedOptions {
  /** The most records in a batch. Default: 500. A batch also ends once its keys and values reach 2 MiB. */
  readonly limit?: number | undefined
  /** How long a batch waits for more records after its first. Default: 200 ms. */
  readonly waitMs?: number | undefined
  readonly credit?: Credit | undefined
}

const CREDIT: Credit = { records: 2_000, bytes: 2 * 1_024 * 1_024 }

export async function* eachRecord(
  options: EachRecordOptions,
  reachability: Reachability,
): AsyncGenerator<SynodRecord, void, void> {
  const feed = new Feed(options, options.credit ?? CREDIT, reachability)
  try {
    for (let frame = await feed.next(); frame !== undefined; frame = await feed.next()) {
      for (const [index, record] of frame.records.entries()) {
        yield record
        if (options.signal?.aborted === true) return
        feed.done(frame.sizesBytes[index] ?? 0)
      }
    }
  } finally {
    feed.close()
  }
}

/** Yields batches. Cursors exist only at the ends of frames, so the broker gets credit for exactly one batch, and no frame spans two. */
export async function* eachBatch(
  options: EachBatchOptions,
  reachability: Reachability,
): AsyncGenerator<RecordBatch, void, void> {
  const { limit = 500, waitMs = 200, credit = CREDIT } = options
  if (!Number.isInteger(limit) || limit < 1)
    throw new RangeError('The limit of a batch must be a positive integer.')
  const feed = new Feed(options, { ...credit, records: limit }, reachability)
  try {
    for (let frame = await feed.next(); frame !== undefined; frame = await feed.next()) {
      if (frame.records.length === 0) continue
      const deadlineMs = performance.now() + waitMs
      const records: SynodRecord[] = []
      const rawValues: (Uint8Array | undefined)[] = []
      let bytes = 0
      let { cursor } = frame
      while (frame !== undefined) {
        for (const record of frame.records) records.push(record)
        for (const value of frame.values) rawValues.push(value)
        for (const size of frame.sizesBytes) bytes += size
        cursor = frame.cursor
        if (records.length >= limit || bytes >= credit.bytes) break
        frame = await feed.poll(deadlineMs - performance.now())
      }
      if (options.signal?.aborted === true) return
      feed.grant({ records: records.length, bytes })
      yield { records, rawValues, cursor }
    }
  } finally {
    feed.close()
  }
}
