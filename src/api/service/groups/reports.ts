// Reports on consumer groups, for a caller that has been authorized. Each function charges the caller for the work.
import { hasCode, SynodError } from '../../../base/errors.ts'
import type { Topic } from '../../../base/topic.ts'
import { permits } from '../../../services/access/requirements.ts'
import type { GroupCopy, GroupQuery, GroupRef, RecordQuery } from '../../../services/groups/port/groups.ts'
import type { RecordId, RecordState } from '../../../services/groups/port/status.ts'
import type { Log } from '../../../services/log/port/log.ts'
import type { StoredRecord } from '../../../services/log/port/record.ts'
import type { Caller } from '../caller.ts'
import { ONE_BATCH, trimmedTo } from '../log-reads.ts'

/** A page of group backups ends with the group that reaches either limit. */
const PAGE = { groups: 100, bytes: 1024 * 1024 }
const POSITION_BYTES = 40

export async function visibleGroups({ ports, principal, meter }: Caller, query: Omit<GroupQuery, 'grants'>) {
  const page = await ports.groups.list({ ...query, grants: principal.grants })
  meter.payScan(page.totals?.groups ?? 0)
  return page
}

export function readGroupStatus({ ports, meter }: Caller, ref: GroupRef) {
  meter.payPartitions(ref.topic.partitions.length)
  return ports.groups.describe(ref)
}

export async function groupErrors({ ports, meter }: Caller, ref: GroupRef, state: RecordState) {
  const summary = await ports.groups.errors(ref, state)
  meter.payPartitions(ref.topic.partitions.length)
  meter.payScan(summary.open)
  return summary
}

/** Lists a group's unfinished records. The result's `read` fetches a record's content, and is undefined without the right to read. */
export async function unfinishedRecords(caller: Caller, ref: GroupRef, query: RecordQuery) {
  const { ports, principal, meter } = caller
  const mayRead = permits(principal.grants, 'read', { topic: ref.topic.name })
  if (mayRead) meter.check('readBytesPerSecond')
  const page = await ports.groups.records(ref, query)
  meter.payPartitions(ref.topic.partitions.length)
  meter.payScan(page.open)
  return { ...page, read: mayRead ? recordReader(caller.log, ref.topic) : undefined }
}

/** Reads one page of a topic's consumer groups for a backup. In the result, only the first `count` of `groups` belong to the page. */
export async function readGroupCopies({ ports, principal, meter }: Caller, topic: Topic, afterName?: string) {
  const after = afterName === undefined ? undefined : { topic: topic.name, name: afterName }
  const query = { grants: principal.grants, topic, prefix: '', after, limit: PAGE.groups + 1 }
  const { groups, isIncomplete } = await ports.groups.list(query)
  if (isIncomplete)
    throw new SynodError('no-leader', 'Some groups have no coordinator, so the list would be incomplete.')
  const copies = new Map<string, GroupCopy>()
  let [count, byteCount] = [0, 0]
  for (const { name } of groups.slice(0, PAGE.groups)) {
    if (byteCount >= PAGE.bytes) break
    count++
    const copy = await ports.groups.copyOf({ topic, name, holder: meter.holder }).catch(unlessGroupDeleted)
    if (copy === undefined) continue
    byteCount += (copy.progress?.length ?? 0) + copy.positions.length * POSITION_BYTES
    copies.set(name, copy)
  }
  return { copies, groups, count, byteCount }
}

export function unlessGroupDeleted(error: unknown): undefined {
  if (!hasCode(error, 'group-not-found')) throw error
}

/** Returns a reader of single records (undefined if gone). It caches the last batch, because adjacent records often fail together. */
function recordReader(log: Log, topic: Topic): (id: RecordId) => Promise<StoredRecord | undefined> {
  let last = { partition: -1, records: [] as readonly StoredRecord[] }
  return async ({ partition, offset }) => {
    const find = () => last.records.find((record) => record.offset === offset)
    if (last.partition === partition && find() !== undefined) return find()
    const freshness = { consistency: 'local', afterOffset: offset } as const
    try {
      const { batches, nextOffset } = await log.read({
        topic,
        partition,
        freshness,
        fromOffset: offset,
        ...ONE_BATCH,
      })
      last = { partition, records: batches[0]?.records ?? [] }
      const record = find()
      if (nextOffset > offset) return record
      // The replica is behind, so fail. Reporting the record as trimmed could lead an operator to dismiss it.
      const detail = `Record ${partition}@${offset} cannot be read at the moment.`
      throw new SynodError('replica-behind', detail, { retryAfterMs: 1_000 })
    } catch (error) {
      if (trimmedTo(error) === undefined) throw error
      return undefined
    }
  }
}
