import { useEffect, useRef, useState } from 'preact/hooks'
import type { Call } from '../snippets/call.ts'
import { curlOf, wscatOf } from '../snippets/curl.ts'
import { exampleCall } from './example-call.ts'
import type { Operation } from './openapi.ts'
import { needsLogin } from '../api/caller.ts'
import { clusterName } from '../api/cluster-name.ts'
import { HOME } from '../api/connection.ts'
import { SERVED } from '../api/served.ts'
import { LoginForm } from '../shell/account.tsx'
import { Button, CodeLine } from '../ui/controls.tsx'
import { Confirm, Dialog } from '../ui/dialog.tsx'
import type { Deletion } from '../../src/base/display/record-loss.ts'
import { LossNote, useLoss } from '../ui/loss-note.tsx'
import { CallFields, TextInput } from './call-fields.tsx'
import { startExchange, type Exchange, type Progress } from './exchange.ts'
import { indented, Outcome } from './outcome.tsx'

/** The build writes this into an operation's page. */
export interface Trial {
  readonly operation: Operation
  readonly needsKey: boolean
}

/** The operations that run without confirmation, because they only add data. Any other change, including a future one, asks first. */
const HARMLESS = [
  'produceRecord',
  'produceBatch',
  'ingestRecords',
  'produceLines',
  'createTopic',
  'createToken',
  'createTicket',
]
const FIRST_KEY_WARNING =
  'After the first API key, the cluster rejects callers without one. Save the key from the response.'
const FIRST_FRAME = {
  type: 'subscribe',
  id: '1',
  sid: 'a',
  topic: 'orders',
  from: 'earliest',
  credit: { records: 100, bytes: 1_048_576 },
}

export function TryIt({ operation, needsKey, onClose }: Trial & { onClose: () => void }) {
  const { operationId, method, summary, responses } = operation
  const isSocket = '101' in responses
  const example = exampleCall(operation, HOME.url)
  const body = typeof example.body === 'string' ? indented(example.body) : undefined
  const [call, setCall] = useState<Call>({ ...example, body, needsKey })
  const [progress, setProgress] = useState<Progress | undefined>(undefined)
  const [isAsking, setAsking] = useState(false)
  const exchange = useRef<Exchange | undefined>(undefined)
  useEffect(() => () => exchange.current?.stop(), [])

  const start = (): void => void (exchange.current = startExchange(call, isSocket, setProgress))
  const isOpen = progress?.isOpen === true
  const isRefused = method !== 'GET' && SERVED.mode !== 'on'
  const submit = (event: Event): void => {
    event.preventDefault()
    if (isOpen) exchange.current?.stop()
    else if (method === 'GET' || HARMLESS.includes(operationId)) start()
    else setAsking(true)
  }
  return (
    <Dialog label={`Try it: ${summary}`} class="try-it" onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        <h2>{summary}</h2>
        <CallFields operation={operation} example={example} call={call} onChange={setCall} />
        <div class="row">
          <Button type="submit" look={isOpen ? '' : 'primary'} disabled={isRefused}>
            {isOpen ? 'Stop' : isSocket ? 'Connect' : 'Send'}
          </Button>
          <Button onClick={onClose}>Close</Button>
          {isRefused && (
            <span class="refusal">This broker’s pages are read-only. Copy the command instead.</span>
          )}
        </div>
        {operationId === 'openSession' && isOpen && progress.status !== undefined && SERVED.mode === 'on' && (
          <FrameField onSend={(frame) => exchange.current?.send?.(frame)} />
        )}
      </form>
      <div class="stack">
        <CodeLine code={isSocket ? wscatOf(call) : curlOf(call)} />
        {needsKey && needsLogin.value && (
          <>
            <p>This cluster asks for an API key. Log in to make the call with its grants.</p>
            <LoginForm />
          </>
        )}
        {progress ? (
          <Outcome {...progress} />
        ) : (
          <p class="faint">The call goes to this cluster, and its response appears here.</p>
        )}
      </div>
      {isAsking && (
        <ConfirmCall operation={operation} call={call} onSend={start} onClose={() => setAsking(false)} />
      )}
    </Dialog>
  )
}

interface ConfirmCallProps {
  operation: Operation
  call: Call
  onSend: () => void
  onClose: () => void
}

function ConfirmCall({ operation: { operationId, summary }, call, onSend, onClose }: ConfirmCallProps) {
  const topic = String(call.params?.['topic'] ?? '')
  const deletion = deletionBy(operationId, call)
  const loss = useLoss(topic, deletion, Date.now)
  return (
    <Confirm
      title={`${summary}?`}
      verb="Send the request"
      name={loss.needsName ? topic : operationId === 'recoverCluster' ? clusterName.value : undefined}
      isInvalid={loss.isCounting}
      command={curlOf(call)}
      act={async () => onSend()}
      onClose={onClose}
    >
      <p>This changes the cluster at {location.host}, and may be permanent.</p>
      {deletion && <LossNote loss={loss} />}
      {operationId === 'createApiKey' && call.needsKey !== true && <p>{FIRST_KEY_WARNING}</p>}
    </Confirm>
  )
}

function deletionBy(operationId: string, { params, body }: Call): Deletion | undefined {
  if (operationId === 'deleteTopic') return { kind: 'topic' }
  try {
    const { config, beforeOffset } = JSON.parse(body as string) as { config?: object; beforeOffset: number }
    if (operationId === 'trimPartition')
      return { kind: 'trim', partition: Number(params?.['partition']), beforeOffset }
    return operationId === 'updateTopic' && config ? { kind: 'settings', config } : undefined
  } catch {
    // A body that is not JSON deletes nothing, because the broker rejects it.
    return undefined
  }
}

function FrameField({ onSend }: { onSend: (frame: string) => void }) {
  const [frame, setFrame] = useState(JSON.stringify(FIRST_FRAME, null, 2))
  return (
    <>
      <TextInput label="Frame" value={frame} onInput={setFrame} />
      <div>
        <Button look="primary" onClick={() => onSend(frame)}>
          Send the frame
        </Button>
      </div>
    </>
  )
}
