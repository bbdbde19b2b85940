import { addToSum } from '../../../base/collections.ts'
import type { BrokerId, GroupId } from '../../../base/ids.ts'
import type { PartitionPlacement, Topic } from '../../../base/topic.ts'
import type { Node } from '../../../replication/node.ts'
import type { Metadata } from '../machine/metadata.ts'
import {
  GATHERED_TOPICS_MAX,
  isLight,
  nextGatherPlan,
  type GatherDecision,
  type FirstGroup,
} from './gather-plan.ts'
import { LeaderRanks } from './leader-domains.ts'
import type { LeadershipReport } from './leader-moves.ts'
import { canGather, TopicLoads, type BalanceTuning } from './topic-loads.ts'

/** A topic is not gathered for this long after an operator has chosen one of its leaders. */
const CHOICE_MS = 86_400_000
const CHOICES_MAX = 1_000

/** What the controller and a broker tell each other in each poll. */
export interface GatheringState {
  readonly period: number
  /** Left out if the receiver's plan is at least as new. */
  readonly plan?: readonly (readonly [FirstGroup, GatherDecision])[]
  /** The partitions whose leader an operator has moved. */
  readonly choices: readonly (readonly [GroupId, atMs: number])[]
}

/** Knows which light topics have one leader for all partitions. The controller decides, and every broker keeps a copy (DESIGN.md#light-topics). */
export class Gathering {
  readonly #node: Node<Metadata>
  readonly #loads: TopicLoads
  readonly #isOn: boolean
  #period = 0
  #plan = new Map<FirstGroup, GatherDecision>()
  #choices = new Map<GroupId, number>()
  #lightCounts = new Map<FirstGroup, number>()

  constructor(node: Node<Metadata>, tuning: BalanceTuning, isOn: boolean) {
    this.#isOn = isOn
    this.#node = node
    this.#loads = new TopicLoads(node, tuning)
  }

  /** The broker at which the topic is gathered, or else the partition's first replica. */
  preferredLeader(topic: Topic, { group, replicas }: PartitionPlacement): BrokerId {
    const leader = this.#plannedFor(topic, group)?.leader
    return leader !== undefined && replicas.includes(leader) && canGather(topic) ? leader : replicas[0]!
  }

  commonLeader(topic: Topic): BrokerId | undefined {
    const leader = this.#plan.get(topic.partitions[0]!.group)?.leader
    return topic.partitions.every((each) => this.preferredLeader(topic, each) === leader) ? leader : undefined
  }

  /** The broker to which the partition must go whatever the shares, because its topic is gathered or is spreading out. */
  plannedLeader(group: GroupId): BrokerId | undefined {
    const placed = this.#node.metadata.partition(group)
    if (placed === undefined || this.#plannedFor(placed.topic, group) === undefined) return undefined
    return this.preferredLeader(placed.topic, placed.placement)
  }

  #plannedFor(topic: Topic, group: GroupId): GatherDecision | undefined {
    return this.#choices.has(group) ? undefined : this.#plan.get(topic.partitions[0]!.group)
  }

  /** The number of partitions that prefer each broker. */
  shares(): Map<BrokerId, number> {
    const { metadata } = this.#node
    const shares = new Map(metadata.brokers().map(({ id }) => [id, metadata.load(id).leaderCount]))
    for (const key of this.#plan.keys()) {
      const topic = metadata.partition(key)?.topic
      for (const placement of topic?.partitions ?? []) {
        addToSum(shares, placement.replicas[0]!, -1)
        addToSum(shares, this.preferredLeader(topic!, placement), 1)
      }
    }
    return shares
  }

  /** Call this before an operator's transfer, so that the plan does not undo it. */
  noteChoice(topic: Topic, partition: number, to: BrokerId): void {
    const placement = topic.partitions[partition]
    if (!canGather(topic) || placement?.replicas.includes(to) !== true) return
    if (to !== this.commonLeader(topic)) this.#addChoices([[placement.group, this.#node.wallMs()]])
  }

  /** The state for a broker that has the plan of `knownPeriod`. */
  state(knownPeriod = -1): GatheringState {
    const period = this.#period
    return { period, choices: [...this.#choices], ...(period > knownPeriod && { plan: [...this.#plan] }) }
  }

  /** The newest plan wins, so a late poll changes nothing, and a controller that has just started gets the plan back. */
  merge({ period, plan, choices }: GatheringState): void {
    // Otherwise a rolling restart that turns the balance off would leave the last plan in force for ever.
    if (!this.#isOn) return
    this.#addChoices(choices)
    if (plan === undefined || period < this.#period) return
    if (period > this.#period) this.#lightCounts.clear()
    this.#period = period
    this.#plan = new Map(plan)
  }

  #addChoices(added: GatheringState['choices']): void {
    const nowMs = this.#node.wallMs()
    const all = [...this.#choices, ...added].filter(([, atMs]) => Math.abs(nowMs - atMs) < CHOICE_MS)
    const latest = new Map(all.sort((a, b) => a[1] - b[1]))
    this.#choices = new Map([...latest].slice(-CHOICES_MAX))
  }

  /** This broker's part of a period's figures. Planned topics come first, so that no number of others can hide a heavy one. */
  measure(): NonNullable<LeadershipReport['loads']> {
    const loads = this.#loads.measure()
    const planned = loads.filter(([key]) => this.#plan.has(key))
    return [...planned, ...loads.filter(([key]) => !this.#plan.has(key))].slice(0, GATHERED_TOPICS_MAX)
  }

  /** Controller only. Ends a period, and returns whether any topic has to move. */
  decide(reports: Iterable<LeadershipReport>, isFit: (broker: BrokerId) => boolean): boolean {
    const { metadata, logger } = this.#node
    const before = this.#plan
    const loads = new Map(Array.from(before.keys(), (key) => [key, 0]))
    for (const report of reports)
      for (const [key, load] of report.loads ?? []) loads.set(key, Math.max(load, loads.get(key) ?? 0))
    const chosen = this.#chosenGroups()
    const topics = [...loads].flatMap(([key, load]) => {
      const topic = metadata.partition(key)?.topic
      if (topic === undefined) return []
      const lightCount = isLight(load) ? (this.#lightCounts.get(key) ?? 0) + 1 : 0
      const { name, partitions } = topic
      const candidates = partitions.some(({ group }) => chosen.has(group)) ? [] : this.#candidatesOf(topic)
      return { key, name, load, lightCount, candidates, partitionCount: partitions.length }
    })
    this.#lightCounts = new Map(topics.map(({ key, lightCount }) => [key, lightCount]))
    this.#plan = nextGatherPlan(before, topics, ++this.#period, isFit)
    const changed = topics.filter(({ key }) => this.#plan.get(key)?.leader !== before.get(key)?.leader)
    for (const { key, name: topic } of changed) {
      const { leader, reason } = this.#plan.get(key)!
      if (leader === undefined) logger.info({ topic, reason }, 'Spreading the leaders of a topic again.')
      else logger.info({ topic, leader }, 'Gathering the leaders of a light topic at one broker.')
    }
    return changed.length > 0
  }

  /** The partitions whose leader or replicas an operator has recently chosen. */
  #chosenGroups(): Set<GroupId> {
    const { metadata, wallMs } = this.#node
    const groups = new Set(this.#choices.keys())
    for (const { subject, endedAtMs = Infinity } of metadata.operations())
      if (subject.kind === 'move-replicas' && wallMs() - endedAtMs < CHOICE_MS) groups.add(subject.group)
    return groups
  }

  /** The brokers that are not being emptied, and have a replica of the best rank in every partition. */
  #candidatesOf(topic: Topic): readonly BrokerId[] {
    if (!canGather(topic)) return []
    const { metadata } = this.#node
    const ranks = new LeaderRanks(topic.config, (broker) => metadata.broker(broker)?.failureDomain)
    return topic.partitions
      .map(({ replicas, change }) => ranks.best(replicas).filter((id) => change?.target.includes(id) ?? true))
      .reduce((common, best) => common.filter((id) => best.includes(id)))
      .filter((id) => metadata.broker(id)?.membership === 'active')
  }
}
