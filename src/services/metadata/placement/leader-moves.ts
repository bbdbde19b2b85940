import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { FirstGroup } from './gather-plan.ts'

/** The most leader transfers in one round; rounds are at least a second apart. */
export const MOVES_MAX = 10
/** After a start or a disk problem, a broker gets no leaderships for this long, in case it fails again. */
export const SETTLED_AFTER_MS = 60_000
/** A broker gives up leaderships only above this percentage of its share: the number of partitions whose preferred leader it is. */
const TOLERATED_PERCENT = 110

/** A partition that its preferred leader, `to`, could lead but does not. */
export interface NonPreferredLeader {
  readonly group: GroupId
  readonly to: BrokerId
  /** The topic's `leaderDomains` rank `to` above the present leader. */
  readonly isMisplaced?: true
  /** The topic is gathered at `to`, or is spreading out again. */
  readonly isPlanned?: true
}

export interface LeadershipReport {
  /** The time since the broker started, or since its disk was last slow or full. */
  readonly upMs: number
  /** The broker is shutting down, or its disk is full. */
  readonly isUnfit: boolean
  /** The number of partitions that the broker leads. */
  readonly ledCount: number
  /** A bounded sample of the led partitions whose preferred leader is another broker that is alive and in sync. */
  readonly transferable: readonly NonPreferredLeader[]
  /** The loads of topics, if the controller has asked for them. */
  readonly loads?: readonly (readonly [FirstGroup, load: number])[]
}

export interface Move extends NonPreferredLeader {
  readonly from: BrokerId
}

/**
 * Chooses up to `MOVES_MAX` leader transfers. Misplaced and planned ones go first, whatever the loads. A broker's share is the number of
 * partitions that prefer it. Brokers that exceed their share by more than a tenth give up leaderships in round-robin order, the largest
 * excess first. Unfit or recently started brokers receive none.
 */
export function decideMoves(
  reports: ReadonlyMap<BrokerId, LeadershipReport>,
  shares: ReadonlyMap<BrokerId, number>,
  settledAfterMs = SETTLED_AFTER_MS,
): readonly Move[] {
  const isFit = (broker: BrokerId) => canTake(reports.get(broker), settledAfterMs)
  const givers = [...reports]
    .map(([broker, report]) => ({
      broker,
      excess: report.ledCount - (shares.get(broker) ?? 0),
      transferable: report.transferable.filter((each) => !isDue(each) && isFit(each.to)),
    }))
    .filter(({ broker, excess }) => exceedsTolerance(excess, shares.get(broker) ?? 0))
    .sort((a, b) => b.excess - a.excess || a.broker - b.broker)
  const moves: Move[] = [...reports]
    .flatMap(([from, { transferable }]) => transferable.map((candidate) => ({ ...candidate, from })))
    .filter((each) => isDue(each) && isFit(each.to))
    .slice(0, MOVES_MAX)
  for (let turn = 0; moves.length < MOVES_MAX; turn++) {
    const before = moves.length
    for (const { broker, excess, transferable } of givers) {
      const candidate = transferable[turn]
      if (candidate === undefined || turn >= excess || moves.length === MOVES_MAX) continue
      moves.push({ ...candidate, from: broker })
    }
    if (moves.length === before) break
  }
  return moves
}

function isDue({ isMisplaced, isPlanned }: NonPreferredLeader): boolean {
  return isMisplaced === true || isPlanned === true
}

function exceedsTolerance(excess: number, share: number): boolean {
  return excess > 0 && (share + excess) * 100 > share * TOLERATED_PERCENT
}

export function canTake(report: LeadershipReport | undefined, settledAfterMs: number): boolean {
  return report !== undefined && !report.isUnfit && report.upMs >= settledAfterMs
}
