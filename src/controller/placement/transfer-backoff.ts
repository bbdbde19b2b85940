import type { BrokerId, GroupId } from '../../types/ids.ts'
import type { LeadershipReport, Move } from './leader-moves.ts'

/** A leadership that its new leader did not take, or lost again so soon, was given in vain. */
const KEPT_AFTER_MS = 60_000
/** For so long nothing more is tried then; twice as long each further time, up to the most. */
const PAUSE_MIN_MS = 60_000
const PAUSE_MAX_MS = 600_000

interface Pause {
  readonly lengthMs: number
  readonly untilMs: number
}

interface Ordered extends Move {
  readonly atMs: number
  /** The old leader took the order. If not, it says nothing of the new one. */
  readonly isTaken: boolean
}

/**
 * Leaderships that were given back in vain. Each try stops the writes to a partition for up to a second, so there are fewer and
 * fewer; and a broker that loses most of what it gets, as with a disk that answers slowly, gets none at all for a while.
 */
export class TransferBackoff {
  /** Bounded by the moves that are ordered within `KEPT_AFTER_MS`. */
  #ordered: readonly Ordered[] = []
  readonly #groups = new Pauses<GroupId>()
  readonly #brokers = new Pauses<BrokerId>()

  ordered(moves: readonly Omit<Ordered, 'atMs'>[], nowMs: number): void {
    this.#ordered = [...this.#ordered, ...moves.map((move) => ({ ...move, atMs: nowMs }))]
  }

  /** Told what all lead now, gives the brokers that are left alone from now on. */
  look(reports: ReadonlyMap<BrokerId, LeadershipReport>, nowMs: number): readonly BrokerId[] {
    const strays = new Map(
      [...reports.values()].flatMap((report) => report.strays.map(({ group, to }) => [group, to])),
    )
    const recent = this.#ordered.filter(({ atMs }) => nowMs - atMs < KEPT_AFTER_MS)
    const isLost = ({ group, to }: Move) => strays.get(group) === to
    const lost = recent.filter(isLost)
    this.#ordered = recent.filter((move) => !isLost(move))
    for (const { group } of lost) this.#groups.begin(group, nowMs)
    const losers = [...new Set(lost.map(({ to }) => to))].filter(
      (broker) => takenBy(broker, lost) * 2 > takenBy(broker, recent),
    )
    for (const broker of losers) this.#brokers.begin(broker, nowMs)
    return losers
  }

  /** The same without what is left alone. */
  without(report: LeadershipReport, broker: BrokerId, nowMs: number): LeadershipReport {
    const strays = report.strays.filter(({ group }) => !this.#groups.lasts(group, nowMs))
    return { ...report, strays, isUnfit: report.isUnfit || this.#brokers.lasts(broker, nowMs) }
  }
}

function takenBy(broker: BrokerId, moves: readonly Ordered[]): number {
  return moves.filter(({ to, isTaken }) => isTaken && to === broker).length
}

class Pauses<Id> {
  readonly #pauses = new Map<Id, Pause>()

  lasts(id: Id, nowMs: number): boolean {
    return nowMs < (this.#pauses.get(id)?.untilMs ?? 0)
  }

  /** Who did well for as long as it was left alone before begins anew. */
  begin(id: Id, nowMs: number): void {
    for (const [each, { untilMs, lengthMs }] of this.#pauses)
      if (nowMs >= untilMs + lengthMs) this.#pauses.delete(each)
    const before = this.#pauses.get(id)
    const lengthMs = before === undefined ? PAUSE_MIN_MS : Math.min(before.lengthMs * 2, PAUSE_MAX_MS)
    this.#pauses.set(id, { lengthMs, untilMs: nowMs + lengthMs })
  }
}
