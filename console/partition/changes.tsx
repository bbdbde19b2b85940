import { useState } from 'preact/hooks'
import type { Call } from '../snippets/call.ts'
import { curlOf } from '../snippets/curl.ts'
import { inSyncNeeded } from '../../src/base/majority.ts'
import { isLoggedIn } from '../api/caller.ts'
import { api, body } from '../api/client.ts'
import { fullBrokers } from '../api/cluster.ts'
import { currentBroker } from '../api/connection.ts'
import { useQuery } from '../api/hooks.ts'
import { SERVED } from '../api/served.ts'
import { BrokerMark } from '../ui/brokers.tsx'
import { Button } from '../ui/controls.tsx'
import { Confirm } from '../ui/dialog.tsx'
import { brokersText } from '../ui/format.ts'
import { ROOT } from '../ui/links.ts'
import { setView } from '../ui/router.ts'
import type { Paxos } from './story.ts'

export function curlFor(call: Omit<Call, 'baseUrl'>): string {
  return curlOf({ ...call, baseUrl: currentBroker.value.url, needsKey: isLoggedIn.value })
}

function commandFor({ topic, partition }: Paxos, method: string, resource: string, content: object): string {
  return curlFor({
    method,
    path: `/v1/topics/{topic}/partitions/{partition}/${resource}`,
    params: { topic, partition },
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(content),
  })
}

const paramsOf = ({ topic, partition }: Paxos) => ({ path: { topic, partition } })

export function Changes({ state }: { state: Paxos }) {
  const [open, setOpen] = useState<'leader' | 'replicas'>()
  const [moved, setMoved] = useState<readonly string[]>()
  const close = () => setOpen(undefined)
  const isMoved =
    moved?.length === state.voters.length && moved.every((broker) => state.voters.includes(broker))
  return (
    <>
      {moved && (
        <p role="status">
          <a href={`${ROOT}brokers`}>{isMoved ? 'Moved' : 'Moving'}</a> to {brokersText(moved)}.
        </p>
      )}
      <Button
        look="small"
        needs={['operate']}
        disabled={state.voters.length === 1 || state.leader === undefined}
        onClick={() => setOpen('leader')}
      >
        Move leadership
      </Button>
      <Button look="small" needs={['operate']} onClick={() => setOpen('replicas')}>
        Change replicas
      </Button>
      {open === 'leader' && <MoveLeader state={state} onClose={close} />}
      {open === 'replicas' && <MoveReplicas state={state} onClose={close} onStarted={setMoved} />}
    </>
  )
}

interface ChangeProps {
  state: Paxos
  onClose: () => void
}

function MoveLeader({ state, onClose }: ChangeProps) {
  const others = state.voters.filter((voter) => voter !== state.leader).sort((a, b) => Number(a) - Number(b))
  const isReady = (voter: string) => state.replicas.some(({ broker, inSync }) => broker === voter && inSync)
  const [broker, setBroker] = useState(others.find(isReady) ?? others[0] ?? '')
  const move = async (): Promise<void> => {
    await api.POST('/v1/topics/{topic}/partitions/{partition}/leader', {
      params: paramsOf(state),
      body: { broker },
    })
    setView({ view: 'election', ballot: undefined, slot: undefined })
    scrollTo(0, 0)
  }
  return (
    <Confirm
      title="Move the leadership"
      verb={`Move to broker ${broker}`}
      command={commandFor(state, 'POST', 'leader', { broker })}
      isInvalid={!isReady(broker)}
      act={move}
      onClose={onClose}
    >
      <p class="muted">
        The leader hands over in a few milliseconds, and no request fails. Automatic balancing may move the
        leadership back later.
      </p>
      <fieldset class="broker-choice">
        <legend>New leader</legend>
        {others.map((voter) => (
          <label class="row">
            <input
              type="radio"
              name="leader"
              checked={voter === broker}
              disabled={!isReady(voter)}
              onChange={() => setBroker(voter)}
            />
            <BrokerMark broker={voter} /> {!isReady(voter) && <span class="faint">not in sync</span>}
          </label>
        ))}
      </fieldset>
    </Confirm>
  )
}

function MoveReplicas({
  state,
  onClose,
  onStarted,
}: ChangeProps & { onStarted: (brokers: readonly string[]) => void }) {
  const [brokers, setBrokers] = useState([...state.voters])
  const all = [...new Set([...SERVED.brokers.map(({ id }) => id), ...state.voters])]
  const toggle = (id: string) =>
    setBrokers(brokers.includes(id) ? brokers.filter((each) => each !== id) : [...brokers, id])
  const isSame = brokers.length === state.voters.length && brokers.every((id) => state.voters.includes(id))
  const topic = useQuery(state.topic, (signal) =>
    body(api.GET('/v1/topics/{topic}', { params: { path: { topic: state.topic } }, signal })),
  ).data
  const spare = brokers.length - inSyncNeeded(brokers.length || 1, topic?.config.minInSync)
  const isFull = brokers.length > 0 && brokers.every((id) => fullBrokers().includes(id))
  const move = async (): Promise<void> => {
    await body(
      api.PUT('/v1/topics/{topic}/partitions/{partition}/replicas', {
        params: paramsOf(state),
        body: { brokers },
      }),
    )
    onStarted(brokers)
  }
  return (
    <Confirm
      title="Change the replicas"
      verb="Change replicas"
      command={commandFor(state, 'PUT', 'replicas', { brokers })}
      isInvalid={isSame || brokers.length === 0}
      act={move}
      onClose={onClose}
    >
      <p class="muted">
        New replicas copy the partition first. Then they begin to vote, and removed replicas delete their
        data. Reads and writes continue.
      </p>
      <fieldset class="broker-choice">
        <legend>Brokers with a replica</legend>
        {all.map((id) => (
          <label class="row">
            <input type="checkbox" checked={brokers.includes(id)} onChange={() => toggle(id)} />
            <BrokerMark broker={id} />
          </label>
        ))}
      </fieldset>
      <p class={spare > 0 && !isFull ? 'muted' : 'attention'} aria-live="polite">
        {brokers.length === 0
          ? 'Choose at least one broker.'
          : isFull
            ? 'Writes stop, because the disks of these brokers are nearly full.'
            : spare < 0
              ? 'Writes stop, because the topic’s minInSync asks for more replicas.'
              : spare > 0
                ? `Writes continue while ${spare} of them ${spare === 1 ? 'is' : 'are'} down.`
                : 'Writes stop as soon as one of these brokers is down.'}
      </p>
    </Confirm>
  )
}
