import type { ClusterTime } from '../../../consensus/detector/cluster-time.ts'
import { CLOCK_SETTLE_MS } from '../../../consensus/detector/steady-clock.ts'
import type { Checkpoint } from '../../../consensus/paxos/state.ts'
import type { Clock } from '../../../base/time/clock.ts'
import type { TimeSteps } from '../records/time-steps.ts'

export type RecordTime = Pick<ClusterTime, 'nowMs' | 'settlesInMs'>

/** The time until the wall clock can be trusted to measure an age of `ageMs`: once it has settled, or has run steadily that long. */
export function trustedInMs({ settlesInMs }: RecordTime, ageMs: number): number {
  return settlesInMs - Math.max(0, CLOCK_SETTLE_MS - ageMs)
}

interface Checkpoints {
  readonly logStart: Checkpoint
  readonly checkpoints: readonly Checkpoint[]
}

/**
 * Estimates the age of the records below each checkpoint. The time since this process first saw the checkpoint is a
 * lower bound that needs no wall clock. Timestamps can raise the age, but only once the cluster time has settled.
 */
export class CheckpointAges {
  readonly #clock: Clock
  readonly #steps: TimeSteps
  readonly #seenAtMs = new WeakMap<Checkpoint, number>()

  constructor(clock: Clock, steps: TimeSteps) {
    this.#clock = clock
    this.#steps = steps
  }

  /** Notes when each checkpoint was first seen. Followers call this too, so that a change of leader does not reset the ages. */
  observe({ checkpoints }: Checkpoints): void {
    for (const checkpoint of checkpoints) this.#knownForMs(checkpoint)
  }

  /** The same checkpoints, with the times that retention may rely on. */
  dated({ logStart, checkpoints }: Checkpoints, nowMs: number, isSettled: boolean): Checkpoints {
    return {
      // Always trust the timestamp of the log's start. It only decides when to create a checkpoint, which deletes nothing.
      logStart: this.#dated(logStart, nowMs, true),
      checkpoints: checkpoints.map((checkpoint) => this.#dated(checkpoint, nowMs, isSettled)),
    }
  }

  #dated(checkpoint: Checkpoint, nowMs: number, usesDate: boolean): Checkpoint {
    const { offset, lastAppendedAtMs } = checkpoint
    // Take the later of two times, as the checkpoint may be on either side of a clock step: a duplicate can cause one and add no offset.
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
