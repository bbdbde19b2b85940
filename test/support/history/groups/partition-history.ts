import { showPlace } from '../observed-log.ts'
import { Attempts } from './attempts.ts'
import type { OwnOperation, PositionOperation } from './operation.ts'

export interface Seek {
  readonly nextOffset: number
  readonly startMs: number
  /** Infinity if the outcome is unknown. */
  readonly endMs: number
}

type Ownership = Omit<OwnOperation, 'type' | 'partition'>

/** Everything that the clients of a group observed of one partition. */
export class PartitionHistory {
  readonly partition: number
  readonly attempts = new Attempts()
  readonly positions: PositionOperation[] = []
  /** The creation of the group, followed by the seeks that were not rejected. */
  readonly seeks: Seek[]
  /** Each seek starts a new source. The value is the latest time at which the source was certainly current. */
  readonly sources = new Map<string, number>()
  /** By fence, or by the operation itself if it has none. */
  readonly ownerships = new Map<string | OwnOperation, Ownership>()
  readonly parked = new Set<number>()
  /** The number of requested replays, by offset. */
  readonly replays = new Map<number, number>()
  logStart = 0
  gaps: ReadonlySet<number> = new Set()
  /** No seek can have skipped a record from this offset on. */
  unskippedFrom: number

  constructor(partition: number, start: number) {
    this.partition = partition
    this.unskippedFrom = start
    this.seeks = [{ nextOffset: start, startMs: -Infinity, endMs: -Number.MAX_VALUE }]
  }

  /** A fence never returns, so its owner also had the partition between two observations. */
  owned(fence: number, ownership: Ownership): void {
    if (ownership.endMs <= ownership.startMs) return
    const key = `${fence} ${ownership.client}`
    const known = this.ownerships.get(key) ?? ownership
    this.ownerships.set(key, {
      ...ownership,
      startMs: Math.min(known.startMs, ownership.startMs),
      endMs: Math.max(known.endMs, ownership.endMs),
    })
  }

  /** Whether the group may pass the record without an ack. */
  isExcused(offset: number): boolean {
    return offset < this.logStart || this.parked.has(offset) || this.gaps.has(offset)
  }

  /** Whether a seek may have ended the source by that time. */
  mayHaveEnded(source: string, timeMs: number): boolean {
    return this.sources.get(source)! < timeMs && this.seeks.slice(1).some(({ startMs }) => startMs <= timeMs)
  }

  show(offset: number): string {
    return showPlace({ partition: this.partition, offset })
  }
}
