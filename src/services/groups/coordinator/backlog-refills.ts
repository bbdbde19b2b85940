import type { Backlog, ConsumerGroup } from '../machine/state.ts'
import { hasCode, ignoreExpected } from '../../../base/errors.ts'
import type { ShardLeadership } from './leadership.ts'
import { isSelected, keyHashes } from './lease-logs.ts'

/** What one refill reads at most. The records of a key can be far apart, and then it takes several. */
const READ_MAX = { records: 10_000, bytes: 4 * 1024 * 1024 }
const CONCURRENT_MAX = 8
const RETRY_MS = 1_000

/** Finds the next records of keys with a backlog in the log, before their open ones run out. */
export function refillBacklogs(leadership: ShardLeadership): void {
  const { machine } = leadership
  const refilling = new Set<ConsumerGroup>()
  const run = async (group: ConsumerGroup): Promise<void> => {
    let hasFailed = false
    for (let due = dueBacklogs(leadership, group); due.length > 0; due = dueBacklogs(leadership, group)) {
      // One unreadable partition must not hold up the others.
      while (due.length > 0) {
        const refills = due.splice(0, CONCURRENT_MAX).map((backlog) => refill(leadership, backlog))
        if ((await Promise.all(refills)).includes(false)) hasFailed = true
      }
      if (hasFailed) return leadership.alarm(() => void run(group)).setIn(RETRY_MS)
    }
    refilling.delete(group)
  }
  const check = (group: ConsumerGroup): void => {
    if (group.backlogCount === 0 || refilling.has(group)) return
    refilling.add(group)
    leadership.clock.soon(() => void run(group))
  }
  leadership.events.on('changed', check)
  for (const group of machine.groups()) check(group)
}

function dueBacklogs({ machine }: ShardLeadership, { partitions }: ConsumerGroup): Backlog[] {
  const all = partitions.flatMap(({ backlogs }) => [...(backlogs?.values() ?? [])])
  return all.filter((backlog) => machine.wantedCount(backlog) > 0)
}

/** Returns false if the log could not be read, or the command failed. */
async function refill(leadership: ShardLeadership, backlog: Backlog): Promise<boolean> {
  const { group, partition, key, from } = backlog
  const command = await findOffsets(leadership, backlog).then(
    (found) => found && ({ kind: 'refill', group: group.id, partition, key, from, ...found } as const),
    (error: unknown) => {
      if (!hasCode(error, 'offset-trimmed')) return ignoreExpected(error)
      const logs = [{ partition, start: error.facts['logStart'] as number }]
      return { kind: 'trim', group: group.id, logs } as const
    },
  )
  return command !== undefined && (await leadership.submit(command).catch(ignoreExpected)) !== undefined
}

async function findOffsets({ host, machine }: ShardLeadership, backlog: Backlog) {
  const { group, partition, key, from } = backlog
  const topic = host.topics.byId(group.topicId)
  if (topic?.partitions[partition] === undefined) return undefined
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
    // A filter can take long, and batches from memory would never let the event loop turn.
    if (group.selection?.filter !== undefined) await new Promise<void>((resolve) => host.clock.soon(resolve))
  }
  return { to: Math.min(to, end), offsets }
}
