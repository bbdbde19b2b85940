import { addToSum } from '../../../../base/collections.ts'
import type { BackgroundTask } from '../../../../base/time/background-task.ts'
import { trustedInMs } from '../../../log/retention/checkpoint-ages.ts'
import { isAbandoned, isShortLived, mayExpire } from '../../machine/kafka/expiry.ts'
import { BYTES_UNRESERVED } from '../../machine/kafka/state.ts'
import type { ShardMachine } from '../../machine/shard-machine.ts'
import type { ConsumerGroup } from '../../machine/state.ts'
import { GROUP_LIMITS } from '../../port/settings.ts'
import type { ShardLeadership } from '../leadership.ts'

/** The time between two checks: `min` after the shard has grown or while it is crowded, and `max` otherwise. */
const CHECK_MS = { min: 1_000, max: 60_000 }
/** A shard is crowded above this share of one of its limits. The rest is for the groups that arrive before the next check. */
const CROWDED_SHARE = 0.9
/** Even a crowded shard keeps a group that was used this recently. By default, Kafka's consumers commit every 5 s. */
const EVICTABLE_MS = 10_000
/** A caller's newest groups of a topic that are never evicted. */
const SPARED_COUNT = 2
/** The most groups that one entry removes, because each of their partitions is a row. */
const GROUPS_PER_ENTRY = 200
const WARNING_PAUSE_MS = 10 * 60_000

/** Removes the groups that Kafka's consumers have abandoned (../../machine/kafka/DESIGN.md#expiry). Without such groups, it has no timer. */
export function expireKafkaGroups(leadership: ShardLeadership): BackgroundTask {
  const { machine, host, clock } = leadership
  let warnedAtMs = -Infinity
  const task = host.tasks.add({
    subject: () => 'The expiry of abandoned Kafka groups',
    async run() {
      const own = machine.groups().filter(mayExpire)
      if (own.length === 0) return
      const { expired, evicted, isCrowded } = choose(leadership, own)
      task.wake(isCrowded ? CHECK_MS.min : Math.min(CHECK_MS.max, host.offsetsExpiryMs / 2))
      if (evicted.length > 0 && clock.nowMs() - warnedAtMs >= WARNING_PAUSE_MS) {
        warnedAtMs = clock.nowMs()
        host.logger.warn(
          { group: evicted[0]!.name, count: evicted.length },
          'A shard of the groups is nearly full, so short-lived Kafka groups lose their offsets early. Avoid random group ids, or lower kafka.offsetsExpiryMs.',
        )
      }
      const groups = [...expired, ...evicted].map(({ id, usedAtMs }) => ({ id, usedAtMs }))
      while (groups.length > 0)
        await leadership.submit({ kind: 'expire', groups: groups.splice(0, GROUPS_PER_ENTRY) })
    },
  })
  leadership.signal.addEventListener('abort', () => task.stop())
  let size = sizeOf(machine)
  leadership.events.on('applied', ({ changed, kafkaChanged }) => {
    const before = size
    size = sizeOf(machine)
    if (size > before && (kafkaChanged !== undefined || [...changed].some(mayExpire))) task.wake(CHECK_MS.min)
  })
  if (machine.groups().some(mayExpire)) task.wake(CHECK_MS.min)
  return task
}

/** A number that rises when a group or a row of a Kafka group is added. */
function sizeOf({ partitionCount, kafka }: ShardMachine): number {
  return partitionCount + kafka.groups.size
}

/** The groups whose time is up, and those that must go early to make room. The latter are short-lived ones. */
function choose({ machine, host }: ShardLeadership, own: readonly ConsumerGroup[]) {
  const nowMs = host.wallMs()
  const isIdleFor = (ms: number, { usedAtMs }: ConsumerGroup) =>
    nowMs - usedAtMs >= ms && trustedInMs(host.time, ms) <= 0
  const abandoned = own.filter((group) => isAbandoned(group, machine.kafka))
  const expired = new Set(abandoned.filter((group) => isIdleFor(host.offsetsExpiryMs, group)))
  const surplus = new Surplus(machine)
  for (const group of expired) surplus.remove(group)
  const evicted: ConsumerGroup[] = []
  const shortLived = abandoned.filter((group) => !expired.has(group) && isShortLived(group))
  let isCrowded = false
  for (const group of inEvictionOrder(shortLived)) {
    if (!surplus.isReducedBy(group)) continue
    isCrowded = true
    if (!isIdleFor(EVICTABLE_MS, group)) break
    surplus.remove(group)
    evicted.push(group)
  }
  return { expired, evicted, isCrowded }
}

/**
 * The caller that has left the most groups in one topic loses its longest idle one first, and keeps its last few. So a flood of groups
 * evicts only itself.
 */
function inEvictionOrder(groups: readonly ConsumerGroup[]): ConsumerGroup[] {
  const counts = new Map<string, number>()
  return groups
    .toSorted((a, b) => b.usedAtMs - a.usedAtMs || b.id - a.id)
    .map((group) => {
      const origin = `${group.kafkaCreator} ${group.topicId}`
      addToSum(counts, origin, 1)
      return { group, rank: counts.get(origin)! }
    })
    .filter(({ rank }) => rank > SPARED_COUNT)
    .sort((a, b) => b.rank - a.rank)
    .map(({ group }) => group)
}

/** By how much a shard exceeds `CROWDED_SHARE` of each of its limits. */
class Surplus {
  readonly #machine: ShardMachine
  readonly #amounts = new Map<string, number>()

  constructor(machine: ShardMachine) {
    this.#machine = machine
    const { groupsPerShard, groupsPerTopic, partitionsPerShard } = GROUP_LIMITS
    const note = (limit: string, used: number, max: number) =>
      this.#amounts.set(limit, used - CROWDED_SHARE * max)
    note('groups', machine.groups().length, groupsPerShard)
    note('rows', machine.kafka.groups.size, groupsPerShard)
    note('partitions', machine.partitionCount, partitionsPerShard)
    note('bytes', machine.kafka.totals.bytes, BYTES_UNRESERVED)
    for (const id of machine.topicIds()) note(`topic ${id}`, machine.groups(id).length, groupsPerTopic)
  }

  isReducedBy(group: ConsumerGroup): boolean {
    return this.#usedBy(group).some(([limit, amount]) => amount > 0 && (this.#amounts.get(limit) ?? 0) > 0)
  }

  remove(group: ConsumerGroup): void {
    for (const [limit, amount] of this.#usedBy(group)) addToSum(this.#amounts, limit, -amount)
  }

  #usedBy({ name, topicId, partitions }: ConsumerGroup): [limit: string, amount: number][] {
    return [
      ['groups', 1],
      ['rows', Number(this.#machine.kafka.groups.has(name))],
      ['partitions', partitions.length],
      ['bytes', partitions.reduce((sum, { metadata = '' }) => sum + metadata.length, 0)],
      [`topic ${topicId}`, 1],
    ]
  }
}
