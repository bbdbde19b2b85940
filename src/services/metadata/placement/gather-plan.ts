import { addToSum } from '../../../base/collections.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'

/** A topic with more partitions is meant to be spread. */
export const GATHERED_PARTITIONS_MAX = 16
/** Limits the size of the plan and of each report. */
export const GATHERED_TOPICS_MAX = 1_000
/** The most partitions that are gathered in one period. Only those are ever spread again, so this bounds all transfers. */
export const GATHERS_MAX = 32
/** The gap between `light` and `heavy` keeps a steady topic where it is. See `TopicLoads` for the unit. */
const LOAD = { idle: 0.01, light: 1, heavy: 2 }
/** The simulator lowers these numbers. */
export const GATHER_PERIODS = {
  /** A topic is gathered after this many light periods in a row. */
  light: 6,
  /** For this many periods a spread topic stays spread, and a gathered one keeps its broker although it is idle or the broker is away. */
  stay: 60,
}

/** A topic is named by the group of its first partition, which a recreated topic does not inherit. */
export type FirstGroup = GroupId

export interface GatherDecision {
  /** The broker that should lead all partitions. Without one, the topic is spreading out again. */
  readonly leader?: BrokerId
  /** Why the topic is spreading out, for the log. */
  readonly reason?: string
  /** The period of that decision. */
  readonly since: number
  /** The last period in which the topic had traffic and `leader` was fit. */
  readonly usefulAt: number
}

export interface ObservedTopic {
  readonly key: FirstGroup
  readonly partitionCount: number
  readonly load: number
  /** The number of light periods in a row, including this one. */
  readonly lightCount: number
  /** The brokers that may lead all partitions. */
  readonly candidates: readonly BrokerId[]
}

export function isLight(load: number): boolean {
  return load >= LOAD.idle && load <= LOAD.light
}

/** Decides which topics are gathered after this period (DESIGN.md#light-topics). `topics` includes all planned ones that still exist. */
export function nextGatherPlan(
  before: ReadonlyMap<FirstGroup, GatherDecision>,
  topics: readonly ObservedTopic[],
  period: number,
  isFit: (broker: BrokerId) => boolean,
): Map<FirstGroup, GatherDecision> {
  const plan = new Map<FirstGroup, GatherDecision>()
  const weights = new Map<BrokerId, number>()
  const weightAt = (broker: BrokerId) => weights.get(broker) ?? 0
  for (const topic of topics) {
    const former = before.get(topic.key)
    const planned = former && reviewed(former, topic, period, isFit)
    if (planned !== undefined) plan.set(topic.key, planned)
    if (planned?.leader !== undefined) addToSum(weights, planned.leader, weightOf(topic))
  }
  let gathersLeft = GATHERS_MAX
  for (const topic of topics.toSorted((a, b) => weightOf(b) - weightOf(a))) {
    const { key, candidates, partitionCount } = topic
    if (topic.lightCount < GATHER_PERIODS.light || partitionCount > gathersLeft) continue
    // Wait for a broker that is away, or the others would keep its share.
    if (candidates.length === 0 || !candidates.every(isFit)) continue
    const leader = candidates.reduce((best, each) => (weightAt(each) < weightAt(best) ? each : best))
    const [planned, weight] = [plan.get(key), weightOf(topic)]
    if (planned !== undefined) {
      if (planned.leader === undefined || period - planned.since < GATHER_PERIODS.stay) continue
      // The margin keeps two brokers from passing a topic back and forth.
      if (weightAt(planned.leader) - weightAt(leader) <= 1.5 * weight) continue
      addToSum(weights, planned.leader, -weight)
    } else if (plan.size >= GATHERED_TOPICS_MAX) continue
    plan.set(key, { leader, since: period, usefulAt: period })
    addToSum(weights, leader, weight)
    gathersLeft -= partitionCount
  }
  return plan
}

/** Keeps a topic where it is, spreads it, or forgets it. */
function reviewed(
  planned: GatherDecision,
  { load, candidates }: ObservedTopic,
  period: number,
  isFit: (broker: BrokerId) => boolean,
): GatherDecision | undefined {
  const { leader, since } = planned
  if (leader === undefined) return period - since < GATHER_PERIODS.stay ? planned : undefined
  const usefulAt = load >= LOAD.idle && isFit(leader) ? period : planned.usefulAt
  const spread = (reason: string) => ({ since: period, usefulAt, reason })
  if (load > LOAD.heavy) return spread('its load has risen')
  if (!candidates.includes(leader)) return spread('its placement or settings have changed')
  if (period - usefulAt >= GATHER_PERIODS.stay)
    return spread(isFit(leader) ? 'it is idle' : 'its broker is away')
  return { leader, since, usefulAt }
}

/** A leader works for each record, and for each round of each partition. */
function weightOf({ load, partitionCount }: ObservedTopic): number {
  return load + partitionCount / GATHERED_PARTITIONS_MAX
}
