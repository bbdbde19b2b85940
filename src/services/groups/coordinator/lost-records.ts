// A record that vanishes while it waits or is parked has not been processed. Unless a later record of its key took its place, the group has lost it.
import type { RecordRun } from '../machine/commands.ts'
import type { OpenRecord } from '../machine/open-records.ts'
import { openOffsetsIn, toRuns } from '../machine/runs.ts'
import type { ConsumerGroup } from '../machine/state.ts'
import type { RecordId } from '../port/status.ts'
import type { ShardLeadership } from './leadership.ts'

/** Submits a `skip` command, which moves the group past offsets that hold no record for it, and counts any records lost there. */
export async function skipGaps(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  gaps: readonly RecordRun[],
): Promise<void> {
  const lost = await lostAmong(leadership, group, gaps)
  await leadership.submit({ kind: 'skip', group: group.id, gaps, lost })
}

/** The lost records in `gaps`: those that a worker tried, and no newer record of their key replaced. Error: 'topic-not-found'. */
export async function lostAmong(
  { host }: ShardLeadership,
  group: ConsumerGroup,
  gaps: readonly RecordRun[],
): Promise<RecordRun[] | undefined> {
  const tried = gaps.flatMap((gap) => triedIn(group, gap))
  const lost: RecordId[] = []
  for (const partition of new Set(tried.map((record) => record.partition))) {
    const dropped = await host.log.dropped(
      host.topics.withPartitions(group.topicId, partition + 1),
      partition,
    )
    const isDropped = (offset: number) => dropped.some(({ from, below }) => offset >= from && offset < below)
    for (const record of tried)
      if (record.partition === partition && isDropped(record.offset)) lost.push(record)
  }
  return lost.length === 0 ? undefined : toRuns(lost)
}

/** The unfinished records in a gap that a worker has tried. Only these can count as lost; untried ones are simply skipped. */
function triedIn(group: ConsumerGroup, [partition, first, count]: RecordRun): RecordId[] {
  const own = group.partitions[partition]
  if (own === undefined) return []
  const offsets = openOffsetsIn(own, first, count).filter((offset) => wasTried(own.records!.get(offset)!))
  const isWaiting = own.attempts > 0 || own.retryAt !== undefined
  if (isWaiting && own.next >= first && own.next < first + count) offsets.push(own.next)
  return offsets.map((offset) => ({ partition, offset }))
}

/** Whether a worker ever received this now missing record. Its current lease does not count, as that found nothing to deliver. */
function wasTried({ state, attempts, delivery }: OpenRecord): boolean {
  return state === 'running' ? attempts > 1 : state === 'parked' || attempts > 0 || delivery !== 0
}
