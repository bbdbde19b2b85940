// The extra section on the screen of a webhook's consumer group: the receiver's URL, and buttons to test and change it.
import { useState } from 'preact/hooks'
import { listText } from '../../src/base/display/words.ts'
import { webhookNameOf } from '../../src/services/groups/port/name.ts'
import { may } from '../api/caller.ts'
import { api, body } from '../api/client.ts'
import { useAction, useQuery, type Query } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { Button } from '../ui/controls.tsx'
import { ExactText } from '../ui/exact/exact-text.tsx'
import { durationText } from '../ui/format.ts'
import { Loaded, ProblemNote } from '../ui/states.tsx'
import { secondText } from '../ui/time.ts'
import { maskedUrl } from './state.ts'
import { DeleteWebhook, PutWebhook, RotateSecret, webhookAddress } from './webhook-changes.tsx'

const REFRESH_MS = 10_000

type Webhook = Schemas['Webhook']

/** Undefined for an ordinary group, and for a user who may not see webhooks. */
export function useWebhook(topic: string, group: string): Query<Webhook> | undefined {
  const name = may('manage', { topic }) ? webhookNameOf(group) : undefined
  const { url, params } = webhookAddress({ topic, name: name ?? '' })
  const load = (signal: AbortSignal) =>
    body(api.GET('/v1/topics/{topic}/webhooks/{webhook}', { params, signal }))
  const query = useQuery(name && url, load, REFRESH_MS)
  return name ? query : undefined
}

export function Receiver({ query, onChanged }: { query: Query<Webhook>; onChanged: () => void }) {
  return (
    <div class="receiver">
      {query.problem?.code === 'not-found' ? (
        <p class="note attention">There is no webhook of this name, so nothing is sent.</p>
      ) : (
        <Loaded query={query} lines={1}>
          {(webhook) => <Details key={webhook.url} webhook={webhook} onChanged={onChanged} />}
        </Loaded>
      )}
    </div>
  )
}

function Details({ webhook, onChanged }: { webhook: Webhook; onChanged: () => void }) {
  const { topic, url, headerNames, formerSecretsUntil } = webhook
  const [open, setOpen] = useState<'change' | 'rotate' | 'delete'>()
  const [isUrlShown, setUrlShown] = useState(false)
  const masked = maskedUrl(url)
  const onClose = (): void => {
    setOpen(undefined)
    onChanged()
  }
  const { params } = webhookAddress(webhook)
  const test = useAction(() => body(api.POST('/v1/topics/{topic}/webhooks/{webhook}/test', { params })))
  const needs = ['send-out', { topic }] as const
  return (
    <>
      <div class="row">
        <div class="grow">
          <p class="mono">
            <span class="faint">POST</span> <ExactText text={isUrlShown ? url : masked} />{' '}
            {masked !== url && (
              <Button look="small plain" onClick={() => setUrlShown(!isUrlShown)}>
                {isUrlShown ? 'Hide the path' : 'Show the path'}
              </Button>
            )}
          </p>
          <p class="small faint">
            Each record is one signed request
            {headerNames.length > 0 &&
              `, with the header${headerNames.length > 1 ? 's' : ''} ${listText(headerNames)}`}
            .{formerSecretsUntil && ` A former secret also signs until ${secondText(formerSecretsUntil)}.`}
          </p>
        </div>
        <Button look="small" needs={needs} aria-disabled={test.isRunning} onClick={() => test.run()}>
          Send a test
        </Button>
        <Button look="small" needs={needs} onClick={() => setOpen('change')}>
          Change receiver
        </Button>
        <Button look="small" needs={needs} onClick={() => setOpen('rotate')}>
          Rotate secret
        </Button>
        <Button look="small danger" needs={['manage', { topic }]} onClick={() => setOpen('delete')}>
          Delete webhook
        </Button>
      </div>
      <div role="status">
        {test.isRunning && <p class="note">Waiting for the receiver…</p>}
        {test.result && <TestOutcome {...test.result} />}
      </div>
      <ProblemNote problem={test.problem} />
      {open === 'change' && <PutWebhook topic={topic} webhook={webhook} onClose={onClose} />}
      {open === 'rotate' && <RotateSecret webhook={webhook} onClose={onClose} />}
      {open === 'delete' && <DeleteWebhook webhook={webhook} onClose={onClose} />}
    </>
  )
}

function TestOutcome({ delivered, status, reason, durationMs }: Schemas['WebhookTest']) {
  const span = durationText(Math.max(1, durationMs))
  if (delivered)
    return (
      <p class="note">
        The receiver accepted the test with status {status}, in {span}.
      </p>
    )
  return (
    <div class="note trouble">
      <b>The test failed after {span}.</b>
      <p>
        <ExactText text={reason} />
      </p>
    </div>
  )
}
