import type { TopicConfig } from '../../src/types/topic-settings.ts'
import type { Schemas } from '../api/types.ts'
import { bytesText, countText, listText, plural } from '../ui/format.ts'
import { amountText } from '../ui/settings/units.ts'

type Partition = Schemas['Partition']

/** The limits at which a topic deletes its oldest records. */
function limitsOf({ cleanup, retentionMs, retentionBytes, onFull }: TopicConfig) {
  const trims = cleanup !== 'none'
  return {
    ageMs: (trims ? retentionMs : null) ?? Infinity,
    bytes: (trims && onFull === 'trim' ? retentionBytes : null) ?? Infinity,
  }
}

/** forever, 7 days, 1 GB, or 7 days or 1 GB */
export function retentionText(config: TopicConfig): string {
  const { ageMs, bytes } = limitsOf(config)
  const limits = [
    ...(ageMs === Infinity ? [] : [amountText('retentionMs', ageMs)]),
    ...(bytes === Infinity ? [] : [amountText('retentionBytes', bytes)]),
  ]
  return limits.join(' or ') || 'forever'
}

/** What a change would destroy or stop, if anything. */
export function warningOf(before: TopicConfig, after: TopicConfig): string | undefined {
  const [old, { ageMs, bytes }] = [limitsOf(before), limitsOf(after)]
  if (after.closed && !before.closed) return 'Producers will get the error topic-closed. Reads continue.'
  const deleted = [
    ...(ageMs < old.ageMs ? [`older than ${amountText('retentionMs', ageMs)}`] : []),
    ...(bytes < old.bytes
      ? [`beyond the newest ${amountText('retentionBytes', bytes)} of each partition`]
      : []),
  ]
  return deleted.length === 0
    ? undefined
    : `Records ${deleted.join(' or ')} will be deleted. This cannot be undone.`
}

export function recordsIn({ logStart, highWatermark }: Partition): number | undefined {
  return logStart === undefined || highWatermark === undefined ? undefined : highWatermark - logStart
}

/** 25,473 records in 6 partitions, 2.7 MB */
export function contentsText({ partitions }: Schemas['Topic']): string {
  const where = plural(partitions.length, 'partition')
  if (partitions.some((partition) => recordsIn(partition) === undefined)) return where
  const records = partitions.reduce((sum, partition) => sum + recordsIn(partition)!, 0)
  const bytes = partitions.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0)
  return `${plural(records, 'record')} in ${where}${records === 0 ? '' : `, ${bytesText(bytes)}`}`
}

export function summaryOf(topic: Schemas['Topic']): string {
  const { ageMs, bytes } = limitsOf(topic.config)
  const preposition = ageMs < Infinity ? 'for ' : bytes < Infinity ? 'up to ' : ''
  const kept = `kept ${preposition}${retentionText(topic.config)}${bytes < Infinity ? ' per partition' : ''}`
  return `${contentsText(topic)}, ${kept}.${topic.config.closed ? ' The topic is closed to new records.' : ''}`
}

export function leaderlessText({ partitions }: Schemas['Topic']): string | undefined {
  const numbers = partitions.flatMap(({ leader, partition }) =>
    leader === undefined ? [String(partition)] : [],
  )
  if (numbers.length === 0) return undefined
  if (numbers.length === 1) return `Partition ${numbers[0]} has no leader, so it accepts no records.`
  const which =
    numbers.length > 3 ? `${countText(numbers.length)} partitions` : `Partitions ${listText(numbers)}`
  return `${which} have no leader, so they accept no records.`
}
