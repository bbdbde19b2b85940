import type { ComponentProps } from 'preact'
import { useState } from 'preact/hooks'
import { compactsMore, type TopicConfig } from '../../src/base/topic-settings.ts'
import { api } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Confirm } from '../ui/dialog.tsx'
import { countText } from '../ui/format.ts'
import { ROOT } from '../ui/links.ts'
import { loweredLimits } from '../../src/base/display/record-loss.ts'
import { LossNote, useLoss } from '../ui/loss-note.tsx'
import { go } from '../ui/router.ts'
import { Difference, SettingEditor } from '../ui/settings/editor.tsx'
import { mistakeIn, type SettingValue } from '../ui/settings/values.ts'
import { PartitionsField } from './create-topic.tsx'
import { warningOf, whyUnused } from './sentences.ts'
import type { LoadedTopic } from './use-topic.ts'

interface ChangeProps {
  topic: LoadedTopic
  onClose: () => void
}

export function ChangeSetting({
  name,
  topic,
  onClose,
}: ChangeProps & { name: Exclude<keyof TopicConfig, 'schema'> }) {
  const before = topic.config[name]
  const [value, setValue] = useState<SettingValue>(before)
  const isChanged = value !== before && mistakeIn(name, value) === undefined
  const config = { [name]: isChanged ? value : before }
  const after = { ...topic.config, ...config }
  const warning = warningOf(topic.config, after) ?? whyUnused(name, after)
  const deletes = loweredLimits(topic.config, after) !== undefined
  const loss = useLoss(topic.name, deletes ? { kind: 'settings', config } : undefined, clusterNowMs)
  return (
    <Patch
      title={`Change ${name} of ${topic.name}`}
      verb="Change"
      topic={topic}
      change={{ config }}
      name={loss.needsName || compactsMore(topic.config, after) ? topic.name : undefined}
      isInvalid={!isChanged || loss.isCounting}
      onClose={onClose}
    >
      <SettingEditor name={name} before={before} value={value} onChange={setValue} />
      {deletes && <LossNote loss={loss}>{warning}</LossNote>}
      {warning && !deletes && (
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
  const loss = useLoss(name, { kind: 'topic' }, clusterNowMs)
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
      <LossNote loss={loss}>
        The topic and its schedules, consumer groups and webhooks are deleted too. This cannot be undone.
      </LossNote>
    </Confirm>
  )
}

type PatchProps = Omit<ComponentProps<typeof Confirm>, 'act'> & {
  topic: LoadedTopic
  change: Schemas['TopicChange']
}

export function Patch({ topic: { name, etag }, change, ...rest }: PatchProps) {
  const params = { path: { topic: name }, header: { 'if-match': etag } }
  return (
    <Confirm
      {...rest}
      command={curlFor(`PATCH /v1/topics/${name}`, change, { 'If-Match': etag })}
      act={() => api.PATCH('/v1/topics/{topic}', { params, body: change })}
    />
  )
}
