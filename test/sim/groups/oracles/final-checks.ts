import type { ConsumerGroup } from '../../../../src/services/groups/machine/state.ts'
import type { GroupStatus, RecordId } from '../../../../src/services/groups/port/status.ts'
import type { StoredRecord } from '../../../../src/services/log/port/record.ts'
import { GROUP_ANOMALIES } from '../../../support/history/groups/anomalies.ts'
import { GroupHistoryChecker } from '../../../support/history/groups/check-groups.ts'
import type { WorkReport } from '../../../support/history/groups/work-report.ts'
import { showPlace } from '../../../support/history/observed-log.ts'
import { topicsOf } from '../../brokers/oracles/settled.ts'
import type { Stage } from '../clients/caller.ts'
import type { Member } from '../clients/member.ts'
import type { TestedGroup } from '../tested-group.ts'

/** Only `lag` counts the records in the backlog of a key: they are below the position, and not open. */
export function hasCaughtUp({ partitions, open, lag }: GroupStatus): boolean {
  return (
    open === 0 &&
    lag === 0 &&
    partitions.every(({ nextOffset, highWatermark }) => nextOffset === highWatermark)
  )
}

/** G10: exactly the live members share the partitions evenly, and each knows its own. */
export function whyNotBalanced(
  { name, members, partitions }: ConsumerGroup,
  live: readonly Member[],
): string | undefined {
  if (members.size !== live.length || live.some(({ connection }) => !members.has(connection?.name ?? '')))
    return `${name} has the members ${[...members.keys()].join(', ')}`
  if (live.length === 0) return undefined
  for (const { index, owner, fence, releaseBy } of partitions) {
    const owned = live.find(({ connection }) => connection?.name === owner)?.connection?.owned.get(index)
    if (owned?.fence !== fence || owned.isRevoking || releaseBy !== undefined)
      return `partition ${index} of ${name} has no settled owner`
  }
  const loads = live.map(({ connection }) => connection!.owned.size)
  return Math.max(...loads) - Math.min(...loads) > 1 ? `${name} has the loads ${loads.join(', ')}` : undefined
}

/** After the clients have stopped, no lease, member, waiting fetch or group of a deleted topic may remain. */
export function whyNotClean({ context }: Stage, groups: readonly ConsumerGroup[]): string | undefined {
  for (const { name, deliveries, members } of groups)
    if (deliveries.size + members.size > 0)
      return `${name} has ${deliveries.size} deliveries and ${members.size} members`
  for (const { id, process, isReady } of context.brokers.values()) {
    if (process === undefined || !isReady) return `broker ${id} is not ready`
    const topics = topicsOf(process)
    const orphan = groups.find(({ topicId }) => !topics.some((topic) => topic.id === topicId))
    if (orphan !== undefined) return `${orphan.name} has outlived its topic`
    if (
      process.composition.services
        .provided!.coordinators.all()
        .some(({ fetches }) => fetches.waitingCount > 0)
    )
      return `fetches wait at broker ${id}`
  }
  return undefined
}

export function checkHistory({ context }: Stage, { name, mode, config, history }: TestedGroup): WorkReport {
  const checker = new GroupHistoryChecker({ mode, ...config })
  for (const operation of history) checker.add(operation)
  const { anomalies, work } = checker.finish()
  for (const [anomaly, { examples }] of anomalies)
    context.judge.demand(false, GROUP_ANOMALIES[anomaly].rule, () => `${name}: ${anomaly}: ${examples[0]}`)
  return work
}

/** Each acknowledged output is stored once. The output of a trimmed or vanished input may have been overtaken by a later one. */
export function checkOutputs(
  { context }: Stage,
  group: TestedGroup,
  stored: readonly StoredRecord[],
  { logStarts, gaps }: { logStarts: readonly number[]; gaps: readonly (readonly number[])[] },
): void {
  const values = stored.map(({ value }) => Buffer.from(value).toString())
  for (const [value, { partition, offset }] of group.outputs) {
    const count = values.filter((other) => other === value).length
    const isRight =
      count === 1 ||
      (count === 0 && (offset < logStarts[partition]! || gaps[partition]?.includes(offset) === true))
    context.judge.demand(isRight, 'exactly-once', () => `the output ${value} is stored ${count} times`)
  }
}

/** A dismissed record has a dead letter, and at most one for each time that it was parked. */
export function checkDeadLetters(
  { context, injected }: Stage,
  group: TestedGroup,
  stored: readonly StoredRecord[],
): void {
  if (group.config.deadLetterTopic === null) return
  const originOf = (record: RecordId) => `${group.topic.name}/${group.name}/${showPlace(record)}`
  const parked = group.history.flatMap((operation) =>
    operation.type === 'parked' ? operation.records.map(originOf) : [],
  )
  for (const origin of group.dismissed.map(originOf)) {
    const count = stored.filter(({ headers }) =>
      headers.some(([name, value]) => name === 'synod-from' && value === origin),
    ).length
    injected.add('dead letter')
    context.judge.demand(count > 0, 'G2', () => `${origin} was dismissed without a dead letter`)
    context.judge.demand(
      count <= parked.filter((other) => other === origin).length,
      'exactly-once',
      () => `${origin} has ${count} dead letters`,
    )
  }
}
