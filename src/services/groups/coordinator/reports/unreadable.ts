// Finds the record that holds up a group because no broker can read it.
import type { FailedRead } from '../../../log/archive/failed-reads.ts'
import { READ_TIMEOUT_MS } from '../../../log/replica-choice.ts'
import { visitRecords } from '../../machine/record-views.ts'
import type { ConsumerGroup } from '../../machine/state.ts'
import type { GroupPartitionView } from '../../machine/views.ts'
import type { ShardLeadership } from '../leadership.ts'
import { momentOf } from './job-status.ts'

/** The first of these failures that concerns the next record of a partition, or one that the group has begun and not finished. */
export function awaitedFailure(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  views: readonly GroupPartitionView[],
  failures: readonly FailedRead[],
): FailedRead | undefined {
  const awaited = failures.filter(
    ({ partition, offset }) =>
      offset === views[partition]?.nextOffset || group.partitions[partition]?.records?.byOffset.has(offset),
  )
  if (awaited.length === 0) return undefined
  const moment = momentOf(leadership, group)
  const delivered = new Set<string>()
  // A failed read ends its lease. So a lease that has outlasted any read has reached its worker, perhaps through another broker.
  visitRecords(group, ['running'], moment, ({ partition, offset, leasedAtMs = Infinity }) => {
    if (moment.wallMs - leasedAtMs > READ_TIMEOUT_MS) delivered.add(`${partition}@${offset}`)
  })
  return awaited.find(({ partition, offset }) => !delivered.has(`${partition}@${offset}`))
}
