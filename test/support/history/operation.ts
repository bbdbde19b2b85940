/**
 * One client operation on a topic. A history lists them in order of completion. The checker relies on the order within
 * each producer and each reader.
 */
export type Operation = ProduceOperation | SeekOperation | PollOperation | EndOperation | TrimOperation

/** What the client may assume: stored; stored once or not at all; not stored. */
export type Outcome = 'ok' | 'unknown' | 'failed'

export interface ProducedRecord {
  /** Unique in the history, so it identifies the record. */
  readonly value: string
  /** From the receipt, or else from the request. Undefined if neither names it. */
  readonly partition?: number | undefined
  /** From the receipt. Undefined unless the outcome is 'ok', and for a duplicate with an unknown offset. */
  readonly offset?: number | undefined
}

/** One request as its caller sees it, including all retries. */
export interface ProduceOperation {
  readonly type: 'produce'
  /** Sends one operation after the other, unless it numbers them. */
  readonly producer: string
  /** How a retry is recognised: by idempotency key, by sequence number, or not at all. */
  readonly identity: 'key' | 'sequence' | 'none'
  /** Before the first attempt and after the last, on one clock for the whole history. */
  readonly startMs: number
  readonly endMs: number
  readonly outcome: Outcome
  /** Several records form a batch, which is atomic within each partition. */
  readonly records: readonly ProducedRecord[]
  /** The records are atomic across partitions too. An aborted transaction has failed. */
  readonly isTransaction?: boolean
}

/** A reader is about to read from these offsets on; partitions that are not named begin at 0. */
export interface SeekOperation {
  readonly type: 'seek'
  readonly reader: string
  readonly next: Readonly<Record<number, number>>
}

export type SeenRecord = readonly [partition: number, offset: number, value: string]

/** One frame or page, in its order. */
export interface PollOperation {
  readonly type: 'poll'
  readonly reader: string
  readonly records: readonly SeenRecord[]
}

/** A reader has reached the end of these partitions after all faults ended. */
export interface EndOperation {
  readonly type: 'end'
  readonly reader: string
  readonly partitions: readonly number[]
}

/** Records below this offset were legitimately trimmed, so readers need not have seen them. */
export interface TrimOperation {
  readonly type: 'trim'
  readonly partition: number
  readonly below: number
}
