import { useState } from 'preact/hooks'
import { sh } from '../../src/base/codec/shell-word.ts'
import { GRANT } from '../../src/services/access/grants.ts'
import { KEY_NAME } from '../../src/services/access/principal.ts'
import { caller, logIn } from '../api/caller.ts'
import { api, body } from '../api/client.ts'
import { currentBroker } from '../api/connection.ts'
import { curlFor } from '../api/curl.ts'
import type { Schemas } from '../api/types.ts'
import { clusterNowMs } from '../ui/clock.ts'
import { CodeLine, Segmented, TextField } from '../ui/controls.tsx'
import { Confirm, lastingDialog, SecretDialog } from '../ui/dialog.tsx'
import { Grants, GrantsEditor, NEW_PERMISSION } from './grants.tsx'
import { EndingWork } from './owned-work.tsx'
import { grantsOf, type Permission } from './rights.ts'
import { behindText, firstCommand } from './sentences.ts'

const DAY_MS = 86_400_000
const LIFETIMES = [
  [0, 'Never'],
  [30, '30 days'],
  [90, '90 days'],
  [365, '1 year'],
] as const
const NAME_HINT = 'A name has up to 64 letters, digits and . _ @ -, and begins with a letter or a digit.'

export function CreateKey({ names, onClose }: { names: readonly string[]; onClose: () => void }) {
  // The first key turns on access control, so it always gets `admin`. Any other grant would lock its creator out.
  const [isFirst] = useState(caller.value?.isOpen === true)
  const [name, setName] = useState(isFirst ? 'ops' : '')
  const [permissions, setPermissions] = useState<readonly Permission[]>([NEW_PERMISSION])
  const [days, setDays] = useState<number>(0)
  const [openedMs] = useState(clusterNowMs)
  const grants = isFirst ? ['admin'] : grantsOf(permissions)
  const expiry = days === 0 ? {} : { expiresAt: new Date(openedMs + days * DAY_MS).toISOString() }
  const spec = { name, grants, ...expiry }
  const isValid = KEY_NAME.test(name) && grants.every((grant) => GRANT.test(grant))
  const create = async (): Promise<void> => {
    const created = await body(api.POST('/v1/api-keys', { body: spec }))
    lastingDialog.value = <Secret created={created} />
    // A failed login can be ignored: the page then asks for a key, and the new key is still on the screen.
    if (isFirst) await logIn(created.secret).catch(() => {})
  }
  return (
    <Confirm
      title={isFirst ? 'Create the first API key' : 'Create an API key'}
      verb="Create"
      command={isValid ? curlFor('POST /v1/api-keys', spec) : undefined}
      isInvalid={!isValid}
      act={create}
      onClose={onClose}
    >
      <TextField
        label="Name"
        hint={names.includes(name) ? 'Another API key has this name too.' : ''}
        autofocus
        placeholder="checkout-service"
        mistake={name !== '' && !KEY_NAME.test(name) && NAME_HINT}
        value={name}
        onChange={setName}
      />
      {isFirst ? (
        <div class="note attention">
          <b>From then on, every request needs an API key.</b>
          <p>
            Programs that use this cluster without one stop working. This API key is yours: it may do
            everything, and this page logs in with it. Then create an API key for each service.
          </p>
        </div>
      ) : (
        <>
          <GrantsEditor permissions={permissions} onChange={setPermissions} />
          <div class="field">
            <span>Expires</span>
            <div>
              <Segmented<number> label="Expires" options={LIFETIMES} value={days} onChange={setDays} />
            </div>
          </div>
        </>
      )}
      {isFirst && <EndingWork owner="anonymous" />}
    </Confirm>
  )
}

function Secret({ created }: { created: Schemas['CreatedApiKey'] }) {
  const { name, secret: key, grants } = created
  const { purpose, command } = firstCommand(grants, currentBroker.value.url)
  const behind = behindText(created, 'rejects the API key')
  return (
    <SecretDialog
      label={`The API key ${name}`}
      title={`The API key ${name} is ready`}
      secret={key}
      reason="The cluster stores only a hash, so it cannot show it again."
    >
      <p class="muted">
        It may <Grants grants={grants} />
      </p>
      <div class="field">
        <span>Try it: this {purpose}</span>
        <CodeLine code={sh`export SYNOD_API_KEY=${key}\n` + command} />
      </div>
      {behind && <p class="note attention">{behind}</p>}
    </SecretDialog>
  )
}
