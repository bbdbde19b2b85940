import { signal } from '@preact/signals'
import { api } from '../api/client.ts'
import type { Cluster } from '../api/cluster-state.ts'
import { useAction } from '../api/hooks.ts'
import type { Schemas } from '../api/types.ts'
import { BrokerMark } from '../ui/brokers.tsx'
import { Button } from '../ui/controls.tsx'
import { bytesText, countText, durationText, UNKNOWN } from '../ui/format.ts'
import { Section } from '../ui/layout.tsx'
import { brokerLink } from '../ui/links.ts'
import { ProblemNote } from '../ui/states.tsx'
import { clusterNowMs } from '../ui/clock.ts'

type Broker = Cluster['brokers'][number]

/** The broker whose row is under the pointer or has the focus. Its partitions stand out. */
export const pointedBroker = signal<string | undefined>(undefined)

export function useKill(broker: string) {
  return useAction(() => api.POST('/v1/brokers/{broker}/kill', { params: { path: { broker } } }))
}

interface BrokerTableProps {
  state: Cluster
  details: readonly Schemas['Broker'][]
  canKill: boolean
}

export function BrokerTable({ state, details, canKill }: BrokerTableProps) {
  return (
    <Section title="Brokers">
      <table class="broker-table">
        <thead>
          <tr>
            <th>Broker</th>
            <th class="number">Leads</th>
            <th class="number wide-only">Store, p99</th>
            <th class={canKill ? 'number wide-only' : 'number'}>Disk free</th>
            {canKill && (
              <th>
                <span class="visually-hidden">Actions</span>
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {state.brokers.map((broker) => (
            <BrokerRow
              key={broker.id}
              broker={broker}
              detail={broker.state === 'dead' ? undefined : details.find(({ id }) => id === broker.id)}
              isController={broker.id === state.controller}
              canKill={canKill}
            />
          ))}
        </tbody>
      </table>
    </Section>
  )
}

interface BrokerRowProps {
  broker: Broker
  detail: Schemas['Broker'] | undefined
  isController: boolean
  canKill: boolean
}

function BrokerRow({ broker, detail, isController, canKill }: BrokerRowProps) {
  const { id, url, leaderCount } = broker
  const kill = useKill(id)
  const isDown = broker.state === 'dead'
  const [text, look] = conditionOf(broker)
  const pointer = {
    onPointerEnter: ({ pointerType }: PointerEvent) => pointerType === 'mouse' && (pointedBroker.value = id),
    onPointerLeave: () => (pointedBroker.value = undefined),
    onClick: () => (pointedBroker.value = undefined),
  }
  return (
    <>
      <tr class={isDown ? 'faint' : undefined}>
        <th scope="row">
          <a href={brokerLink(id)} {...pointer}>
            <BrokerMark broker={id} isDown={isDown} isLarge />
            <span>
              <b class={look}>{text}</b>
              {isController && <span class="small faint"> · controller</span>}
              <span class="address small faint">{url.replace(/^\w+:\/\//, '')}</span>
            </span>
          </a>
        </th>
        <td class="number">{isDown ? UNKNOWN : countText(leaderCount)}</td>
        <td class="number wide-only">{durationText(detail?.latency?.replication?.p99Ms)}</td>
        <td class={canKill ? 'number wide-only' : 'number'}>{bytesText(detail?.diskFreeBytes)}</td>
        {canKill && (
          <td class="number">
            {/* The button stays while the broker is down, so that it keeps the keyboard's focus. */}
            <Button
              look="small"
              needs={['operate']}
              aria-label={`Kill broker ${id}`}
              aria-disabled={isDown && broker.cause !== 'silent'}
              title="Sends SIGKILL to the process"
              onClick={() => kill.run()}
            >
              Kill
            </Button>
          </td>
        )}
      </tr>
      {kill.problem && !isDown && (
        <tr>
          <td colSpan={5}>
            <ProblemNote problem={kill.problem} isChange />
          </td>
        </tr>
      )}
    </>
  )
}

function conditionOf({
  state,
  since,
  disk,
  laggingCount,
  membership,
}: Broker): [text: string, look?: string] {
  if (state === 'dead') {
    const seconds = Math.floor((clusterNowMs() - Date.parse(since ?? '')) / 1_000)
    return [seconds >= 1 ? `Down for ${durationText(seconds * 1_000)}` : 'Down', 'trouble']
  }
  if (state === 'fenced') return ['Fenced', 'trouble']
  if (state === 'draining') return ['Shutting down', 'attention']
  if (disk === 'stalled') return ['Disk stalled', 'trouble']
  if (disk === 'full') return ['Disk nearly full', 'attention']
  if (laggingCount > 0) return ['Catching up', 'attention']
  return [membership === 'draining' ? 'Up, takes no replicas' : 'Up']
}
