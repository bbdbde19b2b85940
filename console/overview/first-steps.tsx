import { signal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { curlOf } from '../snippets/curl.ts'
import { isLoggedIn, whyRefused } from '../api/caller.ts'
import { api, send } from '../api/client.ts'
import type { Cluster } from '../api/cluster-state.ts'
import { currentBroker, HOME } from '../api/connection.ts'
import { curlFor } from '../api/curl.ts'
import { useAction } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { Button, CodeLine } from '../ui/controls.tsx'
import { countText, durationText } from '../ui/format.ts'
import { Icon } from '../ui/icon.tsx'
import { partitionLink, recordLink, ROOT } from '../ui/links.ts'
import { Empty, ProblemNote } from '../ui/states.tsx'
import { useKill } from './broker-table.tsx'

const TOPIC = 'greetings'
const PATH = `/v1/topics/${TOPIC}`

/** The steps appear in an empty cluster, and stay until they are dismissed or the page is loaded again. */
const isOpen = signal(false)
const receipt = signal<Schemas['Receipt'] | undefined>(undefined)

interface FirstStepsProps {
  state: Cluster
  isDev: boolean
  onStored: () => void
}

export function FirstSteps({ state, isDev, onStored }: FirstStepsProps) {
  const isEmpty = state.topicCount === 0
  const mayStart = whyRefused('manage', { topic: TOPIC }) === undefined
  useEffect(() => void (isEmpty && (isOpen.value = true)), [isEmpty])
  if (!mayStart)
    return isEmpty ? (
      <Empty title="There are no topics that you may see">
        <p class="muted">Topics appear here as soon as they are created, if your grants cover them.</p>
      </Empty>
    ) : null
  if (!isEmpty && !isOpen.value) return null
  const partition = state.topics?.find(({ name }) => name === TOPIC)?.partitions[0]
  return (
    <section class="first-steps panel" aria-label="First steps">
      <ol>
        <StoreStep isDev={isDev} isDone={partition !== undefined} onStored={onStored} />
        {isDev && state.brokers.length >= 3 && <KillStep state={state} leader={partition?.leader} />}
        <Step title="See why it works">
          <p>The brokers agree on every record with Paxos. Short lessons run their real code in this page.</p>
          <a class="button" href={`${ROOT}learn`}>
            Learn Paxos
          </a>
        </Step>
      </ol>
      {!isEmpty && (
        <Button look="plain" aria-label="Hide the first steps" onClick={() => (isOpen.value = false)}>
          <Icon name="close" />
        </Button>
      )}
    </section>
  )
}

function Step({
  title,
  isDone = false,
  children,
}: {
  title: string
  isDone?: boolean
  children: ComponentChildren
}) {
  return (
    <li class={isDone ? 'done' : undefined}>
      <h2>
        {isDone && <Icon name="check" />}
        {title}
      </h2>
      {children}
    </li>
  )
}

function StoreStep({ isDev, isDone, onStored }: Omit<FirstStepsProps, 'state'> & { isDone: boolean }) {
  const call = { method: 'POST', path: `${PATH}/records`, body: 'hello' }
  const command = curlOf({ ...call, baseUrl: currentBroker.value.url, needsKey: isLoggedIn.value })
  const store = useAction(async () => {
    // Create the topic explicitly, because only `synod dev` is sure to create it automatically at the first record.
    if (!isDev && !isDone) await api.PUT('/v1/topics/{topic}', { params: { path: { topic: TOPIC } } })
    const response = await send(new Request(HOME.url + call.path, call))
    receipt.value = (await response.json()) as Schemas['Receipt']
    onStored()
  })
  const { partition = 0, offset } = receipt.value ?? {}
  return (
    <Step title="Store your first record" isDone={isDone}>
      <p>A topic is a log of records. This command creates the topic {TOPIC}, and appends a record.</p>
      <CodeLine code={isDev ? command : `${curlFor(`PUT ${PATH}`)}\n${command}`} />
      <ProblemNote problem={store.problem} isChange />
      <div class="row">
        <Button
          look={isDone ? '' : 'primary'}
          needs={['produce', { topic: TOPIC }]}
          onClick={() => store.run()}
        >
          {isDone ? 'Run it again' : 'Run it for me'}
        </Button>
        <p role="status">
          {offset !== undefined && (
            <>
              A majority has it on disk, at{' '}
              <a href={recordLink(TOPIC, partition, offset)}>offset {countText(offset)}</a>.
            </>
          )}
        </p>
      </div>
    </Step>
  )
}

function KillStep({ state, leader }: { state: Cluster; leader: string | undefined }) {
  const kill = useKill(leader ?? '')
  const failover = state.events.findLast(
    (event): event is Schemas['LeaderEvent'] =>
      event.type === 'leader' && event.topic === TOPIC && event.reason === 'failure',
  )
  const isReady = leader !== undefined && state.brokers.every((broker) => broker.state === 'alive')
  return (
    <Step title="Kill its leader" isDone={failover !== undefined}>
      {failover ? (
        <p>
          Broker {failover.leader} took over from broker {failover.previous} after{' '}
          <b>{durationText(failover.leaderlessMs)}</b>.{' '}
          <a href={partitionLink(TOPIC, 0, { ballot: failover.ballot })}>See the election</a>.
        </p>
      ) : (
        <p>
          This is a real <code>kill -9</code>. The other brokers elect a new leader, and your record survives.
        </p>
      )}
      {isReady && <ProblemNote problem={kill.problem} isChange />}
      <div class="row">
        <Button
          look={isReady && failover === undefined ? 'primary' : ''}
          needs={['operate']}
          aria-disabled={!isReady}
          onClick={() => isReady && kill.run()}
        >
          {leader === undefined ? 'Kill the leader' : `Kill broker ${leader}`}
        </Button>
      </div>
    </Step>
  )
}
