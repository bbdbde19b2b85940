import { crc32 } from 'node:zlib'

import { SynodError } from '../../errors.ts'
import type { Topic } from '../../types/topic.ts'

/** Dozens of requests come in it under load. */
const TURN_MS = 4

/**
 * Where records go that have nothing to go by: those of one request to one partition, and those of requests that are stored at the
 * same time and came within a few milliseconds, too. Under load they share slots then, and messages and syncs with them; one after
 * the other they go round all partitions.
 */
export class PartitionTurns {
  readonly #isCalm: () => boolean
  readonly #afterTurn: (run: () => void) => void
  #turn = 0
  #isTaken = false

  /** `isCalm`: no other request is being stored. */
  constructor(
    isCalm: () => boolean,
    afterTurn: (run: () => void) => void = (run) => setTimeout(run, TURN_MS).unref(),
  ) {
    this.#isCalm = isCalm
    this.#afterTurn = afterTurn
  }

  next(topic: Topic): number {
    if (!this.#isTaken) {
      this.#isTaken = true
      this.#afterTurn(() => (this.#isTaken = false))
      this.#turn++
    } else if (this.#isCalm()) {
      this.#turn++
    }
    return this.#turn % topic.partitions.length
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
