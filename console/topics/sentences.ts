import { archiveTotals } from '../../src/base/display/archive-state.ts'
import { listText, plural } from '../../src/base/display/words.ts'
import { inSyncNeeded } from '../../src/base/majority.ts'
import {
  archiveWithinMsOf,
  cleanupOf,
  hasKeyIndex,
  isCompacted,
  localRetentionOf,
  type TopicConfig,
} from '../../src/base/topic-settings.ts'
import type { Schemas } from '../api/types.ts'
import { bytesText, countText } from '../ui/format.ts'
import { hasGapsIn, limitsOf, loweredLimits, recordsIn } from '../../src/base/display/record-loss.ts'
import { amountText } from '../ui/settings/units.ts'

/** Describes a topic's retention, such as "forever", "7 days or 1 GB", "latest per key" or "latest per key, 7 days". */
export function retentionText(config: TopicConfig): string {
  const limits = limitsText(config)
  return isCompacted(config) ? `latest per key${limits && `, ${limits}`}` : limits || 'forever'
}

function limitsText(config: TopicConfig): string {
  const { ageMs, bytes } = limitsOf(config)
  const limits = [
    ...(ageMs === Infinity ? [] : [amountText('retentionMs', ageMs)]),
    ...(bytes === Infinity ? [] : [amountText('retentionBytes', bytes)]),
  ]
  return limits.join(' or ')
}

/** If the topic's other settings leave this one without effect, a sentence that says why. */
export function whyUnused(name: keyof TopicConfig, config: TopicConfig): string | undefined {
  const { cleanup, onFull } = config
  if (/^(local|archiveWithin)/.test(name))
    return config.archive ? undefined : 'No effect while archive is off.'
  const keepsAll = cleanup === 'none' || cleanup === 'compact'
  const isUnused = /^(compact|tombstone)/.test(name)
    ? !isCompacted(config)
    : keepsAll && (name === 'retentionMs' || (name === 'retentionBytes' && onFull === 'trim'))
  if (!isUnused) return undefined
  return `No effect while cleanup is ${cleanup}${name === 'retentionBytes' ? ' and onFull is trim' : ''}.`
}

/** What a change would destroy or stop, if anything. */
export function warningOf(before: TopicConfig, after: TopicConfig): string | undefined {
  if (after.closed && !before.closed)
    return 'Producers will get the error topic-closed. Reads end after the last record.'
  const sentences = [
    before.origin !== null &&
      after.origin === null &&
      'The topic keeps what has been restored so far, and the restore cannot continue.',
    after.archive &&
      !before.archive &&
      'Readers of the archive’s bucket or folder need no grant for these records. The archive cannot be turned off while it has files.',
    compactionWarning(before, after),
    limitsWarning(before, after),
    indexWarning(before, after),
  ]
  return sentences.filter(Boolean).join(' ') || undefined
}

function startsCompaction(before: TopicConfig, after: TopicConfig): boolean {
  return isCompacted(cleanupOf(after)) && !isCompacted(cleanupOf(before))
}

function compactionWarning(before: TopicConfig, after: TopicConfig): string | undefined {
  if (!startsCompaction(before, after)) return undefined
  return 'Of each key, all records but the latest will be deleted permanently. Producers will get the error key-required for a record without a key.'
}

function indexWarning(before: TopicConfig, after: TopicConfig): string | undefined {
  if (hasKeyIndex(before) === hasKeyIndex(after)) return undefined
  return hasKeyIndex(after)
    ? 'The topic can get no more partitions, and rejects a record in a partition that is not its key’s.'
    : 'Reads of latest values and conditional writes will get the error key-index-required.'
}

function limitsWarning(before: TopicConfig, after: TopicConfig): string | undefined {
  const lowered = loweredLimits(before, after)
  if (lowered === undefined) return undefined
  const { ageMs, bytes } = lowered
  const deleted = [
    ...(ageMs < Infinity ? [`older than ${amountText('retentionMs', ageMs)}`] : []),
    ...(bytes < Infinity
      ? [`beyond the newest ${amountText('retentionBytes', bytes)} of each partition`]
      : []),
  ]
  return `Records ${deleted.join(' or ')} will be deleted. This cannot be undone.`
}

/** "2.7 MiB", or "2.7 MiB on disk and 1.2 GiB archived". */
export function sizeText(
  bytes: number,
  archivedBytes: number | undefined,
  isArchived = Boolean(archivedBytes),
): string {
  return `${bytesText(bytes)}${isArchived ? ' on disk' : ''}${archivedBytes ? ` and ${bytesText(archivedBytes)} archived` : ''}`
}

/** When the records of a topic with an archive reach it, and when they leave the disks. */
export function archivingText(config: TopicConfig): string {
  if (!config.archive) return 'The archive is off, and gets no new records.'
  const { retentionMs, retentionBytes } = localRetentionOf(config)
  const size =
    retentionBytes === null ? '' : `, or beyond ${amountText('retentionBytes', retentionBytes)} per partition`
  return `Records are archived within ${amountText('retentionMs', archiveWithinMsOf(config))}. Archived records leave the brokers’ disks at the age of ${amountText('retentionMs', retentionMs!)}${size}, and stay readable.`
}

/** Describes a topic's size, such as "25,473 records in 6 partitions, 2.7 MiB". */
function contentsText({ partitions, config }: Schemas['Topic']): string {
  const where = plural(partitions.length, 'partition')
  if (partitions.some((partition) => recordsIn(partition) === undefined)) return where
  const records = partitions.reduce((sum, partition) => sum + recordsIn(partition)!, 0)
  const { localBytes: bytes = 0, archivedBytes } = archiveTotals(partitions)
  const bound = hasGapsIn(partitions) && records > 0 ? 'Up to ' : ''
  return `${bound}${plural(records, 'record')} in ${where}${records === 0 ? '' : `, ${sizeText(bytes, archivedBytes, config.archive)}`}`
}

export function summaryOf(topic: Schemas['Topic']): string {
  const { ageMs, bytes } = limitsOf(topic.config)
  const preposition = ageMs < Infinity ? 'for ' : bytes < Infinity ? 'up to ' : ''
  const kept = `kept ${preposition}${limitsText(topic.config) || 'forever'}${bytes < Infinity ? ' per partition' : ''}`
  const joint = isCompacted(topic.config) ? '. The latest record of each key is ' : ', '
  return `${contentsText(topic)}${joint}${kept}.${topic.config.closed ? ' The topic is closed to new records.' : ''}`
}

/** Which partitions accept no records, and why. `full` lists the brokers whose disks are nearly full. */
export function stoppedText(
  { partitions, config }: Schemas['Topic'],
  full: readonly string[],
): string | undefined {
  const bytesMax = (config.onFull === 'reject' ? config.retentionBytes : null) ?? Infinity
  const causeOf = ({ leader, replicas, inSync, sizeBytes = 0 }: Schemas['Partition']): string | undefined => {
    if (leader === undefined) return 'no leader'
    if (inSync !== undefined && inSync.length < inSyncNeeded(replicas.length, config.minInSync))
      return 'too few replicas in sync'
    if (full.includes(leader)) return 'a leader whose disk is nearly full'
    return sizeBytes >= bytesMax ? 'reached retentionBytes' : undefined
  }
  const causes = [...new Set(partitions.flatMap((partition) => causeOf(partition) ?? []))]
  const sentences = causes.map((cause) => {
    const numbers = partitions.flatMap((each) => (causeOf(each) === cause ? String(each.partition) : []))
    if (numbers.length === 1) return `Partition ${numbers[0]} has ${cause}, so it accepts no records.`
    const which =
      numbers.length > 3 ? `${countText(numbers.length)} partitions` : `Partitions ${listText(numbers)}`
    return `${which} have ${cause}, so they accept no records.`
  })
  return sentences.join(' ') || undefined
}
