import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { SynodProblem } from 'synod-client'
import { isStandbyCopy } from '../../../src/base/standby.ts'
import { given, headerOf, urlOf, type Call } from '../../snippets/call.ts'
import { curlOf } from '../../snippets/curl.ts'
import { LANGUAGES, produceSnippet, type Language } from '../../snippets/languages.ts'
import { isLoggedIn } from '../../api/caller.ts'
import { send } from '../../api/client.ts'
import { problemIn } from '../../api/problem.ts'
import { currentBroker, HOME } from '../../api/connection.ts'
import { useAction } from '../../api/hooks.ts'
import type { Schemas } from '../../api/types.ts'
import { Button, CodeLine, CopyButton } from '../../ui/controls.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { HEAD_BYTES } from '../values/format.ts'
import { headerMistake, produceCall, type Draft } from './draft.ts'
import { DraftFields } from './draft-fields.tsx'
import { Failure, ReceiptText, type Receipt } from './outcome.tsx'
import { newTiming } from './timing.ts'
import { isComplete, TimingFields } from './timing-fields.tsx'

interface ProduceDialogProps {
  topic: Schemas['Topic']
  initial: Draft
  onClose: () => void
}

export function ProduceDialog({ topic, initial, onClose }: ProduceDialogProps) {
  const [prefix] = useState(() => crypto.getRandomValues(new BigUint64Array(1))[0]!.toString(36))
  // The Idempotency-Key changes with each edit and each receipt. After an error it stays, so a retry is safe.
  const [{ draft, revision }, setState] = useState({ draft: initial, revision: 1 })
  const edit = (change: Partial<Draft>) =>
    setState((old) => ({ draft: { ...old.draft, ...change }, revision: old.revision + 1 }))
  const baseUrl = currentBroker.value.url
  const call = useMemo(
    () => ({
      ...produceCall(topic.name, draft, `${prefix}-${revision}`),
      baseUrl,
      needsKey: isLoggedIn.value,
    }),
    [revision, baseUrl],
  )
  /** The revision of the draft whose request had an unknown outcome. It may be stored even if a retry is rejected. */
  const doubtful = useRef<number>(undefined)
  const action = useAction(() =>
    store(call).catch((error: unknown) => {
      const problem = problemIn(error)
      if (problem.sideEffects === 'possible') doubtful.current = revision
      throw doubtful.current === revision ? new SynodProblem({ ...problem, sideEffects: 'possible' }) : error
    }),
  )
  // The idempotency key is spent after a success, or if the user has already run a code snippet that contains it.
  const isKeyUsed = action.result !== undefined || action.problem?.code === 'idempotency-key-reused'
  useLayoutEffect(() => void (isKeyUsed && edit(afterStoring(draft, action.result))), [isKeyUsed])
  const { timing = newTiming('now') } = draft
  const isValid = headerMistake(draft) === undefined && isComplete(timing) && topic.config.origin === null
  const title = `${verbOf(initial)} ${topic.name}`
  const submit = (event: Event): void => {
    event.preventDefault()
    if (isValid) action.run()
  }
  return (
    <Dialog label={title} class="produce" isBusy={action.isRunning} onClose={onClose}>
      <form
        class="stack"
        onSubmit={submit}
        onKeyDown={(event) => event.key === 'Enter' && (event.metaKey || event.ctrlKey) && submit(event)}
      >
        <h2>{title}</h2>
        <Preface topic={topic} initial={initial} />
        <DraftFields draft={draft} edit={edit} />
        {!initial.replaces && <TimingFields timing={timing} onChange={(next) => edit({ timing: next })} />}
        <div class="row">
          {/* Ignore the second click of a double click, which would store a second record. */}
          <Button
            type="submit"
            look="primary"
            disabled={!isValid}
            aria-disabled={action.isRunning}
            onClick={(event) => event.detail > 1 && event.preventDefault()}
          >
            {timing.kind === 'now' ? 'Produce' : 'Schedule'}{' '}
            <kbd aria-hidden="true">{navigator.userAgent.includes('Mac') ? '⌘' : 'Ctrl'} ↵</kbd>
          </Button>
          <Button disabled={action.isRunning} onClick={onClose}>
            Close
          </Button>
        </div>
      </form>
      <div class="produce-side">
        <Snippets call={call} />
        <div class="produce-outcome" role="status">
          {action.result && <ReceiptText topic={topic} receipt={action.result} onLeave={onClose} />}
          {action.problem && <Failure problem={action.problem} />}
        </div>
      </div>
    </Dialog>
  )
}

function verbOf({ timing, replaces }: Draft): string {
  return timing?.kept ? 'Edit a schedule of' : replaces ? 'Edit a value of' : 'Produce to'
}

/** A further edit of a latest value replaces the record that the dialog has just stored. */
function afterStoring({ key, replaces }: Draft, receipt: Receipt | undefined): Partial<Draft> {
  const offset = receipt && 'offset' in receipt ? receipt.offset : undefined
  return replaces && offset !== undefined ? { replaces: { key, offset } } : {}
}

function Preface({ topic: { config }, initial }: Omit<ProduceDialogProps, 'onClose'>) {
  if (isStandbyCopy({ config }))
    return (
      <div class="note attention">
        <b>This cluster is a standby, so this topic accepts no records.</b>
        <p>Send them to the source. They arrive here with its next backup.</p>
      </div>
    )
  if (config.origin !== null)
    return (
      <div class="note attention">
        <b>This topic is being restored, and accepts no other records.</b>
        <p>
          Wait for the restore. If it was interrupted, run its command again, or clear the setting{' '}
          <code>origin</code> to keep the topic as it is.
        </p>
      </div>
    )
  if (initial.replaces)
    return (
      <p class="small muted">The new value is stored only if no one else has changed this key meanwhile.</p>
    )
  if (initial.form === undefined || initial.timing !== undefined) return null
  return (
    <p class="small muted">
      The copy gets the current time, and its key chooses the partition. All else stays as it is, unless you
      edit it.
    </p>
  )
}

async function store(call: Call): Promise<Receipt> {
  // Send bytes, because fetch would add a default content type to a string body.
  const body = typeof call.body === 'string' ? new TextEncoder().encode(call.body) : call.body
  const init = { method: call.method, headers: given(call.headers), body } as RequestInit
  const startMs = performance.now()
  const response = await send(new Request(urlOf({ ...call, baseUrl: HOME.url }), init))
  const tookMs = performance.now() - startMs
  const answer = (await response.json()) as Schemas['Receipt' | 'BatchReceipt' | 'ScheduleReceipt']
  return {
    ...('results' in answer ? answer.results[0]! : answer),
    status: response.status,
    slot: response.headers.get('Record-Slot'),
    tookMs,
  }
}

function Snippets({ call }: { call: Call }) {
  const isLarge = (call.body?.length ?? 0) > HEAD_BYTES
  const code = useMemo(() => {
    // The client libraries' snippets only cover a single, undelayed record with a content type. Other calls are shown only as curl.
    const isNow = (call.query?.delay ?? call.query?.at) === undefined
    const isUsual = isNow && call.path.endsWith('/records') && headerOf(call, 'content-type') !== undefined
    if (isLarge || !isUsual) return isLarge ? '' : curlOf(call)
    const languages = Object.keys(LANGUAGES) as Language[]
    return Object.fromEntries(languages.map((name) => [LANGUAGES[name], produceSnippet(name, call)]))
  }, [call])
  if (!isLarge) return <CodeLine code={code} />
  return (
    <p class="row muted">
      This call is too long to show. <CopyButton label="Copy as curl" text={() => curlOf(call)} />
    </p>
  )
}
