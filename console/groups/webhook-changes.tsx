import { useState } from 'preact/hooks'
import { SynodProblem } from 'synod-client'
import { listText } from '../../src/base/display/words.ts'
import { WEBHOOK_NAME, WEBHOOK_NAME_HINT } from '../../src/services/metadata/port/webhook.ts'
import { SECRET_GRACE_MS } from '../../src/services/webhooks/port/webhooks.ts'
import { api, body } from '../api/client.ts'
import { curlFor } from '../api/curl.ts'
import { problemIn } from '../api/problem.ts'
import type { Schemas } from '../api/types.ts'
import { headerLines, headerMistake } from '../records/produce/draft.ts'
import { Field, Segmented, TextField } from '../ui/controls.tsx'
import { Confirm, lastingDialog, SecretDialog } from '../ui/dialog.tsx'
import { docsLink, groupLink, topicLink } from '../ui/links.ts'
import { go } from '../ui/router.ts'
import { secondText } from '../ui/time.ts'

type Webhook = Schemas['Webhook']

const PATH = '/v1/topics/{topic}/webhooks/{webhook}'
const STARTS = [
  ['latest', 'New records only'],
  ['earliest', 'All records'],
] as const
const GRACES = [
  [SECRET_GRACE_MS, 'For 24 hours'],
  [3_600_000, 'For 1 hour'],
  [0, 'No longer'],
] as const

export interface WebhookDialogProps {
  webhook: Webhook
  onClose: () => void
}

export function webhookAddress({ topic, name }: Pick<Webhook, 'topic' | 'name'>) {
  return { url: `/v1/topics/${topic}/webhooks/${name}`, params: { path: { topic, webhook: name } } }
}

/** Creates a webhook, or changes the receiver of `webhook`. */
export function PutWebhook({
  topic,
  webhook,
  onClose,
}: {
  topic: string
  webhook?: Webhook
  onClose: () => void
}) {
  const [name, setName] = useState(webhook?.name ?? '')
  const [url, setUrl] = useState(webhook?.url ?? '')
  const [headers, setHeaders] = useState('')
  const [from, setFrom] = useState<string>('latest')
  const pairs = headerLines(headers)
  const spec = {
    url,
    ...(pairs.length > 0 && { headers: Object.fromEntries(pairs.map((pair) => [pair.name, pair.text])) }),
    ...(webhook ? webhook.selection && { selection: webhook.selection } : { from }),
  }
  const address = webhookAddress({ topic, name })
  const isValid = WEBHOOK_NAME.test(name) && url !== '' && headerMistake({ headers }) === undefined
  const put = async (): Promise<void> => {
    if (webhook === undefined) await requireUnused(address.params)
    const stored = await body(api.PUT(PATH, { params: address.params, body: spec }))
    if (stored.secret !== undefined) lastingDialog.value = <Secret webhook={stored} />
    if (webhook === undefined) go(groupLink(topic, stored.group))
  }
  return (
    <Confirm
      title={webhook ? `Change the receiver of ${name}` : `Create a webhook for ${topic}`}
      verb={webhook ? 'Change' : 'Create'}
      command={isValid ? curlFor(`PUT ${address.url}`, spec) : undefined}
      isInvalid={!isValid}
      act={put}
      onClose={onClose}
    >
      {webhook === undefined && (
        <TextField
          label="Name"
          autofocus
          placeholder="shop"
          mistake={name !== '' && !WEBHOOK_NAME.test(name) && WEBHOOK_NAME_HINT}
          value={name}
          onChange={setName}
        />
      )}
      <TextField
        label="URL"
        hint="It gets each record as a POST."
        placeholder="https://shop.example/hooks/orders"
        value={url}
        onChange={setUrl}
      />
      <HeadersField value={headers} former={webhook?.headerNames ?? []} onChange={setHeaders} />
      {webhook === undefined && (
        <div class="field">
          <span>Send</span>
          <div>
            <Segmented<string> label="Send" options={STARTS} value={from} onChange={setFrom} />
          </div>
        </div>
      )}
    </Confirm>
  )
}

/** Throws if a webhook of this name exists. The PUT that creates a webhook would replace it, and send its records elsewhere. */
async function requireUnused(params: ReturnType<typeof webhookAddress>['params']): Promise<void> {
  try {
    await api.GET(PATH, { params })
  } catch (error) {
    if (problemIn(error).code === 'not-found') return
    throw error
  }
  throw new SynodProblem({
    ...problemIn(''),
    title: 'This name is taken',
    detail: `The topic already has a webhook ${params.path.webhook}.`,
    hint: 'Choose another name, or open that webhook to change it or to get a new secret.',
  })
}

interface HeadersFieldProps {
  value: string
  /** The names of the headers that the webhook has now. */
  former: readonly string[]
  onChange: (value: string) => void
}

function HeadersField({ value, former, onChange }: HeadersFieldProps) {
  const mistake = headerMistake({ headers: value })
  const typed = headerLines(value).map(({ name }) => name.toLowerCase())
  const lost = former.filter((name) => !typed.includes(name.toLowerCase()))
  return (
    <>
      <Field label="Headers" hint="Optional, one per line. Their values are never shown again.">
        <textarea
          class="input mono"
          rows={2}
          spellcheck={false}
          autocapitalize="off"
          placeholder="Authorization: Bearer …"
          aria-invalid={mistake !== undefined}
          value={value}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
        {mistake && <p class="small trouble">{mistake}</p>}
      </Field>
      {lost.length > 0 && (
        <p class="note attention">
          The receiver will no longer get {listText(lost)}. To keep a header, enter it again.
        </p>
      )}
    </>
  )
}

export function RotateSecret({ webhook, onClose }: WebhookDialogProps) {
  const [graceMs, setGraceMs] = useState<number>(SECRET_GRACE_MS)
  const { url, params } = webhookAddress(webhook)
  const rotate = async (): Promise<void> => {
    const rotated = await body(api.POST(`${PATH}/rotate`, { params, body: { graceMs } }))
    lastingDialog.value = <Secret webhook={rotated} />
  }
  return (
    <Confirm
      title={`Rotate the secret of ${webhook.name}`}
      verb="Rotate"
      command={curlFor(`POST ${url}/rotate`, { graceMs })}
      act={rotate}
      onClose={onClose}
    >
      <div class="field">
        <span>The present secret also signs</span>
        <div>
          <Segmented<number>
            label="The present secret also signs"
            options={GRACES}
            value={graceMs}
            onChange={setGraceMs}
          />
        </div>
      </div>
      <p class={graceMs === 0 ? 'note attention' : ''}>
        {graceMs === 0
          ? 'Choose this after a leak. The receiver rejects every request until it has the new secret.'
          : 'Give the receiver the new secret within that time, and it rejects no request.'}
      </p>
    </Confirm>
  )
}

export function DeleteWebhook({ webhook, onClose }: WebhookDialogProps) {
  const { name, topic } = webhook
  const { url, params } = webhookAddress(webhook)
  const remove = async (): Promise<void> => {
    await api.DELETE(PATH, { params })
    go(topicLink(topic, { tab: 'webhooks' }), { replace: true })
  }
  return (
    <Confirm
      title={`Delete the webhook ${name}`}
      verb="Delete"
      name={name}
      command={curlFor(`DELETE ${url}`)}
      act={remove}
      onClose={onClose}
    >
      <p>
        Its receiver gets no more records. The cluster forgets its secret, and which records were sent or
        parked. This cannot be undone. The topic <b>{topic}</b> keeps its records.
      </p>
    </Confirm>
  )
}

function Secret({ webhook: { name, secret = '', formerSecretsUntil } }: { webhook: Webhook }) {
  return (
    <SecretDialog
      label={`The secret of ${name}`}
      secret={secret}
      reason="The cluster does not show it again."
    >
      <p class="muted">
        The receiver needs it to{' '}
        <a href={docsLink('webhooks#check-the-signature')} target="_blank">
          check the signature
        </a>{' '}
        of each request.
        {formerSecretsUntil && ` The former secret also signs until ${secondText(formerSecretsUntil)}.`}
      </p>
    </SecretDialog>
  )
}
