// Combines the state of a group with the logs that it consumes.
import type { GroupPartitionStatus, GroupStatus, GroupSummary } from '../../types/group-status.ts'
import type { Topic } from '../../types/topic.ts'
import { memberPartitions, partitionView } from '../machine/queries.ts'
import type { Group, Partition } from '../machine/state.ts'
import type { PartitionView } from '../machine/views.ts'
import type { Coordinator } from './coordinator.ts'
import { ignoreExpected } from './errors.ts'
import type { GroupKey, Leadership } from './leadership.ts'
import { recordTrims } from './topic-sync.ts'

/** Reports on many groups work on this many at a time. */
const CONCURRENT_MAX = 16

/** The oldest record of an idle group stays the same, so a scrape need not read it again. */
const oldestRecords = new WeakMap<Partition, { readonly offset: number; readonly atMs: number }>()

export async function describeGroup(coordinator: Coordinator, key: GroupKey): Promise<GroupStatus> {
  const { leadership } = coordinator
  await leadership.confirm()
  const { group, topic } = await leadership.reach(key)
  const ranges = leadership.host.ends.of(topic.id)
  await ranges.refresh()
  await recordTrims(leadership, group, ranges.known())?.catch(ignoreExpected)
  const { id, config, revision, open, lost } = group
  const members = memberPartitions(group).map((member) => ({
    ...member,
    leased: coordinator.members.leases.leasedCount(id, member.member),
    heardMs: coordinator.members.leases.heardMs(id, member.member),
  }))
  const { summary, partitions } = await measure(coordinator, group, topic)
  const { self } = leadership.host
  return { ...summary, id, config, revision, open, lost, members, partitions, coordinator: self }
}

/** Skips the groups that were deleted meanwhile. */
export async function summarizeGroups(
  coordinator: Coordinator,
  ids: readonly number[],
): Promise<GroupSummary[]> {
  const { machine, host } = coordinator.leadership
  const groups = ids.flatMap((id) => machine.group(id) ?? [])
  await eachOf(new Set(groups.map(({ topicId }) => topicId)), (id) => host.ends.of(id).refresh())
  const summaries: GroupSummary[] = []
  await eachOf(groups, async (group) => {
    const topic = host.topics.byId(group.topicId)
    if (topic !== undefined) summaries.push((await measure(coordinator, group, topic)).summary)
  })
  return summaries
}

/** Uses the log ends that this broker already knows. */
export async function measure({ leadership, fetches, lagSamples }: Coordinator, group: Group, topic: Topic) {
  const { name, mode, paused, parked, usedAtMs } = group
  const views = partitionViews(leadership, group, topic)
  const partitions: GroupPartitionStatus[] = []
  await eachOf(views, async ({ oldestOffset, ...view }) => {
    const own = group.partitions[view.partition]
    const isReadable = own !== undefined && oldestOffset !== undefined && view.highWatermark !== undefined
    const oldestAtMs = isReadable ? await appendedAtMs(leadership, topic, own, oldestOffset) : undefined
    partitions[view.partition] = { ...view, oldestAtMs }
  })
  const oldestAtMs = Math.min(...partitions.map((partition) => partition.oldestAtMs ?? Infinity))
  const lagMs = Math.max(0, Math.round(leadership.host.wallMs() - oldestAtMs))
  const summary: GroupSummary = {
    name,
    topic: topic.name,
    mode,
    paused,
    members: group.members.size,
    lag: totalLag(views),
    lagMs,
    parked,
    unknownPartitions: views.filter(({ lag }) => lag === undefined).length,
    stuckPartitions: views.filter(({ stuck }) => stuck !== undefined).length,
    fetches: fetches.waitingIn(group) + group.deliveries.size,
    blockedBy: leadership.machine.blockedBy(group),
    rates: lagSamples.rates(group),
    usedAtMs,
  }
  return { summary, partitions }
}

export function partitionViews({ host, time }: Leadership, group: Group, topic: Topic): PartitionView[] {
  const ranges = host.ends.of(topic.id)
  const at = time.atMs()
  return topic.partitions.map(({ partition }) => partitionView(group, partition, ranges.of(partition), at))
}

export function totalLag(views: readonly PartitionView[]): number {
  return views.reduce((sum, { lag = 0 }) => sum + lag, 0)
}

/** Runs a task for each item, a few at a time. */
export async function eachOf<Item>(
  items: Iterable<Item>,
  task: (item: Item) => Promise<void>,
): Promise<void> {
  const all = [...items]
  const shared = all.values()
  const work = async () => {
    for (const item of shared) await task(item)
  }
  await Promise.all(all.slice(0, CONCURRENT_MAX).map(work))
}

async function appendedAtMs({ host }: Leadership, topic: Topic, partition: Partition, offset: number) {
  const known = oldestRecords.get(partition)
  if (known?.offset === offset) return known.atMs
  const atMs = await host.reader.appendedAtMs(topic, partition.index, offset).catch(ignoreExpected)
  if (atMs !== undefined) oldestRecords.set(partition, { offset, atMs })
  return atMs
}
