import type { Setting } from '../../src/types/settings.ts'
import { TOPIC_SETTINGS, type TopicConfig } from '../../src/types/topic-settings.ts'
import type { Schemas } from '../api/types.ts'
import { bytesText, countText, listText, plural } from '../ui/format.ts'
import { amountText } from './units.ts'

export type SettingName = keyof TopicConfig
export type SettingValue = TopicConfig[SettingName]
type Partition = Schemas['Partition']

export function settingOf(name: SettingName): Setting {
  return TOPIC_SETTINGS[name]
}

export function valueText(name: SettingName, value: SettingValue): string {
  if (value === null) return settingOf(name).nullMeans ?? ''
  if (typeof value === 'boolean') return value ? 'yes' : 'no'
  return typeof value === 'number' ? amountText(name, value) : value
}

/** Why the broker would reject a number, in the units that the user sees. */
export function mistakeIn(name: SettingName, value: SettingValue): string | undefined {
  const setting = settingOf(name)
  if (setting.kind !== 'number' || typeof value !== 'number') return undefined
  if (!Number.isInteger(value)) return 'Enter a whole number.'
  if (value < setting.min) return `The minimum is ${amountText(name, setting.min)}.`
  return value > setting.max ? `The maximum is ${amountText(name, setting.max)}.` : undefined
}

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
