import type { ClusterTime } from '../../consensus/detector/cluster-time.ts'
import { CLOCK_SETTLE_MS } from '../../consensus/detector/steady-clock.ts'
import type { Conditions } from '../../base/observability/conditions.ts'
import type { HostedGroup } from '../../replication/hosting/group-kind.ts'
import { nextAppendTime } from '../../services/log/records/time-steps.ts'
import type { Timers } from '../../base/time/clock.ts'
import { Ticker } from '../../base/time/ticker.ts'

const INTERVAL_MS = 2_000
/** How long after a jump of the system clock `synod doctor` still reports it. */
const JUMP_REPORTED_MS = 3_600_000

interface Parts {
  readonly time: ClusterTime
  readonly clock: Timers
  readonly registry: { partitions(): Iterable<HostedGroup> }
  readonly conditions: Conditions
}

/** Detects clock skew, clock jumps and records dated in the future. Reports them as health conditions, and as a warning in `/readyz`. */
export class ClockMonitor {
  readonly #ticker: Ticker
  readonly #parts: Parts
  #warning: string | undefined

  constructor(parts: Parts) {
    this.#ticker = new Ticker(parts.clock, INTERVAL_MS, () => this.#check())
    this.#parts = parts
  }

  start(): void {
    this.#ticker.runNow()
  }

  stop(): void {
    this.#ticker.stop()
  }

  get warning(): string | undefined {
    return this.#warning
  }

  #check(): void {
    const { time, conditions } = this.#parts
    const future = this.#futureRecords(time.nowMs())
    const [skew, jump] = [this.#skew(), this.#jump()]
    conditions.set('clock-skew', skew)
    conditions.set('clock-jump', jump)
    conditions.set('future-records', future)
    this.#warning = skew ?? jump ?? future
  }

  #skew(): string | undefined {
    const { correctionMs } = this.#parts.time
    if (correctionMs === 0) return undefined
    const side = correctionMs < 0 ? 'ahead of' : 'behind'
    return `The clock of this machine is about ${durationText(correctionMs)} ${side} those of most brokers: records are stamped with their time instead.`
  }

  #jump(): string | undefined {
    const { time, clock } = this.#parts
    const { lastJump, ignoredMs } = time.own
    if (lastJump === undefined || clock.nowMs() - lastJump.atMs > JUMP_REPORTED_MS) return undefined
    const effect =
      ignoredMs === 0
        ? 'New records are stamped with the new time.'
        : `The broker ignores the new setting until it has lasted ${CLOCK_SETTLE_MS / 60_000} minutes.`
    return `The clock of this machine jumped ${lastJump.byMs > 0 ? 'ahead' : 'back'} by ${durationText(lastJump.byMs)}. ${effect}`
  }

  #futureRecords(nowMs: number): string | undefined {
    for (const { replica } of this.#parts.registry.partitions()) {
      const { lastAppendedAtMs = 0 } = replica.machine
      if (nextAppendTime(lastAppendedAtMs, nowMs) >= lastAppendedAtMs) continue
      return `Some records are dated ${durationText(lastAppendedAtMs - nowMs)} in the future: a clock was ahead then, or is behind now. They age from when this was noticed.`
    }
    return undefined
  }
}

function durationText(ms: number): string {
  const seconds = Math.max(1, Math.round(Math.abs(ms) / 1_000))
  return seconds < 2 * 86_400 ? `${seconds} s` : `${Math.round(seconds / 86_400)} days`
}
