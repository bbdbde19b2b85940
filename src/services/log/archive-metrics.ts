import type { Metrics } from '../../base/observability/metrics.ts'
import type { Node } from '../../replication/node.ts'
import type { ArchiveMetadata, ArchiveTarget } from './archive/target.ts'
import type { ArchiveStatus } from './port/archive.ts'
import { Partition } from './replica/partition.ts'

/** Each broker reports the partitions that it leads. The series have no label for the topic, which `synod doctor` names. */
export function describeArchiveMetrics(
  metrics: Metrics,
  node: Node<ArchiveMetadata>,
  target: ArchiveTarget,
): void {
  const { registry, metadata } = node
  const { gauge, labelled } = metrics
  const led = (valueOf: (status: ArchiveStatus) => number | undefined): number[] =>
    metadata.archive.isInUse
      ? registry.led().flatMap(({ group }) => {
          const status = registry.get(group, Partition)?.archiveStatus
          return (status && valueOf(status)) ?? []
        })
      : []
  const sum = (valueOf: (status: ArchiveStatus) => number) => () => led(valueOf).reduce((a, b) => a + b, 0)
  const longest = (name: 'backlogMs' | 'overdueMs') => () =>
    Math.max(0, ...led((status) => status[name])) / 1_000
  gauge(
    'archive_bytes',
    'The size of the archived files of the partitions that this broker leads.',
    sum((each) => each.archivedBytes),
  )
  gauge(
    'archive_files',
    'The number of those files.',
    sum((each) => each.fileCount),
  )
  gauge(
    'archive_backlog_bytes',
    'The part of their logs that is not archived yet.',
    sum((each) => each.backlogBytes),
  )
  gauge('archive_backlog_seconds', 'The age of the oldest record in that part, or 0.', longest('backlogMs'))
  gauge(
    'archive_overdue_seconds',
    'The longest that a record has waited beyond archiveWithinMs, or 0.',
    longest('overdueMs'),
  )
  gauge(
    'archive_damaged_partitions',
    'Led partitions that are known to have a missing or corrupt file.',
    sum((each) => Number(each.isDamaged)),
  )
  gauge('archive_deletions_paused', '1 while the cluster deletes no archived files.', () =>
    Number(metadata.archive.areDeletionsPaused),
  )
  labelled(
    'archive_requests_total',
    'Reads, uploads, listings and deletions at the store.',
    ['outcome'],
    async () => Object.entries(target.access.useCounts).map(([outcome, count]) => [[outcome], count]),
  )
}
