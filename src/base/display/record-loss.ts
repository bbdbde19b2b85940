// Counts the records that a change of a topic deletes. The console and the command use the same figures and words in their prompts.
import { cleanupOf, type TopicConfig } from '../topic-settings.ts'
import { plural, withCommas } from './words.ts'

/** A partition as the API describes it. Its figures are missing if no replica has responded. */
interface Partition {
  readonly partition: number
  readonly logStart?: number
  readonly highWatermark?: number
  readonly sizeBytes?: number
  readonly archive?: { readonly archivedBytes: number; readonly backlogBytes: number }
  readonly hasGaps?: boolean
  readonly heldBack?: { readonly since: string; readonly count: number }
}

interface Histogram {
  readonly counts: readonly number[]
  readonly missingPartitions: readonly number[]
}

/** A change that can delete records of a topic. */
export type Deletion =
  | { readonly kind: 'topic' }
  | { readonly kind: 'trim'; readonly partition: number; readonly beforeOffset: number }
  | { readonly kind: 'settings'; readonly config: Partial<TopicConfig> }

/** The records that a change deletes. */
export interface Loss {
  readonly count: number
  /** The number of records before the change. */
  readonly total: number
  /** Set if `count` is an estimate, as for a retention limit, which deletes only whole batches. */
  readonly precision?: 'about' | 'up to'
  /** Partitions whose records could not be counted. */
  readonly unknownCount: number
  /** The counts are of offsets, and compaction or an erasure may have removed some of their records. */
  readonly hasGaps?: boolean
  /** The records held back by open transactions, which may be deleted too. No reader can count them yet. */
  readonly heldCount?: number
}

/** The limits at which a topic deletes its oldest records. */
export function limitsOf({ cleanup, retentionMs, retentionBytes, onFull }: TopicConfig) {
  const trims = cleanup === 'delete' || cleanup === 'compact-delete'
  return {
    ageMs: (trims ? retentionMs : null) ?? Infinity,
    bytes: (trims && onFull === 'trim' ? retentionBytes : null) ?? Infinity,
  }
}

/** The retention limits that are stricter in `after`, or undefined if none is. A topic that is being restored counts as unlimited. */
export function loweredLimits(before: TopicConfig, after: TopicConfig) {
  const [old, { ageMs, bytes }] = [limitsOf(cleanupOf(before)), limitsOf(cleanupOf(after))]
  // A record that is young by one measure of age can be old by the other.
  const isSooner = ageMs < (before.retentionFrom === after.retentionFrom ? old.ageMs : Infinity)
  if (!isSooner && bytes >= old.bytes) return undefined
  return { ageMs: isSooner ? ageMs : Infinity, bytes: bytes < old.bytes ? bytes : Infinity }
}

export function recordsIn({ logStart, highWatermark }: Partition): number | undefined {
  return logStart === undefined || highWatermark === undefined ? undefined : highWatermark - logStart
}

export const hasGapsIn = (partitions: readonly Partition[]): boolean =>
  partitions.some(({ hasGaps }) => hasGaps)

/** The number of records held back by open transactions that began before `beforeMs`. */
export function heldCountIn(partitions: readonly Partition[], beforeMs = Infinity): number {
  const held = partitions.flatMap(({ heldBack }) => heldBack ?? [])
  return held.reduce((sum, { since, count }) => sum + (Date.parse(since) < beforeMs ? count : 0), 0)
}

/** Sums the deleted records over the partitions. `share` returns how many of one partition's records are deleted. */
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

/** Estimates what new retention limits delete. `old` counts the records beyond the age limit. Both limits take the oldest first. */
export function lossAtLimits(partitions: readonly Partition[], bytes: number, old?: Histogram): Loss {
  const bySize = lossIn(partitions, (records, { sizeBytes = 0, archive }) => {
    // With an archive, the limit counts the files and the backlog instead of the disk.
    const keptBytes = archive ? archive.archivedBytes + archive.backlogBytes : sizeBytes
    return keptBytes > bytes ? Math.ceil(records * (1 - bytes / keptBytes)) : 0
  })
  const count = Math.max(bySize.count, old?.counts.reduce((sum, each) => sum + each, 0) ?? 0)
  return {
    count,
    total: Math.max(count, bySize.total),
    precision: 'about',
    unknownCount: Math.max(bySize.unknownCount, old?.missingPartitions.length ?? 0),
  }
}

/** Counts the records that a change would delete at `nowMs`. `histogram` fetches the topic's record counts by time from the API. */
export async function countLoss(
  { partitions, config }: { readonly partitions: readonly Partition[]; readonly config: TopicConfig },
  deletion: Deletion,
  nowMs: number,
  histogram: (query: { from: string; to: string; buckets: number }) => Promise<Histogram>,
): Promise<Loss> {
  const hasGaps = hasGapsIn(partitions)
  if (deletion.kind === 'topic') return { ...lossIn(partitions), hasGaps, heldCount: heldCountIn(partitions) }
  if (deletion.kind === 'trim') {
    const trimmed = partitions.filter(({ partition }) => partition === deletion.partition)
    return { ...lossIn(trimmed, (_, { logStart = 0 }) => deletion.beforeOffset - logStart), hasGaps }
  }
  const after = { ...config, ...deletion.config }
  const limits = loweredLimits(config, after)
  if (limits === undefined) return lossIn([])
  // The histogram knows only append times, and any record may have an older timestamp.
  if (limits.ageMs < Infinity && after.retentionFrom === 'timestamp')
    return { ...lossIn(partitions), precision: 'up to', heldCount: heldCountIn(partitions) }
  const toMs = Math.floor(nowMs - limits.ageMs)
  const old =
    toMs > 0
      ? await histogram({ from: new Date(0).toISOString(), to: new Date(toMs).toISOString(), buckets: 1 })
      : undefined
  // Only a partition's leader reports its archive, without which the size is unknown.
  const needsArchive = config.archive && limits.bytes < Infinity
  const known = partitions.map((each) =>
    needsArchive && !each.archive ? { partition: each.partition } : each,
  )
  const loss = lossAtLimits(known, limits.bytes, old)
  return {
    ...loss,
    hasGaps,
    heldCount: heldCountIn(partitions, limits.bytes < Infinity && loss.count > 0 ? Infinity : toMs),
  }
}

export const isHarmless = (loss: Loss | undefined): boolean =>
  loss?.count === 0 && loss.unknownCount === 0 && !loss.heldCount

export const heldText = (count = 0): string =>
  count === 0 ? '' : ` It may also delete ${plural(count, 'record')} that an open transaction holds back.`

export function lossText(loss: Loss): string {
  return readableLossText(loss) + heldText(loss.heldCount)
}

function readableLossText({ count, total, precision, unknownCount, hasGaps }: Loss): string {
  if (count + unknownCount === 0) return `This deletes no records${precision === 'about' ? ' now' : ''}.`
  if (unknownCount > 0) {
    const known =
      count === 0 || hasGaps || precision === 'up to'
        ? 'may delete records'
        : `deletes ${plural(count, 'record')} or more`
    return `This ${known}: ${plural(unknownCount, 'partition')} cannot be counted now.`
  }
  if (hasGaps === true || precision === 'up to') return `This deletes up to ${plural(count, 'record')}.`
  if (count === total)
    return `This deletes ${count === 1 ? 'the only record' : `all ${plural(count, 'record')}`}.`
  return `This deletes ${precision === undefined ? '' : `${precision} `}${withCommas(count)} of ${plural(total, 'record')}.`
}
