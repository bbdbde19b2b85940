import type { ClusterTime } from '../../../consensus/detector/cluster-time.ts'
import { CLOCK_SETTLE_MS } from '../../../consensus/detector/steady-clock.ts'
import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import type { Clock } from '../../../base/time/clock.ts'
import type { TimeSteps } from '../records/time-steps.ts'
import type { TimestampBlock } from '../records/timestamp-index.ts'
import type { AgedCheckpoint } from './retention.ts'
import { leadBelow } from './timestamp-ages.ts'

export type RecordTime = Pick<ClusterTime, 'nowMs' | 'settlesInMs'>

/** How long until the wall clock may be used to measure `ageMs`. It must run without a jump for that long, or `CLOCK_SETTLE_MS`. */
export function trustedInMs({ settlesInMs }: RecordTime, ageMs: number): number {
  return settlesInMs - Math.max(0, CLOCK_SETTLE_MS - ageMs)
}

interface Checkpoints {
  readonly logStart: Checkpoint
  readonly checkpoints: readonly Checkpoint[]
}

/**
 * Estimates the age of the records below each checkpoint. The time since this process first saw the checkpoint is a lower bound that needs
 * no wall clock. Append times can raise the age, but only once the wall clock has run for a while without a jump.
 */
export class CheckpointAges {
  readonly #clock: Clock
  readonly #steps: TimeSteps
  readonly #seenAtMs = new WeakMap<Checkpoint, number>()
  #leadsMs: WeakMap<Checkpoint, number> | undefined

  constructor(clock: Clock, steps: TimeSteps) {
    this.#clock = clock
    this.#steps = steps
  }

  /** Notes when each checkpoint was first seen. Followers call this too, so that a change of leader does not reset the ages. */
  observe({ checkpoints }: Checkpoints): void {
    for (const checkpoint of checkpoints) this.#knownForMs(checkpoint)
  }

  /** Copies the checkpoints with a conservative `lastAppendedAtMs`, so that a wrong clock cannot make records expire early. */
  dated({ logStart, checkpoints }: Checkpoints, nowMs: number, isSettled: boolean): Checkpoints {
    return {
      // Always trust the timestamp of the log's start. It only decides when to create a checkpoint, which deletes nothing.
      logStart: this.#dated(logStart, nowMs, true),
      checkpoints: checkpoints.map((checkpoint) => this.#dated(checkpoint, nowMs, isSettled)),
    }
  }

  /** Like `dated`, for a topic whose records age from their producers' timestamps. `blocks` is called only for a new checkpoint. */
  datedByTimestamps(
    all: Checkpoints,
    nowMs: number,
    isSettled: boolean,
    blocks: () => readonly TimestampBlock[],
  ): Checkpoints {
    const { logStart, checkpoints } = this.dated(all, nowMs, isSettled)
    const leadsMs = (this.#leadsMs ??= new WeakMap())
    const aged = all.checkpoints.map((stored, index): AgedCheckpoint => {
      const [dated, leadMs] = [checkpoints[index]!, leadsMs.get(stored) ?? leadBelow(blocks(), stored)]
      leadsMs.set(stored, leadMs)
      // Without a lead, the records have only append times, and those need their correction for wrong clocks.
      if (leadMs === 0) return dated
      const latestMs = stored.lastAppendedAtMs + leadMs
      return { ...dated, agesFromMs: isSettled ? latestMs : Math.max(latestMs, dated.lastAppendedAtMs) }
    })
    return { logStart, checkpoints: aged }
  }

  #dated(checkpoint: Checkpoint, nowMs: number, usesDate: boolean): Checkpoint {
    const { offset, lastAppendedAtMs } = checkpoint
    // If the clock jumped back at exactly this offset, the checkpoint may lie before or after the jump, because a duplicate batch can
    // record a jump without taking an offset. Compute the time for both cases, and take the later.
    const dateMs = Math.max(
      this.#steps.correctedMs(offset - 1, lastAppendedAtMs, nowMs),
      this.#steps.correctedMs(offset, 0, nowMs),
    )
    const seenMs = nowMs - this.#knownForMs(checkpoint)
    return { ...checkpoint, lastAppendedAtMs: usesDate ? Math.min(dateMs, seenMs) : seenMs }
  }

  #knownForMs(checkpoint: Checkpoint): number {
    const nowMs = this.#clock.nowMs()
    const seenAtMs = this.#seenAtMs.get(checkpoint)
    if (seenAtMs === undefined) this.#seenAtMs.set(checkpoint, nowMs)
    return Math.floor(nowMs - (seenAtMs ?? nowMs))
  }
}
