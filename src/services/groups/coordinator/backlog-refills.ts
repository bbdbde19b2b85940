import { yieldTurn } from '../../../base/time/clock.ts'
import type { Backlog, ConsumerGroup } from '../machine/state.ts'
import { hasCode } from '../../../base/errors.ts'
import { GroupTasks } from './group-tasks.ts'
import type { ShardLeadership } from './leadership.ts'
import { isSelected, keyHashes } from './lease-logs.ts'

/** The most that one search for a key's next records reads from the log. If they are far apart, several searches are needed. */
const READ_MAX = { records: 10_000, bytes: 4 * 1024 * 1024 }
const CONCURRENT_MAX = 8
const RETRY_MS = { min: 1_000, max: 2_000 }

/** Starts the background task that finds a key's next records in the log. A queue that limits keys tracks only a few records per key. */
export function refillBacklogs(leadership: ShardLeadership): void {
  const step = async (group: ConsumerGroup): Promise<void> => {
    const outcomes: PromiseSettledResult<void>[] = []
    // One unreadable partition must not hold up the others.
    for (const due = dueBacklogs(leadership, group); due.length > 0;) {
      const refills = due.splice(0, CONCURRENT_MAX).map((backlog) => refill(leadership, backlog))
      outcomes.push(...(await Promise.allSettled(refills)))
    }
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason
  }
  new GroupTasks(leadership, {
    subject: 'The search for the next records of busy keys',
    isDue: (group) => group.backlogCount > 0 && hasDueBacklog(leadership, group),
    step,
    pauseMs: RETRY_MS,
  }).followChanges()
}

function hasDueBacklog({ machine }: ShardLeadership, { partitions }: ConsumerGroup): boolean {
  for (const { backlogs } of partitions)
    for (const backlog of backlogs?.values() ?? []) if (machine.wantedCount(backlog) > 0) return true
  return false
}

function dueBacklogs({ machine }: ShardLeadership, { partitions }: ConsumerGroup): Backlog[] {
  const all = partitions.flatMap(({ backlogs }) => [...(backlogs?.values() ?? [])])
  return all.filter((backlog) => machine.wantedCount(backlog) > 0)
}

async function refill(leadership: ShardLeadership, backlog: Backlog): Promise<void> {
  const { group, partition, key, from } = backlog
  const command = await findOffsets(leadership, backlog).then(
    (found) => ({ kind: 'refill', group: group.id, partition, key, from, ...found }) as const,
    (error: unknown) => {
      if (!hasCode(error, 'offset-trimmed')) throw error
      const logs = [{ partition, start: error.facts['logStart'] as number }]
      return { kind: 'trim', group: group.id, logs } as const
    },
  )
  await leadership.submit(command)
}

async function findOffsets({ host, machine }: ShardLeadership, backlog: Backlog) {
  const { group, partition, key, from } = backlog
  const topic = host.topics.withPartitions(group.topicId, partition + 1)
  const wanted = Math.min(backlog.count, machine.wantedCount(backlog))
  const end = group.partitions[partition]!.next
  const offsets: number[] = []
  let to = from
  let [records, bytes] = [0, 0]
  while (to < end && offsets.length < wanted && records < READ_MAX.records && bytes < READ_MAX.bytes) {
    const batch = await host.log.batchAt(topic, partition, to)
    if (typeof batch === 'number') {
      to = batch
      continue
    }
    const hashes = keyHashes(batch)
    const stop = batch.indexAt(end)
    let index = batch.indexAt(to)
    for (; index < stop && offsets.length < wanted; index++, records++)
      if (hashes[index] === key && isSelected(group, batch, index)) offsets.push(batch.offsetOf(index))
    to = index < batch.recordCount ? batch.offsetOf(index) : batch.endOffset
    bytes += batch.byteLength
    // Yield to the event loop, because a filter can be slow, and reading cached batches never waits for I/O.
    if (group.selection?.filter !== undefined) await yieldTurn(host.clock)
  }
  return { to: Math.min(to, end), offsets }
}
