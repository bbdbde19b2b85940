import { useState } from 'preact/hooks'
import { hasKeyIndex, topicSettings, type TopicConfig } from '../../src/base/topic-settings.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../src/base/topic.ts'
import { Button } from '../ui/controls.tsx'
import { countText } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { docsLink } from '../ui/links.ts'
import { Row, SettingRow, SettingsTable } from '../ui/settings/table.tsx'
import { settingOf } from '../ui/settings/values.ts'
import { dateTimeText } from '../ui/time.ts'
import { AddPartitions, ChangeSetting, DeleteTopic } from './changes.tsx'
import { Erasures } from './erasures.tsx'
import { ChangeSchema, SchemaSection } from './schema.tsx'
import { whyUnused } from './sentences.ts'
import type { LoadedTopic } from './use-topic.ts'

type SettingName = Exclude<keyof TopicConfig, 'schema'>
type Subject = SettingName | 'schema' | 'partitions' | 'delete'

const ROWS = topicSettings.names.filter((name) => name !== 'schema')
const GROUPS = ['Retention', 'Archive', 'Keys', 'Writes', 'Replication', 'Fixed at creation'] as const

/** The section of the settings page that shows a setting. Undefined for an internal setting, which is hidden. */
function groupOf(name: SettingName, { origin }: TopicConfig): (typeof GROUPS)[number] | undefined {
  if (name === 'kafkaSettings' || (name === 'origin' && origin === null)) return undefined
  if (settingOf(name).isFixed) return 'Fixed at creation'
  if (['retentionMs', 'retentionFrom', 'retentionBytes', 'cleanup', 'onFull'].includes(name))
    return 'Retention'
  if (/^(archive|local)/.test(name)) return 'Archive'
  if (['keyIndex', 'keyPlacement', 'compactAfterMs', 'compactWithinMs', 'tombstoneMs'].includes(name))
    return 'Keys'
  return ['maxLagMs', 'maxLagSlots', 'minInSync', 'leaderDomains'].includes(name) ? 'Replication' : 'Writes'
}

export function Settings({ topic, onChanged }: { topic: LoadedTopic; onChanged: () => void }) {
  // A dialog keeps the version of the topic (and its ETag) that it was opened with, while the page goes on loading newer ones.
  const [open, setOpen] = useState<{ subject: Subject; topic: LoadedTopic }>()
  const onClose = (): void => {
    setOpen(undefined)
    onChanged()
  }
  const needs = ['manage', { topic: topic.name }] as const
  const button = (subject: Subject, text: string, label: string, look = 'small') => (
    <Button look={look} needs={needs} aria-label={label} onClick={() => setOpen({ subject, topic })}>
      {text}
    </Button>
  )
  const settingRow = (name: SettingName) => {
    const isImplied = name === 'keyIndex' && hasKeyIndex({ ...topic.config, keyIndex: false })
    return (
      <SettingRow
        name={name}
        value={isImplied || topic.config[name]}
        note={isImplied ? `Because cleanup is ${topic.config.cleanup}.` : whyUnused(name, topic.config)}
        needs={needs}
        onChange={isImplied ? undefined : () => setOpen({ subject: name, topic })}
      />
    )
  }
  const { length } = topic.partitions
  const partitionsRow = (
    <Row
      name="partitions"
      doc={`Records are ordered within a partition. ${hasKeyIndex(topic.config) ? 'The key index fixes their number.' : 'More partitions spread the load.'}`}
      value={countText(length)}
      byDefault="1"
    >
      {length < PARTITIONS_PER_TOPIC_MAX &&
        !hasKeyIndex(topic.config) &&
        button('partitions', 'Add', 'Add partitions')}
    </Row>
  )
  return (
    <div class="topic-settings">
      <SchemaSection topic={topic} action={button('schema', 'Change', 'Change the schema')} />
      {GROUPS.map((title) => (
        <SettingsTable title={title}>
          {title === 'Writes' && partitionsRow}
          {ROWS.filter((name) => groupOf(name, topic.config) === title).map(settingRow)}
        </SettingsTable>
      ))}
      <Erasures topic={topic.name} />
      <Section title="Delete this topic">
        <div class="row">
          <p class="grow muted">
            It was created on {dateTimeText(topic.createdAt).replace(/:\d+\.\d+/, '')}. Deleting it also
            deletes its records, schedules, consumer groups and webhooks. Only{' '}
            <a href={docsLink('backup')}>a backup</a> can bring them back.
          </p>
          {button('delete', 'Delete topic', 'Delete topic', 'danger')}
        </div>
      </Section>
      {open && <ChangeDialog {...open} onClose={onClose} />}
    </div>
  )
}

function ChangeDialog({ subject, ...props }: { subject: Subject; topic: LoadedTopic; onClose: () => void }) {
  if (subject === 'schema') return <ChangeSchema {...props} />
  if (subject === 'delete') return <DeleteTopic {...props} />
  return subject === 'partitions' ? <AddPartitions {...props} /> : <ChangeSetting name={subject} {...props} />
}
