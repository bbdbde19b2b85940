import { useState } from 'preact/hooks'
import { GRANT } from '../../src/services/access/grants.ts'
import { caller } from '../api/caller.ts'
import { api, body, etagOf } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { useQuery } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { Confirm } from '../ui/dialog.tsx'
import { durationText } from '../ui/format.ts'
import { ProblemNote, Waiting } from '../ui/states.tsx'
import { Grants, GrantsEditor } from './grants.tsx'
import { EndingWork } from './owned-work.tsx'
import { grantsOf, permissionsOf, type Permission } from './rights.ts'
import { behindText, lockoutText } from './sentences.ts'

type Key = Schemas['ApiKey']

/** Loads one access key. Unlike the list of keys, this request asks every broker, and so reports when the key was last used. */
export function useKey(id: string, everyMs?: number) {
  const load = async (signal: AbortSignal) => {
    const { data, response } = await api.GET('/v1/api-keys/{apiKey}', {
      params: { path: { apiKey: id } },
      signal,
    })
    return { ...data!, etag: etagOf(response) }
  }
  return useQuery(id, load, everyMs)
}

export const isOwn = ({ id }: Key): boolean => caller.value?.principal === `api-key:${id}`

export function agoText(time: string): string {
  const ms = clusterNowMs() - Date.parse(time)
  return ms < 60_000 ? 'just now' : `${durationText(Math.round(ms / 1_000) * 1_000)} ago`
}

interface KeyChangeProps {
  subject: Key
  all: readonly Key[]
  /** Called with a sentence that describes the result of the change. */
  onDone: (text: string) => void
  onClose: () => void
}

export function RevokeKey({ subject, all, onDone, onClose }: KeyChangeProps) {
  const { id, name, grants } = subject
  const details = useKey(id).data
  const warning = lockoutText(subject, all, clusterNowMs())
  const revoke = async (): Promise<void> => {
    const revoked = await body(api.DELETE('/v1/api-keys/{apiKey}', { params: { path: { apiKey: id } } }))
    onDone(
      `The API key ${name} is revoked. ${behindText(revoked, 'accepts the API key') ?? 'Every broker rejects it.'}`,
    )
  }
  return (
    <Confirm
      title={`Revoke ${name}`}
      verb="Revoke"
      name={name}
      command={curlFor(`DELETE /v1/api-keys/${id}`)}
      act={revoke}
      onClose={onClose}
    >
      <p class="muted">
        The key <code>{id}</code> may <Grants grants={grants} />
      </p>
      <div class="note trouble">
        <b>
          {isOwn(subject)
            ? 'You are logged in with this API key.'
            : details === undefined
              ? 'It may be in use.'
              : details.lastUsedAt === undefined
                ? 'No running broker has seen it in use.'
                : `It was last used ${agoText(details.lastUsedAt)}.`}
        </b>
        <p>
          The API key and its tokens stop working at once, and their connections end. This cannot be undone.
        </p>
      </div>
      <EndingWork owner={`api-key:${id}`} />
      {warning && <p class="note attention">{warning}</p>}
    </Confirm>
  )
}

export function ChangeKey({ subject, all, onDone, onClose }: KeyChangeProps) {
  const { id, name } = subject
  // The form's values and the If-Match ETag come from one response, so saving cannot undo a change that the user has not seen.
  const { data: current, problem } = useKey(id)
  const [edited, setEdited] = useState<{ permissions: readonly Permission[]; etag: string }>()
  const { permissions, etag } = edited ?? {
    permissions: permissionsOf((current ?? subject).grants),
    etag: current?.etag,
  }
  const change = { grants: grantsOf(permissions) }
  const isValid = edited !== undefined && change.grants.every((grant) => GRANT.test(grant))
  const warning = lockoutText(subject, all, clusterNowMs(), change.grants)
  const alter = async (): Promise<void> => {
    const params = { path: { apiKey: id }, header: { 'if-match': etag! } }
    const changed = await body(api.PATCH('/v1/api-keys/{apiKey}', { params, body: change }))
    onDone(`The API key ${name} has its new rights. ${behindText(changed, 'applies the old ones') ?? ''}`)
  }
  return (
    <Confirm
      title={`Change the rights of ${name}`}
      verb="Change"
      command={isValid ? curlFor(`PATCH /v1/api-keys/${id}`, change, { 'If-Match': etag }) : undefined}
      isInvalid={!isValid}
      act={alter}
      onClose={onClose}
    >
      {etag === undefined ? (
        problem ? (
          <ProblemNote problem={problem} />
        ) : (
          <Waiting lines={2} />
        )
      ) : (
        <GrantsEditor permissions={permissions} onChange={(next) => setEdited({ permissions: next, etag })} />
      )}
      <p class="muted">
        The secret stays the same. The change also applies to its tokens and open connections.
      </p>
      {warning && <p class="note attention">{warning}</p>}
    </Confirm>
  )
}
