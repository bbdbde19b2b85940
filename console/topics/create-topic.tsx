import { useState } from 'preact/hooks'
import { PARTITIONS_PER_TOPIC_MAX, TOPIC_NAME, TOPIC_NAME_HINT } from '../../src/base/topic.ts'
import { caller } from '../api/caller.ts'
import { api } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { Button, Field, Segmented, TextField } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { Icon } from '../ui/icon.tsx'
import { topicLink } from '../ui/links.ts'
import { go } from '../ui/router.ts'
import { SettingInput } from '../ui/settings/input.tsx'
import { mistakeIn } from '../ui/settings/values.ts'

export const EXAMPLE_NAME = 'orders'

const KEEP = [
  [false, 'every record'],
  [true, 'the latest of each key'],
] as const
const OLD = [
  [false, 'stay on the disks'],
  [true, 'move to the archive'],
] as const

export function CreateTopicButton({ onClick }: { onClick: () => void }) {
  // The name is not known yet, so it is enough that the user may manage some topic.
  const pattern = caller.value?.grants.find((grant) => grant.startsWith('manage:'))?.split(':')[1] ?? '*'
  return (
    <Button look="primary" needs={['manage', { topic: pattern }]} onClick={onClick}>
      <Icon name="plus" size={14} />
      Create topic
    </Button>
  )
}

export function CreateTopic({ onClose }: { onClose: () => void }) {
  const [topic, setTopic] = useState('')
  const [count, setCount] = useState('1')
  const [retentionMs, setRetentionMs] = useState<number | null>(null)
  const [isCompacted, setCompacted] = useState(false)
  const [wantsArchive, setWantsArchive] = useState(false)
  const archive = wantsArchive && !isCompacted
  const cleanup = retentionMs === null ? ('compact' as const) : ('compact-delete' as const)
  const body = {
    partitions: Number(count),
    config: { retentionMs, ...(isCompacted && { cleanup }), ...(archive && { archive }) },
  }
  const isName = TOPIC_NAME.test(topic)
  const create = async (): Promise<void> => {
    await api.PUT('/v1/topics/{topic}', {
      params: { path: { topic }, header: { 'if-none-match': '*' } },
      body,
    })
    go(topicLink(topic))
  }
  return (
    <Confirm
      title="Create a topic"
      verb="Create"
      command={curlFor(`PUT /v1/topics/${isName ? topic : EXAMPLE_NAME}`, body)}
      isInvalid={!isName || mistakeIn('retentionMs', retentionMs) !== undefined}
      act={create}
      onClose={onClose}
    >
      <TextField
        label="Name"
        autofocus
        placeholder={EXAMPLE_NAME}
        mistake={topic !== '' && !isName && TOPIC_NAME_HINT}
        value={topic}
        onChange={setTopic}
      />
      <PartitionsField
        min={1}
        hint={`Records are ordered within each one. You ${isCompacted ? 'cannot' : 'can'} add more later.`}
        value={count}
        onChange={setCount}
      />
      <ChoiceField label="Keep" options={KEEP} value={isCompacted} onChange={setCompacted} />
      <div class="field">
        <span>Retention</span>
        <SettingInput
          name="retentionMs"
          label="Retention"
          value={retentionMs}
          onChange={(value) => setRetentionMs(value as number | null)}
        />
      </div>
      {!isCompacted && (
        <ChoiceField label="Old records" options={OLD} value={wantsArchive} onChange={setWantsArchive} />
      )}
    </Confirm>
  )
}

function ChoiceField(props: Parameters<typeof Segmented<boolean>>[0]) {
  return (
    <div class="field">
      <span>{props.label}</span>
      <div>
        <Segmented {...props} />
      </div>
    </div>
  )
}

interface PartitionsFieldProps {
  min: number
  hint: string
  value: string
  onChange: (value: string) => void
}

export function PartitionsField({ min, hint, value, onChange }: PartitionsFieldProps) {
  return (
    <Field label="Partitions" hint={hint}>
      <input
        class="input"
        type="number"
        required
        min={min}
        max={PARTITIONS_PER_TOPIC_MAX}
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </Field>
  )
}
