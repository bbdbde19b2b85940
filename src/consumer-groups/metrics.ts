import type { Metrics, Sample } from '../observability/metrics.ts'
import type { GroupSummary } from '../types/group-status.ts'
import type { Coordinator } from './coordinator/coordinator.ts'
import { ignoreExpected } from './coordinator/errors.ts'
import { eachOf, measure, partitionViews, totalLag } from './coordinator/status.ts'
import { recordTrims } from './coordinator/topic-sync.ts'
import type { Group } from './machine/state.ts'

/** A broker reports only the groups with the most lag, because clients can create any number of groups. */
const REPORTED_GROUPS_MAX = 1_000
const OUTCOMES = ['done', 'failed', 'silent', 'released'] as const

interface Reported extends GroupSummary {
  readonly state: Group
}

/** Each broker reports the groups that it coordinates. */
export function describeGroupMetrics(metrics: Metrics, coordinators: () => readonly Coordinator[]): void {
  let scrape: Promise<Reported[]> | undefined
  const samples = (read: (group: Reported) => Sample[]) => async () =>
    (await (scrape ??= report(coordinators()).finally(() => (scrape = undefined)))).flatMap(read)
  const perGroup = (name: string, help: string, read: (group: Reported) => number) =>
    metrics.labelled(
      `group_${name}`,
      help,
      ['topic', 'group'],
      samples((group) => [[[group.topic, group.name], read(group)]]),
    )

  perGroup('lag_records', 'Retained records that are neither acknowledged nor parked.', ({ lag }) => lag)
  perGroup('lag_seconds', 'Age of the oldest record that counts as lag, or 0.', ({ lagMs }) => lagMs / 1000)
  perGroup('open_records', 'Records that count towards openMax.', ({ state }) => state.open)
  perGroup('parked_records', 'Records that have used up their attempts.', ({ parked }) => parked)
  perGroup('members', 'Members of an ordered group.', ({ members }) => members)
  perGroup('lost_records_total', 'Records trimmed before they were acknowledged.', ({ state }) => state.lost)
  perGroup('moves_total', 'Assignments of a partition to a member.', ({ state }) => state.counters.moves)
  metrics.labelled(
    'group_attempts_total',
    'Attempts to process a record, by how they ended.',
    ['topic', 'group', 'outcome'],
    samples(({ topic, name, state }) =>
      OUTCOMES.map((outcome) => [[topic, name, outcome], state.counters[outcome]]),
    ),
  )
  metrics.gauge('group_waiting_fetches', 'Fetches that wait for records at this coordinator.', () =>
    coordinators().reduce((sum, { fetches }) => sum + fetches.waitingCount, 0),
  )
}

async function report(coordinators: readonly Coordinator[]): Promise<Reported[]> {
  const ranked = []
  for (const coordinator of coordinators) {
    const { leadership } = coordinator
    const { machine, host, clock } = leadership
    await eachOf(machine.topicIds(), (id) => host.ends.of(id).refreshIfStale())
    for (const group of machine.groups()) {
      const topic = host.topics.byId(group.topicId)
      if (topic === undefined) continue
      // A group without workers would otherwise never count what it loses. The next scrape shows the result.
      void recordTrims(leadership, group, host.ends.of(topic.id).known())?.catch(ignoreExpected)
      ranked.push({ coordinator, group, topic, lag: totalLag(partitionViews(leadership, group, topic)) })
    }
    // Lets heartbeats through between two large shards.
    await new Promise<void>((resolve) => clock.soon(resolve))
  }
  const reported: Reported[] = []
  // Among groups without lag, those with parked records need attention first.
  ranked.sort((a, b) => b.lag - a.lag || b.group.parked - a.group.parked)
  await eachOf(ranked.slice(0, REPORTED_GROUPS_MAX), async ({ coordinator, group, topic }) => {
    reported.push({ ...(await measure(coordinator, group, topic)).summary, state: group })
  })
  return reported
}
