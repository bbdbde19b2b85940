import { cleanupOf, type TopicConfig } from '../../src/base/topic-settings.ts'
import type { Schemas } from '../api/types.ts'
import { countText, plural } from './format.ts'

type Partition = Schemas['Partition']

/** The records that a change deletes. */
export interface Loss {
  readonly count: number
  /** Of how many. */
  readonly total: number
  /** Brokers delete only whole batches, so a trim may take fewer records, and a limit is an estimate. */
  readonly precision?: 'about' | 'up to'
  /** Partitions whose records could not be counted. */
  readonly unknownCount: number
  /** The counts are of offsets, and compaction or an erasure may have removed some of their records. */
  readonly hasGaps?: boolean
}

/** The limits at which a topic deletes its oldest records. */
export function limitsOf({ cleanup, retentionMs, retentionBytes, onFull }: TopicConfig) {
  const trims = cleanup === 'delete' || cleanup === 'compact-delete'
  return {
    ageMs: (trims ? retentionMs : null) ?? Infinity,
    bytes: (trims && onFull === 'trim' ? retentionBytes : null) ?? Infinity,
  }
}

/** The limits that a change lowers, also by turning them on or by ending a restore. Undefined if it lowers none. */
export function loweredLimits(before: TopicConfig, after: TopicConfig) {
  const [old, { ageMs, bytes }] = [limitsOf(cleanupOf(before)), limitsOf(cleanupOf(after))]
  if (ageMs >= old.ageMs && bytes >= old.bytes) return undefined
  return { ageMs: ageMs < old.ageMs ? ageMs : Infinity, bytes: bytes < old.bytes ? bytes : Infinity }
}

export function recordsIn({ logStart, highWatermark }: Partition): number | undefined {
  return logStart === undefined || highWatermark === undefined ? undefined : highWatermark - logStart
}

export const hasGapsIn = (partitions: readonly Partition[]): boolean =>
  partitions.some(({ hasGaps }) => hasGaps)

/** `share` says how many of a partition's records go. */
export function lossIn(
  partitions: readonly Partition[],
  share: (records: number, partition: Partition) => number = (records) => records,
): Loss {
  const loss = { count: 0, total: 0, unknownCount: 0 }
  for (const partition of partitions) {
    const records = recordsIn(partition)
    if (records === undefined) loss.unknownCount++
    else loss.count += Math.max(0, Math.min(records, Math.round(share(records, partition))))
    loss.total += records ?? 0
  }
  return loss
}

/** `old` counts the records beyond a new age limit, if there is one. Both limits take the oldest records first. */
export function lossAtLimits(
  partitions: readonly Partition[],
  bytes: number,
  old?: Pick<Schemas['Histogram'], 'counts' | 'missingPartitions'>,
): Loss {
  const bySize = lossIn(partitions, (records, { sizeBytes = 0 }) =>
    sizeBytes > bytes ? Math.ceil(records * (1 - bytes / sizeBytes)) : 0,
  )
  const count = Math.max(bySize.count, old?.counts.reduce((sum, each) => sum + each, 0) ?? 0)
  return {
    count,
    total: Math.max(count, bySize.total),
    precision: 'about',
    unknownCount: Math.max(bySize.unknownCount, old?.missingPartitions.length ?? 0),
  }
}

export const isHarmless = (loss: Loss | undefined): boolean => loss?.count === 0 && loss.unknownCount === 0

export function lossText(loss: Loss): string {
  const { count, total, precision, unknownCount, hasGaps } = loss
  if (isHarmless(loss)) return `This deletes no records${precision === 'about' ? ' now' : ''}.`
  if (unknownCount > 0) {
    const known = count === 0 || hasGaps ? 'may delete records' : `deletes ${plural(count, 'record')} or more`
    return `This ${known}: ${plural(unknownCount, 'partition')} cannot be counted now.`
  }
  if (hasGaps === true) return `This deletes up to ${plural(count, 'record')}.`
  if (count === total)
    return `This deletes ${count === 1 ? 'the only record' : `all ${plural(count, 'record')}`}.`
  return `This deletes ${precision === undefined ? '' : `${precision} `}${countText(count)} of ${plural(total, 'record')}.`
}
