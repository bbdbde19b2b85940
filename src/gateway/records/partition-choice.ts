import { crc32 } from 'node:zlib'

import { SynodError } from '../../errors.ts'
import type { Topic } from '../../types/topic.ts'

/** Under load, dozens of requests arrive within this time. */
const STICKY_MS = 4

/**
 * Chooses the partition for records without a key. Concurrent requests within a few milliseconds get the same
 * partition, so they share log entries, messages and fsyncs. Sequential requests rotate through all partitions.
 */
export class StickyPartitioner {
  readonly #isIdle: () => boolean
  readonly #afterWindow: (run: () => void) => void
  #current = 0
  #isWindowOpen = false

  /** `isIdle` returns true if no other request is being stored. */
  constructor(
    isIdle: () => boolean,
    afterWindow: (run: () => void) => void = (run) => setTimeout(run, STICKY_MS).unref(),
  ) {
    this.#isIdle = isIdle
    this.#afterWindow = afterWindow
  }

  next(topic: Topic): number {
    if (!this.#isWindowOpen) {
      this.#isWindowOpen = true
      this.#afterWindow(() => (this.#isWindowOpen = false))
      this.#current++
    } else if (this.#isIdle()) {
      this.#current++
    }
    return this.#current % topic.partitions.length
  }
}

/** Keys go where zlib's crc32 of their UTF-8 says, so that any client can tell too. */
export function partitionOfKey(topic: Topic, key: string): number {
  return topic.partitions.length === 1 ? 0 : crc32(key) % topic.partitions.length
}

/** Errors: 'partition-not-found'. */
export function namedPartition(topic: Topic, partition: number): number {
  if (partition < topic.partitions.length) return partition
  throw new SynodError('partition-not-found', `Topic '${topic.name}' has no partition ${partition}.`, {
    hint: `It has the partitions 0 to ${topic.partitions.length - 1}.`,
  })
}
