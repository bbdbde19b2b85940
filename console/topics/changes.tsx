import type { ComponentProps } from 'preact'
import { useState } from 'preact/hooks'
import type { TopicConfig } from '../../src/types/topic-settings.ts'
import { api } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { Confirm } from '../ui/dialog.tsx'
import { countText } from '../ui/format.ts'
import { ROOT } from '../ui/links.ts'
import { go } from '../ui/router.ts'
import { Difference, SettingEditor } from '../ui/settings/editor.tsx'
import { mistakeIn, type SettingValue } from '../ui/settings/values.ts'
import { PartitionsField } from './create-topic.tsx'
import { contentsText, warningOf } from './sentences.ts'
import type { LoadedTopic } from './use-topic.ts'

interface ChangeProps {
  topic: LoadedTopic
  onClose: () => void
}

export function ChangeSetting({ name, topic, onClose }: ChangeProps & { name: keyof TopicConfig }) {
  const before = topic.config[name]
  const [value, setValue] = useState<SettingValue>(before)
  const isChanged = value !== before && mistakeIn(name, value) === undefined
  const warning = isChanged && warningOf(topic.config, { ...topic.config, [name]: value })
  return (
    <Patch
      title={`Change ${name}`}
      verb="Change"
      topic={topic}
      change={{ config: { [name]: isChanged ? value : before } }}
      isInvalid={!isChanged}
      onClose={onClose}
    >
      <SettingEditor name={name} before={before} value={value} onChange={setValue} />
      {warning && (
        <p class="note attention" role="alert">
          {warning}
        </p>
      )}
    </Patch>
  )
}

export function AddPartitions({ topic, onClose }: ChangeProps) {
  const { length } = topic.partitions
  const [count, setCount] = useState(String(length + 1))
  const partitions = Number(count)
  return (
    <Patch
      title={`Add partitions to ${topic.name}`}
      verb="Add"
      topic={topic}
      change={{ partitions }}
      onClose={onClose}
    >
      <PartitionsField min={length + 1} hint="The new total." value={count} onChange={setCount} />
      <Difference
        before={countText(length)}
        after={partitions > length ? countText(partitions) : undefined}
      />
      <p class="note attention">
        Keys will map to other partitions, so new records of a key may be read before older ones. Partitions
        cannot be removed.
      </p>
    </Patch>
  )
}

export function DeleteTopic({ topic, onClose }: ChangeProps) {
  const { name, etag } = topic
  const remove = async (): Promise<void> => {
    await api.DELETE('/v1/topics/{topic}', {
      params: { path: { topic: name }, header: { 'if-match': etag } },
    })
    go(`${ROOT}topics`, { replace: true })
  }
  const command = curlFor(`DELETE /v1/topics/${name}`, undefined, { 'If-Match': etag })
  return (
    <Confirm
      title={`Delete ${name}`}
      verb="Delete"
      name={name}
      command={command}
      act={remove}
      onClose={onClose}
    >
      <p>
        This deletes <b>{contentsText(topic)}</b>, and all consumer groups of the topic. It cannot be undone.
      </p>
    </Confirm>
  )
}

type PatchProps = Omit<ComponentProps<typeof Confirm>, 'act'> & {
  topic: LoadedTopic
  change: Schemas['TopicChange']
}

function Patch({ topic: { name, etag }, change, ...rest }: PatchProps) {
  const params = { path: { topic: name }, header: { 'if-match': etag } }
  return (
    <Confirm
      {...rest}
      command={curlFor(`PATCH /v1/topics/${name}`, change, { 'If-Match': etag })}
      act={() => api.PATCH('/v1/topics/{topic}', { params, body: change })}
    />
  )
}
