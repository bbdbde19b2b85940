import { SynodError } from '../../../base/errors.ts'
import type { Holder } from '../../../base/pools/holder.ts'
import { waitAtMost, type Timers } from '../../../base/time/clock.ts'
import type { Topic } from '../../../base/topic.ts'
import { recordUnavailable } from '../../log/batches/batch-source.ts'
import type { PartitionLog } from '../../log/partition-log.ts'
import { archiveUnavailable } from '../../log/port/archive.ts'
import type { CommittedBatch } from '../../log/port/record.ts'

/** How long a read waits once another one has failed. That is enough for records that are on a disk. */
const AFTER_FAILURE_MS = 200

type Found = CommittedBatch | number

interface Source {
  readonly log: Pick<PartitionLog, 'batchAt' | 'cachedBatchAt'>
  readonly clock: Timers
}

/**
 * The reads for one lease, which share a deadline on the monotonic clock. Each may use half of the time that is left, so that a partition
 * which hangs leaves time for the others. A read that is given up goes on, and fills the cache for the next attempt.
 */
export class TimedReads {
  readonly #source: Source
  readonly #deadlineMs: number
  #waitMsMax = Infinity

  constructor(source: Source, deadlineMs: number) {
    this.#source = source
    this.#deadlineMs = deadlineMs
  }

  /** See `PartitionLog.batchAt`. When its time is up, it fails with 'archive-unavailable', or 'replica-behind' without an archive. */
  batchAt(topic: Topic, partition: number, offset: number, holder?: Holder): Found | Promise<Found> {
    const cached = this.#source.log.cachedBatchAt(topic, partition, offset)
    return cached ?? this.#load(topic, partition, offset, holder)
  }

  async #load(topic: Topic, partition: number, offset: number, holder: Holder | undefined): Promise<Found> {
    const { log, clock } = this.#source
    const shareMs = Math.max(0, Math.floor((this.#deadlineMs - clock.nowMs()) / 2))
    try {
      const loading = log.batchAt(topic, partition, offset, holder)
      const found = await waitAtMost(clock, Math.min(shareMs, this.#waitMsMax), loading)
      if (found !== undefined) return found as Found
      const record = `Record ${partition}@${offset}`
      if (!topic.config.archive) throw recordUnavailable(record)
      throw archiveUnavailable(
        `${record} could not be read in time.`,
        'Retry: the broker goes on loading it.',
      )
    } catch (error) {
      if (error instanceof SynodError && error.code !== 'offset-trimmed') this.#waitMsMax = AFTER_FAILURE_MS
      throw error
    }
  }
}
