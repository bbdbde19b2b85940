import type { ClusterTime } from '../../detector/cluster-time.ts'
import { CLOCK_SETTLE_MS } from '../../detector/steady-clock.ts'
import { nextAppendTime } from '../../partition/records/time-steps.ts'
import type { Timers } from '../../time/clock.ts'

const INTERVAL_MS = 2_000
/** How long `synod doctor` still reports a jump. */
const JUMP_REPORTED_MS = 3_600_000

export interface ClockWatchOptions {
  readonly time: ClusterTime
  readonly clock: Timers
  partitions(): Iterable<{ readonly lastAppendedAtMs: number }>
  warn(sentence: string): void
}

interface Fault {
  /** Stays the same while the fault lasts. */
  readonly id: string
  readonly sentence: string
}

/** Reports clock faults: once each in the log, and as `warning` for `synod doctor`. */
export class ClockWatch {
  readonly #options: ClockWatchOptions
  #timer: { cancel(): void } | undefined
  #fault: Fault | undefined

  constructor(options: ClockWatchOptions) {
    this.#options = options
  }

  get warning(): string | undefined {
    return this.#fault?.sentence
  }

  start(): void {
    const nowMs = this.#options.time.nowMs()
    const fault = this.#skew() ?? this.#jump() ?? this.#futureRecords(nowMs)
    if (fault !== undefined && fault.id !== this.#fault?.id)
      this.#options.warn(`${fault.sentence} Check the time service (NTP).`)
    this.#fault = fault
    this.#timer = this.#options.clock.later(() => this.start(), INTERVAL_MS)
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #skew(): Fault | undefined {
    const { correctionMs } = this.#options.time
    if (correctionMs === 0) return undefined
    const side = correctionMs < 0 ? 'ahead of' : 'behind'
    const sentence = `The clock of this machine is about ${durationText(correctionMs)} ${side} those of most brokers: records get the time of the others.`
    return { id: 'skew', sentence }
  }

  #jump(): Fault | undefined {
    const { time, clock } = this.#options
    const { lastJump, ignoredMs } = time.own
    if (lastJump === undefined || clock.nowMs() - lastJump.atMs > JUMP_REPORTED_MS) return undefined
    const effect =
      ignoredMs === 0
        ? 'New records are dated by its present setting.'
        : `The broker ignores the new setting until it has lasted ${CLOCK_SETTLE_MS / 60_000} minutes.`
    const sentence = `The clock of this machine jumped ${lastJump.byMs > 0 ? 'ahead' : 'back'} by ${durationText(lastJump.byMs)}. ${effect}`
    return { id: sentence, sentence }
  }

  #futureRecords(nowMs: number): Fault | undefined {
    for (const { lastAppendedAtMs } of this.#options.partitions()) {
      if (nextAppendTime(lastAppendedAtMs, nowMs) >= lastAppendedAtMs) continue
      const sentence = `Some records are dated ${durationText(lastAppendedAtMs - nowMs)} in the future: a clock was ahead then, or is behind now. They age from when this was noticed.`
      return { id: 'future', sentence }
    }
    return undefined
  }
}

function durationText(ms: number): string {
  const seconds = Math.max(1, Math.round(Math.abs(ms) / 1_000))
  return seconds < 2 * 86_400 ? `${seconds} s` : `${Math.round(seconds / 86_400)} days`
}
