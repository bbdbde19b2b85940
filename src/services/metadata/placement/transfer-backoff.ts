import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { LeadershipReport, Move } from './leader-moves.ts'

/** A transfer has failed if the new leader does not take over, or loses leadership within this time. */
const KEPT_AFTER_MS = 60_000
/** The backoff after a failure. It doubles with each further failure. */
const PAUSE_MIN_MS = 60_000
const PAUSE_MAX_MS = 600_000

interface Pause {
  readonly lengthMs: number
  readonly untilMs: number
}

interface Attempt extends Move {
  readonly atMs: number
  /** Whether the old leader accepted the request. If not, the failure does not count against the new leader. */
  readonly isAccepted: boolean
}

/**
 * Backs off from failed leader transfers, because each attempt blocks a partition's writes for up to a second. A broker
 * that loses most leaderships that it receives, for example because of a slow disk, is skipped entirely.
 */
export class TransferBackoff {
  /** The transfers of the last `KEPT_AFTER_MS`. */
  #attempts: readonly Attempt[] = []
  readonly #groups = new Pauses<GroupId>()
  readonly #brokers = new Pauses<BrokerId>()

  ordered(moves: readonly Omit<Attempt, 'atMs'>[], nowMs: number): void {
    // A broker has not lost a leadership that the balancer moves on.
    const earlier = this.#attempts.filter(({ group }) => !moves.some((move) => move.group === group))
    this.#attempts = [...earlier, ...moves.map((move) => ({ ...move, atMs: nowMs }))]
  }

  /** Detects failed transfers from the reports. Returns the brokers whose backoff starts now. */
  update(reports: ReadonlyMap<BrokerId, LeadershipReport>, nowMs: number): readonly BrokerId[] {
    const transferable = new Map(
      [...reports.values()].flatMap((report) => report.transferable.map(({ group, to }) => [group, to])),
    )
    const recent = this.#attempts.filter(({ atMs }) => nowMs - atMs < KEPT_AFTER_MS)
    const isLost = ({ group, to }: Move) => transferable.get(group) === to
    const lost = recent.filter(isLost)
    this.#attempts = recent.filter((move) => !isLost(move))
    for (const { group } of lost) this.#groups.begin(group, nowMs)
    const losers = [...new Set(lost.map(({ to }) => to))].filter(
      (broker) => acceptedFor(broker, lost) * 2 > acceptedFor(broker, recent),
    )
    for (const broker of losers) this.#brokers.begin(broker, nowMs)
    return losers
  }

  /** Removes the groups in backoff from a report, and marks a broker in backoff as unfit. */
  without(report: LeadershipReport, broker: BrokerId, nowMs: number): LeadershipReport {
    const transferable = report.transferable.filter(({ group }) => !this.#groups.isActive(group, nowMs))
    return { ...report, transferable, isUnfit: report.isUnfit || this.#brokers.isActive(broker, nowMs) }
  }
}

function acceptedFor(broker: BrokerId, moves: readonly Attempt[]): number {
  return moves.filter(({ to, isAccepted }) => isAccepted && to === broker).length
}

class Pauses<Id> {
  readonly #pauses = new Map<Id, Pause>()

  isActive(id: Id, nowMs: number): boolean {
    return nowMs < (this.#pauses.get(id)?.untilMs ?? 0)
  }

  /** The backoff resets after a failure-free period as long as the last pause. */
  begin(id: Id, nowMs: number): void {
    for (const [each, { untilMs, lengthMs }] of this.#pauses)
      if (nowMs >= untilMs + lengthMs) this.#pauses.delete(each)
    const before = this.#pauses.get(id)
    const lengthMs = before === undefined ? PAUSE_MIN_MS : Math.min(before.lengthMs * 2, PAUSE_MAX_MS)
    this.#pauses.set(id, { lengthMs, untilMs: nowMs + lengthMs })
  }
}
