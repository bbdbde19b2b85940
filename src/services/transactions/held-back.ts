import type { Metrics } from '../../base/observability/metrics.ts'
import type { Node } from '../../replication/node.ts'
import { heldBackText, type HeldBack } from '../log/port/transaction.ts'
import { Partition } from '../log/replica/partition.ts'

/** A transaction is reported only after this time, because stream processors routinely keep one open for several seconds. */
const REPORT_AFTER_MS = 30_000

type Parts = Pick<Node, 'registry' | 'metadata' | 'conditions' | 'wallMs'>

/** Raises a health warning if an old transaction blocks readers of a partition led here. It works even if the coordinator is down. */
export function reportHeldPartitions(node: Parts): void {
  const [first, ...others] = heldPartitions(node).filter(
    ({ sinceMs }) => node.wallMs() - sinceMs >= REPORT_AFTER_MS,
  )
  const more =
    others.length === 0
      ? ''
      : ` Transactions also hold back ${others.length} more of this broker’s partitions.`
  node.conditions.set(
    'transaction-open',
    first &&
      `The readers, retention and compaction of ${first.topic}/${first.partition} are waiting. ${heldBackText(first)}${more}`,
  )
}

export function describeHeldPartitions(metrics: Metrics, node: Parts): void {
  metrics.gauge(
    'held_back_records',
    'Records that open transactions keep from readers, in the partitions that this broker leads.',
    () => heldPartitions(node).reduce((sum, { count }) => sum + count, 0),
  )
  metrics.gauge(
    'held_back_seconds',
    'The age of the oldest of those records, or 0.',
    () => Math.max(0, node.wallMs() - (heldPartitions(node)[0]?.sinceMs ?? Infinity)) / 1_000,
  )
}

/** The partitions led by this broker in which an open transaction hides records, longest blocked first. */
function heldPartitions({ registry, metadata }: Parts) {
  const found: (HeldBack & { topic: string; partition: number })[] = []
  for (const hosted of registry.partitions()) {
    const held = hosted instanceof Partition && hosted.replica.isLeader ? hosted.heldBack : undefined
    const placed = held && metadata.partition(hosted.replica.group)
    if (placed !== undefined)
      found.push({ ...held!, topic: placed.topic.name, partition: placed.placement.partition })
  }
  return found.sort((a, b) => a.sinceMs - b.sinceMs)
}
