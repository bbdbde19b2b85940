// Sums up the archive of a topic. The console and the command use the same figures and words.
import { listText, plural } from './words.ts'

/** Uploads that are less overdue than this may only be waiting for their turn. The alert SynodArchiveBehind has the same threshold. */
const OVERDUE_MS_MAX = 10 * 60_000
const NAMED_MAX = 3

/** A partition as the API describes it. `archive` is missing if its leader has not responded. */
interface Partition {
  readonly partition: number
  readonly sizeBytes?: number
  readonly archive?: {
    readonly archivedBytes: number
    readonly fileCount: number
    readonly backlogBytes: number
    readonly backlogMs?: number
    readonly overdueMs?: number
    readonly problem?: string
  }
}

/** A partition can have files although `archive` is off, if one was being stored at that moment. */
export function hasArchive(topic: {
  config: { archive: boolean }
  partitions: readonly Partition[]
}): boolean {
  return topic.config.archive || topic.partitions.some(({ archive }) => archive)
}

export const isFarBehind = ({ archive }: Partition): boolean => (archive?.overdueMs ?? 0) > OVERDUE_MS_MAX

/** The sums over all partitions, and the age of the oldest backlog. Each is undefined if it is unknown for any partition. */
export function archiveTotals(partitions: readonly Partition[]) {
  const total = (
    valueOf: (each: Partition) => number | undefined,
    join = (a: number, b: number) => a + b,
  ) => {
    const values = partitions.flatMap((each) => valueOf(each) ?? [])
    return values.length < partitions.length ? undefined : values.reduce((a, b) => join(a, b), 0)
  }
  return {
    localBytes: total(({ sizeBytes }) => sizeBytes),
    archivedBytes: total(({ archive }) => archive?.archivedBytes),
    fileCount: total(({ archive }) => archive?.fileCount),
    backlogBytes: total(({ archive }) => archive?.backlogBytes),
    backlogMs: total(({ archive }) => archive?.backlogMs, Math.max),
  }
}

/** Groups partitions by why their archive fails, because an outage gives all of them the same reason. */
export function byArchiveProblem<Each extends Partition>(
  partitions: readonly Each[],
): [reason: string, Each[]][] {
  const groups = new Map<string, Each[]>()
  for (const each of partitions) {
    // Drop the start of a background task's message, which names the partition.
    const reason = each.archive?.problem?.replace(/^The [\w ]+ of \S+ is waiting\. /, '')
    if (reason === undefined) continue
    if (!groups.has(reason)) groups.set(reason, [])
    groups.get(reason)!.push(each)
  }
  return [...groups]
}

/** "partition 2", "partitions 0 and 2", or "12 partitions". */
export function partitionsText(partitions: readonly Partition[]): string {
  if (partitions.length > NAMED_MAX) return plural(partitions.length, 'partition')
  return `partition${partitions.length === 1 ? '' : 's'} ${listText(partitions.map(({ partition }) => String(partition)))}`
}

export const ARCHIVE_CONFLICT = {
  message:
    'Another cluster with the same id, such as a clone from disk snapshots, has used this archive. Deletions are paused, and erasures wait.',
  hint: 'Stop one of the two, or give it its own copy of the archive. Then: synod archive resume',
}
