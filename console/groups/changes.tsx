import type { ComponentProps } from 'preact'
import { useState } from 'preact/hooks'
import { webhookNameOf } from '../../src/services/groups/port/name.ts'
import type { GroupConfig } from '../../src/services/groups/port/settings.ts'
import { api } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { Confirm } from '../ui/dialog.tsx'
import { ROOT } from '../ui/links.ts'
import { go } from '../ui/router.ts'
import { SettingEditor } from '../ui/settings/editor.tsx'
import { mistakeIn, type SettingValue } from '../ui/settings/values.ts'
import { Seek } from './seek.tsx'
import { hasWorkers } from './state.ts'
import { addressOf, type LoadedGroup } from './use-group.ts'

export type Change =
  | { readonly kind: 'pause' | 'delete' }
  | { readonly kind: 'seek'; readonly offsets?: string }
  | { readonly kind: 'remove'; readonly member: string }
  | { readonly kind: 'set'; readonly name: keyof GroupConfig }

/** For the parts of the screen whose buttons open a dialog. */
export interface ChangeProps {
  group: LoadedGroup
  onChange: (change: Change) => void
}

interface DialogProps {
  group: LoadedGroup
  onClose: () => void
}

export function ChangeDialog({
  change,
  onResult,
  ...props
}: DialogProps & { change: Change; onResult: (text: string) => void }) {
  if (change.kind === 'seek') return <Seek {...props} offsets={change.offsets} onResult={onResult} />
  if (change.kind === 'remove') return <RemoveMember {...props} member={change.member} />
  if (change.kind === 'set') return <ChangeSetting {...props} name={change.name} />
  return change.kind === 'pause' ? <Pause {...props} /> : <DeleteGroup {...props} />
}

function Pause(props: DialogProps) {
  const { name, heldUntil, kafka } = props.group
  // A hold can begin or end while the dialog is open, which must not reverse what its button does.
  const [paused] = useState(props.group.paused || heldUntil !== undefined)
  const verb = paused ? 'Resume' : 'Pause'
  const webhook = webhookNameOf(name)
  return (
    <Patch {...props} title={`${verb} ${webhook ?? name}`} verb={verb} change={{ paused: !paused }}>
      <p>
        {paused
          ? `${webhook ? 'The receiver gets' : 'The workers get'} records again, from where the group stopped.`
          : `${webhook ? 'The receiver gets' : 'The workers get'} no further records, but can finish those that are running. Retention does not wait for a paused group.`}
      </p>
      {!paused && kafka === 'offsets' && (
        <p class="note attention">Kafka’s classic consumers ignore a pause, so stop them instead.</p>
      )}
    </Patch>
  )
}

function ChangeSetting({ name, ...props }: DialogProps & { name: keyof GroupConfig }) {
  const before = props.group.config[name]
  const [value, setValue] = useState<SettingValue>(before)
  const isChanged = value !== before && mistakeIn(name, value) === undefined
  const config = { [name]: isChanged ? value : before }
  return (
    <Patch {...props} title={`Change ${name}`} verb="Change" change={{ config }} isInvalid={!isChanged}>
      <SettingEditor name={name} before={before} value={value} onChange={setValue} />
    </Patch>
  )
}

function RemoveMember({ group, member, onClose }: DialogProps & { member: string }) {
  const { url, path } = addressOf(group)
  return (
    <Confirm
      title={`Remove ${member}`}
      verb="Remove"
      command={curlFor(`DELETE ${url}/members/${encodeURIComponent(member)}`)}
      act={() =>
        api.DELETE('/v1/topics/{topic}/groups/{group}/members/{member}', {
          params: { path: { ...path, member } },
        })
      }
      onClose={onClose}
    >
      <p>Its partitions go to the other members. If its process is still running, it can join again.</p>
    </Confirm>
  )
}

function DeleteGroup({ group, onClose }: DialogProps) {
  const { name, topic, etag } = group
  const { url, path } = addressOf(group)
  const remove = async (): Promise<void> => {
    await api.DELETE('/v1/topics/{topic}/groups/{group}', { params: { path, header: { 'if-match': etag } } })
    go(`${ROOT}groups`, { replace: true })
  }
  return (
    <Confirm
      title={`Delete ${name}`}
      verb="Delete"
      name={name}
      command={curlFor(`DELETE ${url}`, undefined, { 'If-Match': etag })}
      act={remove}
      onClose={onClose}
    >
      <p>
        The cluster forgets which records of <b>{topic}</b> this group has finished or parked. It cannot be
        undone.
      </p>
      {hasWorkers(group) && (
        <p class="note attention">
          Stop its workers first. A worker that starts over can create the group again, and then gets all
          records again.
        </p>
      )}
    </Confirm>
  )
}

type PatchProps = Omit<ComponentProps<typeof Confirm>, 'act'> & {
  group: LoadedGroup
  change: Schemas['GroupChange']
}

function Patch({ group, change, ...rest }: PatchProps) {
  const { url, path } = addressOf(group)
  const params = { path, header: { 'if-match': group.etag } }
  return (
    <Confirm
      {...rest}
      command={curlFor(`PATCH ${url}`, change, { 'If-Match': group.etag })}
      act={() => api.PATCH('/v1/topics/{topic}/groups/{group}', { params, body: change })}
    />
  )
}
