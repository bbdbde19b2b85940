// Finds out what has become of single records. The machine knows only offsets, so the log must say whether the group has a record there.
import { hasCode, SynodError } from '../../../../base/errors.ts'
import { yieldTurn } from '../../../../base/time/clock.ts'
import { isUnreached } from '../../machine/cancellations.ts'
import type { KeyedRecord } from '../../machine/commands.ts'
import { openRecordView, type ShardMoment } from '../../machine/record-views.ts'
import type { ConsumerGroup } from '../../machine/state.ts'
import type { JobStatus, RecordId } from '../../port/status.ts'
import type { GroupKey, ShardLeadership } from '../leadership.ts'
import { isSelected, keyHashes } from '../lease-logs.ts'

export function momentOf({ host, machine, time }: ShardLeadership, group: ConsumerGroup): ShardMoment {
  const ranges = host.ends.of(group.topicId)
  return {
    at: time.atMs(),
    wallMs: host.wallMs(),
    endOf: (partition) => ranges.of(partition)?.end,
    deliveryOf: (id) => machine.delivery(group, id),
  }
}

export async function jobStatus(
  leadership: ShardLeadership,
  key: GroupKey,
  id: RecordId,
): Promise<JobStatus> {
  await leadership.confirm()
  const { group } = await leadership.view(key)
  const openView = () => openRecordView(group, id, momentOf(leadership, group))
  let open = openView()
  if (open === undefined) await leadership.host.ends.of(group.topicId).refresh()
  const record = open ?? (await findInLog(leadership, group, id)) ?? id
  // A worker may have got the record during the read.
  open ??= openView()
  if (open === undefined)
    return { ...id, state: isWaiting(group, record) ? 'waiting' : 'finished', attempts: 0, reason: undefined }
  // The next few records of a busy key are stored as delayed, but they wait just as those in its backlog do.
  const isUntried =
    group.partitions[id.partition]!.records?.get(id.offset)?.delivery === 0 && open.attempts === 0
  const isPostponed = (open.dueAtMs ?? 0) > Math.ceil(leadership.host.wallMs())
  return open.state === 'delayed' && isUntried && !isPostponed
    ? { ...open, state: 'waiting', dueAtMs: undefined }
    : open
}

/** Those of a queue's records that may be waiting, with their keys. The machine decides whether they still are. */
export async function waitingAmong(
  leadership: ShardLeadership,
  group: ConsumerGroup,
  ids: readonly RecordId[],
): Promise<KeyedRecord[]> {
  const candidates = ids.filter(({ partition, offset }) => {
    const own = group.partitions[partition]
    if (own === undefined || own.records?.get(offset) !== undefined) return false
    return offset >= own.next || own.backlogs !== undefined
  })
  if (candidates.length > 0) await leadership.host.ends.of(group.topicId).refresh()
  const found: KeyedRecord[] = []
  // In the order of the log, neighbours share one read.
  for (const id of candidates.sort((a, b) => a.partition - b.partition || a.offset - b.offset)) {
    const record = await findInLog(leadership, group, id).catch((error: unknown) => {
      if (!hasCode(error, 'record-not-in-group') && !hasCode(error, 'offset-trimmed')) throw error
    })
    if (record !== undefined) found.push(record)
    // A filter can be slow, and reading cached batches never waits for I/O.
    if (group.selection?.filter !== undefined) await yieldTurn(leadership.clock)
  }
  return found
}

function isWaiting({ partitions }: ConsumerGroup, record: KeyedRecord): boolean {
  const own = partitions[record.partition]
  if (own === undefined) return true
  if (own.cancellations?.has(record.offset)) return false
  return isUnreached(own, record) || record.offset >= (own.seekTo ?? Infinity)
}

/** Undefined while an open transaction hides the offset. Errors: 'record-not-in-group', 'offset-trimmed', and those of a read. */
async function findInLog(
  { host }: ShardLeadership,
  group: ConsumerGroup,
  { partition, offset }: RecordId,
): Promise<KeyedRecord | undefined> {
  const name = `${partition}@${offset}`
  const absent = (why: string) =>
    new SynodError('record-not-in-group', `Group '${group.name}' has no record ${name}, because ${why}.`)
  const topic = host.topics.withPartitions(group.topicId, group.partitions.length)
  if (partition >= topic.partitions.length) throw absent('the topic has no such partition')
  const ranges = host.ends.of(topic.id)
  const { start = 0, end = 0 } = ranges.of(partition) ?? {}
  if (offset < start)
    throw new SynodError(
      'offset-trimmed',
      `Retention or a trim has deleted record ${name}, so its state is no longer known.`,
      {
        hint: 'The status of the group counts the records that were deleted unfinished, as `lost`.',
        facts: { partition, logStart: start },
      },
    )
  if (offset >= end) {
    // The known end can be older than the receipt that the caller has just got.
    const latest = await host.log.resolve(
      topic,
      partition,
      { kind: 'latest' },
      { consistency: 'linearizable' },
      undefined,
    )
    if (offset >= latest + (ranges.heldBack(partition)?.count ?? 0))
      throw absent('no record has that offset yet')
    if (offset >= latest) return undefined
  }
  const batch = await host.log.batchAt(topic, partition, offset)
  if (typeof batch === 'number' || batch.offsetOf(batch.indexAt(offset)) !== offset)
    throw absent('compaction, an erasure or a transaction has left a gap there')
  const index = batch.indexAt(offset)
  if (!isSelected(group, batch, index)) throw absent('its selection does not match that record')
  return { partition, offset, key: keyHashes(batch)[index] ?? undefined }
}
