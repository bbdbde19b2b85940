import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { topicSettings } from '../../src/types/topic-settings.ts'
import { PARTITIONS_PER_TOPIC_MAX } from '../../src/types/topic.ts'
import { Button } from '../ui/controls.tsx'
import { countText } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { dateTimeText } from '../ui/time.ts'
import { AddPartitions, ChangeSetting, DeleteTopic, Meaning } from './changes.tsx'
import { settingOf, valueText, type SettingName } from './sentences.ts'
import type { LoadedTopic } from './use-topic.ts'

type Subject = SettingName | 'partitions' | 'delete'

const GROUPS = ['Retention', 'Writes', 'Replication', 'Fixed at creation'] as const

function groupOf(name: SettingName): (typeof GROUPS)[number] {
  if (settingOf(name).isFixed) return 'Fixed at creation'
  if (['retentionMs', 'retentionBytes', 'cleanup', 'onFull'].includes(name)) return 'Retention'
  return ['maxLagMs', 'maxLagSlots', 'minInSync'].includes(name) ? 'Replication' : 'Writes'
}

export function Settings({ topic, onChanged }: { topic: LoadedTopic; onChanged: () => void }) {
  // A dialog keeps the revision that it was opened with, although the page goes on loading newer ones.
  const [open, setOpen] = useState<{ subject: Subject; topic: LoadedTopic }>()
  const onClose = (): void => {
    setOpen(undefined)
    onChanged()
  }
  const button = (subject: Subject, text: string, label: string, look = 'small') => (
    <Button
      look={look}
      needs={['manage', { topic: topic.name }]}
      aria-label={label}
      onClick={() => setOpen({ subject, topic })}
    >
      {text}
    </Button>
  )
  const settingRow = (name: SettingName) => {
    const { default: byDefault, isFixed, doc } = settingOf(name)
    const value = topic.config[name]
    return (
      <Row
        name={name}
        doc={doc}
        value={valueText(name, value)}
        byDefault={valueText(name, byDefault as typeof value)}
      >
        {!isFixed && button(name, 'Change', `Change ${name}`)}
      </Row>
    )
  }
  const { length } = topic.partitions
  const partitionsRow = (
    <Row
      name="partitions"
      doc="Records are ordered within a partition. More partitions spread the load."
      value={countText(length)}
      byDefault="1"
    >
      {length < PARTITIONS_PER_TOPIC_MAX && button('partitions', 'Add', 'Add partitions')}
    </Row>
  )
  return (
    <div class="topic-settings">
      {GROUPS.map((title) => (
        <Group title={title}>
          {title === 'Writes' && partitionsRow}
          {topicSettings.names.filter((name) => groupOf(name) === title).map(settingRow)}
        </Group>
      ))}
      <Section title="Delete this topic">
        <div class="row">
          <p class="grow muted">
            It was created on {dateTimeText(topic.createdAt).replace(/:\d+\.\d+/, '')}. Deleting it also
            deletes its records and consumer groups.
          </p>
          {button('delete', 'Delete topic', 'Delete topic', 'danger')}
        </div>
      </Section>
      {open && <ChangeDialog {...open} onClose={onClose} />}
    </div>
  )
}

function Group({ title, children }: { title: string; children: ComponentChildren }) {
  return (
    <table>
      <thead>
        <tr>
          <th>{title}</th>
          <th>Value</th>
          <th class="wide-only">Default</th>
          <td />
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  )
}

function ChangeDialog({ subject, ...props }: { subject: Subject; topic: LoadedTopic; onClose: () => void }) {
  if (subject === 'delete') return <DeleteTopic {...props} />
  return subject === 'partitions' ? <AddPartitions {...props} /> : <ChangeSetting name={subject} {...props} />
}

interface RowProps {
  name: string
  doc: string
  value: string
  byDefault: string
  children: ComponentChildren
}

function Row({ name, doc, value, byDefault, children }: RowProps) {
  return (
    <tr>
      <th scope="row">
        <code>{name}</code>
        <Meaning doc={doc} />
      </th>
      <td>
        {value === byDefault ? (
          value
        ) : (
          <>
            <b>{value}</b>
            <p class="small faint phone-only">Default: {byDefault}</p>
          </>
        )}
      </td>
      <td class="wide-only faint">{byDefault}</td>
      <td class="action">{children}</td>
    </tr>
  )
}
